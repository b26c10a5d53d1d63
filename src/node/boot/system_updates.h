// The release that a node runs, and the one that waits for its reboot. Decides whether the node may boot that release,
// and discards it if not. No other reboot starts it.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "base/file_system.h"
#include "base/log.h"
#include "node/boot/reboot_attempts.h"
#include "node/boot/updater_watch.h"
#include "node/boot/updaters.h"
#include "records/cluster/updates.h"

namespace terrace::node {

class SystemUpdates {
 public:
  SystemUpdates(const Clock& clock, FileSystem& files, Processes& processes, Log& log, std::string root);

  // Zincati wants to reboot.
  void note_request();
  // Asks the updater if that is due, and keeps a staged release out of the next boot.
  Task<void> refresh();
  // Takes what etcd says after a refresh: whether reboots are held, and the releases that have failed their trial.
  // Discards a staged release that the node refuses, or that has waited through a hold.
  Task<void> review(bool is_held, std::set<std::string> failed);
  // Reboots into target(), or for an operator. If Zincati does that, only notes that it may. After a failure the
  // node wants no reboot for a while, so that it is not drained again and again.
  Task<Status<>> reboot();
  // The node has given its turn back, because it could not get ready in time.
  void note_missed_turn();

  // Without Docker's version.
  const NodeVersions& versions() const { return versions_; }
  // The release that a reboot by the lock would install, or an empty string.
  std::string target() const;
  bool wants_reboot() const;
  // Whether the updater's last answer leaves open what a reboot would start.
  bool is_unclear() const;
  bool waits_for_zincati() const { return has_zincati() && !has_marker_; }
  bool is_rebooting() const { return attempts_.is_rebooting(); }
  // These return one line for update_stuck and for update_refused, or an empty string.
  std::string problem() const;
  std::string refusal() const;

 private:
  // The failures of one action, in a row.
  struct Tries {
    Duration pause;  // after each of the first ones
    int failures = 0;
    std::string why = {};
    Duration next{0};  // monotonic
  };

  void read_versions();
  Task<Result<UpdaterStatus>> ask_updater();
  Task<void> read_updater();
  Task<void> keep_out();
  Task<void> find_partition();
  Task<Status<>> start_reboot(std::string release);
  Task<void> discard();
  void note_outcome(Tries& tries, const char* action, const Status<>& done);
  void set_outdated(bool is_outdated);
  bool has_zincati() const;
  bool is_asked() const;
  bool has_phase(UpdaterStatus::Phase phase) const { return status_ && status_->phase == phase; }
  bool refuses() const;
  std::string path_of(const char* file) const { return join_path(root_, file); }

  const Clock& clock_;
  FileSystem& files_;
  Processes& processes_;
  Log& log_;
  std::string root_;
  RebootAttempts attempts_;
  UpdaterWatch watch_;
  NodeVersions versions_;
  std::string unreadable_;  // why the pin can't be read
  std::set<std::string> failed_;

  // All times are monotonic.
  std::optional<UpdaterStatus> status_;  // nullopt without a clear answer
  Duration next_read_{0};
  std::optional<Duration> asked_;
  bool has_new_request_ = false;

  // Both the update engine and operators create /run/reboot-required.
  bool has_marker_ = false;
  bool is_marker_taken_ = false;  // the engine's was removed, so that the next one is an operator's
  bool is_requested_ = false;     // by an operator

  bool is_kept_out_ = false;   // the running partition has got the priority since the engine's status changed
  bool must_restore_ = false;  // the staged partition needs it back before a reboot into it
  bool has_fetched_ = false;   // the engine may have installed a release, even if it has restarted and forgotten that
  std::optional<Partition> staged_partition_;
  bool was_held_ = false;
  bool is_outdated_;  // a hold came after the updater chose its release
  std::string discarded_;
  Duration discarded_at_{0};

  Tries keeping_out_{std::chrono::minutes(1)};
  Tries finding_{std::chrono::minutes(1)};
  Tries discarding_{std::chrono::minutes(1)};
  Tries turns_{std::chrono::hours(1)};
  Tries rebooting_{std::chrono::hours(6)};  // each failure has cost a drain
};

}  // namespace terrace::node
