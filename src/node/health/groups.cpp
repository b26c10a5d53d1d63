#include "node/health/groups.h"

#include <algorithm>

namespace terrace::node {

int64_t Group::in_service() const {
  return std::count_if(nodes.begin(), nodes.end(), [](const Node& node) { return node.in_service(); });
}

bool Group::is_outdated(const Node& node) const {
  return !node.template_version.empty() && node.template_version != template_version && !node.has_grown;
}

std::vector<Node> Group::outdated() const {
  std::vector<Node> old;
  for (const Node& node : nodes) {
    if (is_outdated(node)) old.push_back(node);
  }
  return old;
}

std::vector<ScalingActivity> failed_launches(const std::vector<ScalingActivity>& activities) {
  std::vector<ScalingActivity> failed;
  int64_t launched_s = 0;
  for (const ScalingActivity& each : activities) {
    if (!each.description.starts_with("Launching")) continue;
    // A group launches several instances at once, and only some of them may fail.
    if (each.started_s < launched_s) break;
    if (each.status != "Failed" && each.status != "Cancelled") {
      launched_s = each.started_s;
    } else if (std::none_of(failed.begin(), failed.end(),
                            [&](const ScalingActivity& known) { return known.message == each.message; })) {
      failed.push_back(each);
    }
  }
  return failed;
}

}  // namespace terrace::node
