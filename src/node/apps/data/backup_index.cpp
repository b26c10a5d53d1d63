#include "node/apps/data/backup_index.h"

#include "node/runtime/background_task.h"

namespace terrace::node {

namespace {

constexpr Duration kIndexInterval = std::chrono::hours(1);
constexpr Duration kIndexRetryDelay = std::chrono::minutes(1);
constexpr int kIndexFailuresTolerated = 5;

}  // namespace

void BackupIndex::refresh(const std::string& bucket) {
  if (is_reading_ || clock_.monotonic() < due_) return;
  is_reading_ = true;
  tasks_.add(read_in_background(bucket));
}

Task<void> BackupIndex::read_in_background(std::string bucket) {
  (void)co_await read(std::move(bucket));
  is_reading_ = false;
}

Task<Status<>> BackupIndex::read(std::string bucket) {
  BucketStore store(client_, bucket);
  const uint64_t number = ++reads_;
  const std::string all;
  Result<BackupListing> listed = co_await catch_exceptions(list_backups(store, all, listing_));
  due_ = clock_.monotonic() + (listed.ok() && listed->damaged.empty() ? kIndexInterval : kIndexRetryDelay);
  failures_ = listed.ok() ? 0 : failures_ + 1;
  if (!listed.ok() && listed.error().code == Error::kNotFound && !backups_) backups_.emplace();  // there is no bucket
  if (!listed.ok()) co_return Failure{error_ = listed.error()};
  if (number != reads_) co_return Status<>();
  listing_ = std::move(*listed);
  backups_ = listing_.by_app();
  co_return Status<>();
}

std::vector<DataProblem> BackupIndex::problems() const {
  if (failures_ > kIndexFailuresTolerated)
    return {{"", data_code::kFailed, "The backup bucket can't be read: " + sentences_of(error_)}};
  if (listing_.damaged.empty()) return {};
  return {{"", data_code::kDamaged, "In the backup bucket, " + sentences_of(listing_.damaged.front())}};
}

}  // namespace terrace::node
