#include "node/apps/deploy/start_check_choice.h"

#include <algorithm>

#include "app/versions/start_checks.h"

namespace terrace::node {

bool can_check_starts(const std::vector<SwarmNode>& nodes, const WorkerReports& reports) {
  constexpr uint64_t kFirstDockerVersion = 25;
  return std::ranges::all_of(nodes, [&](const SwarmNode& node) {
    if (node.is_manager || node.role == "etcd") return node.engine_version >= kFirstDockerVersion;
    const auto report = reports.find(node.instance);
    if (report == reports.end()) return !node.is_schedulable();
    return report->second.has_probe && node.engine_version >= kFirstDockerVersion;
  });
}

std::set<std::string> choose_start_checks(AppVersion& next, const Composition& composition,
                                          const std::map<std::string, const ReadVersion*>& running,
                                          const std::vector<ServiceView>& present, bool is_possible) {
  std::set<std::string> unchecked;
  for (const auto& [name, service] : read_services(composition)) {
    const ReadVersion* before = running.contains(name) ? running.at(name) : nullptr;
    const bool stays = before == nullptr ? std::ranges::count(present, name, &ServiceView::name) > 0
                                         : has_same_task(*before, next, composition, name);
    if (stays) continue;
    next.start_checks.erase(name);
    if (!is_possible || !needs_start_check(composition, name, service)) continue;
    const std::optional<std::string> image = next.pinned_image(name);
    if (before != nullptr && before->version.start_checks.contains(name) && image &&
        image == before->version.pinned_image(name)) {
      next.start_checks[name] = before->version.start_checks.at(name);
    } else {
      unchecked.insert(name);
    }
  }
  return unchecked;
}

}  // namespace terrace::node
