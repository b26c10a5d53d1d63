// The files that a run's plans are made from: configurations, values, and whatever functions such as file() read. Each
// is read from the disk once, so that a stack's second plan sees what the approved one saw. A saved plan keeps them.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/file_system.h"

namespace terrace::apply {

// Paths inside the working directory are relative to it, so that a copy of it can use them. Others are absolute.
struct Inputs {
  enum class Kind : uint8_t { kAbsent, kFile, kDirectory };
  std::map<std::string, Kind> kinds;  // of every path that was looked at
  std::map<std::string, std::string> contents;
  std::map<std::string, std::vector<DirectoryEntry>> listings;
};

// Answers from `inputs` what they have, and from the disk otherwise. States and their journals are never inputs.
class InputFiles final : public FileSystem {
 public:
  enum class Use : uint8_t {
    kRecord,  // what is read from the disk joins the inputs
    kReplay,
  };
  // `directory` is the absolute path of the working directory.
  InputFiles(FileSystem& disk, std::string directory, Use use, Inputs inputs = {});

  const Inputs& inputs() const { return inputs_; }
  // Returns the path as Inputs has it.
  std::string key_of(const std::string& path) const;

  Result<std::string, FileError> read(const std::string& path) override;
  Result<FileInfo, FileError> info(const std::string& path) override;
  Result<std::vector<DirectoryEntry>, FileError> list(const std::string& path) override;
  Status<FileError> write_atomic(const std::string& path, std::string_view content, uint32_t mode) override;
  Result<std::unique_ptr<AppendFile>, FileError> open_append(const std::string& path, uint32_t mode) override;
  Status<FileError> make_directories(const std::string& path, uint32_t mode) override;
  Status<FileError> remove(const std::string& path) override;
  Status<FileError> rename(const std::string& from, const std::string& to) override;
  Result<std::optional<std::unique_ptr<FileLock>>, FileError> try_lock(const std::string& path) override;

 private:
  bool records(const std::string& key) const;
  bool is_absent(const std::string& key) const;
  // A path that the run itself changes is read from the disk from then on.
  void forget(const std::string& path);

  FileSystem& disk_;
  std::string prefix_;  // the working directory, with a slash
  Use use_;
  Inputs inputs_;
};

}  // namespace terrace::apply
