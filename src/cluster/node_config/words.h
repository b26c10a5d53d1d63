// Lists of names, written as one string with spaces between them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace terrace::cluster::node_config {

// Splits at runs of whitespace.
std::vector<std::string> words_of(std::string_view text);
bool is_one_of(std::string_view word, std::string_view words);
// Returns the name of `known` that `given` is probably a misspelling of, or an empty string.
std::string near_miss(std::string_view given, const std::vector<std::string>& known);
// Returns "Write NAME." for a near miss, and else `otherwise`.
std::string spelling_advice(std::string_view given, const std::vector<std::string>& known, std::string otherwise);
// Returns whether all of `text` matches a regular expression of RE2.
bool matches(const std::string& text, const std::string& pattern);

}  // namespace terrace::cluster::node_config
