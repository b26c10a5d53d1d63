// The cluster's nodes as AWS knows them: autoscaling groups with their instances. status, nodes, ssh, roll and machines
// read them.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "aws/provider/backend.h"
#include "node/health/groups.h"

namespace terrace::cluster {

inline constexpr const char* kDataDevice = "/dev/xvdc";  // in the launch template

// Returns whether the nodes of a role keep the applications' volumes on that disk.
inline bool has_data_disks(const std::string& role) {
  return role == "worker" || role == "admiral";
}

using node::Group;
using node::Node;

// The groups of a cluster, by role: those tagged Cluster = `cluster`, or, where `role` is given, the one of that role.
// Sends one request for the groups, one for each 200 nodes, and one for each launch template. A group
// with nodes of earlier versions takes up to two more.
Task<Result<std::vector<Group>, aws::ApiError>> read_groups(aws::Backend& backend, std::string cluster,
                                                            std::string role = {});

}  // namespace terrace::cluster
