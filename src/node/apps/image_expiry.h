// Deletes the old images that `terrace apps deploy` has built, once a day. Runs on the swarm leader.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "app/stack_settings.h"
#include "base/log.h"
#include "base/loop.h"
#include "docker/docker_view.h"
#include "records/storage/bucket_store.h"

namespace terrace::node {

class ImageExpiry {
 public:
  ImageExpiry(const Clock& clock, TaskGroup& tasks, aws::Client& client, BucketStore& store, std::string cluster,
              Log& log)
      : clock_(clock), tasks_(tasks), client_(client), store_(store), cluster_(std::move(cluster)), log_(log) {}

  // Begins a pass in the background, if one is due.
  void reconcile(const StackSettings& stacks, const DockerView& docker);

 private:
  using Names = std::set<std::string>;

  Task<void> run_pass(StackSettings stacks, Names running);
  // Deletes nothing unless it has read every version and every backup.
  Task<Status<>> expire(StackSettings stacks, Names used);
  Task<Status<>> add_names_in_versions(Names& names);
  Task<Status<>> add_names_in_backups(std::string bucket, Names& names);
  Task<Status<>> delete_tags(std::string repository, std::vector<std::string> tags);

  const Clock& clock_;
  TaskGroup& tasks_;
  aws::Client& client_;
  BucketStore& store_;
  std::string cluster_;
  Log& log_;
  std::optional<Duration> last_pass_;  // monotonic
};

}  // namespace terrace::node
