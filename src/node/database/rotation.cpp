#include "node/database/rotation.h"

#include <algorithm>

#include <fmt/format.h>

namespace terrace::node {

namespace {

// AWS accepts a signature for at most 15 minutes. The rest is for the difference between two nodes' clocks.
constexpr int64_t kLateWriteSeconds = kSendWithinSeconds + int64_t{19} * 60;
constexpr int64_t kOldPasswordOverdueSeconds = int64_t{2} * 3600;  // longer than a run's default timeout

void clear_failures(DatabaseRecord& record) {
  record.failures = record.failed = 0;
  record.error.clear();
}

void forget_versions(DatabaseRecord& record, const std::string& login) {
  std::erase_if(record.versions, [&](const auto& each) { return each.second == login; });
}

// Returns the record with what the view has revealed.
DatabaseRecord updated_record(const DatabaseView& view, DatabaseRecord record) {
  if (view.request && view.request->id != record.request) {
    record.request = view.request->id;
    clear_failures(record);
  }
  if (view.url && record.next && view.url->fingerprint == record.next->fingerprint) {
    record.current = *record.next;
    record.stored = view.now;
    record.next.reset();
    record.sent = 0;
    forget_versions(record, record.current.login);
    clear_failures(record);
  }
  if (view.url && !view.url->login.empty()) record.versions[view.url->version] = view.url->login;
  return record;
}

bool is_free_login(const DatabasePolicy& policy, const DatabaseView& view, const DatabaseRecord& record,
                   const std::string& login) {
  if (view.url && view.url->login == login) return false;
  return !policy.wait_for_users || std::ranges::none_of(record.versions, [&](const auto& each) {
    return each.second == login && view.used.contains(each.first);
  });
}

bool needs_password(const DatabaseView& view, const DatabaseRecord& record) {
  return !view.url || view.url->is_set_by_hand(record) || record.next ||
         view.now - record.stored >= kPasswordLifetimeSeconds ||
         (view.request && view.request->serial == record.current.serial);
}

}  // namespace

std::vector<std::string> logins_of(const std::string& app) {
  return {app + "_a", app + "_b"};
}

bool StoredUrl::is_set_by_hand(const DatabaseRecord& record) const {
  return fingerprint != record.current.fingerprint && (!record.next || fingerprint != record.next->fingerprint);
}

bool may_arrive_after(const DatabaseRecord& record, int64_t time) {
  return record.sent != 0 && time < record.sent + kLateWriteSeconds;
}

int64_t back_off_seconds(int64_t failures) {
  return failures <= 0 ? 0 : std::min<int64_t>(int64_t{5} << std::min<int64_t>(failures, 6), 300);
}

DatabaseStep next_database_step(const DatabasePolicy& policy, const DatabaseView& view, const DatabaseRecord& record) {
  using Kind = DatabaseStep::Kind;
  DatabaseRecord after = updated_record(view, record);
  if (after != record) return {Kind::kWriteRecord, std::move(after)};
  if (policy.keep_hand_set && view.url && view.url->is_set_by_hand(record)) return {};
  if (view.now < record.failed + back_off_seconds(record.failures)) return {};
  if (policy.wait_for_late_write && may_arrive_after(record, view.read)) return {};

  const std::string old_login = record.old_login();
  if (view.url && !record.next && !old_login.empty() && is_free_login(policy, view, record, old_login)) {
    forget_versions(after, old_login);
    clear_failures(after);
    return {Kind::kRemovePassword, std::move(after)};
  }
  if (!needs_password(view, record)) return {};
  std::vector<std::string> logins = logins_of(view.app);
  if (logins.front() == record.current.login) std::ranges::reverse(logins);
  const auto login =
      std::ranges::find_if(logins, [&](const std::string& each) { return is_free_login(policy, view, record, each); });
  if (login == logins.end()) return {};
  // With the time in it, the serial also grows after the book was lost.
  int64_t serial = std::max(view.now, record.next.value_or(record.current).serial + 1);
  if (!policy.raise_serial && record.next) serial = record.next->serial;
  after.next = DatabasePassword{serial, *login};
  if (view.request && view.request->serial == record.current.serial) after.next->requester = view.request->origin;
  after.sent = 0;
  return {Kind::kSetPassword, std::move(after)};
}

SwarmProblem database_problem(const DatabaseView& view, const DatabaseRecord& record) {
  const auto failed_rotation = [&](const std::string& why) {
    return SwarmProblem{fmt::format("Failed to rotate the database password of {}: {}.", view.app, why),
                        SwarmProblem::kFailedRotation, view.app};
  };
  if (view.url && view.url->is_set_by_hand(record))
    return {fmt::format("The secret database_url of {0} was set by hand, so terrace does not manage it. To replace it "
                        "with a managed "
                        "one, run \"terrace apps secret remove {0} database_url\".",
                        view.app),
            SwarmProblem::kNotice};
  if (!record.error.empty() && record.current.serial == 0)
    return {fmt::format("Failed to create the database of {}: {}.", view.app, record.error)};
  if (!record.error.empty()) return failed_rotation(record.error);
  const bool is_overdue = !view.url || view.now - record.stored >= kOldPasswordOverdueSeconds;
  const bool is_held = std::ranges::any_of(record.versions, [&](const auto& each) {
    return each.second != record.current.login && view.used.contains(each.first);
  });
  if (is_overdue && is_held && !record.next)
    return failed_rotation(
        fmt::format("a service or a run still uses the old password, which stays valid. Deploy {} again", view.app));
  return {};
}

}  // namespace terrace::node
