// UTF-8 validation. Every file and value of the language is UTF-8.
#pragma once

#include <string>
#include <string_view>

namespace terrace {

// Returns the offset of the first invalid character, or npos.
std::size_t find_bad_utf8(std::string_view text);

// Replaces each byte that is not part of a valid character with U+FFFD.
std::string as_utf8(std::string_view text);

}  // namespace terrace
