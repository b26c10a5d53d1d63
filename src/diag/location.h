// Source locations: lines, columns and their text in messages. They are computed on demand, because few ranges are ever
// shown.
#pragma once

#include <cstdint>
#include <string>

#include "diag/diagnostic.h"

namespace terrace {

// Both start at 1. Columns count grapheme clusters.
struct SourcePosition {
  uint32_t line = 1;
  uint32_t column = 1;
};

SourcePosition position_of(const SourceFile& file, uint32_t byte);
// Returns line 1, column 1 for a range without a file.
SourcePosition start_position(const SourceRange& range);
SourcePosition end_position(const SourceRange& range);

// Returns "main.tf:3", or an empty string for a range without a file.
std::string file_and_line(const SourceRange& range);
// Returns "main.tf:3,1-9" ("main.tf:3,1-5,2" across lines), or an empty string for a range without a file.
std::string file_and_range(const SourceRange& range);

}  // namespace terrace
