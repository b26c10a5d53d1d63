// A cluster's Auto Scaling groups with their instances and launches.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/architecture.h"

namespace terrace::node {

struct Node {
  std::string id;  // i-...
  std::string role;
  std::string private_address;
  std::string public_address;  // empty without one
  std::string zone;
  std::string vpc_id;
  std::string subnet_id;
  std::vector<std::string> security_group_ids;
  std::string instance_profile_arn;
  std::string state;      // of the instance: pending, running, shutting-down, ...
  std::string lifecycle;  // in its group: InService, Pending:Wait, Terminating, ...
  bool healthy = false;   // as the group sees it
  std::string image_id;
  std::string instance_type;
  std::string template_version;  // of the launch template it was made from
  std::string launched;          // RFC 3339
  int64_t launched_s = 0;        // since 1970; 0 where AWS does not say
  // Its version of the template differs from the group's only in the size of the data disk, and it has that size.
  bool has_grown = false;

  bool in_service() const { return lifecycle == "InService" && healthy; }
  Architecture architecture() const { return architecture_of_type(instance_type); }
};

struct Group {
  std::string name;  // <cluster>-<role>
  std::string role;
  int64_t min = 0;
  int64_t desired = 0;
  int64_t max = 0;
  std::string template_id;
  std::string template_version;  // that new instances are made from; "$Latest" and "$Default" are resolved
  std::string image_id;          // of that version
  std::vector<std::string> suspended;
  std::vector<std::string> target_groups = {};  // ARNs
  std::vector<Node> nodes;                      // by launch, oldest first
  std::string instance_type = {};               // of the launch template
  uint64_t data_gib = 0;                        // the same; 0 if it has no data disk
  std::string subnets = {};                     // IDs, with commas between them

  Architecture architecture() const { return architecture_of_type(instance_type); }  // of new nodes
  int64_t in_service() const;
  // Returns whether the node was made from another version of the launch template than new ones would be.
  bool is_outdated(const Node& node) const;
  std::vector<Node> outdated() const;
};

struct ScalingActivity {
  int64_t started_s = 0;    // since 1970
  std::string description;  // "Launching a new EC2 instance: i-0123"
  std::string status;       // "Successful", "Failed", "InProgress", ...
  std::string message;      // why it failed
  std::string advice = {};  // for that
};

// Returns the launches that failed since the last successful one: the newest first, and each reason once.
std::vector<ScalingActivity> failed_launches(const std::vector<ScalingActivity>& activities);

}  // namespace terrace::node
