// The part of AppDeployment that changes Docker: secrets, `docker stack deploy`, and what that command can't do.
#include <algorithm>
#include <array>
#include <filesystem>
#include <set>

#include "app/admission/admission.h"
#include "app/parameters.h"
#include "app/render/api_settings.h"
#include "app/volumes/copies.h"
#include "base/encoding.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "base/try.h"
#include "docker/fields.h"
#include "docker/labels.h"
#include "docker/placement.h"
#include "node/apps/deploy/deployment.h"
#include "node/apps/tasks/endings.h"
#include "node/apps/tasks/volume_lock.h"
#include "node/database/database_url.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr Duration kDeployTimeout = std::chrono::minutes(5);
constexpr Duration kHelpTimeout = std::chrono::minutes(1);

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

DeploymentError from_docker(const DockerError& error) {
  return {error.last_line(), is_transient(error)};
}

std::vector<std::string> service_names(const Composition& composition) {
  std::vector<std::string> names;
  for (const auto& [name, service] : read_services(composition)) names.push_back(name);
  return names;
}

bool has_members(const Json& object, const Json& members) {
  for (const auto& [key, value] : members.items()) {
    if (object_at(object, key.c_str()) != value) return false;
  }
  return true;
}

// Returns whether a task of a removed service still has one of the volumes open.
bool is_still_open(const DockerView& docker, const std::set<std::string>& volumes) {
  std::set<std::string> services;
  for (const Service& service : docker.services) services.insert(service.id);
  const std::set<std::string> nodes = ready_node_ids(docker.nodes);  // only these report their tasks
  return std::ranges::any_of(docker.tasks, [&](const SwarmTask& task) {
    return !services.contains(task.service_id) && nodes.contains(task.node_id) && task.state == TaskState::kRunning &&
           overlap(task.spec.volumes, volumes);
  });
}

}  // namespace

Task<Result<std::string, DeploymentError>> AppDeployment::secret_value(std::string app, NewSecret secret) {
  const std::string parameter = secret_parameter(parts_.settings.cluster, app, secret.parameter);
  Result<std::optional<SecretValue>> read = co_await read_secret(parts_.client, parameter, secret.version);
  if (!read.ok()) co_return Failure{retryable(read.error().message)};
  if (!*read || (*read)->version != secret.version)
    co_return Failure{DeploymentError{"this version's value of the secret " + secret.parameter + " was removed"}};
  if (secret.part.empty()) co_return std::move((*read)->value);
  const Result<std::map<std::string, std::string>> variables = libpq_variables((*read)->value);
  if (!variables.ok()) co_return Failure{DeploymentError{variables.error().message}};
  co_return variables->at("PG" + ascii_upper(secret.part));
}

Task<Status<DeploymentError>> AppDeployment::fill_in_variables(std::string app, Rendering& rendering) {
  std::map<std::string, std::string> values;
  for (const NewSecret& each : rendering.secrets) {
    if (std::ranges::count(rendering.variables, each.name, &SecretVariable::secret) == 0) continue;
    Result<std::string, DeploymentError> value = co_await secret_value(app, each);
    if (!value.ok()) co_return Failure{value.error()};
    values[each.name] = std::move(*value);
  }
  if (!values.empty()) rendering.compose = with_secret_variables(rendering, values, parts_.settings.bucket);
  co_return Status<DeploymentError>();
}

Task<Status<DeploymentError>> AppDeployment::create_secrets(std::string app, std::vector<NewSecret> secrets) {
  std::string path = stack_path("/secrets", app);
  const DockerEngine::Response existing = co_await parts_.docker.get(path);
  if (!existing.ok()) co_return Failure{retryable(existing.error().message)};
  std::set<std::string> names;
  for (const Json& each : *existing) names.insert(text_at(object_at(each, "Spec"), "Name"));
  for (const NewSecret& each : secrets) {
    if (names.contains(each.name)) continue;
    const Result<std::string, DeploymentError> value = co_await secret_value(app, each);
    if (!value.ok()) co_return Failure{value.error()};
    Json body{{"Name", each.name}, {"Labels", {{kStackLabel, app}}}, {"Data", base64_encode(*value)}};
    if (!each.template_driver.empty()) body["Templating"] = Json{{"Name", each.template_driver}};
    path = "/secrets/create";
    const DockerEngine::Response created = co_await parts_.docker.post(path, std::move(body));
    if (!created.ok()) co_return Failure{from_docker(created.error())};
  }
  co_return Status<DeploymentError>();
}

std::vector<Service> AppDeployment::services_besides(const std::string& app,
                                                     const std::vector<std::string>& kept) const {
  std::vector<Service> services;
  for (const Service& service : parts_.observed.docker().services) {
    const bool is_own = service.app == app;
    if (is_own && std::ranges::count(kept, service.name) == 0) services.push_back(service);
  }
  return services;
}

Task<Status<DeploymentError>> AppDeployment::remove_service(Service service, std::string reason) {
  parts_.log.write(LogLevel::kInfo, "removing " + service.full_name + " first: " + reason);
  const std::string path = "/services/" + service.id;
  const DockerEngine::Response removed = co_await parts_.docker.erase(path);
  if (!removed.ok()) co_return Failure{retryable(removed.error().message)};
  co_return Status<DeploymentError>();
}

// A renamed database must not start while its predecessor has the files open.
Task<Status<DeploymentError>> AppDeployment::free_volumes(std::string app, Composition next,
                                                          std::vector<std::string> starting) {
  const std::vector<ServiceView> running = parts_.observed.services(app);
  const AppServices services = read_services(next);
  std::set<std::string> needed;
  for (const std::string& name : starting) {
    if (std::ranges::count(running, name, &ServiceView::name) == 0)
      needed.merge(mounts_in(app, next, services.at(name)).volumes);
  }
  bool is_open = is_still_open(parts_.observed.docker(), needed);
  const std::vector<Service> retiring = services_besides(app, service_names(next));
  for (const Service& service : retiring) {
    if (!overlap(service.task.volumes, needed)) continue;
    const Status<DeploymentError> removed = co_await remove_service(service, "a new service has its volume");
    if (!removed.ok()) co_return removed;
    is_open = true;
  }
  if (is_open) co_return Failure{retryable("a removed service still has a volume open")};
  co_return Status<DeploymentError>();
}

Task<Status<DeploymentError>> AppDeployment::run_docker(std::string app, std::string folder,
                                                        std::vector<std::string> services) {
  if (!detaches_) {
    std::vector<std::string> help_arguments = {"stack", "deploy", "--help"};
    const Result<std::string, DockerError> help = co_await parts_.docker.run(std::move(help_arguments), kHelpTimeout);
    if (!help.ok()) co_return Failure{retryable(help.error().message)};
    detaches_ = help->find("--detach") != std::string::npos;
  }
  std::vector<std::string> arguments = {"--config", folder, "stack", "deploy", "--resolve-image=never"};
  arguments.emplace_back("--with-registry-auth");
  if (*detaches_) arguments.emplace_back("--detach=true");
  arguments.insert(arguments.end(), {"--compose-file", join_path(folder, "compose.json"), app});
  std::vector<Service> retiring = services_besides(app, services);
  while (true) {
    const Result<std::string, DockerError> ran = co_await parts_.docker.run(arguments, kDeployTimeout);
    if (ran.ok()) co_return Status<DeploymentError>();
    // Docker has accepted the file by now, and names the service that has a port.
    const auto owner = std::ranges::find_if(retiring, [&](const Service& service) {
      const std::string words = "already in use by service '" + service.full_name + "'";
      return ran.error().message.find(words) != std::string::npos;
    });
    if (owner == retiring.end()) co_return Failure{from_docker(ran.error())};
    const Status<DeploymentError> removed = co_await remove_service(*owner, "a new service has its port");
    if (!removed.ok()) co_return removed;
    retiring.erase(owner);
  }
}

// For each service whose task is done or given up, returns the parts of its spec with which Docker starts no task.
std::map<std::string, Json> AppDeployment::abandoned_tasks(const std::string& app) const {
  std::map<std::string, Json> parts;
  for (const ServiceView& view : parts_.observed.services(app)) {
    const bool is_done = view.phase == ServicePhase::kDone;
    if ((view.phase != ServicePhase::kFailed && !is_done) || !view.has_ended_tasks) continue;
    for (const Service& service : parts_.observed.docker().services) {
      if (service.full_name != app + "_" + view.name || !service.is_replicated() || service.replicas == 0) continue;
      parts[view.name]["TaskTemplate"] = service.task_template();
      if (is_done) parts[view.name]["Mode"] = object_at(service.spec, "Mode");  // a new replica must not run twice
    }
  }
  return parts;
}

// Does what `docker stack deploy` cannot: adds the settings that it drops, labels the spared services, starts an
// abandoned task that has not changed, gives tasks their new host ports, and frees the host ports that new tasks wait
// for.
Task<Status<DeploymentError>> AppDeployment::adjust_services(std::string app, std::vector<std::string> services,
                                                             Rendering rendering, std::map<std::string, Json> abandoned,
                                                             std::vector<Service> before) {
  std::string path = stack_path("/services", app);
  const DockerEngine::Response all = co_await parts_.docker.get(path);
  if (!all.ok()) co_return Failure{retryable(all.error().message)};
  std::set<std::string> ports;
  std::vector<Service> retiring;
  const std::vector<Service> deployed = parse_services(*all);
  for (const Service& service : deployed) {
    if (std::ranges::count(services, service.name) == 0) {
      retiring.push_back(service);
      continue;
    }
    if (std::ranges::count(rendering.services, service.name) == 0) continue;  // it is withheld
    ports.merge(host_ports(service));
    Json spec = with_api_settings(service.spec, rendering.api_settings[service.name]);
    if (rendering.spared.contains(service.name)) spec["Labels"].update(rendering.spared[service.name]);
    if (!rendering.spared.contains(service.name) && abandoned.contains(service.name) &&
        has_members(spec, abandoned.at(service.name)))
      run_again(spec);
    const auto earlier = std::ranges::find(before, service.id, &Service::id);
    if (earlier != before.end() && ignores_new_ports(*earlier, service)) force_update(spec);
    if (spec == service.spec) continue;
    path = service.update_path();
    const DockerEngine::Response updated = co_await parts_.docker.post(path, std::move(spec));
    if (!updated.ok()) co_return Failure{from_docker(updated.error())};
  }
  for (const Service& service : retiring) {
    if (!overlap(host_ports(service), ports)) continue;
    const Status<DeploymentError> removed = co_await remove_service(service, "a new service has its port");
    if (!removed.ok()) co_return removed;
  }
  co_return Status<DeploymentError>();
}

Task<Status<DeploymentError>> AppDeployment::deploy_stack(std::string app, Rendering rendering, Logins logins,
                                                          std::vector<std::string> services) {
  const std::string folder = join_path(parts_.folder, app);
  AppFiles files = std::move(rendering.configs);
  files["compose.json"] = std::move(rendering.compose);
  files["config.json"] = docker_config(logins);
  Status<FileError> written = parts_.files.make_directories(folder, 0700);
  for (const auto& [name, text] : files) {
    if (written.ok()) written = parts_.files.write_atomic(join_path(folder, name), text, 0600);
  }
  std::map<std::string, Json> abandoned = abandoned_tasks(app);
  std::vector<Service> before = services_besides(app, {});
  Status<DeploymentError> done;
  if (written.ok() && rendering.spared.size() < rendering.services.size())
    done = co_await run_docker(app, folder, services);
  std::error_code error;
  std::filesystem::remove_all(folder, error);
  if (!written.ok()) co_return Failure{retryable(written.error().message)};
  if (!done.ok()) co_return done;
  co_return co_await adjust_services(app, services, std::move(rendering), std::move(abandoned), std::move(before));
}

Task<Status<DeploymentError>> AppDeployment::submit(std::string app, const Loaded& loaded, Rendering rendering) {
  if (loaded.listing) {
    const Status<AppProblem> admitted = admit_rendering(app, *loaded.listing, rendering);
    if (!admitted.ok()) co_return Failure{permanent(admitted.error())};
  }
  CO_TRY(co_await fill_in_variables(app, rendering));
  CO_TRY(co_await create_secrets(app, rendering.secrets));
  CO_TRY(co_await free_volumes(app, loaded.composition, rendering.services));
  co_return co_await deploy_stack(app, std::move(rendering), loaded.logins, service_names(loaded.composition));
}

}  // namespace terrace::node
