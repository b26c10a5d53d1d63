#include "cluster/running_versions.h"

#include "app/compat/compose.h"

namespace terrace::cluster {

Result<std::vector<RunningVersion>> running_versions(const Cluster& cluster, const AppsReport& report) {
  const Variables variables =
      app::platform_variables(cluster.values.name, cluster.aws().account_id, cluster.values.region);
  std::vector<RunningVersion> versions;
  for (const AppReport& app : report.applications) {
    std::optional<AppVersion> version =
        TRY(read_for_guard(cluster, kAppVersion.of(app.name).of(app.version), "what the nodes run"));
    if (!version) continue;
    Result<app::Composition, AppProblem> parsed = app::read_composition(app.name, version->files, variables);
    if (parsed.ok()) versions.push_back({app.name, std::move(*version), std::move(*parsed)});
  }
  return versions;
}

}  // namespace terrace::cluster
