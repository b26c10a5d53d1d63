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

namespace {

// Returns false if the condition does not hold.
Result<bool> write_session_lock(const Cluster& cluster, const SessionLock& lock, nlohmann::json condition) {
  condition["ContentType"] = "application/json";
  return TRY(cluster.call("Locking the cluster",
                          aws::write_object(cluster.aws(), cluster.config_bucket(), kSessionLockKey,
                                            session_lock_json(lock), std::move(condition))))
      .has_value();
}

Result<std::optional<SessionLock>> current_session_lock(const Cluster& cluster) {
  return cluster.call("Reading the lock", read_session_lock(cluster.aws(), cluster.config_bucket()));
}

}  // namespace

Result<SessionLock> take_session_lock(const Cluster& cluster, const SessionLock& wanted) {
  // The first answer may be lost, and a lock may go between the two questions: whose it is, is read every time.
  for (int round = 0; round < 3; ++round) {
    if (TRY(write_session_lock(cluster, wanted, aws::if_absent()))) return wanted;
    if (const std::optional<SessionLock> held = TRY(current_session_lock(cluster))) return *held;
  }
  return fail_with(Error::kConflict, "Locking the cluster failed",
                   "Other users keep locking and unlocking it. Run the same command again later.");
}

Status<> remove_session_lock(const Cluster& cluster, const std::string& id) {
  const std::optional<SessionLock> held = TRY(current_session_lock(cluster));
  if (held && held->id == id)
    TRY(cluster.call("Unlocking the cluster",
                     aws::remove_object(cluster.aws(), cluster.config_bucket(), kSessionLockKey)));
  return {};
}

Result<std::pair<SessionLock, bool>> lock_session(const Cluster& cluster, const std::string& why) {
  const SessionLock wanted{cluster.random.uuid(), cluster.who, rfc3339(cluster.loop.clock().wall()), why};
  SessionLock held = TRY(take_session_lock(cluster, wanted));
  if (held.who != wanted.who)
    return fail_with(Error::kConflict, "The cluster is locked by another user",
                     describe(held) + ". Nothing was changed. Run the same command again after it was unlocked.");
  if (held.id == wanted.id || why.empty() || why == held.why) return std::pair(held, held.id == wanted.id);
  held.why = why;
  const std::optional<StoredObject> stored =
      TRY(cluster.call("Reading the lock", aws::read_object(cluster.aws(), cluster.config_bucket(), kSessionLockKey)));
  if (stored && parse_session_lock(stored->body).id == held.id &&
      TRY(write_session_lock(cluster, held, {{"IfMatch", stored->etag}})))
    return std::pair(held, false);
  return fail_with(Error::kConflict, "Someone else changed the lock in the meantime",
                   "Nothing was changed. To see the lock, run \"terrace session show\".");
}

Result<std::optional<SessionLock>> unlock_session(const Cluster& cluster, bool force) {
  std::optional<SessionLock> held = TRY(current_session_lock(cluster));
  if (held && held->who != cluster.who && !force)
    return refuse("The lock belongs to another user",
                  describe(*held) + " holds it. Ask them to unlock the cluster. If they can't, use -force.");
  if (held) TRY(remove_session_lock(cluster, held->id));
  return held;
}

}  // namespace terrace::cluster
