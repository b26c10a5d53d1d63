// Objects that a plan must not start to delete: those that AWS would keep, after their names, rules and policies are
// gone, and those that others in the account still use. They are found before any change.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "cluster/cluster_directory.h"
#include "cluster/plans.h"

namespace terrace::cluster {

struct Protection {
  // `down -force` overrides the first three. `down` leaves a shared object in AWS.
  enum class Kind : uint8_t { kDatabase, kBucket, kRecords, kFlag, kShared, kInUse };
  Kind kind = Kind::kDatabase;
  std::string stack;
  std::string address;
  std::string id;   // the database's identifier, the bucket's name
  std::string why;  // "is protected from deletion", "contains 3 objects that no stack created"
};

// Returns the protected objects that the plans delete or replace. Fails if it cannot tell. The objects in `known`
// ("BUCKET/KEY") don't protect their bucket.
Result<std::vector<Protection>> find_protections(Directory& directory, const Plans& plans,
                                                 const std::set<std::string>& known = {});

// Returns an indented line for each.
std::string protection_lines(const std::vector<Protection>& protections);
// Fails unless there is none.
Status<> refuse_protected(const std::vector<Protection>& protections);

// Returns the applications' image repositories and log groups that the plans destroy. AWS would delete these with all
// that is in them, so they are only asked about.
std::vector<Protection> application_records(const Plans& plans);

bool destroys_bucket(const Plans& plans, const std::string& bucket);

// Returns the names of the final snapshots that destroying the databases leaves behind.
std::vector<std::string> final_snapshots(const Plans& plans);

// Removes the protections: of databases in AWS, of buckets in the states. Shared objects leave the states. Safe to
// repeat. Without `lock_timeout`, it does not lock the states.
Status<> remove_protections(Directory& directory, const std::vector<Protection>& protections,
                            std::optional<Duration> lock_timeout);

}  // namespace terrace::cluster
