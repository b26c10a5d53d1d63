#include "node/apps/deployment.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <set>

#include "base/encoding.h"
#include "base/json_fields.h"
#include "node/apps/parameters.h"
#include "node/runtime/api_words.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr Duration kDeployLimit = std::chrono::minutes(5);  // Docker asks each image's registry
constexpr Duration kRemoveLimit = std::chrono::minutes(1);
constexpr size_t kVersionsKept = 10;

DeploymentFault passing(std::string why) {
  return {std::move(why), true};
}

DeploymentFault lasting(const AppProblem& problem) {
  return {problem.summary + ". " + problem.detail, false};
}

// Docker's words for a swarm without a leader, a busy one, or no answer at all.
bool may_pass(const std::string& why) {
  constexpr std::array kWords = {"does not have a leader", "Cannot connect",  "context deadline", "DeadlineExceeded",
                                 "code = Unavailable",     "did not finish",  "out of sequence",  "connection refused",
                                 "not a swarm manager",    "connection reset"};
  return std::any_of(kWords.begin(), kWords.end(),
                     [&](const char* words) { return why.find(words) != std::string::npos; });
}

std::string last_line(const std::string& text) {
  const std::string whole(terrace::trim(text));
  const size_t line = whole.rfind('\n');
  return line == std::string::npos ? whole : whole.substr(line + 1);
}

// Names of the objects of one stack, with their ids.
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

Task<Result<Composition, DeploymentFault>> AppDeployment::read(std::string app, std::string version) {
  const std::string key = version_key(app, version);
  const Result<std::optional<StoredObject>, std::string> object = co_await parts_.store.get(key);
  if (!object.ok()) co_return Failure{passing(object.error())};
  if (!*object) co_return Failure{DeploymentFault{"version " + version + " is not in the bucket any more"}};
  const Result<AppVersion, std::string> stored = parse_app_version((*object)->content);
  if (!stored.ok()) co_return Failure{DeploymentFault{stored.error()}};
  const AppFiles& files = stored->files;
  const FileReader reader = [&files](const std::string& path) {
    const auto found = files.find(clean_path(path));
    return found == files.end() ? std::optional<std::string>() : found->second;
  };
  const Settings& settings = parts_.settings;
  Result<Composition, AppProblem> composition =
      read_composition(app, reader, platform_variables(settings.cluster, settings.account, settings.region));
  if (!composition.ok()) co_return Failure{lasting(composition.error())};
  co_return std::move(*composition);
}

Task<Status<DeploymentFault>> AppDeployment::make_secrets(std::string app, std::vector<NewSecret> secrets) {
  const std::string path = list_path("/secrets", app);
  const DockerEngine::Answer there = co_await parts_.docker.get(path);
  if (!there.ok()) co_return Failure{passing(there.error().message)};
  const std::map<std::string, std::string> names = names_in(*there);
  for (const NewSecret& each : secrets) {
    if (names.contains(each.name)) continue;
    const std::string parameter = secret_parameter(parts_.settings.cluster, app, each.parameter);
    const Result<std::optional<std::string>, std::string> value = co_await read_secret(parts_.client, parameter);
    if (!value.ok()) co_return Failure{passing(value.error())};
    if (!*value) co_return Failure{DeploymentFault{app + " has no secret " + each.parameter + " any more"}};
    Json body{{"Name", each.name}, {"Labels", {{kStackLabel, app}}}, {"Data", base64_encode(**value)}};
    if (!each.template_driver.empty()) body["Templating"] = Json{{"Name", each.template_driver}};
    const std::string create = "/secrets/create";
    const DockerEngine::Answer made = co_await parts_.docker.post(create, std::move(body));
    if (!made.ok()) co_return Failure{DeploymentFault{made.error().message, may_pass(made.error().message)}};
  }
  co_return Status<DeploymentFault>();
}

Task<Status<DeploymentFault>> AppDeployment::write_files(std::string folder, Rendering rendering) {
  const std::string parameter = registries_parameter(parts_.settings.cluster);
  const Result<std::optional<std::string>, std::string> logins = co_await read_secret(parts_.client, parameter);
  if (!logins.ok()) co_return Failure{passing(logins.error())};
  AppFiles files = std::move(rendering.configs);
  files["compose.json"] = std::move(rendering.compose);
  files["config.json"] = logins->value_or("{}");
  Status<FileError> done = parts_.files.make_directories(folder, 0700);
  for (const auto& [name, text] : files) {
    if (done.ok()) done = parts_.files.write_atomic(join_path(folder, name), text, 0600);
  }
  if (!done.ok()) co_return Failure{passing(done.error().message)};
  co_return Status<DeploymentFault>();
}

Task<Status<DeploymentFault>> AppDeployment::run_docker(std::string app, std::string folder) {
  if (!detaches_) {
    std::vector<std::string> ask = {"stack", "deploy", "--help"};
    const Result<std::string, std::string> help = co_await parts_.docker.run(std::move(ask), kRemoveLimit);
    if (!help.ok()) co_return Failure{passing(help.error())};
    detaches_ = help->find("--detach") != std::string::npos;
  }
  std::vector<std::string> words = {"--config", folder, "stack", "deploy", "--prune", "--with-registry-auth"};
  if (*detaches_) words.emplace_back("--detach=true");
  words.insert(words.end(), {"--compose-file", join_path(folder, "compose.json"), app});
  const Result<std::string, std::string> ran = co_await parts_.docker.run(std::move(words), kDeployLimit);
  if (ran.ok()) co_return Status<DeploymentFault>();
  co_return Failure{DeploymentFault{last_line(ran.error()), may_pass(ran.error())}};
}

Task<Result<AppRecord, DeploymentFault>> AppDeployment::deploy(std::string app, AppRecord record) {
  Result<Composition, DeploymentFault> composition = co_await read(app, record.target.version);
  if (!composition.ok()) co_return Failure{composition.error()};
  std::set<std::string> keys;
  for (const auto& [key, secret] : composition->secrets) keys.insert(secret.parameter);
  Result<Stamps, std::string> stamps =
      co_await read_stamps(parts_.client, parts_.settings.cluster, app, std::move(keys));
  if (!stamps.ok()) co_return Failure{passing(stamps.error())};
  Result<Rendering, AppProblem> rendering =
      render(app, record.target.version, std::move(*composition), record.target.scales, *stamps);
  if (!rendering.ok()) co_return Failure{lasting(rendering.error())};
  record.deploy = rendering->deploy;
  record.services = rendering->services;
  record.secrets = std::move(*stamps);
  std::vector<NewSecret> secrets = rendering->secrets;
  Status<DeploymentFault> done = co_await make_secrets(app, std::move(secrets));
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
  std::vector<std::string> words = {"stack", "rm", app};
  const Result<std::string, std::string> ran = co_await parts_.docker.run(std::move(words), kRemoveLimit);
  if (!ran.ok()) co_return Failure{last_line(ran.error())};
  co_return Status<std::string>();
}

Task<Status<std::string>> AppDeployment::tidy(std::string app) {
  const std::string path = list_path("/services", app);
  const DockerEngine::Answer services = co_await parts_.docker.get(path);
  if (!services.ok()) co_return Failure{services.error().message};
  std::set<std::string> used;
  for (const Json& service : *services) {
    const Json& container = object_at(object_at(object_at(service, "Spec"), "TaskTemplate"), "ContainerSpec");
    for (const Json& each : list_at(container, "Configs")) used.insert(text_at(each, "ConfigName"));
    for (const Json& each : list_at(container, "Secrets")) used.insert(text_at(each, "SecretName"));
  }
  for (const char* kind : {"/configs", "/secrets"}) {
    const std::string list = list_path(kind, app);
    const DockerEngine::Answer there = co_await parts_.docker.get(list);
    if (!there.ok()) co_return Failure{there.error().message};
    const std::map<std::string, std::string> names = names_in(*there);
    for (const auto& [name, id] : names) {
      if (used.contains(name)) continue;
      const std::string one = std::string(kind) + "/" + id;
      const DockerEngine::Answer gone = co_await parts_.docker.erase(one);
      if (!gone.ok()) co_return Failure{gone.error().message};
    }
  }
  co_return Status<std::string>();
}

Task<Status<std::string>> AppDeployment::trim(std::string app, AppRecord record) {
  Json params{{"Bucket", parts_.settings.bucket}, {"Prefix", kAppVersions + app + "/"}};
  const std::string service = "s3";
  const std::string operation = "ListObjectsV2";
  const aws::ApiResult listed = co_await parts_.client.call_all(service, operation, std::move(params));
  if (!listed.ok()) co_return Failure{words_of(listed.error())};
  std::vector<std::pair<std::string, std::string>> versions;  // by time
  for (const Json& each : list_at(*listed, "Contents"))
    versions.emplace_back(text_at(each, "LastModified"), text_at(each, "Key"));
  std::sort(versions.rbegin(), versions.rend());
  for (size_t i = kVersionsKept; i < versions.size(); ++i) {
    const std::string key = versions[i].second;
    if (key == version_key(app, record.target.version) || key == version_key(app, record.good.version)) continue;
    const Status<std::string> gone = co_await parts_.store.erase(key);
    if (!gone.ok()) co_return gone;
  }
  co_return Status<std::string>();
}

}  // namespace terrace::node
