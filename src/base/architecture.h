// The processor architectures of nodes, and the names that EC2, Linux and registries have for them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace terrace {

enum class Architecture : uint8_t { kAmd64, kArm64 };

#ifdef __aarch64__
inline constexpr Architecture kOwnArchitecture = Architecture::kArm64;
#else
inline constexpr Architecture kOwnArchitecture = Architecture::kAmd64;
#endif

// Returns EC2's name: "x86_64" or "arm64".
std::string to_string(Architecture architecture);

// Returns the architecture that runs programs for `name`, such as "amd64" or "aarch64". Returns nullopt if none does.
std::optional<Architecture> parse_architecture(std::string_view name);

// Graviton types are a1, and those with a g after their generation. The module node-group has the same rule.
Architecture architecture_of_type(std::string_view instance_type);

}  // namespace terrace
