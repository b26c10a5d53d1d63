#include "node/apps/deploy/lock_ports.h"

#include "base/json_fields.h"
#include "node/apps/deploy/render.h"
#include "node/apps/tasks/volume_lock.h"
#include "node/apps/tasks/volumes.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

// The search begins at a port that follows from the volume, so that a renamed service waits for its predecessor.
int claim_port(const std::string& volume, std::set<int>& taken) {
  const int first = std::stoi(short_hash(volume).substr(0, 6), nullptr, 16);
  for (int offset = 0; offset < kLockPorts; ++offset) {
    const int port = kFirstLockPort + ((first + offset) % kLockPorts);
    if (taken.insert(port).second) return port;
  }
  return 0;
}

}  // namespace

bool can_lock(const Json& service, uint64_t replicas, uint64_t nodes) {
  const Json& deploy = object_at(service, "deploy");
  for (const char* key : {"update_config", "rollback_config"}) {
    if (text_at(object_at(deploy, key), "order") == "start-first") return false;
  }
  return replicas <= 1 || replicas <= nodes || number_at(object_at(deploy, "placement"), "max_replicas_per_node") == 1;
}

std::map<std::string, int> lock_ports(const std::string& app, const Json& document,
                                      const std::map<std::string, std::set<std::string>>& locked,
                                      const std::vector<Service>& services) {
  std::set<int> taken;
  for (const Json& service : object_at(document, "services")) taken.merge(published_ports(service, "udp"));
  std::set<std::string> needed;
  for (const auto& [name, volumes] : locked) needed.insert(volumes.begin(), volumes.end());
  std::map<std::string, int> ports;
  for (const Service& service : services) {
    const std::string& name = service.name;
    const bool is_own = service.app == app;
    const int lock = lock_of(service);
    if (is_own && locked.contains(name) && lock != 0 && taken.insert(lock).second) ports[name] = lock;
    const bool is_retiring = is_own && !object_at(document, "services").contains(name);
    if (is_retiring && overlap(service.task.volumes, needed)) continue;
    for (const ServicePort& port : service.ports) {
      if (port.protocol == "udp") taken.insert(static_cast<int>(port.published));
    }
  }
  for (const auto& [name, volumes] : locked) {
    if (!ports.contains(name)) ports[name] = claim_port(*volumes.begin(), taken);
  }
  return ports;
}

}  // namespace terrace::node
