#include "node/apps/deploy/lock_ports.h"

#include "compose/files.h"
#include "node/apps/tasks/volume_lock.h"
#include "node/apps/tasks/volumes.h"

namespace terrace::node {

namespace {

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

bool can_lock(const AppService& service, uint64_t replicas, uint64_t nodes) {
  return !service.starts_first && (replicas <= 1 || replicas <= nodes || service.max_per_node == 1);
}

std::map<std::string, int> lock_ports(const std::string& app, const AppServices& written,
                                      const std::map<std::string, std::set<std::string>>& locked,
                                      const std::vector<Service>& services) {
  std::set<int> taken;
  for (const auto& [name, service] : written) {
    for (const AppPort& port : service.ports) {
      if (port.protocol != "udp") continue;
      for (int each = port.published; each <= port.last_published; ++each) taken.insert(each);
    }
  }
  std::set<std::string> needed;
  for (const auto& [name, volumes] : locked) needed.insert(volumes.begin(), volumes.end());
  std::map<std::string, int> ports;
  for (const Service& service : services) {
    const std::string& name = service.name;
    const bool is_own = service.app == app;
    const int lock = lock_of(service);
    if (is_own && locked.contains(name) && lock != 0 && taken.insert(lock).second) ports[name] = lock;
    const bool is_retiring = is_own && !written.contains(name);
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
