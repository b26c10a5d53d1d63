#include "node/apps/tasks/volume_lock.h"

#include <algorithm>
#include <utility>

#include "docker/labels.h"
#include "docker/placement.h"
#include "node/apps/tasks/volumes.h"

namespace terrace::node {

int lock_of(const Service& service) {
  const uint64_t port = label_number(service.labels, kLockLabel);
  return port >= kFirstLockPort && port < kFirstLockPort + kLockPorts ? static_cast<int>(port) : 0;
}

bool is_lock(const Service& service, const ServicePort& port) {
  return lock_of(service) != 0 && port.protocol == "udp" && std::cmp_equal(port.published, lock_of(service));
}

bool lacks_lock(const Service& service) {
  const Labels& labels = service.labels;
  return labels.contains(kDeployLabel) && !labels.contains(kLockLabel) && !labels.contains(kIdleLabel) &&
         host_ports(service).empty() && !service.task.volumes.empty();
}

bool ignores_new_ports(const Service& before, const Service& after) {
  if (before.replicas == 0 && !before.is_global()) return false;
  nlohmann::json old_task = before.task_template(), new_task = after.task_template();
  if (old_task == new_task || std::ranges::includes(host_ports(before), host_ports(after))) return false;
  old_task.erase("Placement");
  new_task.erase("Placement");
  return old_task == new_task;
}

std::string explain_lock(const Service& service, std::string error) {
  constexpr std::string_view kComplaint = "host-mode port already in use";
  const size_t at = error.find(kComplaint);
  if (at == std::string::npos || lock_of(service) == 0 || host_ports(service).size() > 1) return error;
  return error.replace(at, kComplaint.size(), "another task still has its volume");
}

}  // namespace terrace::node
