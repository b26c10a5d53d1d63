#include "hcl/source.h"

#include <fmt/format.h>

#include "diag/utf8.h"

namespace terrace::hcl {

bool is_readable(const SourceFile& source, Diagnostics& diagnostics) {
  if (source.text.size() > kMaxSourceBytes) {
    diagnostics.error("File too large", fmt::format("{} has {} bytes, and the limit is {} MiB.", source.path,
                                                    source.text.size(), kMaxSourceBytes >> 20));
    return false;
  }
  const std::size_t bad = find_bad_utf8(source.text);
  if (bad == std::string::npos) return true;
  const SourceRange range{&source, static_cast<uint32_t>(bad), static_cast<uint32_t>(bad + 1)};
  diagnostics.error("Invalid character encoding",
                    "All input files must be UTF-8 encoded. Ensure that UTF-8 encoding is selected in your editor.",
                    range);
  return false;
}

bool has_usable_line_ends(const SourceFile& source, Diagnostics& diagnostics) {
  const std::size_t first = source.text.find('\r');
  if (first == std::string::npos || source.text.find('\n') < source.text.size() - 1 || first + 2 >= source.text.size())
    return true;
  diagnostics.error(
      "Unsupported line ends",
      fmt::format("The lines of {} end with CR alone. Save the file with LF or CRLF line ends.", source.path));
  return false;
}

}  // namespace terrace::hcl
