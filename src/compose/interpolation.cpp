#include "compose/interpolation.h"

#include <algorithm>
#include <cctype>

#include <fmt/format.h>

#include "compose/secret_references.h"

namespace terrace::compose {

namespace {

constexpr int kMaxNestedDefaults = 20;
constexpr size_t kMaxValueBytes = 1U << 20U;
constexpr char kGapMark = '\xFF';  // on both sides of a gap; UTF-8 has no such byte

size_t name_length(std::string_view text) {
  if (!text.empty() && std::isdigit(static_cast<unsigned char>(text[0])) != 0) return 0;
  const auto end =
      std::find_if(text.begin(), text.end(), [](unsigned char c) { return std::isalnum(c) == 0 && c != '_'; });
  return static_cast<size_t>(end - text.begin());
}

// Returns the position of the brace that closes the one at the start of `text`, or npos. If the braces are not
// balanced, that is the last one of its line.
size_t closing_brace(std::string_view text) {
  size_t last = std::string_view::npos;
  int open = 0;
  for (size_t at = 0; at < text.size(); ++at) {
    if (text[at] == '\n' && last != std::string_view::npos) break;
    if (text[at] == '{') ++open;
    if (text[at] != '}') continue;
    last = at;
    if (--open == 0) break;
  }
  return last;
}

// Returns whether a value has nothing but gaps, which Compose leaves empty.
bool is_blank(std::string_view value) {
  while (value.starts_with(kGapMark)) {
    const size_t end = value.find(kGapMark, 1);
    if (end == std::string_view::npos) break;
    value.remove_prefix(end + 1);
  }
  return value.empty();
}

class Interpolation {
 public:
  Interpolation(const Lookup& lookup, Budget& budget) : lookup_(lookup), budget_(budget) {}

  std::string result;

  // A reference in the midst of other text is never filled in.
  void mark_partial_reference(bool is_pair) {
    const size_t value_start = is_pair ? result.find('=') + 1 : 0;
    if (!reference_.empty() && result.size() - value_start != reference_size_)
      result += gap_for(fmt::format("${{{}}}{}", reference_, kWholeReference));
  }

  Status<std::string> append_text(std::string_view text, int depth) {
    if (depth > kMaxNestedDefaults) return Failure{std::string("fewer nested defaults")};
    while (true) {
      const size_t dollar = text.find('$');
      result += text.substr(0, dollar);
      if (dollar == std::string_view::npos) return {};
      text.remove_prefix(dollar + 1);
      size_t length = name_length(text);
      Status<std::string> appended;
      if (length > 0) {
        appended = append_bare_variable(std::string(text.substr(0, length)), depth);
      } else if (text.starts_with('{')) {
        const size_t end = closing_brace(text);
        if (end == std::string_view::npos) return Failure{std::string("a closing brace after ${")};
        appended = append_variable(text.substr(1, end - 1), depth);
        length = end + 1;
      } else {
        result += '$';
        length = text.starts_with('$') ? 1 : 0;
      }
      if (!appended.ok()) return appended;
      if (result.size() > kMaxValueBytes)
        return Failure{
            fmt::format("a value within the limit of {} bytes, but its variables expand to more", kMaxValueBytes)};
      text.remove_prefix(length);
    }
  }

 private:
  void note_reference(const std::string& name, std::string_view value) {
    if (!is_reference(value)) return;
    reference_ = name;
    reference_size_ = value.size();
  }

  // An unset $name in the midst of a word is most often a piece of a password, so its gap does not name it.
  Status<std::string> append_bare_variable(const std::string& name, int depth) {
    const bool is_in_word = !result.empty() && std::isgraph(static_cast<unsigned char>(result.back())) != 0;
    const bool has_lower_case = std::ranges::any_of(name, [](unsigned char c) { return std::islower(c) != 0; });
    if (!is_in_word || !has_lower_case || lookup_(name) != nullptr) return append_variable(name, depth);
    result += gap_for("the variable whose name follows a $");
    return {};
  }

  // Evaluates the expression inside ${...}.
  Status<std::string> append_variable(std::string_view expression, int depth) {
    const std::string name(expression.substr(0, name_length(expression)));
    std::string_view rest = expression.substr(name.size());
    const bool empty_is_unset = rest.starts_with(':');
    if (empty_is_unset) rest.remove_prefix(1);
    const char how = rest.empty() ? '\0' : rest[0];
    const bool is_known_form = how == '-' || how == '+' || how == '?' || (rest.empty() && !empty_is_unset);
    if (name.empty() || !is_known_form)
      return Failure{std::string("a name such as ${NAME} or ${NAME:-default} after ${, or $$ for a plain $")};
    const std::string* value = lookup_(name);
    if (value != nullptr) budget_.spend(value->size());
    const bool is_set = value != nullptr && !(empty_is_unset && is_blank(*value));
    if (how == '+') return is_set ? append_text(rest.substr(1), depth + 1) : Status<std::string>();
    if (!is_set && how == '-' && rest.find('$') == std::string_view::npos) note_reference(name, rest.substr(1));
    if (!is_set && how == '-') return append_text(rest.substr(1), depth + 1);
    if (!is_set && how == '?')
      return Failure{fmt::format("${{{}}}{}{}", name, rest.size() > 1 ? ": " : "", rest.substr(1))};
    result += is_set ? *value : gap_for("${" + name + "}");
    if (is_set) note_reference(name, *value);
    return {};
  }

  const Lookup& lookup_;
  Budget& budget_;
  std::string reference_;  // the last variable whose value is a secret:// reference
  size_t reference_size_ = 0;
};

}  // namespace

Result<std::string, std::string> interpolate(std::string_view text, const Lookup& lookup, Budget& budget,
                                             bool is_pair) {
  Interpolation interpolation(lookup, budget);
  const Status<std::string> done = interpolation.append_text(text, 0);
  if (!done.ok()) return Failure{done.error()};
  interpolation.mark_partial_reference(is_pair);
  return std::move(interpolation.result);
}

void escape_dollars(nlohmann::json& value) {
  if (value.is_string()) {
    std::string text;
    for (const char c : value.get_ref<const std::string&>()) text.append(c == '$' ? 2 : 1, c);
    value = std::move(text);
  } else if (value.is_structured()) {
    for (nlohmann::json& each : value) escape_dollars(each);
  }
}

std::string gap_for(std::string_view need) {
  return kGapMark + std::string(need) + kGapMark;
}

std::optional<std::string> first_gap(std::string_view text) {
  const size_t start = text.find(kGapMark);
  if (start == std::string_view::npos) return std::nullopt;
  text.remove_prefix(start + 1);
  return std::string(text.substr(0, text.find(kGapMark)));
}

}  // namespace terrace::compose
