#include "node/boot/updater_watch.h"

namespace terrace::node {

namespace {

constexpr Duration kLongestUnclear = std::chrono::minutes(15);
constexpr Duration kLongestFetch = std::chrono::hours(24);

}  // namespace

void UpdaterWatch::observe(const Result<UpdaterStatus>& status, bool should_update, Duration now) {
  if (!status.ok()) {
    if (!unclear_since_) unclear_since_ = now;
    if (now - *unclear_since_ >= kLongestUnclear)
      problem_ = "It cannot tell whether an update waits, and so does not reboot: " + status.error().message;
    return;
  }
  unclear_since_.reset();
  const bool is_settled = status->phase == UpdaterStatus::kStaged || !should_update;
  // A download that fails is seen only now and then.
  if (is_settled || now - last_fetch_ >= kLongestFetch) first_fetch_.reset();
  if (!is_settled && !status->release.empty()) {
    if (!first_fetch_) first_fetch_ = now;
    last_fetch_ = now;
  }
  if (is_settled || status->checked.empty() || status->checked != checked_) checked_at_ = now;
  checked_ = status->checked;
  problem_.clear();
  if (now - checked_at_ >= kLongestFetch) problem_ = "Its updater has not reached its server for a day";
  if (first_fetch_ && last_fetch_ - *first_fetch_ >= kLongestFetch)
    problem_ = "Its updater has failed to download and stage an update for a day";
}

}  // namespace terrace::node
