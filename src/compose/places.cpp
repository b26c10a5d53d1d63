#include "compose/places.h"

#include <ranges>

#include <fmt/format.h>

namespace terrace::compose {

namespace {

constexpr size_t kMaxLinesOfKey = 200;  // each warning searches them

}  // namespace

void Places::add(const std::string& file, const std::vector<SettingLine>& lines) {
  for (const SettingLine& each : lines) {
    std::vector<Line>& known = lines_[{each.service, each.key}];
    if (known.size() < kMaxLinesOfKey) known.push_back({each.text, fmt::format(" ({}:{})", file, each.line)});
  }
}

std::string Places::of(const std::string& service, const std::string& key, const std::string& text) const {
  const auto found = lines_.find({service, key});
  if (found == lines_.end()) return {};
  for (const Line& each : std::views::reverse(found->second)) {
    if (each.text.find(text) != std::string::npos) return each.place;
  }
  return found->second.front().place;
}

}  // namespace terrace::compose
