#include "base/shell.h"

namespace terrace {

std::string shell_word(std::string_view text) {
  std::string quoted = "'";
  for (const char c : text) quoted += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return quoted + "'";
}

std::string shell_argument(std::string_view text) {
  constexpr std::string_view kPlain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_./:@+,";
  return !text.empty() && text.find_first_not_of(kPlain) == std::string_view::npos ? std::string(text)
                                                                                   : shell_word(text);
}

}  // namespace terrace
