// Reads the versions that the applications run, for operations that must not replace nodes without them.
#pragma once

#include "app/composition.h"
#include "cluster/cluster.h"

namespace terrace::cluster {

struct RunningVersion {
  std::string app;
  AppVersion version;
  app::Composition composition;
};

// Leaves out a version that is missing, or that is not a valid Compose project.
Result<std::vector<RunningVersion>> running_versions(const Cluster& cluster, const AppsReport& report);

// Reads a record for a guard. `question` completes "Cannot tell" if the record is damaged.
template <typename T>
Result<std::optional<T>> read_for_guard(const Cluster& cluster, const Record<T>& record, const std::string& question) {
  Result<Stored<T>> stored = unless_no_bucket(cluster.loop.run(record.read(*cluster.bucket)));
  if (stored.ok()) return std::move(stored->value);
  if (stored.error().code != Error::kDamaged) return Failure{action_failed("Reading " + question, stored.error())};
  return fail_with(Error::kDamaged, "Cannot tell " + question,
                   cluster.url_of(stored.error().message) +
                       ". Restore its previous version. If no node has data that you need, delete the object instead.");
}

}  // namespace terrace::cluster
