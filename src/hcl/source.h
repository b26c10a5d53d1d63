// Checks on every file, template and expression before it is scanned.
#pragma once

#include "diag/diagnostic.h"

namespace terrace::hcl {

constexpr std::size_t kMaxSourceBytes = std::size_t{16} << 20;

// Adds an error and returns false if the text is not UTF-8 or is longer than kMaxSourceBytes.
bool is_readable(const SourceFile& source, Diagnostics& diagnostics);

// Rejects lines that end with a carriage return alone: the first comment would hide the rest of the file.
bool has_usable_line_ends(const SourceFile& source, Diagnostics& diagnostics);

}  // namespace terrace::hcl
