// Updates the platform's files in a cluster directory to this version, and keeps the operator's edits.
#pragma once

#include <optional>
#include <string>
#include <vector>
#include "cluster/directory/agent_archives.h"
#include "cluster/host.h"

namespace terrace::cluster {

struct FileChange {
  std::string path;
  std::string before;
  std::optional<std::string> after;  // nullopt if the file is removed
  bool is_new = false;
  int conflicts = 0;
};

// Returns the stack or module that a file belongs to: "stacks/vpc" for "stacks/vpc/main.tf". Other files have none.
std::string unit_of(const std::string& path);

struct UpgradePlan {
  std::vector<FileChange> changes;
  std::vector<std::string> notes;
  bool is_up_to_date = false;
};

// Writes nothing.
Result<UpgradePlan> plan_upgrade(const Host& host, const AgentArchives& agents);
// Writes the record last, so that the next run completes an interrupted one.
Status<> write_upgrade(FileSystem& files, const UpgradePlan& plan);

}  // namespace terrace::cluster
