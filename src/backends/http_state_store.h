// A state on an HTTP server, with its lock and its journal.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "backends/http_endpoint.h"
#include "backends/http_journal.h"
#include "state/state_store.h"

namespace terrace::backends {

class HttpStateStore final : public state::StateStore {
 public:
  // The names of the local files begin with `local_prefix`. Every workspace but the default one is an error when it is
  // read or locked.
  HttpStateStore(Loop& loop, Random& random, state::Identity identity, std::shared_ptr<HttpEndpoint> endpoint,
                 FileSystem& files, const std::string& local_prefix, std::string workspace);

  std::string name() const override { return endpoint_->name(); }
  state::JournalLog& journal() override { return journal_; }
  Task<Checked<std::optional<std::string>>> read() override;
  Task<Diagnostics> write(std::string text) override;
  Task<Diagnostics> write_with_journal(std::string text) override;
  Task<std::optional<int64_t>> end_checkpoints() override { return journal_.end_checkpoints(); }
  // Takes over the lock of a run of this machine that has ended.
  Task<Diagnostics> lock(std::string operation, Duration timeout) override;
  Task<Diagnostics> unlock() override;
  // The protocol can't ask for the holder without taking the lock.
  Task<std::optional<state::LockInfo>> holder() override { co_return std::nullopt; }
  Task<Diagnostics> force_unlock(std::string id) override;

 private:
  // Returns nullopt if the lock was taken for `mine`, else its holder.
  Task<Result<std::optional<state::LockInfo>, std::string>> take(state::LockInfo mine);
  Task<Status<std::string>> release(state::LockInfo lock);
  bool has_ended(const state::LockInfo& holder);
  Diagnostics check_workspace() const;

  Loop& loop_;
  Random& random_;
  state::Identity identity_;
  std::shared_ptr<HttpEndpoint> endpoint_;
  FileSystem& files_;
  std::string lock_copy_;  // path of a copy of this directory's lock: not all servers return the holder's process
  std::string workspace_;
  HttpJournal journal_;
  state::LockInfo held_;
};

}  // namespace terrace::backends
