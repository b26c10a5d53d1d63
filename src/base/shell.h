// Quoting for /bin/sh.
#pragma once

#include <string>
#include <string_view>

namespace terrace {

// Returns `text` as one word, in single quotes.
std::string shell_word(std::string_view text);

}  // namespace terrace
