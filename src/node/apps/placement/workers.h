// Scales the workers' Auto Scaling group if worker_size is `automatic`. The group grows when tasks stay pending, and
// shrinks when a worker is not needed. Runs on the swarm leader.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "aws/client.h"
#include "base/clock.h"
#include "base/log.h"
#include "docker/docker_view.h"
#include "node/apps/tasks/capacity.h"
#include "node/etcd/cluster_groups.h"

namespace terrace::node {

class WorkerGroup {
 public:
  // Reads all volumes that are known of, from the bucket.
  using VolumeReader = std::function<Task<Result<NodeVolumes>>()>;
  WorkerGroup(aws::Client& client, ClusterGroups& groups, const Clock& clock, std::string name,
              VolumeReader read_volumes, Log& log)
      : client_(client),
        groups_(groups),
        clock_(clock),
        name_(std::move(name)),
        read_volumes_(std::move(read_volumes)),
        log_(log) {}

  // Runs one reconcile pass. Changes the group at most once in five minutes. Never terminates a worker with volumes.
  // `unplaced` is what the groups of volumes lack, which have no task yet.
  Task<Status<>> reconcile(const DockerView& docker, const VolumeLedger& ledger,
                           WorkerShortage unplaced = WorkerShortage());
  // Returns a sentence about the last change and its reason, or an empty string after an hour.
  std::string last_change() const;

 private:
  struct Group {
    bool is_automatic = false;
    uint64_t min = 0;
    uint64_t max = 0;
    uint64_t desired = 0;
  };
  Task<Result<Group>> read(Duration max_age);
  Task<Status<>> grow(Group group, WorkerShortage shortage);
  Task<Status<>> shrink(Group group, std::string instance);
  void changed(std::string message);

  aws::Client& client_;
  ClusterGroups& groups_;
  const Clock& clock_;
  std::string name_;
  VolumeReader read_volumes_;
  Log& log_;
  NodeVolumes read_;                // as of the last attempt to shrink
  std::optional<Duration> polled_;  // all times are monotonic
  std::optional<Duration> changed_;
  std::string spare_;  // the worker whose tasks fit on the others
  Duration spare_since_{0};
  Duration unplaced_since_{0};
  std::string last_change_;
};

}  // namespace terrace::node
