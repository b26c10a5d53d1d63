#include "backends/s3_state_store.h"

#include <fmt/format.h>

#include "aws/objects.h"
#include "aws/provider/advice.h"
#include "base/encoding.h"

namespace terrace::backends {

namespace {

using Json = nlohmann::json;

Diagnostics failed(const char* summary, const aws::ApiError& error, const std::string& what) {
  Diagnostics diagnostics;
  diagnostics.error(summary, fmt::format("{}: {}", what, aws::with_advice(error)));
  return diagnostics;
}

}  // namespace

S3StateStore::S3StateStore(Loop& loop, Random& random, state::Identity identity, std::string lock_id, S3Place place)
    : loop_(loop),
      random_(random),
      identity_(std::move(identity)),
      lock_id_(std::move(lock_id)),
      place_(std::move(place)),
      journal_(loop, place_) {
  if (place_.has_lock_file) locks_.push_back(make_object_lock(place_, identity_.is_gone));
  if (!place_.lock_table.empty()) locks_.push_back(make_table_lock(place_));
}

Task<Result<bool, aws::ApiError>> S3StateStore::is_listed() {
  Json params = Json::object({{"Bucket", place_.bucket}, {"Prefix", place_.key}, {"MaxKeys", 1}});
  aws::ApiResult answer = co_await aws::call_s3(*place_.aws, "ListObjectsV2", std::move(params));
  if (!answer) co_return Failure<aws::ApiError>{answer.error()};
  // The keys come in order, and the prefix itself is the first that has it.
  const Json found = answer->value("Contents", Json::array());
  co_return !found.empty() && found[0].value("Key", Json()) == Json(place_.key);
}

Task<S3StateStore::Found> S3StateStore::find() {
  // For minutes after versioning is switched on for the first time, S3 may say that an object is not there which is:
  // only its list tells that from a state that was never written.
  constexpr int kRounds = 8;
  for (int round = 0;; ++round) {
    Found object = co_await aws::read_object(*place_.aws, place_.bucket, place_.key, place_.reading);
    if (!object || object->has_value()) co_return object;
    Result<bool, aws::ApiError> listed = co_await is_listed();
    if (!listed) co_return Failure<aws::ApiError>{listed.error()};
    if (!*listed) break;
    if (round == kRounds) {
      aws::ApiError error;
      error.kind = aws::ApiError::Kind::kResponse;
      error.message =
          "S3 lists the state, but can't return it yet. This can happen for up to 15 minutes after versioning was "
          "turned on. Wait, then run the same command again";
      co_return Failure<aws::ApiError>{std::move(error)};
    }
    Loop::Sleep pause = loop_.sleep(std::chrono::seconds(round + 1));
    co_await pause;
  }
  Found none = std::optional<aws::StoredObject>();
  if (place_.former_key.empty()) co_return none;
  Found former = co_await aws::read_object(*place_.aws, place_.bucket, place_.former_key, place_.reading);
  if (former && former->has_value()) was_at_former_key_ = true;
  co_return former;
}

Task<Checked<std::optional<std::string>>> S3StateStore::read() {
  Checked<std::optional<std::string>> result;
  Found object = co_await find();
  if (!object && object.error().code == "NoSuchBucket") {
    result.diagnostics.error("Error loading state",
                             fmt::format("S3 bucket \"{}\" does not exist. The backend \"s3\" does not create it. "
                                         "Create the bucket, with versioning, and run the same command again.",
                                         place_.bucket));
  } else if (!object) {
    result.diagnostics = failed("Error loading state", object.error(), name());
  }
  if (!object) co_return result;
  if (object->has_value()) {
    if (!was_at_former_key_) etag_ = (*object)->etag;
    if (!(*object)->body.empty()) result.value = std::move((*object)->body);
  }
  if (!was_at_former_key_) result.diagnostics = co_await check_digest(result.value ? &*result.value : nullptr);
  co_return result;
}

Task<Diagnostics> S3StateStore::write(std::string text) {
  Json more = place_.writing;
  more["ContentType"] = "application/json";
  if (place_.has_lock_file) {
    if (etag_)
      more["IfMatch"] = *etag_;
    else
      more.update(aws::if_absent());
  }
  Result<std::optional<std::string>, aws::ApiError> written =
      co_await aws::write_object(*place_.aws, place_.bucket, place_.key, text, std::move(more));
  if (!written) co_return failed("Failed to save state", written.error(), name());
  if (written->has_value()) {
    etag_ = **written;
  } else {
    // The answer to a first try may have been lost: then it is our text that lies there.
    Result<std::optional<aws::StoredObject>, aws::ApiError> there =
        co_await aws::read_object(*place_.aws, place_.bucket, place_.key, place_.reading);
    if (!there) co_return failed("Failed to save state", there.error(), name());
    if (!there->has_value() || (*there)->body != text) {
      Diagnostics diagnostics;
      diagnostics.error("Failed to save state",
                        fmt::format("Another run wrote {} after this run had read it, and its state was not "
                                    "overwritten. Use state locking to prevent this.",
                                    name()));
      co_return diagnostics;
    }
    etag_ = (*there)->etag;
  }
  Diagnostics diagnostics = co_await write_digest(text);
  if (std::exchange(was_at_former_key_, false)) {
    std::vector<std::string> keys{place_.former_key};
    Status<aws::ApiError> moved = co_await aws::delete_objects(*place_.aws, place_.bucket, std::move(keys));
    if (!moved)
      diagnostics.append(
          failed("Failed to delete the old state", moved.error(), "s3://" + place_.bucket + "/" + place_.former_key));
  }
  if (journal_.is_denied() && !std::exchange(told_of_journal_, true))
    diagnostics.warning("Running without a journal",
                        fmt::format("The credentials are not allowed to write {0}. If a run is killed, these objects "
                                    "tell the next one what it created. Allow s3:GetObject, s3:PutObject "
                                    "and s3:DeleteObject for {0}*, and s3:ListBucket for that prefix.",
                                    journal_.name()));
  co_return diagnostics;
}

Task<Diagnostics> S3StateStore::check_digest(const std::string* text) {
  if (place_.lock_table.empty()) co_return Diagnostics{};
  const std::string digest = text == nullptr ? std::string() : hex_encode(md5(*text));
  std::string wanted;
  // Another run's state and its sum are written one after the other.
  for (int round = 0; round < 5; ++round) {
    if (round > 0) {
      Loop::Sleep pause = loop_.sleep(std::chrono::seconds(1));
      co_await pause;
    }
    Json params = Json::object({{"TableName", place_.lock_table}, {"ConsistentRead", true}});
    params["Key"] = Json::object({{"LockID", {{"S", place_.path() + "-md5"}}}});
    aws::ApiResult answer = co_await place_.aws->client().call("dynamodb", "GetItem", std::move(params));
    if (!answer) co_return failed("Error loading state", answer.error(), "the digest in " + place_.lock_table);
    const Json item = answer->value("Item", Json::object());
    wanted = text_at(item.value("Digest", Json()), "S");
    if (wanted.empty() || wanted == digest) co_return Diagnostics{};
  }
  Diagnostics diagnostics;
  if (text == nullptr)
    diagnostics.error(
        "Error loading state",
        fmt::format(
            "{0} is missing, but {1} still has its MD5 sum, {2}: the state was deleted. If the bucket has versioning, "
            "restore the last version. To start with an empty state, delete the item {3}-md5 of that table.",
            name(), place_.lock_table, wanted, place_.path()));
  else
    diagnostics.error(
        "Error loading state",
        fmt::format("State data in S3 does not have the expected content: the MD5 sum of {} is {}, and {} has {}. "
                    "Another run may be writing it, or was stopped halfway. If no other run is active and this is the "
                    "newest state, set the item {}-md5 of that table to the first sum.",
                    name(), digest, place_.lock_table, wanted, place_.path()));
  co_return diagnostics;
}

Task<Diagnostics> S3StateStore::write_digest(const std::string& text) {
  if (place_.lock_table.empty()) co_return Diagnostics{};
  Json params = Json::object({{"TableName", place_.lock_table}});
  params["Item"] =
      Json::object({{"LockID", {{"S", place_.path() + "-md5"}}}, {"Digest", {{"S", hex_encode(md5(text))}}}});
  aws::ApiResult done = co_await place_.aws->client().call("dynamodb", "PutItem", std::move(params));
  if (!done) co_return failed("Failed to save state", done.error(), "its digest in " + place_.lock_table);
  co_return Diagnostics{};
}

Task<Diagnostics> S3StateStore::try_lock(const state::LockInfo& mine, std::optional<state::LockInfo>& other) {
  for (std::size_t i = 0; i < locks_.size(); ++i) {
    RemoteLock& lock = *locks_[i];
    Result<std::optional<state::LockInfo>, aws::ApiError> holder = co_await lock.take(mine);
    if (holder && !holder->has_value()) {
      held_ = i + 1;
      continue;
    }
    Diagnostics diagnostics;
    if (!holder) {
      diagnostics = failed("Error acquiring the state lock", holder.error(), lock.name());
    } else {
      other = **holder;
      diagnostics.add(state::lock_held(
          **holder, lock.name() + " exists",
          fmt::format("If that run has ended, remove its locks:\n\n  terrace force-unlock {}\n\n", (*holder)->id)));
    }
    Diagnostics released = co_await unlock();
    diagnostics.append(std::move(released));
    co_return diagnostics;
  }
  co_return Diagnostics{};
}

Task<Diagnostics> S3StateStore::lock(std::string operation, Duration timeout) {
  if (locks_.empty()) co_return Diagnostics{};
  state::LockInfo mine = lock_info(loop_, random_, identity_, std::move(operation), place_.path());
  mine.info = identity_.process;
  mine.id = lock_id_;
  const Duration end = loop_.clock().monotonic() + timeout;
  for (bool is_first = true;; is_first = false) {
    std::optional<state::LockInfo> other;
    Diagnostics diagnostics = co_await try_lock(mine, other);
    const Duration left = end - loop_.clock().monotonic();
    if (!diagnostics.has_errors() || !other || left <= Duration::zero()) co_return diagnostics;
    if (is_first && identity_.on_wait) identity_.on_wait(other->who);
    Loop::Sleep pause = loop_.sleep(std::min<Duration>(left, std::chrono::seconds(1)));
    co_await pause;
  }
}

Task<Diagnostics> S3StateStore::unlock() {
  Diagnostics diagnostics;
  for (; held_ > 0; --held_) {
    RemoteLock& lock = *locks_[held_ - 1];
    Result<std::optional<state::LockInfo>, aws::ApiError> holder = co_await lock.holder();
    Status<aws::ApiError> removed;
    // Somebody may have taken it away by force, and another run have it now.
    if (holder && holder->has_value() && (*holder)->id == lock_id_) removed = co_await lock.remove();
    if (!holder || !removed)
      diagnostics.append(failed("Error releasing the state lock", holder ? removed.error() : holder.error(),
                                fmt::format("{}. Remove it with \"terrace force-unlock {}\"", lock.name(), lock_id_)));
  }
  co_return diagnostics;
}

Task<std::optional<state::LockInfo>> S3StateStore::holder() {
  for (const std::unique_ptr<RemoteLock>& each : locks_) {
    RemoteLock& lock = *each;
    Result<std::optional<state::LockInfo>, aws::ApiError> holder = co_await lock.holder();
    if (holder && holder->has_value()) co_return std::move(*holder);
  }
  co_return std::optional<state::LockInfo>();
}

Task<Diagnostics> S3StateStore::force_unlock(std::string id) {
  Diagnostics diagnostics;
  bool removed = false;
  for (const std::unique_ptr<RemoteLock>& each : locks_) {
    RemoteLock& lock = *each;
    Result<std::optional<state::LockInfo>, aws::ApiError> holder = co_await lock.holder();
    if (!holder) co_return failed("Failed to unlock state", holder.error(), lock.name());
    if (!holder->has_value()) continue;
    if ((*holder)->id != id) {
      diagnostics.error("Failed to unlock state",
                        fmt::format("lock ID '{}' does not match the existing lock ID '{}', which {} has held since {} "
                                    "for {}. Nothing was changed.",
                                    id, (*holder)->id, (*holder)->who, (*holder)->created, (*holder)->operation));
      co_return diagnostics;
    }
    Status<aws::ApiError> done = co_await lock.remove();
    if (!done) co_return failed("Failed to unlock state", done.error(), lock.name());
    removed = true;
  }
  if (!removed) diagnostics.error("Failed to unlock state", fmt::format("{} is not locked.", name()));
  co_return diagnostics;
}

Task<Diagnostics> S3StateStore::erase() {
  // A journal that stayed would bring the workspace back.
  Result<std::optional<std::string>, FileError> journal = co_await journal_.read();
  Status<FileError> removed;
  if (!journal || journal->has_value()) removed = co_await journal_.remove();
  if (!removed) {
    Diagnostics diagnostics;
    diagnostics.error("Failed to delete the workspace", removed.error().message + ".");
    co_return diagnostics;
  }
  std::vector<std::string> keys{place_.key};
  if (!place_.former_key.empty()) keys.push_back(place_.former_key);
  Status<aws::ApiError> done = co_await aws::delete_objects(*place_.aws, place_.bucket, std::move(keys));
  if (!done) co_return failed("Failed to delete the workspace", done.error(), name());
  if (place_.lock_table.empty()) co_return Diagnostics{};
  Json params = Json::object({{"TableName", place_.lock_table}});
  params["Key"] = Json::object({{"LockID", {{"S", place_.path() + "-md5"}}}});
  aws::ApiResult forgotten = co_await place_.aws->client().call("dynamodb", "DeleteItem", std::move(params));
  if (!forgotten)
    co_return failed("Failed to delete the workspace", forgotten.error(), "its digest in " + place_.lock_table);
  co_return Diagnostics{};
}

}  // namespace terrace::backends
