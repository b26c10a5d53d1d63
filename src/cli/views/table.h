// Rows with aligned columns, as the commands that list things print them.
#pragma once

#include <string>
#include <vector>

#include "base/age.h"

namespace terrace::cli {

// The first row is the heading, in bold where `color`. Columns are two spaces apart; cells are plain text in UTF-8,
// made visible().
std::string table_text(std::vector<std::vector<std::string>> rows, bool color);

}  // namespace terrace::cli
