// Finds the changes that wait for a reboot: files that are newer than the start of the unit that reads them. That also
// finds those which an earlier agent wrote, and forgets those whose unit has restarted since. For a
// unit that does not run, such as a new mount, the start of Docker counts.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/loop.h"
#include "base/task.h"

namespace terrace::node {

struct WaitingFile {
  std::string unit;
  Duration changed{0};  // wall time
  bool operator==(const WaitingFile&) const = default;
};
using WaitingFiles = std::map<std::string, WaitingFile>;  // by path

class PendingReboot {
 public:
  explicit PendingReboot(Loop& loop) : loop_(loop) {}

  // Asks systemd only if `files` have changed, or some are pending.
  Task<void> refresh(WaitingFiles files);
  const std::vector<std::string>& paths() const { return paths_; }

 private:
  Loop& loop_;
  WaitingFiles checked_;
  std::vector<std::string> paths_;
};

}  // namespace terrace::node
