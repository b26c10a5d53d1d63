// Who changed what, and what became of it. Times are seconds since 1970.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "records/storage/document.h"

namespace terrace::inline records {

// Where a change comes from, as its sender states it. Each member may be empty.
struct Origin {
  std::string who = {};       // "ada@laptop", or "terrace" for what the cluster does by itself
  std::string identity = {};  // the caller's ARN
  std::string commit = {};    // of the deployed folder; ends in "-dirty" if that has changes
  std::string ci_run = {};    // a URL
  bool operator==(const Origin&) const = default;
};
inline constexpr const char* kAutomatic = "terrace";

// What a request is for.
struct Change {
  std::string id;
  std::string action;  // "deploy", "restart"
  std::string detail = {};
  int64_t time = 0;
  Origin origin = {};
  bool operator==(const Change&) const = default;
};

// A reader must accept outcomes that it does not know.
namespace outcome {
inline constexpr const char* kRunning = "in progress";
inline constexpr const char* kSucceeded = "succeeded";
inline constexpr const char* kRolledBack = "rolled back";
inline constexpr const char* kFailed = "failed";
inline constexpr const char* kSuperseded = "superseded";
inline constexpr const char* kCancelled = "cancelled";
inline constexpr const char* kStarted = "started";  // and left to Docker
inline constexpr const char* kUnknown = "unknown";
}  // namespace outcome

struct HistoryEntry {
  std::string app;
  uint64_t number = 0;  // grows with each entry of the application
  Change change;
  std::string outcome = outcome::kRunning;
  std::string why = {};      // it has failed
  std::string version = {};  // empty unless it deploys one
  std::set<std::string> images = {};

  std::string name() const { return "v" + std::to_string(number); }
  bool operator==(const HistoryEntry&) const = default;
};

// What has been entered for one application. It outlasts the entries.
struct HistoryMark {
  uint64_t number = 0;
  std::string request;
  std::string maintenance;                     // the id of its last change
  std::map<std::string, std::string> secrets;  // the versions that ran last
  bool operator==(const HistoryMark&) const = default;
};

// The swarm leader writes it.
struct AppHistory {
  std::vector<HistoryEntry> entries;  // the oldest first
  std::map<std::string, HistoryMark> marks;
  std::set<std::string> jobs;  // those of the DataBook that have been entered
  bool operator==(const AppHistory&) const = default;
};

struct ClusterEvent {
  int64_t time = 0;
  std::string kind;     // "apply", "reboot"
  std::string subject;  // an instance, an application or stacks
  std::string text;
  std::string outcome = {};
  Origin origin = {};
  bool operator==(const ClusterEvent&) const = default;
};

inline constexpr size_t kMaxEvents = 500;
// Drops the oldest event if there are more than kMaxEvents.
void add_event(std::vector<ClusterEvent>& events, ClusterEvent event);

// The holder of the cluster's lock writes it.
struct OperationLog {
  std::vector<ClusterEvent> events;  // the oldest first
  bool operator==(const OperationLog&) const = default;
};

// The node of etcd's leader writes it.
struct NodeLog {
  std::vector<ClusterEvent> events;       // the oldest first
  std::map<std::string, int64_t> booted;  // Machine::booted of each instance that has registered and still exists
  std::set<std::string> silent;           // those of them that are not registered now
  bool operator==(const NodeLog&) const = default;
};

void describe(Fields& fields, Origin& origin);
void describe(Fields& fields, Change& change);
void describe(Fields& fields, HistoryEntry& entry);
void describe(Fields& fields, AppHistory& history);
void describe(Fields& fields, ClusterEvent& event);
void describe(Fields& fields, OperationLog& log);
void describe(Fields& fields, NodeLog& log);

}  // namespace terrace::inline records
