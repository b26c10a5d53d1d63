#include "diag/location.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>

#include "diag/graphemes.h"

namespace terrace {

SourcePosition position_of(const SourceFile& file, uint32_t byte) {
  const std::string_view text = file.text;
  std::vector<uint32_t>& starts = file.line_starts;
  if (starts.empty()) {
    starts.push_back(text.starts_with("\xef\xbb\xbf") ? 3 : 0);  // a byte order mark takes no column
    for (size_t at = text.find('\n'); at != std::string_view::npos; at = text.find('\n', at + 1))
      starts.push_back(static_cast<uint32_t>(at + 1));
  }
  if (byte < starts[0]) return {};
  const auto next = std::upper_bound(starts.begin(), starts.end(), byte);
  const uint32_t start = *(next - 1);
  return {static_cast<uint32_t>(next - starts.begin()),
          static_cast<uint32_t>(1 + grapheme_count(text.substr(start, byte - start)))};
}

SourcePosition start_position(const SourceRange& range) {
  return range.valid() ? position_of(*range.file, range.start) : SourcePosition();
}

SourcePosition end_position(const SourceRange& range) {
  return range.valid() ? position_of(*range.file, range.end) : SourcePosition();
}

std::string file_and_line(const SourceRange& range) {
  return range.valid() ? fmt::format("{}:{}", range.file->path, start_position(range).line) : std::string();
}

std::string file_and_range(const SourceRange& range) {
  if (!range.valid()) return {};
  const SourcePosition start = start_position(range);
  const SourcePosition end = end_position(range);
  const std::string end_line = end.line == start.line ? "" : fmt::format("{},", end.line);
  return fmt::format("{}:{},{}-{}{}", range.file->path, start.line, start.column, end_line, end.column);
}

}  // namespace terrace
