// Tables with aligned columns, for the commands that list things.
#pragma once

#include <string>
#include <vector>

#include "base/age.h"

namespace terrace::cli {

// Formats a table. The first row is the heading, in bold if `color` is set. Columns are two spaces apart. Cells are
// plain UTF-8 text, escaped with visible().
std::string table_text(std::vector<std::vector<std::string>> rows, bool color);

}  // namespace terrace::cli
