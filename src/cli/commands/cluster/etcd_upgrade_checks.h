// What must hold before `terrace etcd upgrade` changes anything. cluster/etcd/etcd_versions.h has the rules for
// versions.
#pragma once

#include <string>

#include "cli/context.h"
#include "cli/run/cluster_access.h"
#include "node/etcd/cluster_report.h"

namespace terrace::cli {

inline constexpr const char* kEtcdConfigurationAddress = "module.nodes.aws_s3_object.node_config";
inline constexpr Duration kUpgradePollInterval = std::chrono::seconds(2);

// Returns the first member that is not a healthy voter, or null.
const node::MemberReport* first_unhealthy(const node::ClusterReport& report);

// Waits at most `patience` until etcd can spare a member, and reads `report`. Returns false after printing an error.
bool require_healthy_etcd(Context& context, ClusterAccess& access, Duration patience, node::ClusterReport& report);

// The upgrade applies the members' whole configuration. Other edits, and the permissions that a new agent needs, belong
// to a plan that the operator has read. `file_image` is the image in etcd.env. Returns false after printing an error.
bool require_applied_files(Context& context, ClusterAccess& access, const std::string& file_image);

}  // namespace terrace::cli
