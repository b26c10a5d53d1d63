// The launch settings of a role's nodes: a version of the launch template, which names the image, and a version of the
// configuration in the bucket. `terrace roll` records them, rolls them back, and resizes the group during a roll.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "aws/provider/backend.h"
#include "cluster/groups.h"
#include "records/cluster/rolls.h"

namespace terrace::cluster {

// A version of the object ROLE/ignition.json. S3 keeps it for 30 days after it is replaced.
struct Configuration {
  std::string version_id;
  int64_t changed_s = 0;  // since 1970
};

// Returns the launch settings of a node. `configurations` is sorted newest first.
Launch launch_of(const Node& node, const std::vector<Configuration>& configurations);

// Returns the versions of a role's configuration, newest first.
Task<Result<std::vector<Configuration>, aws::ApiError>> read_configurations(aws::Backend& backend, std::string bucket,
                                                                            std::string role);

// Sets the version of the launch template that the group uses.
Task<Status<aws::ApiError>> use_template(aws::Backend& backend, std::string group, std::string version);

// Restores an earlier version of the role's configuration by deleting the later ones. Returns an empty string on
// success, or the reason if that version or its agent no longer exists.
Task<Result<std::string, aws::ApiError>> use_configuration(aws::Backend& backend, std::string bucket, std::string role,
                                                           std::string version_id);

// Also sets the subnets, unless `subnets` is empty.
Task<Status<aws::ApiError>> resize_group(aws::Backend& backend, std::string group, GroupSize size,
                                         std::string subnets = {});

}  // namespace terrace::cluster
