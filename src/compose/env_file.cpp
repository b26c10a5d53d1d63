#include "compose/env_file.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/encoding.h"

namespace terrace::compose {

namespace {

// What Compose skips around names and values. The last is the non-breaking space.
constexpr std::array<std::string_view, 7> kBlanks = {" ", "\t", "\r", "\v", "\f", "\xC2\x85", "\xC2\xA0"};

std::string_view without_leading_blanks(std::string_view text) {
  while (true) {
    const auto blank = std::find_if(kBlanks.begin(), kBlanks.end(), [&](auto each) { return text.starts_with(each); });
    if (blank == kBlanks.end()) return text;
    text.remove_prefix(blank->size());
  }
}

std::string_view without_trailing_blanks(std::string_view text) {
  while (true) {
    const auto blank = std::find_if(kBlanks.begin(), kBlanks.end(), [&](auto each) { return text.ends_with(each); });
    if (blank == kBlanks.end()) return text;
    text.remove_suffix(blank->size());
  }
}

// Appends the escape \0 with its digits, and returns their number. Three octal digits are a character.
size_t append_octal(std::string_view text, std::string& out) {
  const std::string digits(text.substr(0, text.substr(0, 3).find_first_not_of("0123456789")).substr(0, 3));
  if (digits.size() < 3 || digits[0] > '3' || digits.find_first_of("89") != std::string::npos) {
    out += '\\' + digits;
    return digits.size();
  }
  const int code = std::stoi(digits, nullptr, 8);
  if (code >= 0x80) out += static_cast<char>(0xC0 | (code >> 6));
  out += static_cast<char>(code < 0x80 ? code : 0x80 | (code & 0x3F));
  return digits.size();
}

// Resolves the escapes of a value in double quotes. A backslash that begins none stays.
std::string unescaped(std::string_view text) {
  constexpr std::string_view kLetters = "abfnrtv\"\\", kMeanings = "\a\b\f\n\r\t\v\"\\";
  std::string out;
  for (size_t at = 0; at < text.size(); ++at) {
    const char next = text[at] == '\\' && at + 1 < text.size() ? text[at + 1] : ' ';
    if (const size_t letter = kLetters.find(next); letter != std::string_view::npos) {
      out += kMeanings[letter];
      ++at;
    } else if (next == '$') {
      out += "$$";
      ++at;
    } else if (next == '0') {
      at += 1 + append_octal(text.substr(at + 2), out);
    } else {
      out += text[at];
    }
  }
  return out;
}

class EnvParser {
 public:
  EnvParser(std::string_view text, const Lookup& outer, Variables& into, Budget& budget)
      : rest_(text), outer_(outer), into_(into), budget_(budget) {}

  Status<std::string> parse(EnvFormat format) {
    while (!(rest_ = without_leading_blanks(rest_)).empty()) {
      if (rest_[0] == '\n' || rest_[0] == '#') {
        take_line();
        continue;
      }
      start_ = line_;
      Status<std::string> parsed = format == EnvFormat::kRaw ? parse_raw_entry() : parse_entry();
      if (!parsed.ok()) return parsed;
    }
    return {};
  }

 private:
  Failure<std::string> failure(std::string_view what) const { return {fmt::format("line {} {}", start_, what)}; }

  std::string_view take_line() {
    const std::string_view line = rest_.substr(0, rest_.find('\n'));
    rest_.remove_prefix(std::min(line.size() + 1, rest_.size()));
    ++line_;
    return line;
  }

  // Takes the text between the quote at the start and its partner, which may be in a later line.
  std::optional<std::string> take_quoted() {
    const char quote = rest_[0];
    std::string text;
    for (size_t at = 1; at < rest_.size(); ++at) {
      if (rest_[at] == quote) {
        rest_.remove_prefix(at + 1);
        return text;
      }
      const bool is_escape = rest_[at] == '\\' && at + 1 < rest_.size();
      if (is_escape && rest_[++at] != quote) text += '\\';
      if (rest_[at] == '\n') ++line_;
      text += rest_[at];
    }
    return std::nullopt;
  }

  Status<std::string> parse_entry() {
    static const RE2 kVariableName(R"([\pL\pN_.\[\]-]+)");
    if (rest_.starts_with("export ") || rest_.starts_with("export\t")) rest_ = without_leading_blanks(rest_.substr(6));
    const size_t end = std::min(rest_.find_first_of("=:\n"), rest_.size());
    const std::string name(without_trailing_blanks(rest_.substr(0, end)));
    if (!RE2::FullMatch(name, kVariableName)) return failure("is not NAME=VALUE");
    rest_.remove_prefix(end);
    if (rest_.empty() || rest_[0] == '\n') return inherit(name);
    rest_ = without_leading_blanks(rest_.substr(1));
    const char quote = rest_.starts_with('"') || rest_.starts_with('\'') ? rest_[0] : '\0';
    std::optional<std::string> value;
    if (quote != '\0') {
      value = take_quoted();
    } else {
      const std::string_view line = take_line();
      value = without_trailing_blanks(line.substr(0, line.find(" #")));
    }
    if (!value) return failure("has a quote that is not closed");
    if (to_utf8(*value) != *value) return not_utf8();
    if (quote == '\'') return set(name, std::move(*value));
    Result<std::string, std::string> expanded =
        interpolate(quote == '"' ? unescaped(*value) : *value, lookup_, budget_);
    return expanded.ok() ? set(name, std::move(*expanded)) : failure("needs " + expanded.error());
  }

  Status<std::string> parse_raw_entry() {
    std::string line(take_line());
    if (line.ends_with('\r')) line.pop_back();
    if (to_utf8(line) != line) return not_utf8();
    const size_t equals = line.find('=');
    const std::string name = line.substr(0, equals);
    if (name.empty() || name.find_first_of(" \t") != std::string::npos) return failure("is not NAME=VALUE");
    return equals == std::string::npos ? inherit(name) : set(name, line.substr(equals + 1));
  }

  Failure<std::string> not_utf8() const { return failure("is not in UTF-8. Save the file with that encoding"); }

  Status<std::string> inherit(const std::string& name) {
    const std::string* value = outer_(name);
    return value == nullptr ? Status<std::string>() : set(name, *value);
  }

  Status<std::string> set(const std::string& name, std::string value) {
    budget_.spend(Budget::kValueBytes + value.size());
    into_[name] = std::move(value);
    return {};
  }

  std::string_view rest_;
  const Lookup& outer_;
  Variables& into_;
  Budget& budget_;
  int line_ = 1;
  int start_ = 1;  // the line in which the current entry begins
  const Lookup lookup_ = [this](const std::string& name) -> const std::string* {
    if (const std::string* value = outer_(name)) return value;
    const auto found = into_.find(name);
    return found == into_.end() ? nullptr : &found->second;
  };
};

}  // namespace

Status<std::string> read_env_file(std::string text, EnvFormat format, const Lookup& outer, Variables& into,
                                  Budget& budget) {
  budget.spend(text.size());
  if (text.find('\0') != std::string::npos)
    return Failure{std::string("the file is not in UTF-8, but in UTF-16 or binary. Save it as UTF-8")};
  if (text.starts_with("\xEF\xBB\xBF")) text.erase(0, 3);
  if (text.find('\n') == std::string::npos) std::replace(text.begin(), text.end(), '\r', '\n');  // as on old Macs
  return EnvParser(text, outer, into, budget).parse(format);
}

}  // namespace terrace::compose
