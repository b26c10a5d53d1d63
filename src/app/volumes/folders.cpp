#include "app/volumes/folders.h"

#include <algorithm>

#include "app/volumes/storage.h"
#include "app/volumes/users.h"
#include "base/encoding.h"

namespace terrace::inline app {

bool is_saved_folder(const std::string& name) {
  constexpr size_t kMaxFileNameBytes = 255;
  // The ledger cuts a long name, each task fills in a template, and a run gets a line for each folder.
  if (name.size() >= kMaxVolumeNameBytes || name.find("{{") != std::string::npos ||
      name.find('\n') != std::string::npos)
    return false;
  // Where ".." leads depends on the links before it.
  if ((name + "/").find("/../") != std::string::npos || percent_encode(name).size() > kMaxFileNameBytes) return false;
  const std::string volumes = "/opt/data/docker-volumes";
  return is_within(name, "/opt/data") && !is_within(name, volumes) && !is_within(volumes, name);
}

bool can_be_saved(const std::string& name) {
  return is_named_volume(name) || is_saved_folder(name);
}

std::string name_in_snapshot(const std::string& name) {
  return percent_encode(name);  // which leaves a volume's name as it is
}

bool is_within(const std::string& inner, const std::string& outer) {
  return inner.starts_with('/') && outer.starts_with('/') && folder_storage(outer).contains(folder_storage(inner));
}

std::set<std::string> outermost(std::set<std::string> names) {
  for (const std::string& name : std::set(names)) {
    if (std::ranges::any_of(names, [&](const std::string& other) { return other != name && is_within(name, other); }))
      names.erase(name);
  }
  return names;
}

}  // namespace terrace::inline app
