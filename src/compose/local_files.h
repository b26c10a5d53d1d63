// What the translation of a project needs to know of the machine that deploys it, besides the content of files.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "compose/private_files.h"

namespace terrace::compose {

inline constexpr size_t kMaxShippedFiles = 500;  // of an application; each is a config and a mount in Docker

struct LocalFile {
  std::string name;  // below the path that was looked at; empty for that path itself
  uint32_t mode = 0;
};

struct LocalPath {
  enum class Kind : uint8_t { kMissing, kFile, kFolder };
  Kind kind = Kind::kMissing;
  std::vector<LocalFile> files = {};      // that git does not ignore; at most one more than kMaxShippedFiles
  std::vector<std::string> ignored = {};  // files, and folders that have only such files
};

struct LocalContext {
  std::vector<PrivateFile> files = {};  // those that its ignore file leaves in it
  std::string remedy = {};              // how to leave them out
};

// Paths are relative to the application's folder.
class LocalFiles {
 public:
  virtual ~LocalFiles() = default;
  virtual LocalPath::Kind kind_of(const std::string& path) = 0;
  // Throws AppProblem if the path, or a link below it, leads out of the project, or if it can't tell what git ignores.
  virtual LocalPath look_at(const std::string& path) = 0;
  // Returns whether the user has asked for the path to be uploaded. Git's rules then do not apply to it.
  virtual bool is_requested(const std::string& path) const = 0;

  // Returns 0 if that is unknown.
  virtual uint64_t size_of(const std::string& path) const = 0;
  // Returns the beginning of a file, which is not uploaded for that. It is empty if the file can't be read.
  virtual std::string start_of(const std::string& path) const = 0;

  // These three also take absolute paths, and those that begin with ~/.
  // Returns kOfCluster or kNone.
  virtual Privacy privacy_of_place(const std::string& path) const = 0;
  // Returns where the path leads if that is outside of the project, and otherwise an empty string.
  virtual std::string place_outside(const std::string& path) const = 0;
  // `dockerfile` is empty for an additional context. `secrets` are the files of the project's secrets.
  virtual LocalContext look_at_context(const std::string& path, const std::string& dockerfile,
                                       const std::vector<std::string>& secrets) = 0;
};

}  // namespace terrace::compose
