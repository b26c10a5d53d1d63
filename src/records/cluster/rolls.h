// What a run that changes a cluster leaves in the bucket for other runs.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include "base/architecture.h"
#include "records/storage/document.h"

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

// A group that launches only in one subnet for the moment. The values are its VPCZoneIdentifier.
struct NarrowedSubnets {
  std::string usual;
  std::string only;
  bool operator==(const NarrowedSubnets&) const = default;
};

// A data disk on its way between two running nodes, until its tasks run again.
struct RollHandover {
  std::string request;  // the ID of the DiskRequest
  std::string from;     // an instance
  std::string to;
  std::map<std::string, uint64_t> tasks = {};  // that ran before, for each application that stops
  bool is_back = false;                        // they have not started on the new node
  bool operator==(const RollHandover&) const = default;
};

// The record that a roll stores in the bucket, for resuming it and for `roll -back`.
struct RollRecord {
  std::optional<Launch> before;    // the launch settings before the last roll
  std::optional<GroupSize> usual;  // the group's size before a surge
  std::optional<GroupSize> grown;  // the group's size during the surge
  std::optional<NarrowedSubnets> subnets = {};
  std::optional<RollHandover> handover = {};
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
