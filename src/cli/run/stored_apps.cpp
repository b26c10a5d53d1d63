#include "cli/run/stored_apps.h"

#include <fmt/format.h>

#include "aws/objects.h"
#include "node/apps/deploy/deployment.h"

namespace terrace::cli {

bool StoredApps::read_text(const std::string& key, std::optional<std::string>* text) {
  const auto object = context_.loop.run(aws::read_object(access_.aws(), access_.bucket("cloudinit"), key));
  if (!object) return access_.refuse("Reading " + question_, object.error());
  if (object->has_value()) *text = (*object)->body;
  return true;
}

bool StoredApps::refuse_damaged(const std::string& key, const std::string& why) {
  return context_.refuse("Cannot tell " + question_,
                         fmt::format("s3://{}/{} is damaged: {}. Restore its previous version. If no node has data "
                                     "that you need, delete the object instead.",
                                     access_.bucket("cloudinit"), key, visible(why)));
}

std::optional<std::vector<RunningVersion>> StoredApps::running_versions(const node::AppsReport& report) {
  const Variables variables =
      node::platform_variables(access_.values().name, access_.account(), access_.values().region);
  std::vector<RunningVersion> versions;
  for (const node::AppReport& app : report.applications) {
    std::optional<node::AppVersion> version;
    if (!read(node::version_key(app.name, app.version), node::parse_app_version, &version)) return std::nullopt;
    if (!version) continue;
    Result<node::Composition, AppProblem> parsed = node::read_composition(app.name, version->files, variables);
    if (parsed.ok()) versions.push_back({app.name, std::move(*version), std::move(*parsed)});
  }
  return versions;
}

}  // namespace terrace::cli
