#include "node/apps/state/observed_state.h"

#include <algorithm>

#include "docker/labels.h"
#include "node/apps/tasks/stopping.h"
#include "node/apps/tasks/task_causes.h"
#include "node/apps/tasks/unstopped_tasks.h"
#include "node/swarm/machines.h"

namespace terrace::node {

namespace {

constexpr Duration kStrangersReportAge = std::chrono::minutes(2);  // a new node reports before it has joined

}  // namespace

std::string stack_path(const std::string& kind, const std::string& app) {
  return docker_path(kind, {{"label", {std::string(kStackLabel) + "=" + app}}});
}

Task<Result<DockerView>> read_docker_view(DockerEngine& engine) {
  nlohmann::json services, tasks, nodes;
  const std::pair<const char*, nlohmann::json*> lists[] = {
      {"/services", &services}, {"/tasks", &tasks}, {"/nodes", &nodes}};
  for (const auto& [name, list] : lists) {
    const std::string path = name;
    DockerEngine::Response response = co_await engine.get(path);
    if (!response.ok()) co_return Failure{response.error().message};
    *list = std::move(*response);
  }
  co_return parse_docker_view(services, tasks, nodes);
}

Task<Status<>> ObservedState::refresh() {
  Result<DockerView> docker = co_await read_docker_view(engine_);
  if (!docker.ok()) co_return Failure{docker.error()};
  const Status<> read = co_await records_.refresh();
  if (!read.ok() && !needs_operator(read.error())) co_return read;
  keep_deleted_tasks(*docker, docker_.tasks, reports_, clock_.wall());
  docker_ = std::move(*docker);
  explain_tasks(docker_, reports_, clock_.wall());
  services_ = applications_in(docker_, clock_.wall());
  closed_ports_ = closed_ports_in(docker_, reports_);
  stopping_ = stopping_tasks(docker_, clock_.wall());
  unstopped_ = apps_with_unstopped_tasks(docker_, reports_, registered_, clock_.wall());
  co_return read;
}

Task<Status<>> ObservedState::read_reports(EtcdClient& etcd, std::string endpoint) {
  const std::string prefix = kWorkerReports;
  const Result<std::vector<KeyValue>> stored = co_await etcd.list(endpoint, prefix);
  if (!stored.ok()) co_return Failure{stored.error()};
  registered_.reset();
  if (!std::ranges::all_of(docker_.nodes, &SwarmNode::is_up)) {
    const Result<std::vector<Machine>> machines = co_await registered_machines(etcd, endpoint);
    if (!machines.ok()) co_return Failure{machines.error()};
    registered_.emplace();
    for (const Machine& each : *machines) registered_->insert(each.id);
  }
  std::set<std::string> members;
  for (const auto& [node, instance] : instances_by_node(docker_.nodes)) members.insert(instance);
  reports_.clear();
  std::set<std::string> strangers;
  for (const KeyValue& entry : *stored) {
    const std::string instance = entry.key.substr(prefix.size());
    if (members.contains(instance)) {
      reports_[instance] = parse_worker_report(entry.value);
    } else if (!members.empty()) {
      strangers.insert(entry.key);
    }
  }
  strangers_.observe(strangers, clock_.monotonic());
  for (const std::string& key : strangers) {
    if (strangers_.has_lasted(key, kStrangersReportAge, clock_.monotonic()))
      co_return co_await etcd.erase(endpoint, key);  // one for each pass
  }
  co_return Status<>();
}

std::vector<ServiceView> ObservedState::services(const std::string& app) const {
  const auto found = services_.find(app);
  return found == services_.end() ? std::vector<ServiceView>() : found->second;
}

std::map<std::string, std::string> ObservedState::closed_ports(const std::string& app) const {
  const auto found = closed_ports_.find(app);
  return found == closed_ports_.end() ? std::map<std::string, std::string>() : found->second;
}

std::vector<StoppingTask> ObservedState::stopping(const std::string& app) const {
  const auto found = stopping_.find(app);
  return found == stopping_.end() ? std::vector<StoppingTask>() : found->second;
}

std::vector<const Service*> ObservedState::updatable_services() const {
  std::vector<const Service*> found;
  for (const Service& service : docker_.services) {
    const std::string& app = service.app;
    const auto views = services_.find(app);
    if (views == services_.end() || record(app) == nullptr || !has_ended(record(app)->phase)) continue;
    const auto view = std::ranges::find(views->second, service.name, &ServiceView::name);
    if (view == views->second.end() || view->has_ended_tasks || service.labels.contains(kStoppedLabel)) continue;
    // An update also makes Docker forget that it has given up the one before.
    // An update never ends while its task waits for a node.
    if (service.update.is_done() || (service.update.state == UpdateState::kUpdating && view->running == 0))
      found.push_back(&service);
  }
  return found;
}

const AppRecord* ObservedState::record(const std::string& app) const {
  const auto found = records().find(app);
  return found == records().end() ? nullptr : &found->second;
}

}  // namespace terrace::node
