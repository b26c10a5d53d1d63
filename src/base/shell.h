// Quoting for /bin/sh.
#pragma once

#include <string>
#include <string_view>

namespace terrace {

// Returns `text` as one word, in single quotes.
std::string shell_word(std::string_view text);
// Returns `text` as one word, quoted only if the shell would otherwise change or split it.
std::string shell_argument(std::string_view text);

}  // namespace terrace
