// Parses .env and the files of env_file and label_file by Compose's rules.
#pragma once

#include <cstdint>
#include <string>

#include "compose/interpolation.h"
#include "compose/source.h"

namespace terrace::compose {

enum class EnvFormat : uint8_t {
  kCompose,  // with quotes, escapes, comments and variables
  kRaw,      // a value is the rest of its line
};

// Adds the variables of `text` to `into`. A value may use those of `outer`, and else those of `into`. A name without a
// value takes it from `outer`. The error names the line, and never shows a value.
Status<std::string> read_env_file(std::string text, EnvFormat format, const Lookup& outer, Variables& into,
                                  Budget& budget);

}  // namespace terrace::compose
