// Finds out why this node's tasks have exited, and who has ended them.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/file_system.h"
#include "node/apps/tasks/worker_report.h"
#include "node/swarm/docker_engine.h"
#include "node/worker/event_log.h"

namespace terrace::node {

class ExitWatch {
 public:
  // `root` is that of the node's file system.
  ExitWatch(DockerEngine& docker, const Clock& clock, FileSystem& files, std::string root)
      : docker_(docker), clock_(clock), files_(files), root_(std::move(root)) {}

  // Updates the report's `exits`, `enders` and `signalled`.
  Task<Status<>> update(WorkerReport& report);

 private:
  struct Exit {
    std::string container;
    std::string cause;
    Duration started{0};  // these two are wall times
    Duration finished{0};
    Duration seen{0};
    Ender ender = Ender::kNotTold;
  };

  Task<Result<Exit, DockerError>> inspect(std::string container);
  // Returns the tasks that a report has room for, the last to exit first.
  std::vector<std::string> latest_tasks() const;
  Task<Status<>> find_enders();

  DockerEngine& docker_;
  const Clock& clock_;
  FileSystem& files_;
  std::string root_;
  EventLog events_;
  std::map<std::string, Exit> exits_;  // by task
};

}  // namespace terrace::node
