// Finds out why this node's tasks have exited, and who has ended them.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/file_system.h"
#include "node/apps/tasks/worker_report.h"
#include "node/swarm/docker_engine.h"

namespace terrace::node {

// `events` are the lines of Docker's events of one container. Docker keeps them in memory. So it has none for a
// container that it has stopped on its own way down.
Ender ender_by_events(const std::string& events);

class ExitWatch {
 public:
  // `root` is that of the node's file system.
  ExitWatch(DockerEngine& docker, FileSystem& files, std::string root)
      : docker_(docker), files_(files), root_(std::move(root)) {}

  // Updates the report's `exits` and `enders`. `now` is monotonic.
  Task<Status<>> update(WorkerReport& report, Duration now);

 private:
  struct Exit {
    std::string container;
    std::string cause;
    Duration finished{0};  // by Docker's clock
    Duration seen{0};
    Ender ender = Ender::kNotTold;
  };

  Task<Result<Exit, DockerError>> inspect(std::string container, Duration now);
  // Returns the tasks that a report has room for, the last to exit first.
  std::vector<std::string> latest_tasks() const;
  Task<Status<>> find_enders(std::vector<std::string> tasks, Duration now);

  DockerEngine& docker_;
  FileSystem& files_;
  std::string root_;
  std::map<std::string, Exit> exits_;  // by task
};

}  // namespace terrace::node
