// The three kinds of resources, shared by configurations, schemas and states.
#pragma once

#include <cstdint>
#include <string_view>

namespace terrace::lang {

// Ordered as in a state file. Plan files store the number. Neither file holds ephemeral resources.
enum class ResourceMode : uint8_t { kData, kManaged, kEphemeral };

constexpr const char* mode_name(ResourceMode mode) {
  return mode == ResourceMode::kData ? "data" : mode == ResourceMode::kManaged ? "managed" : "ephemeral";
}

// Returns the start of a sentence that continues with "resource".
constexpr const char* with_article(ResourceMode mode) {
  return mode == ResourceMode::kData ? "A data" : mode == ResourceMode::kManaged ? "A managed" : "An ephemeral";
}

// Returns the prefix of an address.
constexpr const char* mode_prefix(ResourceMode mode) {
  return mode == ResourceMode::kData ? "data." : mode == ResourceMode::kManaged ? "" : "ephemeral.";
}

// Returns the mode for a block type, or for the first word of an address.
constexpr ResourceMode mode_of(std::string_view word) {
  return word == "data" ? ResourceMode::kData : word == "ephemeral" ? ResourceMode::kEphemeral : ResourceMode::kManaged;
}

}  // namespace terrace::lang
