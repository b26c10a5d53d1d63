#include "cli/run/roll_lock.h"

#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "aws/objects.h"
#include "aws/provider/advice.h"
#include "aws/timestamp.h"
#include "base/json_fields.h"
#include "base/process_mark.h"
#include "cli/run/own_process.h"

namespace terrace::cli {

namespace {

constexpr std::chrono::minutes kRollLease{10};
constexpr Duration kRollLeaseRenewal = std::chrono::seconds(30);
constexpr int kRollLockAttempts = 3;

std::string roll_lock_field(const aws::StoredObject& stored, const char* name) {
  const nlohmann::json document = checked_json(stored.body);
  return document.is_object() ? text_at(document, name) : "";
}

}  // namespace

RollLock::RollLock(Context& context, ClusterAccess& access, std::string role)
    : context_(context),
      access_(access),
      role_(std::move(role)),
      key_(role_ + "/roll-lock.json"),
      id_(context.random.uuid()) {}

bool RollLock::lock_directory() {
  const auto& stacks = access_.stacks().stacks();
  const auto found = stacks.find(role_);
  if (found == stacks.end()) return true;  // a role without a stack has no folder to lock
  auto lock = context_.files.try_lock(found->second.directory + "/.terraform.roll.lock");
  if (!lock) return context_.refuse("Cannot lock the stack " + role_, lock.error().message);
  if (!lock->has_value())
    return context_.refuse(role_ == "etcd" ? "Another run is upgrading etcd or replacing its nodes"
                                           : "Another run is replacing these nodes",
                           "Nothing was changed. Wait until it is done, or interrupt it.");
  directory_lock_ = std::move(**lock);
  return true;
}

bool RollLock::acquire() {
  std::optional<aws::StoredObject> stored;
  for (int attempt = 0; attempt < kRollLockAttempts; ++attempt) {
    if (!read(stored)) return false;
    if (stored && !is_abandoned(*stored)) break;
    const Outcome outcome = write(stored ? stored->etag : "");
    if (outcome != Outcome::kLost) return outcome == Outcome::kHeld;
  }
  const std::string who = stored ? roll_lock_field(*stored, "who") : "";
  return context_.refuse(
      "Another run is replacing or restarting the nodes of " + role_,
      fmt::format("{} holds the lock s3://{}/{}. Nothing was changed. Run the same command again when that run is "
                  "done. If it was killed, its lock expires within {} minutes.",
                  who.empty() ? "An unknown user" : visible(who), access_.bucket("cloudinit"), key_,
                  kRollLease.count()));
}

bool RollLock::renew() {
  const Outcome outcome = extend();
  if (outcome != Outcome::kLost) return outcome == Outcome::kHeld;
  return context_.refuse("This run has lost its lock on the nodes of " + role_,
                         fmt::format("s3://{}/{} was taken over or deleted. No more nodes are changed. To continue, "
                                     "run the same command again.",
                                     access_.bucket("cloudinit"), key_));
}

void RollLock::release() {
  if (etag_.empty() || extend() != Outcome::kHeld) return;
  etag_.clear();
  const Result<bool, aws::ApiError> removed =
      context_.loop.run(aws::remove_object(access_.aws(), access_.bucket("cloudinit"), key_));
  if (removed) return;
  Diagnostics diagnostics;
  diagnostics.warning(
      "Cannot release the lock on the nodes of " + role_,
      fmt::format("{}\n\nThe lock expires within {} minutes.", aws::with_advice(removed.error()), kRollLease.count()));
  context_.show(diagnostics);
}

RollLock::Outcome RollLock::extend() {
  if (etag_.empty()) return Outcome::kLost;
  if (std::chrono::abs(context_.clock.wall() - written_) < kRollLeaseRenewal) return Outcome::kHeld;
  return write(std::exchange(etag_, {}));
}

// Replaces the object with this ETag, or creates the object if `etag` is empty.
RollLock::Outcome RollLock::write(const std::string& etag) {
  written_ = context_.clock.wall();
  const nlohmann::json lock = {
      {"id", id_}, {"who", user_at_host()}, {"process", process_mark()}, {"renewed", rfc3339(written_)}};
  nlohmann::json condition = etag.empty() ? aws::if_absent() : nlohmann::json{{"IfMatch", etag}};
  const Result<std::optional<std::string>, aws::ApiError> written = context_.loop.run(
      aws::write_object(access_.aws(), access_.bucket("cloudinit"), key_, json_text(lock), std::move(condition)));
  if (!written && written.error().code != "NoSuchKey" && written.error().code != "ConditionalRequestConflict") {
    access_.fail("Locking the nodes of " + role_, written.error());
    return Outcome::kFailed;
  }
  if (written && written->has_value()) {
    etag_ = **written;
    return Outcome::kHeld;
  }
  // If a response was lost, the retry conflicts with this run's own write.
  std::optional<aws::StoredObject> stored;
  if (!read(stored)) return Outcome::kFailed;
  if (!stored || roll_lock_field(*stored, "id") != id_) return Outcome::kLost;
  etag_ = stored->etag;
  return Outcome::kHeld;
}

bool RollLock::read(std::optional<aws::StoredObject>& stored) {
  Result<std::optional<aws::StoredObject>, aws::ApiError> object =
      context_.loop.run(aws::read_object(access_.aws(), access_.bucket("cloudinit"), key_));
  if (!object) return access_.refuse("Reading the lock on the nodes of " + role_, object.error());
  stored = std::move(*object);
  return true;
}

bool RollLock::is_abandoned(const aws::StoredObject& stored) {
  const std::optional<Duration> modified = aws::parse_timestamp(stored.modified);
  const Duration now = context_.clock.wall() + access_.aws().client().clock_offset();
  return process_is_gone(roll_lock_field(stored, "process")) || (modified && now - *modified > kRollLease);
}

}  // namespace terrace::cli
