// String helpers.
#pragma once

#include <cstddef>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

namespace terrace {

std::string ascii_lower(std::string_view text);
std::string ascii_upper(std::string_view text);
bool equal_ignoring_case(std::string_view a, std::string_view b);
// Removes whitespace from both ends.
std::string_view trim(std::string_view text);

// Splits at every separator and keeps empty parts.
std::vector<std::string> split(std::string_view text, char at);
// Returns whether `word` is one of `words`, which spaces separate.
bool has_word(std::string_view words, std::string_view word);
std::string joined(const std::vector<std::string>& words, std::string_view separator = ", ");

// Returns the Levenshtein distance, in bytes.
std::size_t edit_distance(std::string_view a, std::string_view b);

// Concatenates with a single allocation, for hot paths.
std::string concatenated(std::initializer_list<std::string_view> parts);

}  // namespace terrace
