#include "cluster/directory/text_merge.h"

#include <map>
#include <vector>

#include <fmt/format.h>

#include "base/common_parts.h"

namespace terrace::cluster {

namespace {

using Lines = std::vector<std::string_view>;

// Splits a text into lines that keep their line breaks. The last line may have none.
Lines lines_of(std::string_view text) {
  Lines lines;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find('\n'), text.size() - 1) + 1;
    lines.push_back(text.substr(0, end));
    text.remove_prefix(end);
  }
  return lines;
}

// Maps the index of each common line in `base` to its index in `other`.
std::map<std::size_t, std::size_t> places_in(const Lines& other, const Lines& base) {
  std::map<std::size_t, std::size_t> places;
  for (const auto& [before, after] :
       common_parts(base.size(), other.size(), [&](size_t i, size_t j) { return base[i] == other[j]; }))
    places.emplace(before, after);
  return places;
}

std::string lines_text(const Lines& lines, std::size_t from, std::size_t to) {
  std::string text;
  for (std::size_t i = from; i < to; ++i) text += lines[i];
  return text;
}

std::string with_line_break(std::string text) {
  if (!text.empty() && text.back() != '\n') text += '\n';
  return text;
}

void replace_all(std::string& text, std::string_view from, std::string_view to) {
  for (std::size_t at = 0; (at = text.find(from, at)) != std::string::npos; at += to.size())
    text.replace(at, from.size(), to);
}

}  // namespace

MergedText merge_texts(std::string_view base, std::string_view own, std::string_view incoming, OnConflict on_conflict,
                       const std::string& own_name, const std::string& incoming_name) {
  std::string unix_own(own);
  const bool is_windows = own.find("\r\n") != std::string_view::npos;
  if (is_windows) replace_all(unix_own, "\r\n", "\n");
  const Lines from = lines_of(base), mine = lines_of(unix_own), theirs = lines_of(incoming);
  const std::map<std::size_t, std::size_t> in_mine = places_in(mine, from), in_theirs = places_in(theirs, from);
  MergedText merged;
  std::size_t at = 0, at_mine = 0, at_theirs = 0;
  // Merges one hunk: the lines between two that all three texts share.
  const auto take = [&](std::size_t end, std::size_t end_mine, std::size_t end_theirs) {
    const std::string before = lines_text(from, at, end), left = lines_text(mine, at_mine, end_mine),
                      right = lines_text(theirs, at_theirs, end_theirs);
    if (left == right || right == before) {
      merged.text += left;
    } else if (left == before) {
      merged.text += right;
    } else if (on_conflict == OnConflict::kKeepOwn) {
      merged.text += left;
      ++merged.conflicts;
    } else {
      merged.text = with_line_break(std::move(merged.text));
      merged.text += fmt::format("<<<<<<< {}\n{}=======\n{}>>>>>>> {}\n", own_name, with_line_break(left),
                                 with_line_break(right), incoming_name);
      ++merged.conflicts;
    }
  };
  for (const auto& [line, place] : in_mine) {
    const auto other = in_theirs.find(line);
    if (other == in_theirs.end()) continue;
    take(line, place, other->second);
    merged.text += from[line];
    at = line + 1;
    at_mine = place + 1;
    at_theirs = other->second + 1;
  }
  take(from.size(), mine.size(), theirs.size());
  if (is_windows) replace_all(merged.text, "\n", "\r\n");
  return merged;
}

bool has_conflict_marks(std::string_view text) {
  return text.starts_with("<<<<<<< ") || text.find("\n<<<<<<< ") != std::string_view::npos;
}

}  // namespace terrace::cluster
