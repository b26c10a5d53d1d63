// Copies the states of one root module to another backend, one for each workspace. `init` and `backend` use it. A state
// is replaced or left behind only if the other one contains its changes.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/loop.h"
#include "state/backend.h"
#include "state/state.h"

namespace terrace::cluster {

class StateMigration {
 public:
  enum class Action : uint8_t {
    kCopied,         // the destination has no state
    kReplacesOlder,  // the destination has an older state
    kReplacesOther,  // the destination has a diverged state
    kKeepsNewer,     // the destination has a newer state
    kSame,           // the destination has the same state
  };
  struct Workspace {
    std::string name;
    Action action = Action::kCopied;
    int64_t objects = 0;  // in the destination after the migration
    int64_t serial = 0, destination_serial = 0;
    std::string text;
    std::optional<std::string> destination_text;
    std::string conflict;  // why neither state can replace the other, and how they differ; empty if one can
    std::unique_ptr<state::StateStore> from, to;

    bool is_copied() const { return action == Action::kCopied || is_replaced(); }
    bool is_replaced() const { return action == Action::kReplacesOlder || action == Action::kReplacesOther; }
  };

  // `files` is the directory of the root module. It and `backends` must outlive the migration.
  StateMigration(Loop& loop, FileSystem& files, state::Backends& backends, state::BackendChoice from,
                 state::BackendChoice to)
      : loop_(loop), files_(files), backends_(backends), from_(std::move(from)), to_(std::move(to)) {}

  // Reads and compares the states of both backends, and changes nothing. With `to_is_new`, assumes that the destination
  // is empty and does not read it.
  Diagnostics compare(bool to_is_new = false);
  // Returns the workspaces that have a state in the old backend.
  const std::vector<Workspace>& workspaces() const { return workspaces_; }
  std::size_t copied() const;
  // Returns an error for each conflict. `stack` is the name of the stack whose states these are.
  Diagnostics conflicts(const std::string& stack) const;

  // Locks and copies the states. The locks are held until finish().
  Diagnostics copy(bool lock, Duration lock_timeout);
  // Releases the locks. If `moved`, renames the old local state files to backups, so that no later run uses them.
  Diagnostics finish(bool moved);

 private:
  Task<Diagnostics> read_all(bool to_is_new);
  Task<Diagnostics> read_one(Workspace& workspace, bool to_is_new, bool& found);
  Task<Diagnostics> copy_all(bool lock, Duration lock_timeout);

  Loop& loop_;
  FileSystem& files_;
  state::Backends& backends_;
  state::BackendChoice from_, to_;
  std::unique_ptr<state::Backend> old_backend_, new_backend_;
  std::vector<Workspace> workspaces_;
};

}  // namespace terrace::cluster
