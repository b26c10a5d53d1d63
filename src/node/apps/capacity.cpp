#include "node/apps/capacity.h"

#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>

#include "aws/timestamp.h"
#include "base/json_fields.h"
#include "node/apps/placement.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr Duration kWithoutPlace = std::chrono::minutes(1);

bool is_worker(const Json& node) {
  return text_at(object_at(object_at(node, "Spec"), "Labels"), "role") == "worker";
}

// A worker that the group would start.
Json next_worker(const DockerView& docker) {
  for (const Json& node : docker.nodes) {
    if (is_worker(node)) return node;
  }
  return Json{{"Spec", {{"Role", "worker"}, {"Labels", {{"role", "worker"}}}}}};
}

const Json* service_of(const DockerView& docker, const Json& task) {
  for (const Json& service : docker.services) {
    if (text_at(service, "ID") == text_at(task, "ServiceID")) return &service;
  }
  return nullptr;
}

struct Worker {
  std::string instance;
  Room free;
  std::vector<const Json*> services;  // of its tasks that can move; those that run on every node end with it
  std::set<std::string> ports;        // services that hold ports of the node itself
};

std::map<std::string, Worker> workers_of(const DockerView& docker) {
  std::map<std::string, Worker> workers;
  for (const Json& node : docker.nodes) {
    if (!is_worker(node) || !is_open(node)) continue;
    workers[text_at(node, "ID")] = {instance_of_node(node), size_of(node), {}, {}};
  }
  for (const Json& task : docker.tasks) {
    const auto place = workers.find(text_at(task, "NodeID"));
    const Json* service = service_of(docker, task);
    if (place == workers.end() || service == nullptr || !takes_place(task)) continue;
    place->second.free -= reserved_by(*service);
    if (has_host_ports(*service)) place->second.ports.insert(text_at(*service, "ID"));
    if (!object_at(object_at(*service, "Spec"), "Mode").contains("Global")) place->second.services.push_back(service);
  }
  return workers;
}

// Whether the others can take over all that runs on `leaving`, one task after the other.
bool is_spare(const DockerView& docker, std::map<std::string, Worker> others, const std::string& leaving) {
  const std::vector<const Json*> services = others.at(leaving).services;
  others.erase(leaving);
  for (const Json* service : services) {
    const Room needed = reserved_by(*service);
    if (needed.cpu == 0 && needed.memory == 0) return false;  // nobody knows what it takes
    const std::string id = text_at(*service, "ID");
    const auto place = std::find_if(docker.nodes.begin(), docker.nodes.end(), [&](const Json& node) {
      const auto other = others.find(text_at(node, "ID"));
      return other != others.end() && allows(*service, node) && other->second.free.holds(needed) &&
             !(has_host_ports(*service) && other->second.ports.contains(id));
    });
    if (place == docker.nodes.end()) return false;
    Worker& taker = others.at(text_at(*place, "ID"));
    taker.free -= needed;
    if (has_host_ports(*service)) taker.ports.insert(id);
  }
  return true;
}

// Two copies on one node are no better than one.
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

Need missing_workers(const DockerView& docker, Duration now) {
  const Json worker = next_worker(docker);
  const Room size = size_of(worker);
  Need need;
  Room left;  // of the last of the new ones
  for (const Json& task : docker.tasks) {
    const Json& status = object_at(task, "Status");
    const std::string error = text_at(status, "Err");
    const Json* service = service_of(docker, task);
    const bool is_waiting = text_at(status, "State") == "pending" && takes_place(task) && !error.empty();
    // Its status is written again with each try to place it.
    const Duration since = aws::parse_timestamp(text_at(task, "CreatedAt")).value_or(now);
    if (!is_waiting || service == nullptr || now - since < kWithoutPlace || !allows(*service, worker)) continue;
    const Room needed = reserved_by(*service);
    const bool is_known = size.memory > 0;
    if (is_known && !size.holds(needed)) continue;  // no worker of this type would do
    if (need.workers == 0 || (is_known && (!left.holds(needed) || has_host_ports(*service)))) {
      ++need.workers;
      left = size;
    }
    left -= needed;
    need.why = fmt::format("{} has no place: {}", text_at(object_at(*service, "Spec"), "Name"), error);
  }
  return need;
}

std::optional<std::string> spare_worker(const DockerView& docker) {
  const std::map<std::string, Worker> workers = workers_of(docker);
  const auto least = std::min_element(workers.begin(), workers.end(), [](const auto& a, const auto& b) {
    return a.second.services.size() < b.second.services.size();
  });
  const size_t fewest = has_copies(workers) ? 2 : 1;
  if (workers.size() <= fewest || least->second.instance.empty()) return std::nullopt;
  if (!is_spare(docker, workers, least->first)) return std::nullopt;
  return least->second.instance;
}

}  // namespace terrace::node
