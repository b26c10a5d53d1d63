#include "app/volumes/sharing.h"

#include <set>

#include <fmt/format.h>

#include "app/volumes/users.h"

namespace terrace::inline app {

std::vector<SharedUse> new_shared_uses(const std::string& app, const Composition& composition,
                                       const std::vector<VolumeReport>& copies) {
  std::set<std::string> added;
  for (const auto& [key, volume] : read_volumes(app, composition)) {
    if (!volume.is_external) added.insert(volume.name);
  }
  for (const VolumeReport& copy : copies) {
    if (copy.app == app && !copy.services.empty()) added.erase(copy.name);
  }
  std::vector<SharedUse> uses;
  for (const VolumeUser& user : users_in(composition, app, {})) {
    for (const VolumeReport& copy : copies) {
      if (copy.app == app || !copy.is_used || !added.contains(copy.name) || !user.volumes.contains(copy.name)) continue;
      uses.push_back({{fmt::format("{} would share {} with {}", user.name, copy.name, copy.app),
                       "Give the volume another name. If both are to have the same files, declare it external."},
                      copy.services.contains(user.name)});
    }
  }
  return uses;
}

}  // namespace terrace::inline app
