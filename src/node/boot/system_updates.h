// The release that a node runs, and the update that waits for its reboot. Counts the reboots for that update.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "base/file_system.h"
#include "base/loop.h"
#include "records/updates.h"

namespace terrace::node {

// These return the release that waits for a reboot, kUnknownRelease, or an empty string if none waits.
std::string update_in_engine_status(const std::string& text);  // of `update_engine_client -status`
std::string update_in_ostree_status(const std::string& text);  // of `rpm-ostree status --json`

class SystemUpdates {
 public:
  SystemUpdates(Loop& loop, FileSystem& files, std::string root) : loop_(loop), files_(files), root_(std::move(root)) {}

  // `is_asked` says that Zincati wants to reboot.
  Task<void> refresh(bool is_asked);
  // Without Docker's version.
  const NodeVersions& versions() const { return versions_; }
  // Whether Flatcar's update engine or an operator has created /run/reboot-required.
  bool is_reboot_required() const { return is_required_; }
  // Whether the node must not reboot for the waiting update: it is pinned to another release, or stuck.
  bool refuses_update() const;
  // Returns one line if reboots have not installed the waiting update, or else an empty string.
  std::string problem() const;
  // Call this before each reboot.
  Status<> note_reboot();

 private:
  Task<std::string> read_update(bool is_asked);
  std::set<std::string> boots_before_update() const;
  std::string text_of(const char* path) const { return files_.read(join_path(root_, path)).value_or(""); }

  Loop& loop_;
  FileSystem& files_;
  std::string root_;
  NodeVersions versions_;
  bool is_required_ = false;
  std::optional<Duration> update_read_;  // monotonic
};

}  // namespace terrace::node
