#include "cluster/plans.h"

#include <algorithm>

namespace terrace::cluster {

std::vector<std::string> changed_attributes(const lang::Value& before, const lang::Value& after) {
  std::vector<std::string> names;
  if (!before.has_content() || !after.has_content() || !before.type().is_object()) return names;
  for (std::size_t i = 0; i < before.length() && i < after.length(); ++i) {
    if (!before.elements()[i].identical(after.elements()[i])) names.push_back(before.type().attributes()[i].name);
  }
  // tags_all follows tags.
  if (std::find(names.begin(), names.end(), "tags") != names.end()) std::erase(names, "tags_all");
  return names;
}

}  // namespace terrace::cluster
