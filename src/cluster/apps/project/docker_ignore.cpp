#include "cluster/apps/project/docker_ignore.h"

#include <algorithm>

#include <re2/re2.h>

#include "base/file_system.h"
#include "base/text.h"

namespace terrace::cluster {

namespace {

constexpr const char* kWildcards = "*?[\\";

RE2::Options pattern_options() {
  RE2::Options options(RE2::Latin1);
  options.set_log_errors(false);
  options.set_dot_nl(true);
  return options;
}

// A pattern matches a path, and all that is below it.
std::string expression_of(std::string_view pattern) {
  std::string expression;
  bool is_in_class = false;
  for (size_t at = 0; at < pattern.size(); ++at) {
    const char c = pattern[at];
    if (pattern.substr(at).starts_with("**")) {
      const bool has_slash = pattern.substr(at).starts_with("**/");
      const bool is_suffix = at == 0 && !has_slash && pattern.find_first_of(kWildcards, 2) == std::string_view::npos;
      at += has_slash ? 2 : 1;
      expression += is_suffix || at + 1 == pattern.size() ? ".*" : "(.*/)?";
    } else if (c == '*' || c == '?') {
      expression += c == '*' ? "[^/]*" : "[^/]";
    } else if (c == '[' || c == ']' || (is_in_class && (c == '^' || c == '-'))) {
      is_in_class = c != ']';
      expression += c;
    } else {
      if (c == '\\' && at + 1 < pattern.size()) ++at;
      expression += RE2::QuoteMeta(std::string(1, pattern[at]));
    }
  }
  return expression + "(/.*)?";
}

}  // namespace

DockerIgnore::DockerIgnore(std::string text) : patterns_(pattern_options(), RE2::ANCHOR_BOTH) {
  if (text.starts_with("\xEF\xBB\xBF")) text.erase(0, 3);
  for (const std::string& line : split(text, '\n')) {
    std::string_view written = trim(line);
    const bool is_exception = written.starts_with('!');
    if (is_exception) written = trim(written.substr(1));
    if (line.starts_with('#') || written.empty()) continue;
    std::string pattern = clean_path(written);
    if (pattern.size() > 1 && pattern.starts_with('/')) pattern.erase(0, 1);
    if (patterns_.Add(expression_of(pattern), nullptr) < 0) continue;
    is_exception_.push_back(is_exception);
    if (is_exception) exception_starts_.push_back(pattern.substr(0, pattern.find_first_of(kWildcards)));
  }
  is_compiled_ = !is_exception_.empty() && patterns_.Compile();
}

// The last line that matches decides.
bool DockerIgnore::excludes(const std::string& path) const {
  std::vector<int> matches;
  return is_compiled_ && patterns_.Match(path, &matches) && !is_exception_.at(std::ranges::max(matches));
}

bool DockerIgnore::excludes_all_below(const std::string& folder) const {
  const std::string below = folder + "/";
  return excludes(folder) && std::ranges::none_of(exception_starts_, [&](const std::string& start) {
           return start.starts_with(below) || below.starts_with(start);
         });
}

}  // namespace terrace::cluster
