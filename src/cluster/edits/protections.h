// Objects that AWS refuses to delete: databases with deletion protection, and buckets with objects that no stack
// created. `terrace down` and `up` find them before they change anything.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "cluster/cluster_directory.h"
#include "plan/plan.h"

namespace terrace::cluster {

struct Protection {
  enum class Kind : uint8_t { kDatabase, kBucket, kRecords };
  Kind kind = Kind::kDatabase;
  std::string stack;
  std::string id;   // the database's identifier, the bucket's name
  std::string why;  // "is protected from deletion", "contains 3 objects that no stack created"
};

// Destroy plans, by stack.
using Destructions = std::map<std::string, const plan::Plan*>;

// Returns the protected objects that the plans destroy. An unreadable bucket counts as empty: deleting it reports the
// error. The objects in `known` ("BUCKET/KEY") don't protect their bucket.
Task<std::vector<Protection>> find_protections(aws::Backend& backend, Destructions plans,
                                               std::set<std::string> known = {});

// Returns the applications' image repositories and log groups that the plans destroy. AWS would delete these with all
// that is in them, so they are only asked about.
std::vector<Protection> application_records(const Destructions& plans);

bool destroys_bucket(const Destructions& plans, const std::string& bucket);

// Returns the names of the final snapshots that destroying the databases leaves behind.
std::vector<std::string> final_snapshots(const Destructions& plans);

// Removes the protections: of databases in AWS, of buckets in the states. Safe to repeat. Without `lock_timeout`, it
// does not lock the states.
Status<> remove_protections(Directory& directory, const std::vector<Protection>& protections,
                            std::optional<Duration> lock_timeout);

}  // namespace terrace::cluster
