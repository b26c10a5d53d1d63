// What a node says about itself: its configuration's version and its own problems. It is in /health, in the node's
// registry entry and, for members of etcd, in the bucket: a member without a running etcd cannot register.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "records/storage/document.h"

namespace terrace::inline records {

// The codes of problems. A reader must accept codes that it does not know.
namespace problem_code {
inline constexpr const char* kDiskMissing = "disk_missing";        // the volume is not attached
inline constexpr const char* kDiskUnusable = "disk_unusable";      // it is attached, but not mounted or read-only
inline constexpr const char* kDiskFull = "disk_full";              // less than 5% of its space or inodes are free
inline constexpr const char* kDockerStart = "docker_start";        // dockerd has exited with an error
inline constexpr const char* kEtcdImage = "etcd_image";            // the image of etcd.env cannot be pulled or used
inline constexpr const char* kEtcdStart = "etcd_start";            // etcd exits soon after its start
inline constexpr const char* kConfiguration = "configuration";     // the newest configuration is not fully applied
inline constexpr const char* kRebootPending = "reboot_pending";    // changes take effect at the next reboot
inline constexpr const char* kCertificateDue = "certificate_due";  // its renewal is overdue
inline constexpr const char* kRoles = "roles";                     // tasks do not get their AWS roles
inline constexpr const char* kProxy = "proxy";                     // HAProxy does not run, or lacks routes
inline constexpr const char* kUpdateStuck = "update_stuck";        // reboots have not installed the waiting update
}  // namespace problem_code

struct NodeProblem {
  std::string code;
  std::string message;  // one line, which changes only when the cause does
  bool operator==(const NodeProblem&) const = default;
};

struct NodeCondition {
  std::string configuration;          // the applied version; empty if unknown
  std::vector<NodeProblem> problems;  // worst first
  int64_t disk_percent = 0;           // of the fullest disk, rounded up to 5 so that it rarely changes; 0 if unknown

  bool has(std::string_view code) const;
  // Whether `version` is applied and all of it is in effect.
  bool runs_configuration(const std::string& version) const;
  bool operator==(const NodeCondition&) const = default;
};

// Returns the text as one line of at most 600 bytes, without control characters.
std::string one_line(std::string_view text);
// Returns a problem whose message is such a line.
NodeProblem node_problem(std::string code, std::string_view message);

// Adds the members "configuration", "problems" and "disk_percent" to a JSON object, unless they are empty.
void write_condition(const NodeCondition& condition, nlohmann::json* object);
// Never fails. Any node may have written the object, so the number and the size of its problems are limited.
NodeCondition read_condition(const nlohmann::json& object);

void describe(Fields& fields, NodeCondition& condition);

}  // namespace terrace::inline records
