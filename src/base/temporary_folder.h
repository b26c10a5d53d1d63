// A folder in the system's place for temporary files that only this user can enter. It is removed with its owner.
#pragma once

#include <string>
#include <utility>

#include "base/result.h"

namespace terrace {

class TemporaryFolder {
 public:
  // The error names the place and the system's reason.
  static Result<TemporaryFolder, std::string> create();

  TemporaryFolder(TemporaryFolder&& other) noexcept : path_(std::exchange(other.path_, "")) {}
  TemporaryFolder& operator=(TemporaryFolder&&) = delete;
  ~TemporaryFolder();

  const std::string& path() const { return path_; }

 private:
  explicit TemporaryFolder(std::string path) : path_(std::move(path)) {}

  std::string path_;  // absolute
};

}  // namespace terrace
