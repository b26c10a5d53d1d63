#include "cluster/nodes_lock.h"

#include <fmt/format.h>
#include "aws/timestamp.h"
#include "base/process_mark.h"

namespace terrace::cluster {

namespace {

constexpr std::chrono::minutes kNodesLeaseTime{10};
constexpr Duration kNodesLeaseRenewal = std::chrono::seconds(30);
constexpr int kNodesLockAttempts = 3;

}  // namespace

NodesLock::NodesLock(const Cluster& cluster, Reporter& reporter, std::string role)
    : cluster_(cluster),
      reporter_(reporter),
      role_(std::move(role)),
      record_(kNodesLease.of(role_)),
      id_(cluster.random.uuid()) {}

Status<> NodesLock::lock_directory(const std::string& folder) {
  if (folder.empty()) return {};
  auto lock = cluster_.files.try_lock(folder + "/.terraform.roll.lock");
  if (!lock) return fail_with(Error::kOther, "Cannot lock the stack " + role_, lock.error().message);
  if (!lock->has_value())
    return fail_with(Error::kConflict,
                     role_ == "etcd" ? "Another run is upgrading etcd or replacing its nodes"
                                     : "Another run is replacing these nodes",
                     "Nothing was changed. Wait until it is done, or interrupt it.");
  directory_lock_ = std::move(**lock);
  return {};
}

Status<> NodesLock::acquire() {
  Stored<NodesLease> stored;
  for (int attempt = 0; attempt < kNodesLockAttempts; ++attempt) {
    stored = TRY(cluster_.read(record_, IfDamaged::kNoValue));  // a damaged lease holds until it expires
    if (!stored.object.etag.empty() && !is_abandoned(stored)) break;
    if (TRY(write(stored.object))) return {};
  }
  const std::string who = stored.value.value_or(NodesLease()).who;
  return fail_with(
      Error::kConflict, "Another run is replacing or restarting the nodes of " + role_,
      fmt::format("{} holds the lock {}. Nothing was changed. Run the same command again when that run is done. If it "
                  "was killed, its lock expires within {} minutes.",
                  who.empty() ? "An unknown user" : who, cluster_.url_of(record_.key), kNodesLeaseTime.count()));
}

Status<> NodesLock::renew() {
  if (TRY(extend())) return {};
  return fail_with(
      Error::kConflict, "This run has lost its lock on the nodes of " + role_,
      cluster_.url_of(record_.key) +
          " was taken over or deleted. No more nodes are changed. To continue, run the same command again.");
}

void NodesLock::release() {
  const Result<bool> is_held = extend();
  if (is_held.ok() && !*is_held) return;
  held_.reset();
  const Status<> released =
      is_held.ok() ? in_step("Deleting it", cluster_.loop.run(cluster_.bucket->erase_versions(record_.key)))
                   : Failure{is_held.error()};
  if (released.ok()) return;
  reporter_.warn(
      "Cannot release the lock on the nodes of " + role_,
      fmt::format("{}\n\nThe lock expires within {} minutes.", released.error().detail, kNodesLeaseTime.count()));
}

Result<bool> NodesLock::extend() {
  if (!held_) return false;
  if (std::chrono::abs(cluster_.loop.clock().wall() - written_) < kNodesLeaseRenewal) return true;
  return write(*held_);
}

// After an error the lease may still be this run's, and the next call finds out.
Result<bool> NodesLock::write(StoredObject before) {
  // If a response was lost, the next write conflicts with this run's own.
  for (int attempt = 0; attempt < kNodesLockAttempts; ++attempt) {
    const Duration now = cluster_.loop.clock().wall();
    const NodesLease lease{id_, cluster_.who, cluster_.process, rfc3339(now)};
    const Status<> written = cluster_.loop.run(record_.update(*cluster_.bucket, before, lease));
    if (!written.ok() && written.error().code != Error::kConflict)
      return Failure{action_failed("Locking the nodes of " + role_, written.error())};
    const Stored<NodesLease> stored = TRY(cluster_.read(record_, IfDamaged::kNoValue));
    if (!stored.value || stored.value->id != id_) break;
    before = stored.object;
    if (stored.value->renewed != lease.renewed) continue;
    held_ = before;
    written_ = now;
    return true;
  }
  held_.reset();
  return false;
}

bool NodesLock::is_abandoned(const Stored<NodesLease>& stored) const {
  const std::optional<Duration> modified = aws::parse_timestamp(stored.object.modified);
  return (stored.value && process_is_gone(stored.value->process)) ||
         (modified && cluster_.aws_time() - *modified > kNodesLeaseTime);
}

}  // namespace terrace::cluster
