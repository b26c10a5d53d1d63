#include "base/architecture.h"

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
  const size_t generation = instance_type.find_first_not_of("abcdefghijklmnopqrstuvwxyz");
  const size_t options = instance_type.find_first_not_of("0123456789", generation);
  const bool has_g =
      generation > 0 && options > generation && options < instance_type.size() && instance_type[options] == 'g';
  return has_g || instance_type.starts_with("a1.") ? Architecture::kArm64 : Architecture::kAmd64;
}

}  // namespace terrace
