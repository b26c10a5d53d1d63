#include "cluster/session_lock.h"

#include "aws/objects.h"
#include "base/json_fields.h"

namespace terrace::cluster {

using OrderedJson = nlohmann::ordered_json;

std::string session_lock_json(const SessionLock& lock) {
  OrderedJson json = {{"id", lock.id}, {"who", lock.who}, {"created", lock.created}, {"why", lock.why}};
  return json_text(json, 2) + "\n";
}

SessionLock parse_session_lock(std::string_view text) {
  SessionLock lock;
  OrderedJson json = checked_json<OrderedJson>(text);
  if (!json.is_object()) return lock;
  auto take = [&](const char* name, std::string& target) {
    auto found = json.find(name);
    if (found != json.end() && found->is_string()) target = found->get<std::string>();
  };
  take("id", lock.id);
  take("who", lock.who);
  take("created", lock.created);
  take("why", lock.why);
  return lock;
}

std::string describe(const SessionLock& lock) {
  std::string text = lock.who.empty() ? "an unknown user" : lock.who;
  if (!lock.created.empty()) text += " since " + lock.created;
  if (!lock.why.empty()) text += " (" + lock.why + ")";
  return text;
}

Task<Result<std::optional<SessionLock>, aws::ApiError>> read_session_lock(aws::Backend& backend, std::string bucket) {
  std::string key = kSessionLockKey;
  Result<std::optional<aws::StoredObject>, aws::ApiError> object =
      co_await aws::read_object(backend, std::move(bucket), std::move(key));
  if (!object) co_return Failure<aws::ApiError>{object.error()};
  std::optional<SessionLock> lock;
  if (object->has_value()) lock = parse_session_lock((*object)->body);
  co_return lock;
}

Task<Result<SessionLock, aws::ApiError>> take_session_lock(aws::Backend& backend, std::string bucket,
                                                           SessionLock wanted) {
  // The first answer may be lost, and a lock may go between the two questions: whose it is, is read every time.
  for (int round = 0; round < 3; ++round) {
    std::string key = kSessionLockKey;
    std::string body = session_lock_json(wanted);
    nlohmann::json more = aws::if_absent();
    more["ContentType"] = "application/json";
    Result<std::optional<std::string>, aws::ApiError> written =
        co_await aws::write_object(backend, bucket, std::move(key), std::move(body), std::move(more));
    if (!written) co_return Failure<aws::ApiError>{written.error()};
    if (written->has_value()) co_return wanted;
    Result<std::optional<SessionLock>, aws::ApiError> held = co_await read_session_lock(backend, bucket);
    if (!held) co_return Failure<aws::ApiError>{held.error()};
    if (held->has_value()) co_return std::move(**held);
  }
  aws::ApiError error;
  error.kind = aws::ApiError::Kind::kResponse;
  error.message = "other users keep locking and unlocking the cluster. Run the same command again later";
  co_return Failure<aws::ApiError>{error};
}

Task<Result<bool, aws::ApiError>> remove_session_lock(aws::Backend& backend, std::string bucket, std::string id) {
  Result<std::optional<SessionLock>, aws::ApiError> held = co_await read_session_lock(backend, bucket);
  if (!held) co_return Failure<aws::ApiError>{held.error()};
  if (!held->has_value() || (*held)->id != id) co_return false;
  std::string key = kSessionLockKey;
  Result<bool, aws::ApiError> removed = co_await aws::remove_object(backend, std::move(bucket), std::move(key));
  co_return removed;
}

}  // namespace terrace::cluster
