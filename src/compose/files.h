// The files of an application: its Compose file and the files that it refers to. `terrace apps` reads them from a
// folder, the swarm leader from the applications repository and from the bucket.
#pragma once

#include <map>
#include <string>

#include "base/file_system.h"
#include "base/result.h"
#include "compose/source.h"

namespace terrace {

inline constexpr size_t kMaxFolderBytes = 4U << 20U;  // of all files of an application

// File contents by path, relative to the application's folder.
using AppFiles = std::map<std::string, std::string>;

// Reads files from disk and records them. A path outside the project counts as missing, and a symbolic link that leads
// there is an error. The project is the folder, and what has been added to it.
class FolderReader {
 public:
  FolderReader(FileSystem& files, std::string folder);
  // Adds a file or a folder to the project. The path is absolute, or starts at the folder.
  void add_to_project(const std::string& path);
  // `path` is absolute, and has no links.
  bool is_in_project(const std::string& path) const;
  std::optional<std::string> read(const std::string& path);
  const AppFiles& taken() const { return taken_; }

 private:
  FileSystem& files_;
  std::string folder_;
  std::vector<std::string> project_;  // absolute paths without links
  AppFiles taken_;
  size_t size_ = 0;
};

// Return the first 12 hex digits of the SHA-256 of a text, and of a set of files.
std::string short_hash(const std::string& text);
std::string version_of(const AppFiles& files);

}  // namespace terrace
