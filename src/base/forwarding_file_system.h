// The base of a view that changes some calls to a disk, and passes the others on.
#pragma once

#include "base/file_system.h"

namespace terrace {

class ForwardingFileSystem : public FileSystem {
 public:
  explicit ForwardingFileSystem(FileSystem& disk) : disk_(disk) {}

  Result<std::string, FileError> read(const std::string& path) override { return disk_.read(path); }
  Status<FileError> write_atomic(const std::string& path, std::string_view content, uint32_t mode) override {
    return disk_.write_atomic(path, content, mode);
  }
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

 protected:
  FileSystem& disk() const { return disk_; }

 private:
  FileSystem& disk_;
};

}  // namespace terrace
