// One result of a check of the account or its domains.
#pragma once

#include <cstdint>
#include <string>

namespace terrace::cluster {

struct Finding {
  enum class Level : uint8_t { kOk, kWarning, kError };
  Level level = Level::kOk;
  std::string name;       // "quota"
  std::string text;       // the observation
  std::string fix;        // the advice; empty if no action is needed
  bool is_final = false;  // each further check would fail for the same cause
};

}  // namespace terrace::cluster
