// Finds the files of a cluster directory that a plan reads and git ignores. A clone lacks them, so its plan differs.
#pragma once

#include <set>
#include <string>

#include "aws/credentials.h"
#include "base/file_system.h"
#include "diag/diagnostic.h"

namespace terrace::cluster {

// Lists the ignored files that were applied, a path on each line. It is committed, so a clone knows what it lacks.
inline constexpr const char* kIgnoredFilesRecord = ".terrace/ignored-files";

// All paths start at the cluster directory.
struct IgnoredFiles {
  std::set<std::string> present;
  std::set<std::string> missing;  // in the record, but not on this machine
  bool has_record = false;
  bool is_from_git = false;  // false if the directory is not in git yet, and only its .gitignore was read
};

// Looks at the configuration files and automatic variable files of stacks and modules, and at the files of the nodes.
IgnoredFiles find_ignored_files(FileSystem& files, aws::ProcessRunner& processes, const std::string& root);

// For a cluster without a record: returns the files in the applied Ignition configuration of `role` that no folder of
// nodes/ has and that .gitignore excludes, as "nodes/*/files/PATH".
std::set<std::string> missing_node_files(FileSystem& files, const std::string& root, const std::string& role,
                                         const std::string& ignition);

// Returns an error for each file if other operators share the states, and otherwise a warning for each present one.
Diagnostics check_ignored_files(const IgnoredFiles& ignored, bool has_shared_states);

// Writes the record in the working directory. With shared states, files of other machines stay in it.
Status<FileError> record_ignored_files(FileSystem& files, const IgnoredFiles& ignored, bool has_shared_states);

}  // namespace terrace::cluster
