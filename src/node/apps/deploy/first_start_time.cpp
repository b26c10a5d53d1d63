#include "node/apps/deploy/first_start_time.h"

#include <algorithm>

#include "app/volumes/users.h"

namespace terrace::node {

std::set<std::string> first_starts_of(const std::string& app, const AppVersion& next, const Composition& composition,
                                      const std::map<std::string, const ReadVersion*>& running) {
  std::set<std::string> chosen;
  for (const auto& [name, service] : read_services(composition)) {
    const std::set<std::string> volumes = written_volumes_of(mounts_in(app, composition, service));
    if (volumes.empty() || service.is_idle() || service.is_job()) continue;
    std::set<std::string> known;
    bool still_has_it = false;
    if (running.contains(name)) {
      const ReadVersion& before = *running.at(name);
      known = written_volumes_of(mounts_in(app, before.composition, read_services(before.composition)[name]));
      // Until a deploy has succeeded, the volume may still be empty.
      still_has_it = before.version.first_starts.contains(name) &&
                     (before.version.has_run == false || has_same_task(before, next, composition, name));
    }
    if (still_has_it || !std::ranges::includes(known, volumes)) chosen.insert(name);
  }
  return chosen;
}

}  // namespace terrace::node
