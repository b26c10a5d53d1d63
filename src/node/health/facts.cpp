#include "node/health/facts.h"

#include <algorithm>

namespace terrace::node {

bool ClusterFacts::has(Unreadable::Part part) const {
  return std::none_of(unreadable.begin(), unreadable.end(), [&](const Unreadable& each) { return each.part == part; });
}

const Group* ClusterFacts::group(std::string_view role) const {
  const auto found = std::find_if(groups.begin(), groups.end(), [&](const Group& each) { return each.role == role; });
  return found == groups.end() ? nullptr : &*found;
}

}  // namespace terrace::node
