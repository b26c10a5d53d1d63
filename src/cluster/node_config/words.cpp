#include "cluster/node_config/words.h"

#include <algorithm>

#include "base/patterns.h"
#include "base/text.h"

namespace terrace::cluster::node_config {

std::vector<std::string> words_of(std::string_view text) {
  constexpr std::string_view kSpace = " \t\r\n";
  std::vector<std::string> words;
  for (size_t start = text.find_first_not_of(kSpace); start != std::string_view::npos;) {
    const size_t end = text.find_first_of(kSpace, start);
    words.emplace_back(text.substr(start, end - start));
    start = text.find_first_not_of(kSpace, end);
  }
  return words;
}

bool is_one_of(std::string_view word, std::string_view words) {
  if (word.empty() || word.find(' ') != std::string_view::npos) return false;
  return concatenated({" ", words, " "}).find(concatenated({" ", word, " "})) != std::string::npos;
}

std::string near_miss(std::string_view given, const std::vector<std::string>& known) {
  if (std::ranges::count(known, given) > 0) return {};
  std::string nearest;
  size_t least = 3;
  for (const std::string& name : known) {
    const size_t distance = edit_distance(ascii_lower(given), ascii_lower(name));
    if (distance < least) {
      least = distance;
      nearest = name;
    }
  }
  return nearest;
}

std::string spelling_advice(std::string_view given, const std::vector<std::string>& known, std::string otherwise) {
  const std::string nearest = near_miss(given, known);
  return nearest.empty() ? std::move(otherwise) : "Write " + nearest + ".";
}

bool matches(const std::string& text, const std::string& pattern) {
  return RE2::FullMatch(text, *compiled_pattern(pattern));
}

}  // namespace terrace::cluster::node_config
