#include "modules/query.h"

#include <algorithm>
#include <string_view>

#include "base/encoding.h"

namespace terrace::modules {

std::string take_parameter(std::string& url, const std::string& name) {
  const std::size_t question = url.find('?');
  if (question == std::string::npos) return {};
  std::string rest, value;
  std::string_view query = std::string_view(url).substr(question + 1);
  while (!query.empty()) {
    const std::size_t end = std::min(query.find('&'), query.size());
    const std::string_view each = query.substr(0, end);
    query.remove_prefix(std::min(end + 1, query.size()));
    if (each.starts_with(name + "=")) {
      if (value.empty()) value = each.substr(name.size() + 1);
    } else {
      rest += (rest.empty() ? "?" : "&") + std::string(each);
    }
  }
  url = url.substr(0, question) + rest;
  return percent_decode(value);
}

}  // namespace terrace::modules
