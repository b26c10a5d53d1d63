#include "node/updates/update_keeper.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "base/try.h"
#include "records/cluster/node_condition.h"

namespace terrace::node {

namespace {

constexpr size_t kHoldersAtOnce = 20;  // any node may have written thousands
constexpr size_t kFailedReleasesKept = 20;
constexpr Duration kSilentRebootTimeout = std::chrono::minutes(10);

std::string failure_id(const RebootHolder& holder) {
  return one_line(holder.instance + " " + holder.since);
}

}  // namespace

void UpdateKeeper::reset() {
  request_.reset();
  silent_ = FirstSeen();
  report_ = UpdateReport();
}

void UpdateKeeper::use(const Result<Stored<UpdateRequest>>& request) {
  if (request.ok()) request_ = request->value.value_or(UpdateRequest());
  if (!request.ok() && request.error().code == Error::kDamaged)
    request_ = {"", UpdateHold{"", request.error().message}};
}

// A node that does not come back from an update keeps its place, or the update would take the nodes one by one.
Task<void> UpdateKeeper::review(Lock& lock) {
  size_t reviewed = 0;
  for (RebootHolder holder : lock.before) {
    if (holder.instance == kHoldEntry || (request_ && request_->dismissed.contains(failure_id(holder)))) continue;
    if (++reviewed <= kHoldersAtOnce && holder.failure.empty()) {
      // If AWS does not respond, the next pass asks again.
      const Result<bool> gone = co_await parts_.is_gone(holder.instance);
      const bool is_gone = gone.ok() && *gone;
      if (is_gone && holder.update.empty()) {
        parts_.log.write(LogLevel::kInfo, holder.instance + " held a reboot lock and no longer exists");
        continue;
      }
      if (is_gone) {
        holder.failure = "It was terminated before it had worked again";
      } else if (silent_.has_lasted(holder.instance, kSilentRebootTimeout, parts_.clock.monotonic())) {
        holder.failure = "It has not registered in etcd for ten minutes";
      }
    }
    lock.holders.push_back(std::move(holder));
  }
}

Task<Status<>> UpdateKeeper::list_failed_release(std::string endpoint, std::string release) {
  const std::string key = kFailedReleasesKey;
  const Result<std::optional<KeyValue>> found = co_await parts_.etcd.get(endpoint, key);
  if (!found.ok()) co_return Failure{found.error()};
  const KeyValue stored = found->value_or(KeyValue());
  std::vector<std::string> releases = {release};  // the newest first
  for (const auto& each : split(stored.value, '\n')) {
    if (each == release) co_return Status<>();
    if (!each.empty() && releases.size() < kFailedReleasesKept) releases.push_back(one_line(each));
  }
  const std::string text = joined(releases, "\n");
  const Result<bool> written = co_await parts_.etcd.put_if(endpoint, key, text, 0, stored.mod_revision);
  if (!written.ok()) co_return Failure{written.error()};
  if (!*written) co_return Failure{"the list of failed releases has changed meanwhile"};
  parts_.log.write(LogLevel::kInfo, "no node installs the release " + release + " any more");
  co_return Status<>();
}

Task<Status<>> UpdateKeeper::reconcile(std::string endpoint) {
  const std::optional<UpdateRequest> request = request_;
  std::vector<Lock> locks;
  std::set<std::string> silent;
  bool was_held = false;
  for (const char* role : {"etcd", "worker", "admiral"}) {
    const std::string key = reboot_key(role);
    const Result<std::optional<KeyValue>> found = co_await parts_.etcd.get(endpoint, key);
    if (!found.ok()) co_return Failure{found.error()};
    const KeyValue stored = found->value_or(KeyValue{key, ""});
    locks.push_back({role, stored, parse_reboot_holders(stored.value).value_or({})});
    for (const RebootHolder& each : locks.back().before) {
      was_held = was_held || each.instance == kHoldEntry;
      if (!each.update.empty() && !parts_.is_registered(each.instance)) silent.insert(each.instance);
    }
  }
  silent_.observe(silent, parts_.clock.monotonic());

  UpdateReport report{request ? request->id : "", request ? request->hold : std::nullopt};
  for (Lock& lock : locks) {
    co_await review(lock);
    for (const RebootHolder& each : lock.before) {
      const bool is_dismissed = request_ && request_->dismissed.contains(failure_id(each));
      if (!is_dismissed || each.update.empty() || each.update == kUnknownRelease) continue;
      CO_TRY(co_await list_failed_release(endpoint, one_line(each.update)));
    }
    for (size_t i = 0; i < std::min(lock.holders.size(), kHoldersAtOnce); ++i) {
      const RebootHolder& each = lock.holders[i];
      if (each.failure.empty()) {
        report.rebooting.insert(one_line(each.instance));
      } else {
        report.failed.push_back(
            {failure_id(each), one_line(each.instance), lock.role, one_line(each.update), one_line(each.failure)});
      }
    }
  }
  const bool is_held = !report.failed.empty() || (request ? request->hold.has_value() : was_held);
  if (is_held != was_held) parts_.log.write(LogLevel::kInfo, is_held ? "reboots are held" : "reboots are resumed");
  for (Lock& lock : locks) {
    if (is_held) lock.holders.push_back({kHoldEntry, "", ""});
    if (lock.holders == lock.before) continue;
    const std::string text = to_text(lock.holders);
    const std::string key = reboot_key(lock.role);
    const Result<bool> written = co_await parts_.etcd.put_if(endpoint, key, text, 0, lock.stored.mod_revision);
    if (!written.ok()) co_return Failure{written.error()};
    if (!*written) co_return Status<>();  // a node has changed it; the next pass sees how
  }
  report_ = std::move(report);
  co_return Status<>();
}

}  // namespace terrace::node
