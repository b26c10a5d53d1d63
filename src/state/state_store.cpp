#include "state/state_store.h"

#include <fmt/format.h>

#include "base/json_string.h"
#include "state/json_text.h"
#include "state/version.h"

namespace terrace::state {

namespace {

Diagnostics file_error(const char* summary, const FileError& error, const char* advice) {
  Diagnostics diagnostics;
  diagnostics.error(summary, fmt::format("{}. {}", error.message, advice));
  return diagnostics;
}

// The folder of a file that is about to be written. What fails here, the file's own error says.
void make_folder(FileSystem& files, const std::string& path) {
  const std::string folder = directory_of(path);
  if (folder != "." && !files.exists(folder)) (void)files.make_directories(folder);
}

LocalStateStore::Options with_defaults(LocalStateStore::Options options) {
  if (options.write_path.empty()) options.write_path = options.path;
  if (options.backup_path.empty()) options.backup_path = options.write_path + ".backup";
  return options;
}

}  // namespace

std::string lock_info_json(const LockInfo& lock) {
  std::string out = "{";
  auto member = [&out](const char* name, const std::string& value) {
    if (out.size() > 1) out += ',';
    append_json_string(out, name);
    out += ':';
    append_json_string(out, value);
  };
  member("ID", lock.id);
  member("Operation", lock.operation);
  member("Info", lock.info);
  member("Who", lock.who);
  member("Version", lock.version);
  member("Created", lock.created);
  member("Path", lock.path);
  return out + "}";
}

Diagnostic lock_held(const LockInfo& holder, const std::string& why, const std::string& advice) {
  Diagnostic diagnostic;
  diagnostic.summary = "Error acquiring the state lock";
  if (!holder.who.empty()) diagnostic.brief = fmt::format("locked by {} since {}", holder.who, holder.created);
  diagnostic.detail = fmt::format(
      "Error message: {}\n"
      "Lock Info:\n"
      "  ID:        {}\n"
      "  Path:      {}\n"
      "  Operation: {}\n"
      "  Who:       {}\n"
      "  Version:   {}\n"
      "  Created:   {}\n"
      "  Info:      {}\n\n"
      "Another run holds the state lock. Wait until it has ended, or use -lock-timeout=5m to wait for it. {}With "
      "-lock=false nothing protects the state from two runs at the same time.",
      why, holder.id, holder.path, holder.operation, holder.who, holder.version, holder.created, holder.info, advice);
  return diagnostic;
}

LockInfo lock_info(Loop& loop, Random& random, const Identity& identity, std::string operation, std::string path) {
  LockInfo info;
  info.id = random.uuid();
  info.operation = std::move(operation);
  info.who = identity.user + "@" + identity.host;
  info.version = kTerraformVersion;
  info.created = rfc3339_nano(loop.clock().wall());
  info.path = std::move(path);
  return info;
}

Task<Result<std::optional<std::string>, FileError>> JournalFile::read() {
  Result<std::string, FileError> text = files_.read(path_);
  std::optional<std::string> found;
  if (text.ok())
    found = std::move(*text);
  else if (!text.error().not_found())
    co_return Failure<FileError>{text.error()};
  co_return found;
}

Status<FileError> JournalFile::append(std::string_view lines) {
  if (!file_) {
    make_folder(files_, path_);
    Result<std::unique_ptr<AppendFile>, FileError> opened = files_.open_append(path_, 0600);
    if (!opened.ok()) return Failure<FileError>{opened.error()};
    file_ = std::move(*opened);
  }
  return file_->append(lines);
}

Task<Status<FileError>> JournalFile::sync() {
  co_return file_ ? file_->sync() : Status<FileError>{};
}

Task<Status<FileError>> JournalFile::remove() {
  file_.reset();
  co_return files_.remove(path_);
}

// Whole or not at all for whoever reads it. No lock outlives the machine, so nothing waits for the disk.
Status<FileError> write_lock_info(FileSystem& files, const std::string& path, const std::string& json) {
  std::string fresh = path + ".new";
  Status<FileError> removed = files.remove(fresh);
  if (!removed.ok()) return removed;
  Result<std::unique_ptr<AppendFile>, FileError> file = files.open_append(fresh, 0600);
  if (!file.ok()) return Failure(file.error());
  Status<FileError> written = (*file)->append(json);
  return written.ok() ? files.rename(fresh, path) : written;
}

LockInfo parse_lock_info(std::string_view json) {
  LockInfo lock;
  JsonCursor cursor(json);
  std::string key;
  cursor.begin_object();
  while (cursor.next_key(key)) {
    if (cursor.peek() != '"') {
      cursor.skip();
      continue;
    }
    std::string value = cursor.string();
    if (key == "ID") lock.id = value;
    if (key == "Operation") lock.operation = value;
    if (key == "Info") lock.info = value;
    if (key == "Who") lock.who = value;
    if (key == "Version") lock.version = value;
    if (key == "Created") lock.created = value;
    if (key == "Path") lock.path = value;
  }
  return lock;
}

LocalStateStore::LocalStateStore(FileSystem& files, Loop& loop, Random& random, Identity identity, Options options)
    : files_(files),
      loop_(loop),
      random_(random),
      identity_(std::move(identity)),
      options_(with_defaults(std::move(options))),
      journal_(files, options_.write_path + ".journal") {}

LocalStateStore::~LocalStateStore() = default;

std::string LocalStateStore::lock_info_path() const {
  size_t slash = options_.path.rfind('/');
  std::string directory = slash == std::string::npos ? "" : options_.path.substr(0, slash + 1);
  std::string name = slash == std::string::npos ? options_.path : options_.path.substr(slash + 1);
  return directory + "." + name + ".lock.info";
}

Task<Checked<std::optional<std::string>>> LocalStateStore::read() {
  Checked<std::optional<std::string>> result;
  Result<std::string, FileError> text = files_.read(options_.path);
  if (text.ok()) {
    // An empty file is what a lock leaves where nothing was written.
    if (text->find_first_not_of(" \t\r\n") != std::string::npos) result.value = std::move(*text);
  } else if (!text.error().not_found()) {
    result.diagnostics = file_error("Error loading state", text.error(), "The state file was left as it is.");
  }
  was_found_ = result.value.has_value();
  co_return result;
}

Task<Diagnostics> LocalStateStore::write(std::string text) {
  if (!backed_up_ && options_.backup_path != "-" && was_found_) {
    const Result<std::string, FileError> before = files_.read(options_.path);
    Status<FileError> kept;
    if (!before.ok() && !before.error().not_found()) kept = Failure(before.error());
    const bool differs = before.ok() && !before->empty() && *before != text;
    if (differs) kept = files_.write_atomic(options_.backup_path, *before, 0600);
    if (!kept.ok()) co_return file_error("Failed to write state backup", kept.error(), "The state was not changed.");
    backed_up_ = differs;
  }
  make_folder(files_, options_.write_path);
  Status<FileError> written = files_.write_atomic(options_.write_path, text, 0600);
  if (!written.ok()) {
    co_return file_error("Failed to save state", written.error(), "The state file was left as it was before.");
  }
  made_empty_ = false;
  if (lock_ && options_.write_path == options_.path) {
    // The file has a new inode, so the lock moves to it.
    Result<std::optional<std::unique_ptr<FileLock>>, FileError> again = files_.try_lock(options_.path);
    if (again.ok() && again->has_value()) lock_ = std::move(**again);
  }
  co_return Diagnostics{};
}

Diagnostics LocalStateStore::try_lock(const LockInfo& info, std::optional<LockInfo>& other) {
  bool existed = files_.exists(options_.path);
  if (!existed) make_folder(files_, options_.path);
  Result<std::optional<std::unique_ptr<FileLock>>, FileError> lock = files_.try_lock(options_.path);
  if (!lock.ok()) {
    return file_error("Error acquiring the state lock", lock.error(),
                      "Make the directory writable, or use -lock=false.");
  }
  if (!lock->has_value()) {
    Result<std::string, FileError> holder = files_.read(lock_info_path());
    other = holder.ok() ? parse_lock_info(*holder) : LockInfo{};
    return Diagnostics(lock_held(*other, "resource temporarily unavailable", ""));
  }
  Status<FileError> written = write_lock_info(files_, lock_info_path(), lock_info_json(info));
  if (!written.ok()) {
    return file_error("Error acquiring the state lock", written.error(),
                      "Make the directory writable, or use -lock=false.");
  }
  lock_ = std::move(**lock);
  made_empty_ = !existed;
  return {};
}

Task<Diagnostics> LocalStateStore::lock(std::string operation, Duration timeout) {
  LockInfo info = lock_info(loop_, random_, identity_, std::move(operation), options_.path);
  Duration end = loop_.clock().monotonic() + timeout;
  for (bool is_first = true;; is_first = false) {
    std::optional<LockInfo> other;
    Diagnostics diagnostics = try_lock(info, other);
    Duration left = end - loop_.clock().monotonic();
    if (!diagnostics.has_errors() || !other || left <= Duration::zero()) co_return diagnostics;
    if (is_first && identity_.on_wait) identity_.on_wait(other->who);
    Loop::Sleep pause = loop_.sleep(std::min<Duration>(left, std::chrono::seconds(1)));
    co_await pause;
  }
}

Task<Diagnostics> LocalStateStore::unlock() {
  if (!lock_) co_return Diagnostics{};
  Diagnostics diagnostics;
  Status<FileError> removed = files_.remove(lock_info_path());
  if (!removed.ok()) {
    diagnostics =
        file_error("Error releasing the state lock", removed.error(), "The lock is released when this process exits.");
  }
  if (made_empty_) {
    Result<FileInfo, FileError> info = files_.info(options_.path);
    if (info.ok() && info->size == 0) (void)files_.remove(options_.path);
    made_empty_ = false;
  }
  lock_.reset();
  co_return diagnostics;
}

Task<std::optional<LockInfo>> LocalStateStore::holder() {
  // What a killed process left behind counts for nothing.
  std::optional<LockInfo> holder;
  if (!files_.exists(options_.path) || !files_.exists(lock_info_path())) co_return holder;
  Result<std::optional<std::unique_ptr<FileLock>>, FileError> lock = files_.try_lock(options_.path);
  if (!lock || lock->has_value()) co_return holder;
  Result<std::string, FileError> text = files_.read(lock_info_path());
  holder = text ? parse_lock_info(*text) : LockInfo();
  co_return holder;
}

Task<Diagnostics> LocalStateStore::force_unlock(std::string) {
  Diagnostics diagnostics;
  diagnostics.error("Local state cannot be unlocked by another process",
                    "The lock of a local state is held by a running process until it exits. Stop that process, or wait "
                    "for it with -lock-timeout=5m.");
  co_return diagnostics;
}

}  // namespace terrace::state
