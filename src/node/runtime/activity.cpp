#include "node/runtime/activity.h"

#include "node/runtime/background_task.h"

namespace terrace::node {

namespace {

constexpr Duration kActiveFor = std::chrono::minutes(2);
constexpr Duration kWakePollInterval = std::chrono::seconds(1);

}  // namespace

bool Activity::is_recent() const {
  return loop_.clock().monotonic() - noted_ < kActiveFor;
}

// terrace calls a report stale after 100 seconds. The rest is the time for another node to take over as the leader.
Duration Activity::report_interval() const {
  return std::chrono::seconds(is_recent() ? 30 : 75);
}

Task<void> Activity::poll(InstanceMetadata& metadata) {
  const std::string tags = "meta-data/tags/instance/";
  const std::string wake_path = tags + kWakeTag;
  const Result<std::optional<std::string>> wake = co_await metadata.get(wake_path);
  if (!wake.ok()) {
    shows_tags_ = false;
    co_return;
  }
  const bool has_changed = *wake != wake_;
  wake_ = *wake;
  if (has_changed) note();
  if (shows_tags_ && !has_changed) co_return;
  const std::string cluster_path = tags + "Cluster";  // every node has this tag
  const Result<std::optional<std::string>> cluster = co_await metadata.get(cluster_path);
  shows_tags_ = cluster.ok() && cluster->has_value();
}

Task<void> Activity::watch(InstanceMetadata& metadata) {
  while (true) {
    (void)co_await catch_exceptions(poll(metadata));
    co_await loop_.sleep(kWakePollInterval);
  }
}

}  // namespace terrace::node
