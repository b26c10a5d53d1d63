#include "node/apps/deployment.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <set>

#include "base/encoding.h"
#include "base/json_fields.h"
#include "node/apps/parameters.h"
#include "node/apps/selinux.h"
#include "node/runtime/api_error.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr Duration kDeployTimeout = std::chrono::minutes(5);  // Docker queries each image's registry
constexpr Duration kRemoveTimeout = std::chrono::minutes(1);
constexpr size_t kVersionsKept = 10;

DeploymentError retryable(std::string why) {
  return {std::move(why), true};
}

DeploymentError permanent(const AppProblem& problem) {
  return {problem.summary + ". " + problem.detail, false};
}

bool is_transient(const DockerError& error) {
  if (error.kind != DockerError::kRejected) return true;
  // Docker's own messages for a swarm that has no leader, is busy or is unreachable. It has no codes for them. The
  // last is for a network that another application has yet to create.
  constexpr std::array kMessages = {"does not have a leader", "Cannot connect",
                                    "context deadline",       "DeadlineExceeded",
                                    "code = Unavailable",     "out of sequence",
                                    "connection refused",     "not a swarm manager",
                                    "connection reset",       "failed to connect to the docker API",
                                    "error during connect",   "declared as external, but could not be found"};
  return std::any_of(kMessages.begin(), kMessages.end(),
                     [&](const char* text) { return error.message.find(text) != std::string::npos; });
}

std::string last_line(const std::string& text) {
  const std::string whole(terrace::trim(text));
  const size_t line = whole.rfind('\n');
  return line == std::string::npos ? whole : whole.substr(line + 1);
}

// Returns the ids of Docker objects by name.
std::map<std::string, std::string> names_in(const Json& objects) {
  std::map<std::string, std::string> names;
  for (const Json& each : objects) names[text_at(object_at(each, "Spec"), "Name")] = text_at(each, "ID");
  return names;
}

std::string list_path(const char* kind, const std::string& app) {
  return docker_path(kind, {{"label", {std::string(kStackLabel) + "=" + app}}});
}

}  // namespace

Variables platform_variables(const std::string& cluster, const std::string& account, const std::string& region) {
  return {{"TERRACE_CLUSTER", cluster}, {"TERRACE_ACCOUNT", account}, {"TERRACE_REGION", region}};
}

Task<Result<Composition, DeploymentError>> AppDeployment::read(std::string app, std::string version) {
  const std::string key = version_key(app, version);
  const Result<std::optional<StoredObject>, std::string> object = co_await parts_.store.get(key);
  if (!object.ok()) co_return Failure{retryable(object.error())};
  if (!*object) co_return Failure{DeploymentError{"version " + version + " is not in the bucket any more"}};
  const Result<AppVersion, std::string> stored = parse_app_version((*object)->body);
  if (!stored.ok()) co_return Failure{DeploymentError{stored.error()}};
  const AppFiles& files = stored->files;
  const FileReader reader = [&files](const std::string& path) {
    const auto found = files.find(clean_path(path));
    return found == files.end() ? std::optional<std::string>() : found->second;
  };
  const Settings& settings = parts_.settings;
  Result<Composition, AppProblem> composition =
      read_composition(app, reader, platform_variables(settings.cluster, settings.account, settings.region));
  if (!composition.ok()) co_return Failure{permanent(composition.error())};
  co_return std::move(*composition);
}

Task<Status<DeploymentError>> AppDeployment::create_secrets(std::string app, std::vector<NewSecret> secrets) {
  const std::string path = list_path("/secrets", app);
  const DockerEngine::Response existing = co_await parts_.docker.get(path);
  if (!existing.ok()) co_return Failure{retryable(existing.error().message)};
  const std::map<std::string, std::string> names = names_in(*existing);
  for (const NewSecret& each : secrets) {
    if (names.contains(each.name)) continue;
    const std::string parameter = secret_parameter(parts_.settings.cluster, app, each.parameter);
    const Result<std::optional<std::string>, std::string> value = co_await read_secret(parts_.client, parameter);
    if (!value.ok()) co_return Failure{retryable(value.error())};
    if (!*value) co_return Failure{DeploymentError{app + " has no secret " + each.parameter + " any more"}};
    Json body{{"Name", each.name}, {"Labels", {{kStackLabel, app}}}, {"Data", base64_encode(**value)}};
    if (!each.template_driver.empty()) body["Templating"] = Json{{"Name", each.template_driver}};
    const std::string create = "/secrets/create";
    const DockerEngine::Response created = co_await parts_.docker.post(create, std::move(body));
    if (!created.ok()) co_return Failure{DeploymentError{created.error().message, is_transient(created.error())}};
  }
  co_return Status<DeploymentError>();
}

Task<Status<DeploymentError>> AppDeployment::write_files(std::string folder, Rendering rendering) {
  const std::string parameter = registries_parameter(parts_.settings.cluster);
  const Result<std::optional<std::string>, std::string> logins = co_await read_secret(parts_.client, parameter);
  if (!logins.ok()) co_return Failure{retryable(logins.error())};
  AppFiles files = std::move(rendering.configs);
  files["compose.json"] = std::move(rendering.compose);
  files["config.json"] = logins->value_or("{}");
  Status<FileError> done = parts_.files.make_directories(folder, 0700);
  for (const auto& [name, text] : files) {
    if (done.ok()) done = parts_.files.write_atomic(join_path(folder, name), text, 0600);
  }
  if (!done.ok()) co_return Failure{retryable(done.error().message)};
  co_return Status<DeploymentError>();
}

Task<Status<DeploymentError>> AppDeployment::run_docker(std::string app, std::string folder) {
  if (!detaches_) {
    std::vector<std::string> help_arguments = {"stack", "deploy", "--help"};
    const Result<std::string, DockerError> help = co_await parts_.docker.run(std::move(help_arguments), kRemoveTimeout);
    if (!help.ok()) co_return Failure{retryable(help.error().message)};
    detaches_ = help->find("--detach") != std::string::npos;
  }
  std::vector<std::string> arguments = {"--config", folder, "stack", "deploy", "--prune", "--with-registry-auth"};
  if (*detaches_) arguments.emplace_back("--detach=true");
  arguments.insert(arguments.end(), {"--compose-file", join_path(folder, "compose.json"), app});
  const Result<std::string, DockerError> ran = co_await parts_.docker.run(std::move(arguments), kDeployTimeout);
  if (ran.ok()) co_return co_await disable_selinux_labels(app);
  co_return Failure{DeploymentError{last_line(ran.error().message), is_transient(ran.error())}};
}

Task<Status<DeploymentError>> AppDeployment::disable_selinux_labels(std::string app) {
  const std::string list = list_path("/services", app);
  const DockerEngine::Response services = co_await parts_.docker.get(list);
  if (!services.ok()) co_return Failure{retryable(services.error().message)};
  for (const Json& service : *services) {
    std::optional<Json> spec = unlabeled_spec(service);
    if (!spec) continue;
    const std::string path = "/services/" + text_at(service, "ID") +
                             "/update?version=" + std::to_string(number_at(object_at(service, "Version"), "Index"));
    const DockerEngine::Response updated = co_await parts_.docker.post(path, std::move(*spec));
    if (!updated.ok()) co_return Failure{DeploymentError{updated.error().message, is_transient(updated.error())}};
  }
  co_return Status<DeploymentError>();
}

Task<Result<AppRecord, DeploymentError>> AppDeployment::deploy(std::string app, AppRecord record) {
  Result<Composition, DeploymentError> composition = co_await read(app, record.target.version);
  if (!composition.ok()) co_return Failure{composition.error()};
  std::set<std::string> keys;
  for (const auto& [key, secret] : composition->secrets) keys.insert(secret.parameter);
  Result<SecretVersions, std::string> secret_versions =
      co_await read_secret_versions(parts_.client, parts_.settings.cluster, app, std::move(keys));
  if (!secret_versions.ok()) co_return Failure{retryable(secret_versions.error())};
  Result<Rendering, AppProblem> rendering =
      render(app, record.target.version, std::move(*composition), record.target.scales, *secret_versions);
  if (!rendering.ok()) co_return Failure{permanent(rendering.error())};
  record.deploy = rendering->deploy;
  record.services = rendering->services;
  record.secrets = std::move(*secret_versions);
  std::vector<NewSecret> secrets = rendering->secrets;
  Status<DeploymentError> done = co_await create_secrets(app, std::move(secrets));
  const std::string folder = join_path(parts_.folder, app);
  if (done.ok()) {
    done = co_await write_files(folder, std::move(*rendering));
    if (done.ok()) done = co_await run_docker(app, folder);
    std::error_code error;
    std::filesystem::remove_all(folder, error);
  }
  if (!done.ok()) co_return Failure{done.error()};
  co_return record;
}

Task<Status<std::string>> AppDeployment::remove(std::string app) {
  std::vector<std::string> arguments = {"stack", "rm", app};
  const Result<std::string, DockerError> ran = co_await parts_.docker.run(std::move(arguments), kRemoveTimeout);
  if (!ran.ok()) co_return Failure{last_line(ran.error().message)};
  co_return Status<std::string>();
}

Task<Status<std::string>> AppDeployment::prune(std::string app) {
  const std::string path = list_path("/services", app);
  const DockerEngine::Response services = co_await parts_.docker.get(path);
  if (!services.ok()) co_return Failure{services.error().message};
  std::set<std::string> used;
  for (const Json& service : *services) {
    const Json& container = object_at(object_at(object_at(service, "Spec"), "TaskTemplate"), "ContainerSpec");
    for (const Json& each : list_at(container, "Configs")) used.insert(text_at(each, "ConfigName"));
    for (const Json& each : list_at(container, "Secrets")) used.insert(text_at(each, "SecretName"));
  }
  for (const char* kind : {"/configs", "/secrets"}) {
    const std::string list = list_path(kind, app);
    const DockerEngine::Response existing = co_await parts_.docker.get(list);
    if (!existing.ok()) co_return Failure{existing.error().message};
    const std::map<std::string, std::string> names = names_in(*existing);
    for (const auto& [name, id] : names) {
      if (used.contains(name)) continue;
      const std::string one = std::string(kind) + "/" + id;
      const DockerEngine::Response removed = co_await parts_.docker.erase(one);
      if (!removed.ok()) co_return Failure{removed.error().message};
    }
  }
  co_return Status<std::string>();
}

Task<Status<std::string>> AppDeployment::prune_versions(std::string app, AppRecord record) {
  Json params{{"Bucket", parts_.settings.bucket}, {"Prefix", kAppVersions + app + "/"}};
  const std::string service = "s3";
  const std::string operation = "ListObjectsV2";
  const aws::ApiResult listed = co_await parts_.client.call_all(service, operation, std::move(params));
  if (!listed.ok()) co_return Failure{error_message(listed.error())};
  std::vector<std::pair<std::string, std::string>> versions;  // by time
  for (const Json& each : list_at(*listed, "Contents"))
    versions.emplace_back(text_at(each, "LastModified"), text_at(each, "Key"));
  std::sort(versions.rbegin(), versions.rend());
  for (size_t i = kVersionsKept; i < versions.size(); ++i) {
    const std::string key = versions[i].second;
    if (key == version_key(app, record.target.version) || key == version_key(app, record.good.version)) continue;
    const Status<std::string> removed = co_await parts_.store.erase(key);
    if (!removed.ok()) co_return removed;
  }
  co_return Status<std::string>();
}

}  // namespace terrace::node
