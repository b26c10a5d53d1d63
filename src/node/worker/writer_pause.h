// Pauses the containers that have a volume, while a backup on this node gets a snapshot of the disk or saves its last
// changes. Runs on workers and admiral nodes.
//
// The backup's container asks by printing a line, and gets a signal when all are paused. They go on when it has its
// snapshot, prints another line, ends, or has had its time. So neither a killed backup nor a restarted agent leaves
// them paused.
#pragma once

#include <set>
#include <string>

#include "base/loop.h"
#include "node/runtime/warn_once.h"
#include "node/swarm/docker_engine.h"
#include "node/worker/disk_snapshots.h"

namespace terrace::node {

class WriterPause {
 public:
  WriterPause(Loop& loop, DockerEngine& docker, Processes& processes, FileSystem& files, Log& log)
      : loop_(loop), docker_(docker), snapshots_(loop, docker, processes, files, log), warnings_(log) {}

  // Runs passes for ever.
  Task<void> run();

 private:
  enum class Request : uint8_t { kNothing, kPause, kSnapshot };

  // Returns whether a backup runs on this node.
  Task<Result<bool>> reconcile();
  Task<Result<Request>> request_of(nlohmann::json backup);
  // Pauses the tasks that write to one of the volumes or folders, and lets all others go on. A failure skips none.
  Task<Status<>> pause_writers(std::set<std::string> volumes);
  Task<Status<>> post(std::string container, std::string action);

  Loop& loop_;
  DockerEngine& docker_;
  DiskSnapshots snapshots_;
  WarnOnce warnings_;
  std::set<std::string> confirmed_;  // the backups that have got their signal
  bool may_have_paused_ = true;      // also an earlier agent
};

}  // namespace terrace::node
