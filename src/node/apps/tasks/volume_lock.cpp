#include "node/apps/tasks/volume_lock.h"

#include <utility>

#include "base/json_fields.h"
#include "node/apps/tasks/placement.h"
#include "node/apps/tasks/service_labels.h"
#include "node/apps/tasks/volumes.h"
#include "node/repair/volume_watch.h"

namespace terrace::node {

using Json = nlohmann::json;

int lock_of(const Json& service) {
  const uint64_t port = number_at(spec_labels(service), kLockLabel);
  return port >= kFirstLockPort && port < kFirstLockPort + kLockPorts ? static_cast<int>(port) : 0;
}

std::set<std::string> data_volumes_of(const Json& service) {
  return data_mounts(object_at(object_at(service, "Spec"), "TaskTemplate"));
}

bool is_lock(const Json& service, const Json& port) {
  return lock_of(service) != 0 && text_at(port, "Protocol") == "udp" &&
         std::cmp_equal(number_at(port, "PublishedPort"), lock_of(service));
}

bool lacks_lock(const Json& service) {
  const Json& labels = spec_labels(service);
  return labels.contains(kDeployLabel) && !labels.contains(kLockLabel) && !labels.contains(kIdleLabel) &&
         host_ports(service).empty() && !data_volumes_of(service).empty();
}

std::string explain_lock(const Json& service, std::string error) {
  constexpr std::string_view kComplaint = "host-mode port already in use";
  const size_t at = error.find(kComplaint);
  if (at == std::string::npos || lock_of(service) == 0 || host_ports(service).size() > 1) return error;
  return error.replace(at, kComplaint.size(), "another task still has its volume");
}

}  // namespace terrace::node
