#include "compose/builds.h"

#include <algorithm>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/encoding.h"
#include "base/file_system.h"
#include "base/json_fields.h"
#include "base/shell.h"
#include "base/text.h"
#include "compose/merge.h"
#include "compose/normalize.h"
#include "compose/secret_references.h"
#include "compose/stack/stack.h"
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

// Returns an empty string for an inline one.
std::string dockerfile_of(const Json& build) {
  if (build.contains("dockerfile_inline")) return {};
  const std::string named = text_at(build, "dockerfile");
  return clean_path(join_path(text_at(build, "context"), named.empty() ? "Dockerfile" : named));
}

void check_context(const std::string& service, const Json& build, LocalFiles& local) {
  Json paths = object_at(build, "additional_contexts");
  paths[""] = text_at(build, "context");
  if (std::ranges::any_of(paths, [](const Json& each) { return json_text(each).starts_with("\"cwd://"); }))
    throw AppProblem{fmt::format("The build of {} can't use cwd://", service), "Write the path without it."};
  const std::string context = text_at(build, "context");
  if (is_remote(context) || context.starts_with('~')) return;
  if (local.kind_of(context) != LocalPath::Kind::kFolder)
    throw AppProblem{fmt::format("{} is built from {}, which is not a folder", service, context),
                     "Correct the context of its \"build\"."};
  const std::string file = dockerfile_of(build);
  if (file.empty()) return;
  if (local.kind_of(file) != LocalPath::Kind::kFile &&
      (!text_at(build, "dockerfile").empty() ||
       local.kind_of(join_path(context, "dockerfile")) != LocalPath::Kind::kFile))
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
    if (has_reference(text_at(secret, "value")))
      throw AppProblem{fmt::format("The build of {} can't use the secret:// of the secret {}", service, key),
                       "The build runs on this machine, and gets no stored secret. Give the secret its value."};
    SecretSource& source = project.builds.secrets[key];
    source.file = text_at(secret, "file");
    if (secret.contains("value")) source.value = text_at(secret, "value");
    if (secret.contains("environment")) project.builds.secret_variables[key] = text_at(secret, "environment");
  }
}

// Judges all that a build can read on this machine.
class BuildReach {
 public:
  BuildReach(const Project& project, const std::string& service, Build& build, LocalFiles& local)
      : project_(project),
        service_(service),
        user_(fmt::format("The build of {} reads", service)),
        build_(build),
        local_(local) {}

  void judge() {
    const Json& definition = build_.definition;
    if (is_local_context(text_at(definition, "context"))) {
      const std::string dockerfile = dockerfile_of(definition);
      const bool is_inside = judge_context(text_at(definition, "context"), dockerfile);
      if (is_inside && !dockerfile.empty()) judge_path(dockerfile);
    }
    for (const Json& each : object_at(definition, "additional_contexts")) {
      if (each.is_string() && is_local_context(each.get<std::string>())) judge_context(each.get<std::string>(), "");
    }
    for (const Json& each : list_at(definition, "secrets"))
      judge_path(project_.builds.secrets.at(text_at(each, "source")).file);
    for (const Json& each : object_at(definition, "ssh")) {
      for (const std::string& key : split(each.is_string() ? each.get<std::string>() : "", ',')) judge_path(key);
    }
  }

 private:
  // These two return whether the path is inside of the project.
  bool judge_path(const std::string& path) {
    if (path.empty()) return true;
    judge_files(WayOut::kOther, {{shown_path(path), local_.privacy_of_place(path)}}, user_,
                "Remove it from \"build\".");
    const std::string outside = local_.place_outside(path);
    if (!outside.empty())
      build_.warnings.add(
          {Weight::kExposes,
           "The build of {who} reads {what}, which {what:is|are} outside of the project. If it should, add {also}."},
          {service_, {shown_path(path)}, "", {"-upload=" + shell_argument(outside)}});
    return outside.empty();
  }

  bool judge_context(const std::string& path, const std::string& dockerfile) {
    std::vector<std::string> secrets;
    for (const Json& secret : object_at(project_.document, "secrets")) {
      if (secret.contains("file")) secrets.push_back(text_at(secret, "file"));
    }
    const LocalContext context = local_.look_at_context(path, dockerfile, secrets);
    const std::string faults =
        judge_files(WayOut::kBuildContext, context.files, fmt::format("The build context {} has", shown_path(path)),
                    "A Dockerfile can copy each file of its context into the image. " + context.remedy);
    if (!faults.empty())
      build_.warnings.add({Weight::kExposes,
                           "The build {context|contexts} [{who} {has|have} {what}]. A Dockerfile can copy each file of "
                           "its context into the image. {also}"},
                          {shown_path(path), {faults}, "", {context.remedy}});
    return judge_path(path);
  }

  const Project& project_;
  const std::string& service_;
  const std::string user_;
  Build& build_;
  LocalFiles& local_;
};

// buildx would take an argument without a value from the shell.
void drop_unset_arguments(const std::string& name, Build& build) {
  std::vector<std::string> unset;
  for (const auto& [argument, value] : object_at(build.definition, "args").items()) {
    if (value.is_null()) unset.push_back(argument);
  }
  for (std::string& argument : unset) {
    build.definition["args"].erase(argument);
    argument.erase(std::min(argument.find_first_of(" \t:"), argument.size()));  // a value may follow
  }
  if (!unset.empty())
    build.warnings.add({Weight::kDiffers,
                        "[{who} {is|are} built without {what}], which neither .env nor -set sets. A build gets no "
                        "variable of your shell."},
                       {name, unset});
}

DockerfileSigns signs_in(const std::string& dockerfile) {
  static const RE2 kStage(R"((?i)\s*FROM\s.*)"), kUser(R"((?i)\s*USER\s+(\S+)\s*)"), kHostName(R"(\bHOSTNAME[= ])");
  DockerfileSigns signs;
  for (const std::string& line : split(dockerfile, '\n')) {
    if (trim(line).starts_with('#')) continue;
    if (RE2::FullMatch(line, kStage)) signs = {};
    RE2::FullMatch(line, kUser, &signs.user);
    signs.has_next_server = signs.has_next_server || line.find(".next/standalone") != std::string::npos;
    signs.sets_host_name = signs.sets_host_name || RE2::PartialMatch(line, kHostName);
  }
  return signs;
}

Build checked_build(Project& project, const std::string& name, Json definition, const std::string& image,
                    LocalFiles& local) {
  Build build{std::move(definition), is_local_name(image) ? "" : image};
  if (image.find('/') == std::string::npos) build.official_image = image;
  try {
    require_variables(project.name, fmt::format("services.{}.build", name), build.definition);
    Problems references;
    Json settings = build.definition;
    settings.erase("dockerfile_inline");  // it is a file
    refuse_references(name, "build", settings, references);
    references.throw_if_any();
    check_context(name, build.definition, local);
    take_build_secrets(project, name, build.definition);
    BuildReach(project, name, build, local).judge();
    drop_unset_arguments(name, build);
    const std::string dockerfile = dockerfile_of(build.definition);
    build.dockerfile =
        signs_in(dockerfile.empty() ? text_at(build.definition, "dockerfile_inline") : local.start_of(dockerfile));
  } catch (const AppProblem& problem) {
    build.problem = problem;
    if (build.image.empty()) project.problems.add(problem);
  }
  if (build.image.empty()) project.warnings.merge(build.warnings);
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
  project.warnings.add({Weight::kDiffers, "[{who} {runs|run} {what} as it was pushed]: nodes do not build images."},
                       {name, {image}});
}

}  // namespace

bool is_local_context(const std::string& context) {
  return !is_remote(context) && !context.starts_with("service:") && !context.starts_with("target:");
}

void take_builds(Project& project, LocalFiles* local) {
  std::map<std::string, std::string> builders;  // services by image
  for (auto& [name, service] : project.document["services"].items()) {
    Json definition = take_member(service, "build");
    if (definition.is_null()) continue;
    if (local == nullptr) {
      ignore_build(project, name, text_at(service, "image"));
      continue;
    }
    project.builds.services[name] =
        checked_build(project, name, std::move(definition), text_at(service, "image"), *local);
    if (text_at(service, "image").empty()) service["image"] = ascii_lower(project.name + "-" + name);  // as in Compose
    builders.emplace(without_latest(text_at(service, "image")), name);
  }
  for (const auto& [name, service] : project.document["services"].items()) {
    const auto builder = builders.find(without_latest(text_at(service, "image")));
    if (builder != builders.end()) project.builds.services.emplace(name, project.builds.services.at(builder->second));
  }
  for (const auto& [name, build] : project.builds.services) {
    if (build.image.empty()) {
      project.warnings.add({Weight::kTranslation, "A deploy builds {who}."}, {name});
    } else {
      project.warnings.add({Weight::kTranslation, "A deploy builds [{who}, unless {what} can be pulled]."},
                           {name, {build.image}});
    }
  }
  remove_build_secrets(project);
}

}  // namespace terrace::compose
