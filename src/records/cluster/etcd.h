// What the etcd nodes tell each other and the operator about their cluster, and the operator's requests.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>
#include "records/cluster/updates.h"
#include "records/storage/document.h"

namespace terrace::inline records {

// The durable object that says which cluster there is. Absent before the first one; replaced by a restore alone.
struct Marker {
  enum class Kind : uint8_t { kFormed, kRestore };
  Kind kind = Kind::kFormed;
  std::string token;
  uint64_t generation = 1;
  uint64_t cluster_id = 0;
  std::string seed;      // the instance that formed it
  std::string snapshot;  // of a restore: the key of what to restore
  std::string restore;   // the request's own id
  std::string etag;      // as the store told it; not part of the content
};

// What a node says of itself in the store before it does anything else.
struct Report {
  std::string instance;
  std::string address;
  bool has_data = false;
  std::string token;  // of its data
  uint64_t generation = 0;
  bool named = false;        // its certificate names it as a member of etcd. Only agents up to 0.4.0 ask
  std::string restore = {};  // the restore request that it has seen in the marker
  bool operator==(const Report&) const = default;
};

struct Member {
  uint64_t id = 0;
  std::string name;     // the instance id; empty until the member has started once
  std::string address;  // of its peer URL
  bool learner = false;
  bool healthy = false;  // its etcd answered just now
};

// What a member is called: by its address until it has started once.
inline const std::string& name_of(const Member& member) {
  return member.name.empty() ? member.address : member.name;
}

struct EtcdStatus {
  uint64_t cluster_id = 0;
  uint64_t member_id = 0;
  uint64_t leader = 0;  // 0: none known
  uint64_t term = 0;
  uint64_t index = 0;
  uint64_t database_bytes = 0;
  uint64_t database_bytes_in_use = 0;
  bool learner = false;
  std::string version;
};

struct MemberReport {
  Member member;
  EtcdStatus status;  // where it is healthy
};

struct BackupAnswer {
  std::string request;  // the request's own id
  std::string snapshot;
  std::string error;  // instead of a snapshot
};

struct ClusterReport {
  std::string time;  // RFC 3339
  uint64_t cluster_id = 0;
  uint64_t leader = 0;
  std::vector<MemberReport> members;
  std::vector<std::string> alarms;
  std::string newest_snapshot;  // key; empty for none
  std::optional<BackupAnswer> backup;
  std::optional<UpdateReport> updates = {};  // reports from before 0.4.0 may lack it
};

struct BackupRequest {
  std::string id;
};

// `terrace etcd upgrade` keeps this object in the bucket until all members run `image`.
struct UpgradeRequest {
  std::string id;  // of one run of the command
  std::string image;
  std::string previous_image;
  std::string member;  // the instance that is to restart its etcd now; empty for none
};

void describe(Fields& fields, Marker& marker);
void describe(Fields& fields, Report& report);
void describe(Fields& fields, MemberReport& report);
void describe(Fields& fields, BackupAnswer& answer);
void describe(Fields& fields, ClusterReport& report);
void describe(Fields& fields, BackupRequest& request);
void describe(Fields& fields, UpgradeRequest& request);

}  // namespace terrace::inline records
