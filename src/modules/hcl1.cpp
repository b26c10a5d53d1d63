#include "modules/hcl1.h"

#include <algorithm>
#include <cctype>
#include <ranges>

#include <fmt/format.h>

#include "base/json_fields.h"
#include "base/text.h"
#include "base/try.h"

namespace terrace::modules {

namespace {

constexpr int kMaxSettingDepth = 32;

// JSON is nearly a subset: it has braces around the file, and a colon for the equals sign.
class Hcl1Parser {
 public:
  Hcl1Parser(std::string_view text, const std::string& path) : rest_(text), path_(path) {}

  Result<Setting, std::string> file() {
    Setting root{"", path_, "", {}};
    const bool is_json = take('{');
    TRY(members(root, is_json, 0));
    skip_space();
    if (!rest_.empty()) return expected("the end of the file");
    return root;
  }

 private:
  std::string place() const { return fmt::format("{} line {}", path_, line_); }
  Failure<std::string> expected(std::string_view what) const { return {fmt::format("{}: expected {}", place(), what)}; }

  std::string_view advance(std::size_t count) {
    const std::string_view taken = rest_.substr(0, count);
    line_ += static_cast<std::size_t>(std::ranges::count(taken, '\n'));
    rest_.remove_prefix(taken.size());
    return taken;
  }

  void skip_space() {
    while (true) {
      advance(rest_.find_first_not_of(" \t\r\n"));
      if (rest_.starts_with('#') || rest_.starts_with("//")) {
        advance(rest_.find_first_of("\r\n"));
      } else if (rest_.starts_with("/*") && rest_.find("*/", 2) != std::string_view::npos) {
        advance(rest_.find("*/", 2) + 2);
      } else {
        return;
      }
    }
  }

  bool is_next(char mark) {
    skip_space();
    return rest_.starts_with(mark);
  }
  bool take(char mark) { return is_next(mark) && !advance(1).empty(); }

  Result<std::string, std::string> quoted() {
    std::size_t end = 1;
    while (end < rest_.size() && rest_[end] != '"' && rest_[end] != '\n') end += rest_[end] == '\\' ? 2U : 1U;
    std::string literal;
    for (const char c : rest_.substr(0, end + 1)) literal += c == '\t' ? "\\t" : std::string(1, c);
    const nlohmann::json text = checked_json(literal);
    if (!text.is_string()) return expected("a closing quote, after valid escapes");
    advance(end + 1);
    return text.get<std::string>();
  }

  Result<std::string, std::string> heredoc() {
    std::string_view marker = trim(advance(rest_.find('\n')).substr(2));
    if (marker.starts_with('-')) marker.remove_prefix(1);
    std::string text;
    while (!advance(1).empty()) {
      const std::string_view line = advance(rest_.find('\n'));
      if (trim(line) == marker) return text;
      text.append(line).append("\n");
    }
    return expected(marker);
  }

  Result<std::string, std::string> word(std::string_view what) {
    if (is_next('"')) return quoted();
    const auto end = std::ranges::find_if_not(rest_, [](char c) {
      return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_' || c == '-' || c == '.';
    });
    if (end == rest_.begin()) return expected(what);
    return std::string(advance(static_cast<std::size_t>(end - rest_.begin())));
  }

  Status<std::string> members(Setting& parent, bool has_braces, int depth) {
    while (has_braces ? !take('}') : (skip_space(), !rest_.empty())) {
      TRY(member(parent, depth + 1));
      take(',');
    }
    return {};
  }

  Status<std::string> member(Setting& parent, int depth) {
    Setting setting{"", place(), "", {}};
    setting.name = TRY(word("a name"));
    if (take('=') || take(':') || is_next('{')) return value(parent, std::move(setting), depth);
    if (depth > kMaxSettingDepth || rest_.empty()) return expected("= or {");
    TRY(member(setting, depth + 1));
    parent.children.push_back(std::move(setting));
    return {};
  }

  Status<std::string> value(Setting& parent, Setting setting, int depth) {
    if (depth > kMaxSettingDepth) return expected("less nesting");
    if (take('{')) {
      TRY(members(setting, true, depth));
    } else if (take('[')) {
      const bool has_objects = is_next('{');
      while (!take(']')) {
        TRY(value(has_objects ? parent : setting, {has_objects ? setting.name : "", place(), "", {}}, depth + 1));
        if (!take(',') && !is_next(']')) return expected(", or ]");
      }
      if (has_objects) return {};
    } else {
      setting.text = TRY(rest_.starts_with("<<") ? heredoc() : word("a value"));
    }
    parent.children.push_back(std::move(setting));
    return {};
  }

  std::string_view rest_;
  const std::string& path_;
  std::size_t line_ = 1;
};

}  // namespace

const Setting& Setting::operator[](std::string_view wanted) const {
  static const Setting kNone;
  for (const Setting& child : std::views::reverse(children)) {
    if (child.name == wanted) return child;
  }
  return kNone;
}

std::vector<std::string> Setting::texts() const {
  std::vector<std::string> found;
  found.reserve(children.size());
  for (const Setting& child : children) found.push_back(child.text);
  return found;
}

Result<Setting, std::string> parse_hcl1(std::string_view text, const std::string& path) {
  return Hcl1Parser(text, path).file();
}

}  // namespace terrace::modules
