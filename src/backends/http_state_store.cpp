#include "backends/http_state_store.h"

#include <fmt/format.h>

#include "state/backend.h"

namespace terrace::backends {

namespace {

Diagnostics http_error(const char* summary, const std::string& cause) {
  Diagnostics diagnostics;
  diagnostics.error(summary, cause + ".");
  return diagnostics;
}

}  // namespace

HttpStateStore::HttpStateStore(Loop& loop, Random& random, state::Identity identity,
                               std::shared_ptr<HttpEndpoint> endpoint, FileSystem& files,
                               const std::string& local_prefix, std::string workspace)
    : loop_(loop),
      random_(random),
      identity_(std::move(identity)),
      endpoint_(std::move(endpoint)),
      files_(files),
      lock_copy_(local_prefix + ".lock"),
      workspace_(std::move(workspace)),
      journal_(loop, random, endpoint_, files, local_prefix + ".journal") {}

Diagnostics HttpStateStore::check_workspace() const {
  if (workspace_ == state::kDefaultWorkspace) return {};
  return http_error("The backend \"http\" does not support workspaces",
                    fmt::format("The backend stores one state per address, so it cannot store the workspace \"{}\". "
                                "Use the workspace \"default\", and a separate address for each state",
                                workspace_));
}

Task<Checked<std::optional<std::string>>> HttpStateStore::read() {
  Checked<std::optional<std::string>> result;
  result.diagnostics = check_workspace();
  if (result.diagnostics.has_errors()) co_return result;
  Result<std::optional<std::string>, std::string> text = co_await endpoint_->download();
  if (text) {
    journal_.start_from(*text);
    result.value = std::move(*text);
  } else {
    result.diagnostics = http_error("Error loading state", text.error());
  }
  co_return result;
}

Task<Diagnostics> HttpStateStore::write(std::string text) {
  Diagnostics diagnostics = check_workspace();
  if (diagnostics.has_errors()) co_return diagnostics;
  Task<Status<std::string>> uploading = endpoint_->upload(text);
  Status<std::string> uploaded = co_await uploading;
  if (!uploaded) co_return http_error("Failed to save state", uploaded.error());
  // The server now has all that the local file has.
  journal_.start_from(std::move(text));
  Status<FileError> removed = co_await journal_.remove();
  if (!removed) diagnostics.warning("Failed to remove the journal", removed.error().message + ".");
  co_return diagnostics;
}

Task<Diagnostics> HttpStateStore::write_with_journal(std::string text) {
  return write(journal_.with_open_intents(std::move(text)));
}

Task<Result<std::optional<state::LockInfo>, std::string>> HttpStateStore::take(state::LockInfo mine) {
  const HttpTarget& target = endpoint_->settings().lock;
  Task<Result<HttpResponse, std::string>> sending = endpoint_->send(target, state::lock_info_json(mine));
  Result<HttpResponse, std::string> response = co_await sending;
  if (!response) co_return Failure<std::string>{response.error()};
  std::optional<state::LockInfo> holder;
  if (response->status == 409 || response->status == 423)
    holder = state::parse_lock_info(response->body);
  else if (response->status / 100 == 2 && response->status != 200)
    co_return Failure<std::string>{HttpEndpoint::unexpected(target, response->status) +
                                   ". Only 200 grants a lock. A server that only stores the request can't lock"};
  else if (response->status != 200)
    co_return Failure<std::string>{HttpEndpoint::unexpected(target, response->status)};
  if (holder && holder->id == mine.id) holder.reset();  // the response to an earlier attempt was lost
  co_return holder;
}

Task<Status<std::string>> HttpStateStore::release(state::LockInfo lock) {
  const HttpTarget& target = endpoint_->settings().unlock;
  if (target.url.empty()) co_return Status<std::string>{};
  Task<Result<HttpResponse, std::string>> sending = endpoint_->send(target, state::lock_info_json(lock));
  Result<HttpResponse, std::string> response = co_await sending;
  if (!response) co_return Failure<std::string>{response.error()};
  if (response->status != 200 && response->status != 204)
    co_return Failure<std::string>{HttpEndpoint::unexpected(target, response->status)};
  co_return Status<std::string>{};
}

bool HttpStateStore::has_ended(const state::LockInfo& holder) {
  if (!identity_.is_gone || holder.id.empty()) return false;
  const Result<std::string, FileError> text = files_.read(lock_copy_);
  const state::LockInfo copy = text ? state::parse_lock_info(*text) : state::LockInfo();
  return identity_.is_gone(copy.id == holder.id ? copy.info : holder.info);
}

Task<Diagnostics> HttpStateStore::lock(std::string operation, Duration timeout) {
  constexpr const char* kSummary = "Error acquiring the state lock";
  Diagnostics diagnostics = check_workspace();
  if (diagnostics.has_errors() || endpoint_->settings().lock.url.empty()) co_return diagnostics;
  state::LockInfo mine = lock_info(loop_, random_, identity_, std::move(operation), "");
  mine.info = identity_.process;
  const Duration end = loop_.clock().monotonic() + timeout;
  std::string released;
  for (bool has_waited = false;;) {
    Task<Result<std::optional<state::LockInfo>, std::string>> taking = take(mine);
    Result<std::optional<state::LockInfo>, std::string> holder = co_await taking;
    if (!holder) co_return http_error(kSummary, holder.error());
    if (!holder->has_value()) break;
    const state::LockInfo& other = **holder;
    if (released.empty() && has_ended(other)) {
      released = other.id;
      Task<Status<std::string>> releasing = release(other);
      (void)co_await releasing;  // the next attempt shows whether it worked
      continue;
    }
    const Duration left = end - loop_.clock().monotonic();
    if (left <= Duration::zero()) {
      const std::string advice = fmt::format("If that run has ended, remove its lock:\n\n  terrace force-unlock {}\n\n",
                                             other.id.empty() ? "unknown" : other.id);
      co_return Diagnostics(state::lock_held(other, name() + " is locked", advice));
    }
    if (!std::exchange(has_waited, true) && identity_.on_wait) identity_.on_wait(other.who);
    Loop::Sleep pause = loop_.sleep(std::min<Duration>(left, std::chrono::seconds(1)));
    co_await pause;
  }
  held_ = mine;
  endpoint_->set_lock_id(mine.id);
  // Without the copy, a killed run's lock may need force-unlock.
  if (files_.make_directories(directory_of(lock_copy_)))
    (void)files_.write_atomic(lock_copy_, state::lock_info_json(mine), 0600);
  co_return diagnostics;
}

Task<Diagnostics> HttpStateStore::unlock() {
  if (endpoint_->lock_id().empty()) co_return Diagnostics{};
  endpoint_->set_lock_id("");
  Task<Status<std::string>> releasing = release(held_);
  Status<std::string> released = co_await releasing;
  if (!released)
    co_return http_error("Error releasing the state lock",
                         fmt::format("{}. Remove it with \"terrace force-unlock {}\"", released.error(), held_.id));
  const Result<std::string, FileError> copy = files_.read(lock_copy_);
  if (copy && state::parse_lock_info(*copy).id == held_.id) (void)files_.remove(lock_copy_);
  co_return Diagnostics{};
}

Task<Diagnostics> HttpStateStore::force_unlock(std::string id) {
  constexpr const char* kSummary = "Failed to unlock state";
  const HttpSettings& settings = endpoint_->settings();
  if (settings.lock.url.empty() || settings.unlock.url.empty())
    co_return http_error(kSummary, "The backend \"http\" needs lock_address and unlock_address for locks");
  // Not all servers check the ID. An attempt to lock tells it.
  state::LockInfo mine = lock_info(loop_, random_, identity_, "force-unlock", "");
  mine.info = identity_.process;
  Task<Result<std::optional<state::LockInfo>, std::string>> taking = take(mine);
  Result<std::optional<state::LockInfo>, std::string> holder = co_await taking;
  if (!holder) co_return http_error(kSummary, holder.error());
  state::LockInfo lock = holder->value_or(mine);
  if (lock.id.empty()) lock.id = id;
  if (holder->has_value() && lock.id != id)
    co_return http_error(kSummary,
                         fmt::format("lock ID '{}' does not match the existing lock ID '{}', which {} has held since "
                                     "{}. Nothing was changed",
                                     id, lock.id, lock.who, lock.created));
  Task<Status<std::string>> releasing = release(std::move(lock));
  Status<std::string> released = co_await releasing;
  if (!released) co_return http_error(kSummary, released.error());
  if (!holder->has_value()) co_return http_error(kSummary, name() + " is not locked");
  co_return Diagnostics{};
}

}  // namespace terrace::backends
