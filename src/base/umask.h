// The user's umask, for all files that terrace writes. The agent's files on a node have exact modes.
#pragma once

#include <cstdint>

#include "base/file_system.h"

namespace terrace {

// Returns `mode` without the bits of the umask.
uint32_t less_umask(uint32_t mode);

// A disk on which write_atomic() obeys the umask, as the other calls do by themselves. A file that is replaced gains no
// permission that the umask forbids. With the default mode, it keeps the mode that its owner gave it.
class UmaskFileSystem final : public FileSystem {
 public:
  explicit UmaskFileSystem(FileSystem& disk) : disk_(disk) {}

  Status<FileError> write_atomic(const std::string& path, std::string_view content, uint32_t mode) override;

  Result<std::string, FileError> read(const std::string& path) override { return disk_.read(path); }
  Result<std::unique_ptr<AppendFile>, FileError> open_append(const std::string& path, uint32_t mode) override {
    return disk_.open_append(path, mode);
  }
  Result<FileInfo, FileError> info(const std::string& path) override { return disk_.info(path); }
  Result<std::vector<DirectoryEntry>, FileError> list(const std::string& path) override { return disk_.list(path); }
  Status<FileError> make_directories(const std::string& path, uint32_t mode) override {
    return disk_.make_directories(path, mode);
  }
  Status<FileError> remove(const std::string& path) override { return disk_.remove(path); }
  Status<FileError> rename(const std::string& from, const std::string& to) override { return disk_.rename(from, to); }
  Result<std::optional<std::unique_ptr<FileLock>>, FileError> try_lock(const std::string& path) override {
    return disk_.try_lock(path);
  }

 private:
  FileSystem& disk_;
};

}  // namespace terrace
