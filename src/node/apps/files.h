// The files of an application: its Compose file and what that names. The operator's command collects them from a
// folder, the keeper from the applications repository and from the bucket.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "base/file_system.h"
#include "base/result.h"

namespace terrace::node {

// By their paths in the application's folder.
using AppFiles = std::map<std::string, std::string>;

// What is wrong, and what to do about it: the first without a full stop.
struct AppProblem {
  std::string summary;
  std::string detail;
};

// Gives a file by its path in the folder; nothing where it is not in there. Throws AppProblem where it can't be read.
using FileReader = std::function<std::optional<std::string>(const std::string& path)>;

// Reads from the disk and remembers what was read. A link that leads out of the folder does not count as in it.
class FolderReader {
 public:
  FolderReader(FileSystem& files, std::string folder) : files_(files), folder_(std::move(folder)) {}
  std::optional<std::string> read(const std::string& path);
  const AppFiles& taken() const { return taken_; }

 private:
  FileSystem& files_;
  std::string folder_;
  AppFiles taken_;
  size_t size_ = 0;
};

// The first 12 digits of the SHA-256 of a text, and of all files.
std::string short_hash(const std::string& text);
std::string version_of(const AppFiles& files);

}  // namespace terrace::node
