#include "node/apps/tasks/capacity.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "aws/timestamp.h"
#include "base/json_fields.h"
#include "node/apps/tasks/placement.h"
#include "node/swarm/departures.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr Duration kPendingGracePeriod = std::chrono::minutes(1);

bool is_worker(const Json& node) {
  return text_at(object_at(object_at(node, "Spec"), "Labels"), "role") == "worker";
}

// Returns nodes like the next one that the group would launch: without a worker to go by, one of each architecture.
std::vector<Json> possible_workers(const DockerView& docker) {
  std::vector<Json> nodes;
  if (const auto found = std::ranges::find_if(docker.nodes, is_worker); found != docker.nodes.end()) {
    nodes.push_back(*found);
  } else {
    for (const char* architecture : {"x86_64", "aarch64"})
      nodes.push_back({{"Spec", {{"Role", "worker"}, {"Labels", {{"role", "worker"}}}}},
                       {"Description", {{"Platform", {{"OS", "linux"}, {"Architecture", architecture}}}}}});
  }
  for (Json& node : nodes) node["ID"] = node["Description"]["Hostname"] = node["Spec"]["Labels"]["instance"] = "";
  return nodes;
}

// Finds the service of a task.
class ServicesById {
 public:
  explicit ServicesById(const DockerView& docker) {
    for (const Json& service : docker.services) services_[text_at(service, "ID")] = &service;
  }
  const Json* of(const Json& task) const {
    const auto found = services_.find(text_at(task, "ServiceID"));
    return found == services_.end() ? nullptr : found->second;
  }

 private:
  std::map<std::string, const Json*> services_;
};

struct Worker {
  std::string instance;
  Resources free;
  std::vector<const Json*> services;      // one for each task that can move; global tasks cannot
  std::map<const Json*, uint64_t> tasks;  // by service
  bool has_runs = false;
};

std::map<std::string, Worker> workers_of(const DockerView& docker) {
  std::map<std::string, Worker> workers;
  for (const Json& node : docker.nodes) {
    if (!is_worker(node) || !is_schedulable(node)) continue;
    workers[text_at(node, "ID")] = {instance_of_node(node), size_of(node), {}, {}};
  }
  const ServicesById services(docker);
  for (const Json& task : docker.tasks) {
    const auto place = workers.find(text_at(task, "NodeID"));
    const Json* service = services.of(task);
    if (place == workers.end() || service == nullptr || !should_run(task)) continue;
    place->second.free -= reserved_by(*service);
    ++place->second.tasks[service];
    if (object_at(object_at(*service, "Spec"), "Labels").contains(kRunLabel)) place->second.has_runs = true;
    if (!is_global(*service)) place->second.services.push_back(service);
  }
  return workers;
}

// Returns whether the other workers can take over all tasks of `leaving`, placed one by one.
bool is_spare(const DockerView& docker, std::map<std::string, Worker> others, const std::string& leaving) {
  const std::vector<const Json*> services = others.at(leaving).services;
  others.erase(leaving);
  for (const Json* service : services) {
    const Resources needed = reserved_by(*service);
    if (needed.cpu == 0 && needed.memory == 0) return false;  // the task reserves nothing, so its needs are unknown
    const auto place = std::find_if(docker.nodes.begin(), docker.nodes.end(), [&](const Json& node) {
      const auto other = others.find(text_at(node, "ID"));
      return other != others.end() && allows(*service, node) && other->second.free.holds(needed) &&
             other->second.tasks[service] < max_tasks_per_node(*service);
    });
    if (place == docker.nodes.end()) return false;
    Worker& taker = others.at(text_at(*place, "ID"));
    taker.free -= needed;
    ++taker.tasks[service];
  }
  return true;
}

// Returns whether any service has several replicas. These need two nodes to survive the loss of one.
bool has_copies(const std::map<std::string, Worker>& workers) {
  std::set<const Json*> seen;
  for (const auto& [id, worker] : workers) {
    for (const Json* service : worker.services) {
      if (!seen.insert(service).second) return true;
    }
  }
  return false;
}

}  // namespace

WorkerShortage missing_workers(const DockerView& docker, Duration now) {
  const std::vector<Json> workers = possible_workers(docker);
  const Resources size = size_of(workers.front());
  WorkerShortage shortage;
  Resources left;                          // free on the last additional worker
  std::map<const Json*, uint64_t> placed;  // on that worker, by service
  const ServicesById services(docker);
  for (const Json& task : docker.tasks) {
    const Json& status = object_at(task, "Status");
    const std::string error = text_at(status, "Err");
    const Json* service = services.of(task);
    const bool is_waiting = text_at(status, "State") == "pending" && should_run(task) && !error.empty();
    // Docker rewrites the status at each scheduling attempt, so the wait counts from the task's creation.
    const Duration since = aws::parse_timestamp(text_at(task, "CreatedAt")).value_or(now);
    if (!is_waiting || service == nullptr || now - since < kPendingGracePeriod) continue;
    if (std::ranges::none_of(workers, [&](const Json& worker) { return allows(*service, worker); })) continue;
    if (number_at(object_at(object_at(*service, "Spec"), "Labels"), kHeldLabel) > 0) continue;  // waits for its volumes
    const Resources needed = reserved_by(*service);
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
    shortage.why = fmt::format("{} cannot be scheduled: {}", text_at(object_at(*service, "Spec"), "Name"), error);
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
