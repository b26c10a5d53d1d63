#include "aws/provider/rules.h"

#include <sys/socket.h>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <optional>

#include <fmt/format.h>

#include "aws/provider/forms.h"
#include "aws/provider/table.h"
#include "aws/provider/values.h"
#include "base/age.h"
#include "base/json_fields.h"
#include "base/text.h"

namespace terrace::aws {

namespace {

using lang::Value;

std::optional<double> number_in(std::string_view text) {
  double value = 0;
  auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size() || !std::isfinite(value)) return std::nullopt;
  return value;
}

std::string number_text(double value) {
  return value == std::floor(value) ? std::to_string(static_cast<int64_t>(value)) : fmt::format("{}", value);
}

// Returns a text such as "be from 1 to 10" or "have at least 2 elements".
std::string bounds_text(const char* verb, const char* between, const Bounds& bounds, const char* what) {
  const bool below = std::isfinite(bounds.least), above = std::isfinite(bounds.most);
  const std::string least = number_text(below ? bounds.least : 0), most = number_text(above ? bounds.most : 0);
  if (bounds.least == bounds.most) return fmt::format("{} {}{}", verb, least, what);
  if (below && above) return fmt::format("{} {}{} to {}{}", verb, between, least, most, what);
  return fmt::format("{} at {} {}{}", verb, below ? "least" : "most", below ? least : most, what);
}

std::string listed(const std::vector<std::string>& names, const char* last) {
  std::string text;
  for (std::size_t i = 0; i < names.size(); ++i)
    text += (i == 0 ? "" : i + 1 == names.size() ? fmt::format(" {} ", last) : ", ") + names[i];
  return text;
}

std::string text_of(const Value& value) {
  if (value.type().kind() == lang::TypeKind::kString) return value.as_string();
  if (value.type().kind() == lang::TypeKind::kBool) return value.as_bool() ? "true" : "false";
  return value.as_number().text();
}

std::string shown(const Value& value) {
  constexpr std::size_t kMost = 100;
  const std::string text = text_of(value);
  if (value.type().kind() != lang::TypeKind::kString) return fmt::format("The value is {}.", text);
  if (text.empty()) return "The value is empty.";
  if (text.size() <= kMost) return fmt::format("The value is {}.", json_text(text));
  std::size_t end = kMost;
  while (end > 0 && (static_cast<unsigned char>(text[end]) & 0xC0) == 0x80) --end;  // inside a character
  return fmt::format("The value begins with {} and has {} characters.", json_text(text.substr(0, end)), text.size());
}

class Checker {
 public:
  explicit Checker(Diagnostics& diagnostics) : diagnostics_(diagnostics) {}

  // `hidden` is true inside a sensitive value.
  void object(const std::vector<Row>& rows, const Value& value, const std::string& path, bool hidden) {
    if (!value.has_content()) return;
    hidden = hidden || value.has(lang::kSecret);
    for (const Row& row : rows) {
      const Value* found = value.find_attribute(row.name);
      if (found == nullptr) continue;
      if (row.rules) together(row, *row.rules, value, path);
      if (!found->has_content()) continue;
      const std::string name = path + row.name;
      const bool secret = hidden || row.secret || found->has(lang::kSecret);
      if (!row.rows.empty()) {
        objects(row, *found, name, secret);
      } else if (found->type().is_primitive()) {
        single(row, *found, name, secret);
      } else if (const lang::TypeKind kind = found->type().kind();
                 kind == lang::TypeKind::kList || kind == lang::TypeKind::kSet) {
        several(row, *found, name, secret);
      } else if (kind == lang::TypeKind::kMap && row.rules) {
        members(row, *found, name, secret);
      }
    }
  }

 private:
  void objects(const Row& row, const Value& value, const std::string& name, bool hidden) {
    if (value.type().is_object()) return object(row.rows, value, name + ".", hidden);
    const bool ordered = value.type().kind() == lang::TypeKind::kList;
    for (std::size_t i = 0; i < value.length(); ++i)
      object(row.rows, value.elements()[i], ordered ? fmt::format("{}[{}].", name, i) : name + ".", hidden);
  }

  // Checks the keys and values of a map.
  void members(const Row& row, const Value& value, const std::string& name, bool hidden) {
    for (std::size_t i = 0; i < value.length(); ++i) {
      const Value& element = value.elements()[i];
      single(row, Value::string(value.keys()[i]), fmt::format("a key of {}", name), hidden);
      if (element.has_content() && element.type().is_primitive())
        single(row, element, fmt::format("{}[{}]", name, json_text(value.keys()[i])),
               hidden || element.has(lang::kSecret));
    }
  }

  void several(const Row& row, const Value& value, const std::string& name, bool hidden) {
    if (row.rules && !row.rules->items.has(static_cast<double>(value.length())))
      diagnostics_.error("Invalid value for " + name,
                         fmt::format("It has {}. It must {}.", count_text(value.length(), "element"),
                                     bounds_text("have", "", row.rules->items, " elements")));
    const bool ordered = value.type().kind() == lang::TypeKind::kList;
    for (std::size_t i = 0; i < value.length(); ++i) {
      const Value& element = value.elements()[i];
      if (element.has_content() && element.type().is_primitive())
        single(row, element, ordered ? fmt::format("{}[{}]", name, i) : name, hidden || element.has(lang::kSecret));
    }
  }

  void single(const Row& row, const Value& value, const std::string& name, bool hidden) {
    const std::string rule = broken_by(row, text_of(value));
    if (rule.empty()) return;
    diagnostics_.error("Invalid value for " + name,
                       fmt::format("{} It must {}.{}", hidden ? "The value is sensitive and not shown." : shown(value),
                                   rule, hidden ? "" : meant(row, text_of(value))));
  }

  // Returns the requirement that a value violates, or "".
  static std::string broken_by(const Row& row, const std::string& written) {
    static const Form& kDuration = *form_named("duration");
    if (row.limit != Duration{0}) return is_of(kDuration, written) ? "" : kDuration.rule;
    const std::string text = row.letters == Letters::kUpper   ? ascii_upper(written)
                             : row.letters == Letters::kLower ? ascii_lower(written)
                                                              : written;
    const std::optional<double> number = number_in(text);
    const int step = row.rules ? row.rules->step : 0;
    const bool is_multiple = step != 0 && number && std::fmod(*number, step) == 0;
    auto is_choice = [&](const std::string& choice) {
      return choice == text || (row.letters != Letters::kAny && ascii_lower(choice) == ascii_lower(text));
    };
    if ((!row.one_of.empty() || step != 0) && !is_multiple &&
        std::none_of(row.one_of.begin(), row.one_of.end(), is_choice)) {
      std::vector<std::string> choices;
      std::copy_if(row.one_of.begin(), row.one_of.end(), std::back_inserter(choices),
                   [](const std::string& choice) { return !choice.empty(); });
      if (step != 0) choices.push_back(fmt::format("a multiple of {}", step));
      return (choices.size() > 1 ? "be one of " : "be ") + listed(choices, "or");
    }
    if (!row.rules) return "";
    const Rules& rules = *row.rules;
    if (!rules.length.has(static_cast<double>(text.size())))
      return bounds_text("have", "", rules.length, " characters");
    const bool is_other = number && std::find(rules.others.begin(), rules.others.end(), *number) != rules.others.end();
    if (rules.range.is_set() && !text.empty() && !is_other && !(number && rules.range.has(*number))) {
      std::string others;
      for (double other : rules.others) others += number_text(other) + " or ";
      return "be " + others + bounds_text("", "from ", rules.range, "").substr(1);
    }
    for (const std::string& form : rules.forms) {
      if (is_of(*form_named(form), text)) return "";
    }
    return rules.forms.empty() ? "" : form_named(rules.forms[0])->rule;
  }

  // Suggests the intended network for a CIDR block that has host bits.
  static std::string meant(const Row& row, const std::string& text) {
    if (!row.rules) return "";
    for (const std::string& form : row.rules->forms) {
      const std::string network = form == "network6"                          ? network_of(text, AF_INET6)
                                  : form == "network4" || form == "vpc_block" ? network_of(text, AF_INET)
                                                                              : "";
      if (!network.empty() && network != text) return fmt::format(" Did you mean \"{}\"?", network);
    }
    return "";
  }

  // Checks the arguments of one object that conflict with or require each other.
  void together(const Row& row, const Rules& rules, const Value& object, const std::string& path) {
    const bool set = is_set(object, row.name) == true;
    for (const std::string& other : rules.conflicts) {
      if (set && is_set(object, other) == true)
        diagnostics_.error(
            "Conflicting arguments",
            fmt::format("{0}{1} can't be set together with {0}{2}. Remove one of them.", path, row.name, other));
    }
    for (const std::string& other : rules.with) {
      if (set && is_set(object, other) == false)
        diagnostics_.error(
            "Missing required argument",
            fmt::format("{0}{1} is set, and it needs {0}{2}. Set both or none of them.", path, row.name, other));
    }
    group(row.name, rules.one_with, true, object, path);
    group(row.name, rules.any_with, false, object, path);
  }

  void group(const std::string& name, std::vector<std::string> names, bool only_one, const Value& object,
             const std::string& path) {
    if (names.empty()) return;
    names.insert(names.begin(), name);
    std::vector<std::string> given, all;
    bool sure = true;
    for (const std::string& each : names) {
      const std::optional<bool> set = is_set(object, each);
      sure = sure && set.has_value();
      all.push_back(path + each);
      if (set == true) given.push_back(path + each);
    }
    if (given.empty() && sure)
      diagnostics_.error("Missing required argument", fmt::format("One of {} must be set.", listed(all, "and")));
    if (only_one && given.size() > 1)
      diagnostics_.error("Conflicting arguments",
                         fmt::format("Only one of {} can be set. Remove {}.", listed(all, "and"),
                                     listed({given.begin() + 1, given.end()}, "and")));
  }

  // Returns whether an argument has a value or a block is present; nullopt if that is unknown.
  static std::optional<bool> is_set(const Value& object, const std::string& name) {
    const Value& value = object.attribute(name);
    if (value.is_null()) return false;
    if (!value.is_known()) return std::nullopt;
    const bool is_block =
        (value.type().kind() == lang::TypeKind::kList || value.type().kind() == lang::TypeKind::kSet) &&
        value.type().element().is_object();
    return !is_block || value.length() > 0;
  }

  Diagnostics& diagnostics_;
};

void run_check(const Check& check, const Value& object, Diagnostics& diagnostics) {
  if (!object.has_content()) return;
  for (std::string name : split(check.needs, ' ')) {
    const bool whole = name.back() == '*';
    if (whole) name.pop_back();
    const Value& value = object.attribute(name);
    if (whole ? !value.is_wholly_known() : !value.is_known()) return;
  }
  const std::string problem = check.problem(to_json(object));
  if (!problem.empty()) diagnostics.error("Invalid combination of arguments", problem);
}

}  // namespace

bool read_rule(std::string_view word, Rules& rules) {
  const std::size_t equals = word.find('=');
  if (equals == std::string_view::npos || equals + 1 == word.size()) return false;
  const std::string_view name = word.substr(0, equals);
  std::vector<std::string> values = split(word.substr(equals + 1), '|');
  if (name == "step") return (rules.step = static_cast<int>(number_in(values[0]).value_or(0))) > 0;
  for (auto [known, bounds] :
       {std::pair("range", &rules.range), std::pair("length", &rules.length), std::pair("items", &rules.items)}) {
    if (name != known) continue;
    const std::string& text = values.back();
    const std::size_t dots = text.find("..");
    if (dots == std::string::npos) return false;
    for (std::size_t i = 0; i + 1 < values.size(); ++i) rules.others.push_back(number_in(values[i]).value_or(0));
    if (dots > 0) bounds->least = number_in(text.substr(0, dots)).value_or(bounds->most);
    if (dots + 2 < text.size()) bounds->most = number_in(text.substr(dots + 2)).value_or(-bounds->most);
    return bounds->is_set() && bounds->least <= bounds->most;
  }
  for (auto [known, names] :
       {std::pair("is", &rules.forms), std::pair("conflicts", &rules.conflicts), std::pair("with", &rules.with),
        std::pair("one_with", &rules.one_with), std::pair("any_with", &rules.any_with)}) {
    if (name != known) continue;
    *names = std::move(values);
    return names != &rules.forms || std::none_of(names->begin(), names->end(),
                                                 [](const std::string& each) { return form_named(each) == nullptr; });
  }
  return false;
}

Diagnostics broken_rules(const std::vector<Row>& rows, const std::vector<Check>& checks, const Value& config) {
  Diagnostics diagnostics;
  Checker(diagnostics).object(rows, config, "", false);
  if (!config.has_content()) return diagnostics;
  for (const Check& check : checks) {
    if (check.block[0] == '\0') {
      run_check(check, config, diagnostics);
    } else if (const Value& block = config.attribute(check.block); block.has_content()) {
      for (const Value& object : block.elements()) run_check(check, object, diagnostics);
    }
  }
  return diagnostics;
}

}  // namespace terrace::aws
