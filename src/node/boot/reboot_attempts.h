// Counts a node's attempts to reboot, in a file that outlasts the agent and the boot. Deleting the file resets them.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "base/clock.h"
#include "base/file_system.h"
#include "records/storage/document.h"

namespace terrace::node {

struct AttemptsFile {
  // The boots that should have ended in a reboot from `release` to `update`.
  std::string release;
  std::string update;
  std::set<std::string> boots;
  // The reboots that were allowed in the boot `boot`, into `target` or without an update.
  std::string boot;
  std::string target;
  int64_t grants = 0;
  int64_t counted_s = 0;  // when `grants` last grew
  int64_t granted_s = 0;
};
void describe(Fields& fields, AttemptsFile& file);

class RebootAttempts {
 public:
  RebootAttempts(const Clock& clock, FileSystem& files, const std::string& root);

  // Reads the file. `release` is the one that runs.
  void refresh(const std::string& release);
  // Call this before each reboot. `target` is the release that it installs, or empty.
  Status<> note(const std::string& target);

  // Whether a reboot was allowed so recently that it may be under way.
  bool is_rebooting() const;
  // Returns one line if the attempts for `target` have reached a limit, or else an empty string.
  std::string problem(const std::string& target) const;
  // The release of the last attempt to update.
  const std::string& last_update() const { return file_.update; }

 private:
  int64_t seconds_since(int64_t time_s) const;

  const Clock& clock_;
  FileSystem& files_;
  std::string path_;
  std::string boot_;
  AttemptsFile file_;
  int64_t granted_s_ = 0;  // also if the file can't be written
};

}  // namespace terrace::node
