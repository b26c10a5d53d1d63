// `security_opt: [label=disable]`. The swarm supports it, but `docker stack deploy` drops it, so the service is marked
// with a label and updated after each deployment.
#pragma once

#include <optional>

#include <nlohmann/json.hpp>

namespace terrace::node {

inline constexpr const char* kSelinuxLabel = "terrace.selinux";

// Replaces the security_opt of a Compose service by the mark, if it disables SELinux labels.
void mark_unlabeled(nlohmann::json& service);
// Takes a service from Docker's list. Returns its updated spec if it is marked and still has SELinux labels.
std::optional<nlohmann::json> unlabeled_spec(const nlohmann::json& service);

}  // namespace terrace::node
