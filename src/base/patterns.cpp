#include "base/patterns.h"

#include <map>

namespace terrace {

std::shared_ptr<const RE2> compiled_pattern(const std::string& source) {
  constexpr size_t kMostRemembered = 128;
  static std::map<std::string, std::shared_ptr<const RE2>> remembered;
  if (remembered.size() >= kMostRemembered && !remembered.contains(source)) remembered.clear();
  std::shared_ptr<const RE2>& pattern = remembered[source];
  if (pattern == nullptr) pattern = std::make_shared<const RE2>(source, RE2::Quiet);
  return pattern;
}

}  // namespace terrace
