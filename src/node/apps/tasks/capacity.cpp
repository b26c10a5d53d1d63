#include "node/apps/tasks/capacity.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "docker/labels.h"
#include "docker/placement.h"

namespace terrace::node {

namespace {

constexpr Duration kPendingGracePeriod = std::chrono::minutes(1);

bool is_worker(const SwarmNode& node) {
  return node.role == "worker";
}

// Finds the service of a task.
class ServicesById {
 public:
  explicit ServicesById(const DockerView& docker) {
    for (const Service& service : docker.services) services_[service.id] = &service;
  }
  const Service* of(const SwarmTask& task) const {
    const auto found = services_.find(task.service_id);
    return found == services_.end() ? nullptr : found->second;
  }

 private:
  std::map<std::string, const Service*> services_;
};

struct Worker {
  std::string instance;
  Resources free;
  std::vector<const Service*> services;      // one for each task that can move; global tasks cannot
  std::map<const Service*, uint64_t> tasks;  // by service
  bool has_runs = false;
};

std::map<std::string, Worker> workers_of(const DockerView& docker) {
  std::map<std::string, Worker> workers;
  for (const SwarmNode& node : docker.nodes) {
    if (!is_worker(node) || !node.is_schedulable()) continue;
    workers[node.id] = {node.instance, node.size, {}, {}};
  }
  const ServicesById services(docker);
  for (const SwarmTask& task : docker.tasks) {
    const auto place = workers.find(task.node_id);
    const Service* service = services.of(task);
    if (place == workers.end() || service == nullptr || !task.should_run()) continue;
    place->second.free -= service->task.reserved;
    ++place->second.tasks[service];
    if (service->labels.contains(kRunLabel)) place->second.has_runs = true;
    if (!service->is_global()) place->second.services.push_back(service);
  }
  return workers;
}

// Returns whether the other workers can take over all tasks of `leaving`, placed one by one.
bool is_spare(const DockerView& docker, std::map<std::string, Worker> others, const std::string& leaving) {
  const std::vector<const Service*> services = others.at(leaving).services;
  others.erase(leaving);
  for (const Service* service : services) {
    const Resources needed = service->task.reserved;
    if (needed.cpu == 0 && needed.memory == 0) return false;  // the task reserves nothing, so its needs are unknown
    const auto place = std::find_if(docker.nodes.begin(), docker.nodes.end(), [&](const SwarmNode& node) {
      const auto other = others.find(node.id);
      return other != others.end() && allows(*service, node) && other->second.free.holds(needed) &&
             other->second.tasks[service] < max_tasks_per_node(*service);
    });
    if (place == docker.nodes.end()) return false;
    Worker& taker = others.at(place->id);
    taker.free -= needed;
    ++taker.tasks[service];
  }
  return true;
}

// Returns whether any service has several replicas. These need two nodes to survive the loss of one.
bool has_copies(const std::map<std::string, Worker>& workers) {
  std::set<const Service*> seen;
  for (const auto& [id, worker] : workers) {
    for (const Service* service : worker.services) {
      if (!seen.insert(service).second) return true;
    }
  }
  return false;
}

}  // namespace

std::vector<SwarmNode> possible_workers(const DockerView& docker) {
  std::vector<SwarmNode> nodes;
  if (const auto found = std::ranges::find_if(docker.nodes, is_worker); found != docker.nodes.end()) {
    nodes.push_back(*found);
  } else {
    for (const char* architecture : {"x86_64", "aarch64"})
      nodes.push_back({.role = "worker", .labels = {{"role", "worker"}}, .os = "linux", .architecture = architecture});
  }
  for (SwarmNode& node : nodes) node.id = node.hostname = node.instance = node.labels["instance"] = "";
  return nodes;
}

WorkerShortage missing_workers(const DockerView& docker, Duration now) {
  const std::vector<SwarmNode> workers = possible_workers(docker);
  const Resources size = workers.front().size;
  WorkerShortage shortage;
  Resources left;                             // free on the last additional worker
  std::map<const Service*, uint64_t> placed;  // on that worker, by service
  const ServicesById services(docker);
  for (const SwarmTask& task : docker.tasks) {
    const Service* service = services.of(task);
    const bool is_waiting = task.state == TaskState::kPending && task.should_run() && !task.error.empty();
    // Docker rewrites the status at each scheduling attempt, so the wait counts from the task's creation.
    if (!is_waiting || service == nullptr || now - task.created < kPendingGracePeriod) continue;
    if (std::ranges::none_of(workers, [&](const SwarmNode& worker) { return allows(*service, worker); })) continue;
    if (label_number(service->labels, kHeldLabel) > 0) continue;  // waits for its volumes
    const Resources needed = service->task.reserved;
    const bool is_known = size.memory > 0;
    if (is_known && !size.holds(needed)) continue;  // the task is too large for this instance type
    if (shortage.workers == 0 ||
        (is_known && (!left.holds(needed) || placed[service] >= max_tasks_per_node(*service)))) {
      ++shortage.workers;
      left = size;
      placed.clear();
    }
    ++placed[service];
    left -= needed;
    shortage.why = fmt::format("{} cannot be scheduled: {}", service->full_name, task.error);
  }
  return shortage;
}

std::optional<std::string> spare_worker(const DockerView& docker, const NodeVolumes& volumes,
                                        const VolumePolicy& policy) {
  const std::map<std::string, Worker> workers = workers_of(docker);
  const auto must_stay = [&](const Worker& worker) {
    return worker.instance.empty() || worker.has_runs || (policy.keep_on_scale_in && volumes.contains(worker.instance));
  };
  const auto least = std::ranges::min_element(
      workers, {}, [&](const auto& each) { return std::pair(must_stay(each.second), each.second.services.size()); });
  const size_t fewest = has_copies(workers) ? 2 : 1;
  if (workers.size() <= fewest || must_stay(least->second)) return std::nullopt;
  if (!is_spare(docker, workers, least->first)) return std::nullopt;
  return least->second.instance;
}

}  // namespace terrace::node
