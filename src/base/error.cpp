#include "base/error.h"

#include <cctype>

namespace terrace {

Error action_failed(const std::string& action, const Error& cause) {
  if (cause.code == Error::kInterrupted || cause.code == Error::kShown) return cause;
  std::string detail = cause.message;
  // A key or a path keeps its spelling.
  const bool starts_with_path = detail.find_first_of("/.") < detail.find(' ');
  if (!detail.empty() && !starts_with_path)
    detail[0] = static_cast<char>(std::toupper(static_cast<unsigned char>(detail[0])));
  if (!detail.ends_with('.')) detail += '.';
  if (!cause.detail.empty()) detail += "\n\n" + cause.detail;
  return {cause.code, action + " failed", std::move(detail)};
}

}  // namespace terrace
