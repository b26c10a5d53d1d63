// A state as an object of a bucket, with its journal and its locks beside it.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "aws/objects.h"
#include "backends/remote_lock.h"
#include "backends/s3_journal.h"
#include "backends/s3_place.h"
#include "state/state_store.h"

namespace terrace::backends {

class S3StateStore final : public state::StateStore {
 public:
  // `lock_id` is the same for all states of a run, so that one command can remove its locks.
  S3StateStore(Loop& loop, Random& random, state::Identity identity, std::string lock_id, S3Place place);

  std::string name() const override { return place_.url(); }
  state::JournalLog& journal() override { return journal_; }
  Task<Checked<std::optional<std::string>>> read() override;
  // Where the bucket knows conditional writes, a state that somebody else wrote since it was read is not overwritten.
  Task<Diagnostics> write(std::string text) override;
  Task<Diagnostics> lock(std::string operation, Duration timeout) override;
  Task<Diagnostics> unlock() override;
  Task<std::optional<state::LockInfo>> holder() override;
  Task<Diagnostics> force_unlock(std::string id) override;
  // The state goes, with all that is kept about it.
  Task<Diagnostics> erase();

 private:
  using Found = Result<std::optional<aws::StoredObject>, aws::ApiError>;
  // The state's object, whichever of its keys it has.
  Task<Found> find();
  // Whether S3 lists the state's key.
  Task<Result<bool, aws::ApiError>> is_listed();
  // `other` is who holds it where that is somebody else.
  Task<Diagnostics> try_lock(const state::LockInfo& mine, std::optional<state::LockInfo>& other);
  // The table beside a lock in DynamoDB has the MD5 sum of the newest state. `text` is null where there is no state.
  Task<Diagnostics> check_digest(const std::string* text);
  Task<Diagnostics> write_digest(const std::string& text);

  Loop& loop_;
  Random& random_;
  state::Identity identity_;
  std::string lock_id_;
  S3Place place_;
  S3Journal journal_;
  std::vector<std::unique_ptr<RemoteLock>> locks_;
  std::size_t held_ = 0;             // so many of them, from the first
  std::optional<std::string> etag_;  // of the state as it was read or written last; nothing where there is none
  bool was_at_former_key_ = false;
  bool told_of_journal_ = false;
};

}  // namespace terrace::backends
