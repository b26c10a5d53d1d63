// The lock on a whole cluster: one object in its config bucket, made by conditional write, so that of two operators one
// gets it. Every command that changes the cluster asks for it first; session shows, takes and gives it up.
#pragma once

#include <optional>
#include <string>

#include "cluster/cluster.h"

namespace terrace::cluster {

inline constexpr const char* kSessionLockKey = "session-lock.json";

struct SessionLock {
  std::string id;       // a UUID: only its own holder's unlock removes it
  std::string who;      // user@host
  std::string created;  // RFC 3339
  std::string why;      // what the operator wrote, or empty
};

std::string session_lock_json(const SessionLock& lock);
// Fields that cannot be read stay empty.
SessionLock parse_session_lock(std::string_view json);

// "ada@tower since 2026-11-24T06:00:00Z (rolling etcd)"
std::string describe(const SessionLock& lock);

// Returns nullopt if there is no lock, or no bucket.
Task<Result<std::optional<SessionLock>, aws::ApiError>> read_session_lock(aws::Backend& backend, std::string bucket);

// Writes the lock if there is none. Returns the one that is there now: `wanted`, or another.
Result<SessionLock> take_session_lock(const Cluster& cluster, const SessionLock& wanted);
// Removes the lock if it is still the one called `id`: all of its versions, so that the bucket can be emptied.
Status<> remove_session_lock(const Cluster& cluster, const std::string& id);

// Locks the cluster for this user, or changes the reason of their lock. Returns the lock, and whether it is new.
Result<std::pair<SessionLock, bool>> lock_session(const Cluster& cluster, const std::string& why);
// Returns the lock that it has removed. With `force`, that may be another user's.
Result<std::optional<SessionLock>> unlock_session(const Cluster& cluster, bool force);

}  // namespace terrace::cluster
