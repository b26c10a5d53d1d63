#include "app/compat/variables.h"

#include <cctype>

#include <fmt/format.h>

#include "base/text.h"

namespace terrace::inline app {

namespace {

constexpr int kMaxDefaultDepth = 20;  // of nested defaults

bool is_name(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_';
}

size_t name_end(const std::string& text, size_t at) {
  if (at < text.size() && std::isdigit(static_cast<unsigned char>(text[at])) != 0) return at;
  while (at < text.size() && is_name(text[at])) ++at;
  return at;
}

// Returns the position of the brace that closes the one opened before `at`, or npos.
size_t closing(const std::string& text, size_t at) {
  for (int open = 1; at < text.size(); ++at) {
    if (text[at] == '{' && text[at - 1] == '$') ++open;
    if (text[at] == '}' && --open == 0) return at;
  }
  return std::string::npos;
}

Result<std::string> expand(const std::string& text, const Variables& variables, compose::Budget& budget, int depth);

// Evaluates the expression inside ${...}.
Result<std::string> value_of(const std::string& inner, const Variables& variables, compose::Budget& budget, int depth) {
  const size_t end = name_end(inner, 0);
  const std::string name = inner.substr(0, end);
  std::string rest = inner.substr(end);
  const bool counts_empty = rest.starts_with(':');  // an empty value counts as unset
  if (counts_empty) rest.erase(0, 1);
  const char how = rest.empty() ? '\0' : rest[0];
  const bool is_known_form = how == '-' || how == '+' || how == '?' || (how == '\0' && !counts_empty);
  if (name.empty() || !is_known_form) return Failure{fmt::format("a valid name in ${{{}}}", name)};
  const auto found = variables.find(name);
  const bool has_value = found != variables.end() && !(counts_empty && found->second.empty());
  if (how == '+' && !has_value) return std::string();
  if (how == '+') return expand(rest.substr(1), variables, budget, depth + 1);
  if (has_value) return found->second;
  if (how == '-') return expand(rest.substr(1), variables, budget, depth + 1);
  if (how == '?' && rest.size() > 1) return Failure{fmt::format("${{{}}}: {}", name, rest.substr(1))};
  return Failure{fmt::format("${{{}}}", name)};
}

Result<std::string> expand(const std::string& text, const Variables& variables, compose::Budget& budget, int depth) {
  if (depth > kMaxDefaultDepth) return Failure{"fewer nested defaults"};
  std::string result;
  size_t at = 0;
  while (at < text.size()) {
    const size_t dollar = std::min(text.find('$', at), text.size());
    result.append(text, at, dollar - at);
    if (dollar == text.size()) break;
    at = dollar + 1;
    if (at < text.size() && text[at] == '$') {
      result += '$';
      ++at;
      continue;
    }
    std::string inner;
    if (at < text.size() && text[at] == '{') {
      const size_t end = closing(text, at + 1);
      if (end == std::string::npos) return Failure{"a closing brace after ${"};
      inner = text.substr(at + 1, end - at - 1);
      at = end + 1;
    } else {
      const size_t end = name_end(text, at);
      if (end == at) return Failure{"$$ in place of a single $"};
      inner = text.substr(at, end - at);
      at = end;
    }
    const Result<std::string> value = value_of(inner, variables, budget, depth);
    if (!value.ok()) return value;
    budget.spend(value->size());
    result += *value;
  }
  return result;
}

// Returns the quoted text at the start of `line`, or nullopt if the quote is not closed.
std::optional<std::string> between_quotes(const std::string& line) {
  const char quote = line[0];
  std::string text;
  for (size_t at = 1; at < line.size(); ++at) {
    if (line[at] == quote) return text;
    if (quote == '"' && line[at] == '\\' && at + 1 < line.size()) {
      const char next = line[++at];
      text += next == 'n' ? '\n' : next == 't' ? '\t' : next == 'r' ? '\r' : next;
    } else {
      text += line[at];
    }
  }
  return std::nullopt;
}

}  // namespace

Result<std::string> with_variables(const std::string& text, const Variables& variables, compose::Budget& budget) {
  return expand(text, variables, budget, 0);
}

Result<Variables> read_env_file(const std::string& text, const Variables& known, compose::Budget& budget) {
  budget.spend(text.size());
  for (const auto& [name, value] : known) budget.spend(name.size() + value.size());
  Variables all = known;
  Variables found;
  size_t at = text.starts_with("\xEF\xBB\xBF") ? 3 : 0;
  for (int number = 1; at < text.size(); ++number) {
    const size_t end = std::min(text.find('\n', at), text.size());
    std::string line(trim(std::string_view(text).substr(at, end - at)));
    at = end + 1;
    if (line.empty() || line[0] == '#') continue;
    if (line.starts_with("export ")) line = std::string(trim(line.substr(7)));
    const size_t equals = line.find('=');
    const std::string name(trim(line.substr(0, equals)));
    if (name.empty() || name.find_first_of(" \t'\"") != std::string::npos)
      return Failure{fmt::format("line {} is not NAME=VALUE", number)};
    if (equals == std::string::npos) {  // inherits a known variable
      if (all.contains(name)) budget.spend((found[name] = all[name]).size());
      continue;
    }
    std::string value(trim(line.substr(equals + 1)));
    const bool is_literal = value.starts_with('\'');
    if (is_literal || value.starts_with('"')) {
      const std::optional<std::string> inner = between_quotes(value);
      if (!inner) return Failure{fmt::format("the quotes in line {} are not closed", number)};
      value = *inner;
    } else {
      const size_t comment = value.starts_with('#') ? 0 : value.find(" #");
      if (comment != std::string::npos) value = std::string(trim(value.substr(0, comment)));
    }
    if (!is_literal) {
      const Result<std::string> expanded = with_variables(value, all, budget);
      if (!expanded.ok()) return Failure{fmt::format("line {} needs {}", number, expanded.error().message)};
      value = *expanded;
    }
    all[name] = found[name] = value;
  }
  return found;
}

}  // namespace terrace::inline app
