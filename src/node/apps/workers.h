// The autoscaling group of the workers, where its size is left to the cluster (`automatic` in worker_size): it grows
// when tasks find no place, and gives back what nobody needs. The keeper calls it.
#pragma once

#include <optional>
#include <string>

#include "aws/client.h"
#include "base/clock.h"
#include "base/log.h"
#include "node/apps/capacity.h"

namespace terrace::node {

class WorkerGroup {
 public:
  WorkerGroup(aws::Client& client, const Clock& clock, std::string name, Log& log)
      : client_(client), clock_(clock), name_(std::move(name)), log_(log) {}

  // One look: at most one change in five minutes.
  Task<Status<std::string>> step(const DockerView& docker);
  // What was changed last, and why; a sentence. Empty after an hour.
  std::string news() const;

 private:
  struct Group {
    bool is_automatic = false;
    uint64_t min = 0;
    uint64_t max = 0;
    uint64_t desired = 0;
  };
  Task<Result<Group, std::string>> read();
  Task<Status<std::string>> grow(Group group, Need need);
  Task<Status<std::string>> shrink(Group group, std::string instance);
  void changed(std::string what);

  aws::Client& client_;
  const Clock& clock_;
  std::string name_;
  Log& log_;
  std::optional<Duration> looked_;  // monotonic, as all of these
  std::optional<Duration> changed_;
  std::string spare_;  // the worker that the others could take over from, and since when
  Duration spare_since_{0};
  std::string news_;
};

}  // namespace terrace::node
