#include "support/fuzz.h"

#include <sys/resource.h>

#include <chrono>
#include <fstream>
#include <random>
#include <sstream>

#include <fmt/format.h>

namespace terrace::test {

namespace {

using SteadyClock = std::chrono::steady_clock;

constexpr int kTexts = 1500;  // if no duration is set
constexpr rlim_t kMemory = 512 << 20;
constexpr std::size_t kDeep = 100'000;

// clang-format off
const std::vector<std::string> kPieces = {
    "${", "%{", "}", "{", "[", "]", "(", ")", "\"", "\\", "\\u", "\\ud800", "\n", "\r\n", "\t", " ", "<<-E\n",
    "\nE\n", "...", "=>", "::", "?", ":", "-", "- ", "~", "*", "&a", "*a", "<<: ", "!!int ", "|2-\n", "'", "#",
    "/*", "*/", "//", "null", "true", "1e999", "-1", "0x", ".", ",", "=", "\xff", "\xc3", "\xe2\x80\xa8",
    "\xf0\x9f\x98\x80", "for x in ", "if ", "endif", "\xef\xbb\xbf", "<a/>", "&#0;", "&x;", "]]>", "<![CDATA[", "<!--",
    std::string(1, '\0'), "\xff\xff\xff\xff",
};
const std::vector<std::string> kValues = {
    "null", "-1", "0", "1.5", "1e999", "4000000000", "99999999999999999999", "true", "\"\"", "\"x\"", "\"\\ud800\"",
    "[]", "{}", "[null]", "[[]]", "{\"a\":null}", "",
};
// clang-format on

double setting(const char* name, double otherwise) {
  const char* text = std::getenv(name);
  return text == nullptr ? otherwise : std::atof(text);
}

// Returns the end of the JSON, YAML or XML value that begins at `start`.
std::size_t end_of_value(const std::string& text, std::size_t start) {
  int depth = 0;
  bool is_quoted = false;
  for (std::size_t at = start; at < text.size(); ++at) {
    const char c = text[at];
    if (c == '"' && text[at - 1] != '\\') is_quoted = !is_quoted;
    if (is_quoted) continue;
    if (depth == 0 && std::string_view(",}]<\n").find(c) != std::string_view::npos) return at;
    depth += (c == '[' || c == '{') - (c == ']' || c == '}');
  }
  return text.size();
}

class Texts {
 public:
  explicit Texts(const std::vector<std::string>& good)
      : good_(good), random_(static_cast<uint64_t>(setting("TERRACE_FUZZ_SEED", 1))) {}

  std::string next() {
    std::string text = any(good_);
    // Most byte mutations cause a syntax error. Replacing whole values reaches the code behind the parser.
    const bool values_only = below(2) == 0;
    for (std::size_t changes = 1 + below(values_only ? 2 : 5); changes > 0; --changes) {
      if (!values_only || !change_value(text)) change_bytes(text);
    }
    return text;
  }

 private:
  std::size_t below(std::size_t limit) { return limit == 0 ? 0 : random_() % limit; }
  const std::string& any(const std::vector<std::string>& from) { return from[below(from.size())]; }

  bool change_value(std::string& text) {
    const std::size_t before = text.find_first_of(":>=[", below(text.size()));
    if (before == std::string::npos) return false;
    const std::size_t start = std::min(text.find_first_not_of(' ', before + 1), text.size());
    const std::string value = below(200) == 0 ? std::string(kDeep, '[') + std::string(kDeep, ']') : any(kValues);
    text.replace(start, end_of_value(text, start) - start, value);
    return true;
  }

  void change_bytes(std::string& text) {
    const std::size_t at = below(text.size() + 1);
    switch (below(6)) {
      case 0:
        text.erase(at, below(12));
        break;
      case 1:
        text.insert(at, any(kPieces));
        break;
      case 2:
        text.insert(at, text.substr(below(text.size() + 1), below(40)));
        break;
      case 3:
        if (at < text.size()) text[at] = static_cast<char>(random_());
        break;
      case 4:
        text.resize(at);
        break;
      default:
        for (std::size_t times = below(30); times > 0; --times) text.insert(at, any(kPieces));
    }
  }

  const std::vector<std::string>& good_;
  std::mt19937_64 random_;
};

class MemoryLimit {
 public:
  MemoryLimit() {
    getrlimit(RLIMIT_DATA, &before_);
#ifndef __SANITIZE_ADDRESS__  // which reserves terabytes
    const rlimit limit{std::min(kMemory, before_.rlim_cur), before_.rlim_max};
    setrlimit(RLIMIT_DATA, &limit);
#endif
  }
  ~MemoryLimit() {
    setrlimit(RLIMIT_DATA, &before_);
  }

 private:
  rlimit before_{};
};

std::string problem_with(const std::string& text, const FuzzTarget& read) {
  const auto start = SteadyClock::now();
  try {
    const std::string problem = read(text);
    return SteadyClock::now() - start > std::chrono::seconds(10) ? "takes more than ten seconds" : problem;
  } catch (const std::exception& error) {
    return fmt::format("throws {}", error.what());
  }
}

}  // namespace

std::string fuzz(const std::vector<std::string>& good, const FuzzTarget& read) {
  if (good.empty()) return "there are no good texts";
  const MemoryLimit limit;
  Texts texts(good);
  const double seconds = setting("TERRACE_FUZZ_SECONDS", 0);
  const auto end = SteadyClock::now() + std::chrono::duration<double>(seconds);
  for (int count = 0; seconds > 0 ? SteadyClock::now() < end : count < kTexts; ++count) {
    const std::string text = texts.next();
    if (const std::string problem = problem_with(text, read); !problem.empty())
      return fmt::format("text {} {}\nThe text: {}", count, problem.substr(0, 4000), text.substr(0, 4000));
  }
  return "";
}

std::vector<std::string> samples(const std::string& path, const std::string& mark) {
  std::stringstream text;
  text << std::ifstream(path).rdbuf();
  std::vector<std::string> parts;
  const std::string all = text.str();
  for (std::size_t at = 0; at < all.size();) {
    const std::size_t end = mark.empty() ? all.size() : std::min(all.find(mark, at), all.size());
    parts.push_back(all.substr(at, end - at));
    at = end + mark.size();
  }
  return parts;
}

}  // namespace terrace::test
