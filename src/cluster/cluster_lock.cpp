#include "cluster/cluster_lock.h"

#include <fmt/format.h>
#include <utility>
#include "aws/timestamp.h"
#include "base/age.h"
#include "base/process_mark.h"
#include "base/run_until.h"
#include "base/shell.h"
#include "cluster/wait.h"

namespace terrace::cluster {

namespace {

constexpr std::chrono::minutes kLeaseTime{10};
constexpr Duration kLeaseRenewal = std::chrono::seconds(30);
constexpr Duration kLeaseWritePoll = std::chrono::milliseconds(20);
constexpr int kLeaseAttempts = 3;

bool is_abandoned(const Cluster& cluster, const Stored<ClusterLease>& stored) {
  const std::optional<Duration> modified = aws::parse_timestamp(stored.object.modified);
  return (stored.value && process_is_gone(stored.value->process)) ||
         (modified && cluster.aws_time() - *modified > kLeaseTime);
}

Error held_by_another(const Cluster& cluster, const std::optional<ClusterLease>& lease) {
  return {Error::kConflict, "Another command is changing the cluster",
          fmt::format("{} holds the lock {}. Nothing was changed. Run the same command again when that one is done. If "
                      "it was killed, its lock expires within {} minutes{}.",
                      lease ? fmt::format("\"terrace {}\" of {}", lease->command, lease->who) : "An unknown command",
                      cluster.url_of(kClusterLease.key), kLeaseTime.count(),
                      lease ? ", or run \"terrace force-unlock " + shell_argument(lease->id) + "\"" : "")};
}

Task<bool> append_event(DurableStore& bucket, ClusterEvent event, Status<>& written) {
  const Result<Stored<OperationLog>> stored = co_await kOperationLog.read(bucket);
  if (!stored.ok()) {
    written = Failure{stored.error()};
    co_return false;
  }
  // Until nodes have stored something, the bucket must stay empty enough to be destroyed without -force.
  if (!stored->value) {
    const Result<Stored<Marker>> marker = co_await kMarker.read(bucket, IfDamaged::kNoValue);
    if (!marker.ok()) written = Failure{marker.error()};
    if (!marker.ok() || marker->object.etag.empty()) co_return marker.ok();
  }
  OperationLog log = stored->value.value_or(OperationLog());
  add_event(log.events, std::move(event));
  written = co_await kOperationLog.update(bucket, stored->object, std::move(log));
  co_return written.ok();
}

}  // namespace

// write() and extend() return whether this run has the lease. After an error it may, and the next call finds out.
struct ClusterLock::Lease {
  const Cluster& cluster;
  ClusterLease mine = {};
  std::optional<StoredObject> held = {};
  Duration written{0};                 // by the wall clock, which also runs while a laptop sleeps
  std::weak_ptr<bool> extension = {};  // alive while one is being written

  Task<Result<bool>> write(StoredObject before) {
    // If a response was lost, the next write conflicts with this run's own.
    for (int attempt = 0; attempt < kLeaseAttempts; ++attempt) {
      const Duration now = cluster.loop.clock().wall();
      mine.renewed = rfc3339(now);
      const Status<> put = co_await kClusterLease.update(*cluster.bucket, before, mine);
      if (!put.ok() && put.error().code != Error::kConflict) co_return Failure{put.error()};
      const Result<Stored<ClusterLease>> stored = co_await kClusterLease.read(*cluster.bucket, IfDamaged::kNoValue);
      if (!stored.ok()) co_return Failure{stored.error()};
      if (!stored->value || stored->value->id != mine.id) break;
      before = stored->object;
      if (stored->value->renewed != mine.renewed) continue;
      held = before;
      written = now;
      co_return true;
    }
    held.reset();
    co_return false;
  }

  Task<Result<bool>> extend() {
    while (!extension.expired()) co_await cluster.loop.sleep(kLeaseWritePoll);
    if (!held) co_return false;
    if (std::chrono::abs(cluster.loop.clock().wall() - written) < kLeaseRenewal) co_return true;
    const auto running = std::make_shared<bool>();
    extension = running;
    co_return co_await write(*held);
  }

  // However fresh the lease is, another run may have removed it and taken its own.
  Task<Result<bool>> is_still_held() {
    const Result<bool> extended = co_await extend();
    if (!extended.ok() || !*extended) co_return extended;
    const Result<Stored<ClusterLease>> stored = co_await kClusterLease.read(*cluster.bucket, IfDamaged::kNoValue);
    if (!stored.ok()) co_return Failure{stored.error()};
    const bool is_mine = stored->value && stored->value->id == mine.id;
    co_return is_mine;
  }

  static Task<void> keep(Loop& loop, std::shared_ptr<Lease> lease) {
    while (lease->held) {
      co_await loop.sleep(kLeaseRenewal);
      if (lease->held) (void)co_await lease->extend();
    }
  }
};

ClusterLock::ClusterLock(const Cluster& cluster, Reporter& reporter)
    : cluster_(cluster), reporter_(reporter), lease_(std::make_shared<Lease>(Lease{cluster})) {}

Status<> ClusterLock::acquire(const std::string& command, Duration timeout) {
  lease_->mine = {cluster_.random.uuid(), cluster_.who, command, cluster_.process, ""};
  Stored<ClusterLease> stored;
  WaitOptions wait{.timeout = timeout};
  TRY(wait_until(cluster_.loop, reporter_, wait, [&]() -> Result<Poll> {
    const Result<bool> taken = try_to_acquire(stored);
    is_needed_ = taken.ok() || taken.error().code != Error::kNotFound;
    if (!is_needed_) return Poll::kDone;
    if (TRY(in_step("Locking the cluster", taken))) return Poll::kDone;
    wait.timed_out = held_by_another(cluster_, stored.value);
    if (timeout > Duration{0}) reporter_.progress("Waiting for the cluster's lock");
    return Poll::kWaiting;
  }));
  if (timeout > Duration{0}) reporter_.progress("");
  relies_on_lease_ = lease_->held.has_value();
  cluster_.loop.spawn(Lease::keep(cluster_.loop, lease_));
  if (const std::optional<ClusterLease>& killed = stored.value; killed && lease_->held)
    append({whole_seconds(aws::parse_timestamp(killed->renewed).value_or(Duration{0})),
            "command",
            "",
            one_line("terrace " + killed->command + " has not released the cluster's lock."),
            outcome::kUnknown,
            {one_line(killed->who)}});
  return {};
}

Result<bool> ClusterLock::try_to_acquire(Stored<ClusterLease>& stored) {
  for (int attempt = 0; attempt < kLeaseAttempts; ++attempt) {
    // A damaged lease holds until it expires.
    stored = TRY(cluster_.loop.run(kClusterLease.read(*cluster_.bucket, IfDamaged::kNoValue)));
    if (!stored.object.etag.empty() && !is_abandoned(cluster_, stored)) break;
    if (TRY(cluster_.loop.run(lease_->write(stored.object)))) return true;
  }
  return false;
}

Status<> ClusterLock::renew() {
  return cluster_.loop.run(renew_in_task());
}

Task<Status<>> ClusterLock::renew_in_task() {
  if (!is_needed_) co_return Status<>();
  Result<bool> is_held = co_await lease_->extend();
  if (!is_held.ok()) co_return Failure{in_step("Locking the cluster", std::move(is_held)).error()};
  if (*is_held) co_return Status<>();
  relies_on_lease_ = false;
  co_return fail_with(
      Error::kConflict, "This run has lost its lock on the cluster",
      cluster_.url_of(kClusterLease.key) +
          " was taken over or deleted. Nothing more is changed. To continue, run the same command again.");
}

Status<> ClusterLock::renew_now() {
  lease_->written = {};
  return renew();
}

Status<> ClusterLock::confirm(const Question& question) {
  TRY(reporter_.confirm(question));
  return renew_now();
}

void ClusterLock::record(const std::string& kind, const std::string& subject, const std::string& text,
                         bool has_succeeded) {
  if (!lease_->held) return;
  append({whole_seconds(cluster_.aws_time()), kind, one_line(subject), one_line(text),
          has_succeeded ? outcome::kSucceeded : outcome::kFailed, cluster_.origin()});
}

void ClusterLock::append(ClusterEvent event) {
  const std::string kind = event.kind;
  const bool has_failed = event.outcome == outcome::kFailed;
  Status<> written;
  Task<bool> request = append_event(*cluster_.bucket, std::move(event), written);
  if (has_failed) {  // perhaps because AWS does not respond
    if (!run_within(cluster_.loop, kUnlockingTime, std::move(request))) cluster_.loop.drop_tasks();
  } else if (!cluster_.loop.run(std::move(request))) {
    reporter_.caution(
        fmt::format("This {} is missing from \"terrace events\": {}", kind, sentences_of(written.error())));
  }
}

void ClusterLock::warn_of_loss() {
  if (!std::exchange(relies_on_lease_, false)) return;
  reporter_.warn("This run has lost its lock on the cluster",
                 "Another command may have changed the cluster at the same time. To see what differs, run \"terrace "
                 "plan existing\".");
}

void ClusterLock::release() {
  if (!lease_->held) return warn_of_loss();
  if (reporter_.check_interrupt().ok()) return (void)cluster_.loop.run(release_in_task());
  // The operator may have interrupted because AWS does not respond.
  if (!run_within(cluster_.loop, kUnlockingTime, release_in_task())) cluster_.loop.drop_tasks();
  lease_->held.reset();
  relies_on_lease_ = false;
}

Task<bool> ClusterLock::release_in_task() {
  is_needed_ = false;
  const Result<bool> is_held = co_await lease_->is_still_held();
  lease_->held.reset();
  if (is_held.ok() && !*is_held) {
    warn_of_loss();
    co_return false;
  }
  relies_on_lease_ = false;
  Status<> released;
  if (is_held.ok()) released = co_await cluster_.bucket->erase_versions(kClusterLease.key);
  if (is_held.ok() && released.ok()) co_return true;
  // Any other cause has usually ended the run, and has been reported.
  const bool is_denied = (is_held.ok() ? released.error() : is_held.error()).code == Error::kDenied;
  reporter_.caution(fmt::format("The cluster's lock could not be released{}. It expires within {} minutes.",
                                is_denied ? ", because AWS denied the request" : "", kLeaseTime.count()));
  co_return false;
}

Status<> remove_cluster_lock(const Cluster& cluster, const std::string& id) {
  const Stored<ClusterLease> stored = TRY(cluster.read(kClusterLease));
  if (!stored.value || stored.value->id != id) return {};
  return in_step("Unlocking the cluster", cluster.loop.run(cluster.bucket->erase_versions(kClusterLease.key)));
}

}  // namespace terrace::cluster
