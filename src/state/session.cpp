#include "state/session.h"

#include <fmt/format.h>

#include "state/history.h"

namespace terrace::state {

StateSession::StateSession(StateStore& store, FileSystem& files, Loop& loop, Random& random, std::string emergency_path,
                           std::function<void(const std::string&)> print)
    : store_(store),
      files_(files),
      loop_(loop),
      random_(random),
      emergency_path_(std::move(emergency_path)),
      print_(std::move(print)) {}

Task<Diagnostics> StateSession::lock(std::string operation, Duration timeout) {
  Task<Diagnostics> locking = store_.lock(std::move(operation), timeout);
  Diagnostics diagnostics = co_await locking;
  locked_ = !diagnostics.has_errors();
  co_return diagnostics;
}

Task<Diagnostics> StateSession::open() {
  Task<Checked<std::optional<std::string>>> reading = store_.read();
  Checked<std::optional<std::string>> text = co_await reading;
  Diagnostics diagnostics = std::move(text.diagnostics);
  if (diagnostics.has_errors()) co_return diagnostics;
  if (text.value) {
    Checked<State> parsed = parse_state(*text.value, store_.name());
    diagnostics.append(std::move(parsed.diagnostics));
    if (diagnostics.has_errors()) co_return diagnostics;
    state_ = std::move(parsed.value);
  }
  stored_.reset();
  JournalLog& log = store_.journal();
  Result<std::optional<std::string>, FileError> journal = co_await log.read();
  if (!journal.ok()) diagnostics.error("Unreadable journal", journal.error().message + ".");
  if (!journal.ok() || !journal->has_value()) co_return diagnostics;
  Checked<JournalContent> content = parse_journal(**journal, log.name(), edit());
  diagnostics.append(std::move(content.diagnostics));
  if (diagnostics.has_errors()) co_return diagnostics;
  journal_content_ = std::move(content.value);
  diagnostics.append(replay(journal_content_, log.name(), state_));
  has_leftovers_ = true;
  co_return diagnostics;
}

State& StateSession::edit() {
  if (!stored_) stored_ = state_;
  return state_;
}

Task<Diagnostics> StateSession::settle() {
  Diagnostics diagnostics;
  if (!has_leftovers_ || only_reads_) co_return diagnostics;
  if (!locked_) {
    Task<std::optional<LockInfo>> asking = store_.holder();
    if (std::optional<LockInfo> other = co_await asking) {
      diagnostics.error(
          "Another run is changing this state",
          fmt::format("{} has held the lock since {}, and {} is its journal. Nothing was changed. Wait until that run "
                      "has ended. If it was killed, remove its lock with \"terrace force-unlock {}\".",
                      other->who, other->created, store_.journal().name(), other->id));
      co_return diagnostics;
    }
  }
  Task<Diagnostics> saving = write(leaves_open_);
  diagnostics = co_await saving;
  if (diagnostics.has_errors()) co_return diagnostics;
  Status<FileError> removed = co_await store_.journal().remove();
  if (!removed.ok()) diagnostics.error("Failed to remove the journal", removed.error().message + ".");
  has_leftovers_ = false;
  journal_content_ = {};
  co_return diagnostics;
}

Task<Diagnostics> StateSession::drop_leftovers() {
  if (!has_leftovers_ || leaves_open_) co_return Diagnostics();
  Task<Diagnostics> settling = settle();
  co_return co_await settling;
}

Journal& StateSession::journal() {
  if (!journal_) {
    if (edit().lineage.empty()) state_.lineage = random_.uuid();
    journal_ = std::make_unique<Journal>(store_.journal(), loop_, state_.lineage, stored_->serial);
  }
  return *journal_;
}

Diagnostics StateSession::save_elsewhere(const std::string& text) {
  Diagnostics diagnostics;
  Status<FileError> written = files_.write_atomic(emergency_path_, text, 0600);
  if (written.ok()) {
    diagnostics.error(
        "Failed to persist state to backend",
        fmt::format(
            "The state was written to {} in the working directory instead. Nothing is lost: fix the problem that is "
            "described above, then run \"terrace state push {}\". Don't run another plan or apply before that.",
            emergency_path_, emergency_path_));
    return diagnostics;
  }
  if (!print_) {
    diagnostics.error("Failed to persist state to backend",
                      fmt::format("{} could not be written either: {}. The journal of this run stays. Fix the problem "
                                  "and run the same command again.",
                                  emergency_path_, written.error().message));
    return diagnostics;
  }
  print_(text);
  diagnostics.error(
      "Failed to persist state to backend",
      fmt::format("{} could not be written either: {}. The state was printed to the output of this run instead. Save "
                  "it to a file, then run \"terrace state push FILE\" once there is enough disk space.",
                  emergency_path_, written.error().message));
  return diagnostics;
}

Task<Diagnostics> StateSession::save() {
  return write(leaves_open_ || (has_leftovers_ && !journal_));
}

Task<Diagnostics> StateSession::write(bool keeps_journal) {
  Diagnostics diagnostics;
  Task<std::optional<int64_t>> ending = store_.end_checkpoints();
  const std::optional<int64_t> checkpoint = co_await ending;
  const State& now = edit();
  // A state that was never written is, even when it is empty: it tells that the configuration was applied.
  if (checkpoint || stored_->lineage.empty() || !same_content(now, *stored_)) {
    if (state_.lineage.empty()) state_.lineage = random_.uuid();
    state_.serial = checkpoint.value_or(stored_->serial) + 1;
    extend_history(*stored_, state_);
    std::string text = serialize_state(state_);
    // A state that nothing can read is never put over one that can be read.
    diagnostics = parse_state(text, "that was to be saved").diagnostics;
    if (!diagnostics.has_errors()) {
      Task<Diagnostics> writing = keeps_journal ? store_.write_with_journal(text) : store_.write(text);
      diagnostics = co_await writing;
    }
    if (diagnostics.has_errors()) {
      diagnostics.append(save_elsewhere(text));
      co_return diagnostics;
    }
    stored_ = state_;
    written_ = true;
  }
  if (journal_ && !leaves_open_) {
    Status<FileError> removed = co_await journal_->finish();
    if (!removed.ok()) diagnostics.error("Failed to remove the journal", removed.error().message + ".");
    journal_.reset();
  }
  co_return diagnostics;
}

}  // namespace terrace::state
