#include "docker/service.h"

#include <fmt/format.h>

#include "aws/timestamp.h"
#include "docker/fields.h"

namespace terrace::inline docker {

namespace {

using Json = nlohmann::json;

ServiceMode parse_service_mode(const Json& mode) {
  if (mode.contains("Global")) return ServiceMode::kGlobal;
  if (mode.contains("GlobalJob")) return ServiceMode::kGlobalJob;
  return mode.contains("ReplicatedJob") ? ServiceMode::kReplicatedJob : ServiceMode::kReplicated;
}

UpdateState parse_update_state(const std::string& word) {
  if (word.empty()) return UpdateState::kNone;
  if (word == "updating") return UpdateState::kUpdating;
  if (word == "paused") return UpdateState::kPaused;
  if (word == "completed") return UpdateState::kCompleted;
  return word.starts_with("rollback") ? UpdateState::kRollback : UpdateState::kOther;
}

ServicePort parse_service_port(const Json& port) {
  return {number_at(port, "TargetPort"), number_at(port, "PublishedPort"), text_at(port, "Protocol"),
          text_at(port, "PublishMode") == "host"};
}

}  // namespace

std::vector<std::string> Service::own_constraints() const {
  std::vector<std::string> own = task.constraints;
  for (uint64_t held = label_number(labels, kHeldLabel); held > 0 && !own.empty(); --held) own.pop_back();
  return own;
}

const Json& Service::task_template() const {
  return object_at(spec, "TaskTemplate");
}

std::string Service::update_path() const {
  return fmt::format("/services/{}/update?version={}&registryAuthFrom=spec", id, version);
}

Service parse_service_spec(const Json& spec) {
  Service service;
  service.spec = spec;
  service.labels = string_map_at(spec, "Labels");
  service.app = label_text(service.labels, kStackLabel);
  service.name = service.full_name = text_at(spec, "Name");
  if (service.name.starts_with(service.app + "_")) service.name.erase(0, service.app.size() + 1);
  const Json& mode = object_at(spec, "Mode");
  service.mode = parse_service_mode(mode);
  service.replicas = number_at(object_at(mode, "Replicated"), "Replicas");
  service.completions = number_at(object_at(mode, "ReplicatedJob"), "TotalCompletions");
  service.task = parse_task_spec(service.task_template());
  service.ports = parse_each(list_at(object_at(spec, "EndpointSpec"), "Ports"), parse_service_port);
  const Json& update = object_at(spec, "UpdateConfig");
  const std::string order = text_at(update, "Order");
  if (order == "stop-first") service.update.order = UpdateOrder::kStopFirst;
  if (order == "start-first") service.update.order = UpdateOrder::kStartFirst;
  service.update.monitor = std::chrono::nanoseconds(number_at(update, "Monitor"));
  const Json ratio = update.value("MaxFailureRatio", Json());
  service.update.allows_failures = text_at(update, "FailureAction") == "continue" || (ratio.is_number() && ratio > 0);
  return service;
}

Service parse_service(const Json& object) {
  Service service = parse_service_spec(object_at(object, "Spec"));
  service.id = text_at(object, "ID");
  const nlohmann::json& previous = object_at(object_at(object, "PreviousSpec"), "TaskTemplate");
  service.previous_task = parse_task_spec(previous);
  service.keeps_tasks = !previous.empty() && previous == service.task_template();
  const Json& update = object_at(object, "UpdateStatus");
  service.update.state = parse_update_state(text_at(update, "State"));
  service.update.message = text_at(update, "Message");
  if (update.contains("StartedAt")) service.update.started = aws::timestamp_at(update, "StartedAt");
  service.version = number_at(object_at(object, "Version"), "Index");
  service.job_iteration = number_at(object_at(object_at(object, "JobStatus"), "JobIteration"), "Index");
  service.created = aws::timestamp_at(object, "CreatedAt");
  service.updated = aws::timestamp_at(object, "UpdatedAt");
  return service;
}

std::vector<Service> parse_services(const Json& list) {
  return parse_each(list, parse_service);
}

bool is_moving(const Service& service) {
  return service.labels.contains(kMovingLabel);
}

uint64_t chosen_replicas(const Service& service) {
  return is_moving(service) ? label_number(service.labels, kMovingLabel) : service.replicas;
}

void force_update(Json& spec) {
  spec["TaskTemplate"]["ForceUpdate"] = number_at(spec["TaskTemplate"], "ForceUpdate") + 1;
}

}  // namespace terrace::inline docker
