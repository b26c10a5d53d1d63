// Where a state's text lies and how it is locked. Plan, apply and the state commands read and write through it; it
// knows nothing of what the text says.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/clock.h"
#include "base/file_system.h"
#include "base/loop.h"
#include "base/random.h"
#include "diag/diagnostic.h"

namespace terrace::state {

// Who holds a lock, as the lock file says it and a contender is shown it.
struct LockInfo {
  std::string id;         // a UUID
  std::string operation;  // "OperationTypeApply", "OperationTypePlan", ...
  std::string info;
  std::string who;      // user@host
  std::string version;  // of Terraform, as the state's
  std::string created;  // RFC 3339
  std::string path;     // of the state
};

std::string lock_info_json(const LockInfo& lock);
// What could be read of a lock file; empty fields where nothing could.
LockInfo parse_lock_info(std::string_view json);

// What a contender is shown: who holds the lock, and what to do. `why` is what taking it failed with.
Diagnostic lock_held(const LockInfo& holder, const std::string& why, const std::string& advice);

// Where the lines of a journal are kept, beside the state that they belong to.
class JournalLog {
 public:
  virtual ~JournalLog() = default;
  virtual std::string name() const = 0;  // for messages

  // Everything that was appended; nothing where there is no journal.
  virtual Task<Result<std::optional<std::string>, FileError>> read() = 0;
  // Takes whole lines. They outlive this process at once or a moment later, and any failure after sync().
  virtual Status<FileError> append(std::string_view lines) = 0;
  virtual Task<Status<FileError>> sync() = 0;
  // The journal goes; one that is not there is no error.
  virtual Task<Status<FileError>> remove() = 0;
};

class StateStore {
 public:
  virtual ~StateStore() = default;

  // The name of the state for messages: a path or a URL.
  virtual std::string name() const = 0;
  virtual JournalLog& journal() = 0;

  // The stored text; nothing where no state has been written yet.
  virtual Task<Checked<std::optional<std::string>>> read() = 0;
  // Replaces the text whole or not at all. The text that read() gave is kept as a backup where the store has one.
  virtual Task<Diagnostics> write(std::string text) = 0;

  // A store without a place for the journal saves it in checkpoints of the state. The next two calls are for it.
  // Like write(), for a state whose journal still has open intents.
  virtual Task<Diagnostics> write_with_journal(std::string text) { return write(std::move(text)); }
  // Waits for the checkpoint in progress. If the stored state is a checkpoint, returns its serial.
  virtual Task<std::optional<int64_t>> end_checkpoints() { co_return std::nullopt; }

  // Tries once a second until `timeout` has passed. The error shows the holder. `operation` as in LockInfo.
  virtual Task<Diagnostics> lock(std::string operation, Duration timeout) = 0;
  // Nothing happens without a lock held.
  virtual Task<Diagnostics> unlock() = 0;
  // Who holds the lock now; nobody where that can't be told.
  virtual Task<std::optional<LockInfo>> holder() = 0;
  // Takes the lock with this id away, whoever holds it. Only where locks can outlive their holders.
  virtual Task<Diagnostics> force_unlock(std::string id) = 0;
};

// The user and host of this process, for LockInfo::who.
struct Identity {
  std::string user;
  std::string host;
  // For locks that outlive their holders: a mark of this process, and whether that of another is surely gone.
  std::string process = {};
  std::function<bool(const std::string&)> is_gone = {};
  // Told once where a lock is waited for, by whom it is held ("ada@tower"; empty where nobody can tell).
  std::function<void(const std::string&)> on_wait = {};
};

// What a lock says of a run that begins now.
LockInfo lock_info(Loop& loop, Random& random, const Identity& identity, std::string operation, std::string path);

// A journal as a file on disk.
class JournalFile final : public JournalLog {
 public:
  JournalFile(FileSystem& files, std::string path) : files_(files), path_(std::move(path)) {}
  std::string name() const override { return path_; }
  Task<Result<std::optional<std::string>, FileError>> read() override;
  Status<FileError> append(std::string_view lines) override;
  Task<Status<FileError>> sync() override;
  Task<Status<FileError>> remove() override;

 private:
  FileSystem& files_;
  std::string path_;
  std::unique_ptr<AppendFile> file_;
};

// A state file on disk with its backup (PATH.backup) and its lock: an OS lock on the file itself, as Terraform takes
// it, and the holder's description in .NAME.lock.info beside it. What a killed process left of the latter blocks
// nobody.
class LocalStateStore final : public StateStore {
 public:
  // An empty `backup_path` means path + ".backup"; "-" none. `write_path` is where write() puts the text (-state-out);
  // empty means `path`.
  struct Options {
    std::string path;
    std::string write_path;
    std::string backup_path;
  };
  LocalStateStore(FileSystem& files, Loop& loop, Random& random, Identity identity, Options options);
  ~LocalStateStore() override;

  std::string name() const override { return options_.path; }
  JournalLog& journal() override { return journal_; }
  Task<Checked<std::optional<std::string>>> read() override;
  Task<Diagnostics> write(std::string text) override;
  Task<Diagnostics> lock(std::string operation, Duration timeout) override;
  Task<Diagnostics> unlock() override;
  Task<std::optional<LockInfo>> holder() override;
  Task<Diagnostics> force_unlock(std::string id) override;

 private:
  std::string lock_info_path() const;
  // `other` is who holds it where that is somebody else.
  Diagnostics try_lock(const LockInfo& info, std::optional<LockInfo>& other);

  FileSystem& files_;
  Loop& loop_;
  Random& random_;
  Identity identity_;
  Options options_;
  JournalFile journal_;
  bool was_found_ = false;  // by read()
  bool backed_up_ = false;
  bool made_empty_ = false;  // the lock made the file: it goes again if nothing is written
  std::unique_ptr<FileLock> lock_;
};

}  // namespace terrace::state
