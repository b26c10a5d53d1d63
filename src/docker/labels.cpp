#include "docker/labels.h"

#include <charconv>

namespace terrace::inline docker {

std::string label_text(const Labels& labels, const std::string& name) {
  const auto found = labels.find(name);
  return found == labels.end() ? std::string() : found->second;
}

uint64_t label_number(const Labels& labels, const std::string& name) {
  const std::string text = label_text(labels, name);
  uint64_t number = 0;
  const auto [end, fault] = std::from_chars(text.data(), text.data() + text.size(), number);
  return fault == std::errc() && end == text.data() + text.size() ? number : 0;
}

}  // namespace terrace::inline docker
