// What the swarm leader remembers of the applications' databases, and the requests to rotate their passwords.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include "records/cluster/history.h"
#include "records/storage/document.h"

namespace terrace::inline records {

struct DatabasePassword {
  int64_t serial = 0;  // grows with each password
  std::string login = {};
  std::string fingerprint = {};  // of its URL
  std::optional<Origin> requester = {};
  bool operator==(const DatabasePassword&) const = default;
};

// Everything about an application's database that outlives a leader. It has no secret. Times are seconds since 1970.
struct DatabaseRecord {
  DatabasePassword current;              // its serial is 0 until the first one is stored
  int64_t stored = 0;                    // when `current` was found in SSM
  std::optional<DatabasePassword> next;  // is being set
  int64_t sent = 0;                      // when `next` was sent to SSM; 0 if it was not, or if SSM refused it
  // The login of each version of the secret whose password may still work.
  std::map<std::string, std::string> versions;
  std::string request;   // id of the last one that was seen
  int64_t failures = 0;  // in a row
  int64_t failed = 0;
  std::string error;
  bool operator==(const DatabaseRecord&) const = default;

  // Returns the other login if it still has a password, or an empty string.
  std::string old_login() const;
};
using DatabaseBook = std::map<std::string, DatabaseRecord>;  // by application

// Of `terrace apps secret rotate`.
struct RotationRequest {
  std::string id;
  int64_t serial = 0;                 // of the password to replace
  std::optional<bool> verified = {};  // the form of the new URL; nullopt keeps it
  std::optional<Origin> origin = {};
  bool operator==(const RotationRequest&) const = default;
};

// The root certificates of RDS in the cluster's region.
struct DatabaseRoots {
  std::string pem;
};

void describe(Fields& fields, DatabaseRoots& roots);
void describe(Fields& fields, DatabaseBook& book);
void describe(Fields& fields, RotationRequest& request);

}  // namespace terrace::inline records
