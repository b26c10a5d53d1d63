// Small jobs on text that any layer may need.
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
// `text` without blanks at both ends.
std::string_view trim(std::string_view text);

// The parts between separators, empty ones too: there is always one more than there are separators.
std::vector<std::string> split(std::string_view text, char at);
std::string joined(const std::vector<std::string>& words, std::string_view separator = ", ");

// How many bytes must be inserted, removed or replaced to make one text of the other (Levenshtein).
std::size_t edit_distance(std::string_view a, std::string_view b);

// One after the other, with one allocation: for text that is made for each of many objects.
std::string concatenated(std::initializer_list<std::string_view> parts);

}  // namespace terrace
