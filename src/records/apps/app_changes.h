// The changes of an application as values, and the record that holds them next to the accepted state. A command adds a
// change. The swarm leader applies it when its turn has come, or drops it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "records/apps/apps.h"

namespace terrace::inline records {

inline constexpr size_t kMaxWaitingChanges = 100;  // of one application

// The version of a deploy or a rollback. See DesiredApp for the members.
struct NewVersion {
  std::string name;
  bool looks_up = false;
  bool migrates = false;
  bool unlists = false;
  std::optional<ProjectOrigin> project = {};  // nullopt keeps these two
  std::optional<std::set<std::string>> remarks = {};
  std::set<std::string> empty_volumes = {};
  std::string pull = {};
  std::string removed_version = {};
  bool operator==(const NewVersion&) const = default;
};

// New values of secrets. A version may hold a value, and then gives way to a copy with the new one.
struct NewSecrets {
  SecretVersions values;
  std::string from;  // the version that the sender expects
  std::string to;    // its copy, or the same. The swarm leader copies any other version itself
  bool operator==(const NewSecrets&) const = default;
};

struct StopOrStart {
  bool stops = false;
  std::set<std::string> services = {};  // empty for the whole application
  bool operator==(const StopOrStart&) const = default;
};

// A deploy, rollback, scale, restart, stop, start, new secret or removal. It names only what it changes.
struct AppChange {
  Change change = {};
  int64_t sent = 0;  // milliseconds since 1970
  std::optional<NewVersion> version = {};
  Scales scales = {};
  std::set<std::string> unscaled = {};  // these services get the replicas of their file again
  Restarts restarts = {};
  std::optional<NewSecrets> secrets = {};
  bool removes = false;
  std::optional<std::string> repository = {};  // as in DesiredApp; nullopt keeps it
  std::set<std::string> joined = {};           // the requests that 0.4.0 has made part of this one
  std::optional<StopOrStart> stop = {};
  bool operator==(const AppChange&) const = default;

  bool keeps_version() const { return !version && !removes; }
};

// A change that has not taken effect.
struct DroppedChange {
  std::string id;
  std::string cancelled_by = {};
  std::string refusal = {};  // sentences, if nobody has cancelled it
  bool operator==(const DroppedChange&) const = default;
};

struct AppChanges {
  DesiredApp accepted = {.is_removed = true};  // has no request before the first deploy
  bool has_ended = false;                      // its rollout was seen to end, so the next change does not join it
  std::vector<AppChange> waiting = {};         // the oldest first
  std::vector<DroppedChange> dropped = {};     // the last ones
  // 0.4.0 and earlier store only the expected state. It takes the place of `accepted` and `waiting` until caught_up().
  std::optional<DesiredApp> overwritten = {};
  bool operator==(const AppChanges&) const = default;

  // Returns the state after all waiting changes.
  DesiredApp expected() const;
  // Returns the versions that the application has, or may get.
  std::set<std::string> versions() const;
  // These return null if there is none.
  const AppChange* find_waiting(const std::string& id) const;
  const DroppedChange* find_dropped(const std::string& id) const;
};

using AllChanges = std::map<std::string, AppChanges>;  // by application

// The last rollout of an application, from its record or its report.
struct LastRollout {
  std::string request;  // empty if there has been none
  AppTarget target = {};
  AppPhase phase = AppPhase::kRemoving;
};

inline LastRollout last_rollout(const AppRecord& record) {
  return {record.request, record.target, record.phase};
}

// Returns who has sent the request of a state, and for what.
Change change_of(const DesiredApp& desired);
// Returns the request of `next` as a change.
AppChange change_between(const DesiredApp& before, const DesiredApp& next);

// Sorts what 0.4.0's programs have written or begun into `accepted` and `waiting`. `last` is nullopt if it is unknown.
AppChanges caught_up(AppChanges changes, const std::optional<LastRollout>& last);
// Drops from the accepted state what the next change must not request again: migrations that have run, and a target
// that was rolled back.
void note_outcome(AppChanges& changes, const LastRollout& last);

// Returns sentences about why a change may not follow a state, or an empty string.
using Refusal = std::function<std::string(const DesiredApp& accepted, const AppChange& change)>;
// Applies the first `count` waiting changes, but drops those that are refused.
void accept_changes(AppChanges& changes, size_t count, const Refusal& refusal = nullptr);
void drop_change(AppChanges& changes, DroppedChange dropped);

void describe(Fields& fields, AppChanges& changes);

}  // namespace terrace::inline records
