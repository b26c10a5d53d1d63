#include "compose/builds.h"

#include <fmt/format.h>

#include "base/file_system.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "compose/merge.h"
#include "compose/normalize.h"
#include "compose/stack.h"
#include "compose/syntax.h"

namespace terrace::compose {

namespace {

using Json = nlohmann::json;

// On Docker Hub, a name without an owner is an official image, which no project has built.
bool is_local_name(const std::string& image) {
  return image.find('/') == std::string::npos || image.starts_with("localhost/");
}

std::string without_latest(const std::string& image) {
  constexpr std::string_view kLatest = ":latest";
  return image.ends_with(kLatest) ? image.substr(0, image.size() - kLatest.size()) : image;
}

void check_context(const std::string& service, const Json& build, LocalFiles& local) {
  const std::string context = text_at(build, "context");
  if (is_remote(context) || context.starts_with('~')) return;
  if (local.kind_of(context) != LocalPath::Kind::kFolder)
    throw AppProblem{fmt::format("{} is built from {}, which is not a folder", service, context),
                     "Correct the context of its \"build\"."};
  if (build.contains("dockerfile_inline")) return;
  const std::string named = text_at(build, "dockerfile");
  const std::string file = clean_path(join_path(context, named.empty() ? "Dockerfile" : named));
  if (local.kind_of(file) != LocalPath::Kind::kFile &&
      (!named.empty() || local.kind_of(join_path(context, "dockerfile")) != LocalPath::Kind::kFile))
    throw AppProblem{fmt::format("{} is built with {}, which does not exist", service, file),
                     "Add that file, or set \"dockerfile\" under its \"build\"."};
}

void take_build_secrets(Project& project, const std::string& service, const Json& build) {
  for (const Json& each : list_at(build, "secrets")) {
    const std::string key = text_at(each, "source");
    const Json& secret = definition_of(project, "secrets", key, service);
    require_variables(project.name, "secrets." + key, secret);
    if (!secret.contains("file") && !secret.contains("environment"))
      throw AppProblem{fmt::format("The build of {} can't use the secret {}", service, key),
                       "The build runs on this machine. Give the secret a file or an environment."};
    SecretSource& source = project.builds.secrets[key];
    source.file = text_at(secret, "file");
    if (secret.contains("value")) source.value = text_at(secret, "value");
    if (secret.contains("environment")) project.builds.secret_variables[key] = text_at(secret, "environment");
  }
}

Build checked_build(Project& project, const std::string& name, Json definition, const std::string& image,
                    LocalFiles& local) {
  Build build{std::move(definition), is_local_name(image) ? "" : image};
  try {
    require_variables(project.name, fmt::format("services.{}.build", name), build.definition);
    check_context(name, build.definition, local);
    take_build_secrets(project, name, build.definition);
  } catch (const AppProblem& problem) {
    build.problem = problem;
    if (build.image.empty()) project.problems.add(problem);
  }
  return build;
}

// What only builds read must not reach Parameter Store.
void remove_build_secrets(Project& project) {
  std::set<std::string> keys;
  for (const auto& [name, build] : project.builds.services) {
    for (const Json& each : list_at(build.definition, "secrets")) keys.insert(text_at(each, "source"));
  }
  for (const Json& service : project.document["services"]) {
    for (const Json& each : list_at(service, "secrets")) keys.erase(text_at(each, "source"));
    for (const Json& value : object_at(service, "environment")) keys.erase(secret_of_variable(value));
  }
  for (const std::string& key : keys) project.document["secrets"].erase(key);
}

void ignore_build(Project& project, const std::string& name, const std::string& image) {
  if (image.empty())
    return project.problems.add({name + " has \"build\" but no \"image\"",
                                 "Nodes do not build images. Deploy the application with \"terrace apps deploy\"."});
  project.warnings.push_back(fmt::format("{} runs {} as it was pushed: nodes do not build images.", name, image));
}

}  // namespace

void take_builds(Project& project, LocalFiles* local) {
  std::map<std::string, std::string> builders;  // services by image
  for (auto& [name, service] : project.document["services"].items()) {
    Json definition = take_member(service, "build");
    if (definition.is_null()) continue;
    if (local == nullptr) {
      ignore_build(project, name, text_at(service, "image"));
      continue;
    }
    if (text_at(service, "image").empty()) service["image"] = ascii_lower(project.name + "-" + name);  // as in Compose
    const std::string image = text_at(service, "image");
    project.builds.services[name] = checked_build(project, name, std::move(definition), image, *local);
    builders.emplace(without_latest(image), name);
  }
  for (const auto& [name, service] : project.document["services"].items()) {
    const auto builder = builders.find(without_latest(text_at(service, "image")));
    if (builder != builders.end()) project.builds.services.emplace(name, project.builds.services.at(builder->second));
  }
  for (const auto& [name, build] : project.builds.services) {
    const std::string context = text_at(build.definition, "context");
    project.translations.push_back(build.image.empty()
                                       ? fmt::format("{}: its image is built from {}", name, shown_path(context))
                                       : fmt::format("{}: it runs {} if that can be pulled, and is else built from {}",
                                                     name, build.image, shown_path(context)));
  }
  remove_build_secrets(project);
}

}  // namespace terrace::compose
