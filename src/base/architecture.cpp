#include "base/architecture.h"

#include <re2/re2.h>

namespace terrace {

std::string to_string(Architecture architecture) {
  return architecture == Architecture::kArm64 ? "arm64" : "x86_64";
}

std::optional<Architecture> parse_architecture(std::string_view name) {
  if (name == "x86_64" || name == "amd64" || name == "386") return Architecture::kAmd64;
  if (name == "arm64" || name == "aarch64") return Architecture::kArm64;
  return std::nullopt;
}

Architecture architecture_of_type(std::string_view instance_type) {
  static const RE2 kGraviton("^(a1[.]|[a-z]+[0-9]+g)");
  return RE2::PartialMatch(instance_type, kGraviton) ? Architecture::kArm64 : Architecture::kAmd64;
}

}  // namespace terrace
