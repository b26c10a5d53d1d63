// Updates of the nodes' operating system: what a node runs, what the operator asks for, and what the leader sees.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "records/storage/document.h"

namespace terrace::inline records {

// Each member is empty if the node can't tell.
struct NodeVersions {
  std::string os = {};       // "flatcar" or "fedora-coreos"
  std::string release = {};  // that it has booted
  std::string docker = {};
  std::string update = {};  // the release that waits for a reboot, or kUnknownRelease; also empty if none waits
  std::string pinned = {};  // os_version
  bool operator==(const NodeVersions&) const = default;
};
inline constexpr const char* kUnknownRelease = "unknown";

struct UpdateHold {
  std::string who;
  std::string why;
  int64_t time_s = 0;
  bool operator==(const UpdateHold&) const = default;
};

// `terrace updates` writes it.
struct UpdateRequest {
  std::string id;
  std::optional<UpdateHold> hold = {};
  std::set<std::string> dismissed = {};  // FailedUpdate::id
  bool operator==(const UpdateRequest&) const = default;
};

// A node that has not worked again after its reboot. It stops the reboots of all others.
struct FailedUpdate {
  std::string id;
  std::string instance;
  std::string role;
  std::string update;  // empty after a reboot for another reason
  std::string why;
  bool operator==(const FailedUpdate&) const = default;
};

// A part of the report of etcd's leader.
struct UpdateReport {
  std::string request;  // the id of the one that is in effect
  std::optional<UpdateHold> hold = {};
  std::vector<FailedUpdate> failed = {};
  std::set<std::string> rebooting = {};  // the other instances that have a reboot lock
  bool operator==(const UpdateReport&) const = default;
};

void describe(Fields& fields, NodeVersions& versions);
void describe(Fields& fields, UpdateHold& hold);
void describe(Fields& fields, UpdateRequest& request);
void describe(Fields& fields, FailedUpdate& failed);
void describe(Fields& fields, UpdateReport& report);

}  // namespace terrace::inline records
