// A three-way merge of texts by lines, as in git.
#pragma once

#include <string>
#include <string_view>

namespace terrace::cluster {

struct MergedText {
  std::string text;
  int conflicts = 0;  // hunks that both sides changed differently
};

enum class OnConflict { kMark, kKeepOwn };

// Merges `own` and `incoming`, which are both edits of `base`. A conflict gets git's markers with the given names, or
// keeps the lines of `own`. The result has the line endings of `own`.
MergedText merge_texts(std::string_view base, std::string_view own, std::string_view incoming, OnConflict on_conflict,
                       const std::string& own_name, const std::string& incoming_name);

// Returns whether a text has unresolved conflict markers.
bool has_conflict_marks(std::string_view text);

}  // namespace terrace::cluster
