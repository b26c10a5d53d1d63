// .terraform.lock.hcl: which versions of providers a configuration uses, and the hashes of their packages
// (https://developer.hashicorp.com/terraform/language/files/dependency-lock).
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/file_system.h"
#include "diag/diagnostic.h"

namespace terrace::plugins {

inline constexpr const char* kLockFile = ".terraform.lock.hcl";

struct LockedProvider {
  std::string version;
  std::string constraints;          // empty if there are none
  std::vector<std::string> hashes;  // "h1:..." of the unpacked package, "zh:..." of an archive

  bool has(const std::string& hash) const;
  void add(const std::string& hash);
};

using LockFile = std::map<std::string, LockedProvider>;  // by source

// Returns an empty lock file if the file does not exist.
Checked<LockFile> read_lock_file(FileSystem& files, const std::string& path);
// Formats the lock file as Terraform does.
std::string to_text(const LockFile& locked);
// Writes the working directory's lock file, which has changed. That is an error if `is_readonly`.
Diagnostics write_lock_file(FileSystem& files, const LockFile& locked, bool is_readonly);

}  // namespace terrace::plugins
