// What a run that changes a cluster leaves in the bucket for other runs.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include "base/architecture.h"
#include "records/document.h"

namespace terrace::inline records {

struct Launch {
  std::string template_version;
  std::string configuration;  // the S3 version ID; empty if unknown
  Architecture architecture = Architecture::kAmd64;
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

// The lock on a cluster. It expires by the time at which S3 has stored it.
struct ClusterLease {
  std::string id;  // of the run
  std::string who;
  std::string command;  // "roll worker"
  std::string process;  // see base/process_mark.h
  std::string renewed;  // RFC 3339
};

void describe(Fields& fields, RollRecord& record);
void describe(Fields& fields, ClusterLease& lease);

}  // namespace terrace::inline records
