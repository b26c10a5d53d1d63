// The configuration of a role's nodes in the cloudinit bucket.
#pragma once

#include <optional>
#include <string>
#include "cluster/cluster_directory.h"

namespace terrace::cluster {

// Its address in the role's stack.
inline constexpr const char* kNodeConfigAddress = "module.nodes.aws_s3_object.node_config";

struct RoleConfig {
  std::string url;
  std::optional<StoredObject> stored;
};
Result<RoleConfig> read_role_config(Directory& directory, const std::string& role);

// The launch template has the image, so a configuration for another architecture must not go to the bucket alone.
Status<> check_same_architecture(const Values& values, const std::string& role, const RoleConfig& config);

// Tells the running nodes to apply the configuration in the bucket.
Status<> apply_config_now(Directory& directory, const std::string& role);

}  // namespace terrace::cluster
