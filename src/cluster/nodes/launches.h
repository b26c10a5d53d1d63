// The launch settings of a role's nodes: a version of the launch template, which names the image, and a version of the
// configuration in the bucket. `terrace roll` records them, rolls them back, and resizes the group during a roll.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "aws/provider/backend.h"
#include "cluster/groups.h"

namespace terrace::cluster {

// A version of the object ROLE/ignition.json. S3 keeps it for 30 days after it is replaced.
struct Configuration {
  std::string version_id;
  int64_t changed_s = 0;  // since 1970
};

struct Launch {
  std::string template_version;
  std::string configuration;  // the S3 version ID; empty if unknown
  node::Architecture architecture = node::Architecture::kAmd64;
  bool operator==(const Launch&) const = default;
};

struct GroupSize {
  int64_t desired = 0;
  int64_t max = 0;
  bool operator==(const GroupSize&) const = default;
};

// The record that a roll stores in the bucket, for resuming it and for `roll -back`.
struct RollRecord {
  std::optional<Launch> before;    // the launch settings before the last roll
  std::optional<GroupSize> usual;  // the group's size before a surge
  std::optional<GroupSize> grown;  // the group's size during the surge
  bool operator==(const RollRecord&) const = default;
};

std::string to_text(const RollRecord& record);
// Returns an empty record if the text is invalid.
RollRecord parse_roll_record(const std::string& text);

// Returns the launch settings of a node. `configurations` is sorted newest first.
Launch launch_of(const Node& node, const std::vector<Configuration>& configurations);

// Returns the S3 key of a role's record.
std::string roll_record_key(const std::string& role);

// Returns the versions of a role's configuration, newest first.
Task<Result<std::vector<Configuration>, aws::ApiError>> read_configurations(aws::Backend& backend, std::string bucket,
                                                                            std::string role);

// Sets the version of the launch template that the group uses.
Task<Status<aws::ApiError>> use_template(aws::Backend& backend, std::string group, std::string version);

// Restores an earlier version of the role's configuration by deleting the later ones. Returns an empty string on
// success, or the reason if that version or its agent no longer exists.
Task<Result<std::string, aws::ApiError>> use_configuration(aws::Backend& backend, std::string bucket, std::string role,
                                                           std::string version_id);

Task<Status<aws::ApiError>> resize_group(aws::Backend& backend, std::string group, GroupSize size);

// Keeps auto-repair from replacing nodes for twice this interval. A roll repeats it while it runs.
inline constexpr Duration kRollNoticeInterval = std::chrono::minutes(5);
Task<Status<aws::ApiError>> announce_roll(aws::Backend& backend, std::string bucket);

}  // namespace terrace::cluster
