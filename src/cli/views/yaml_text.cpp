#include "cli/views/yaml_text.h"

#include <re2/re2.h>

#include "base/json_fields.h"
#include "base/text.h"
#include "cli/terminal.h"

namespace terrace::cli {

namespace {

std::string yaml_scalar(const nlohmann::json& value) {
  static const RE2 kPlain(R"([A-Za-z_/]([\w./@=+:-]*[\w/])?)"), kKeyword("(?i)y|n|yes|no|on|off|true|false|null");
  const std::string* text = value.get_ptr<const std::string*>();
  return text != nullptr && RE2::FullMatch(*text, kPlain) && !RE2::FullMatch(*text, kKeyword) ? *text
                                                                                              : json_text(value);
}

// Appends `value` to a line that ends with its key or with a list's dash.
void append_yaml(const nlohmann::json& value, const std::string& indent, std::string& out) {
  static const RE2 kWholeLines(R"([^\pC ][\PC\n\t]*[\PC\t]\n)");
  if (value.is_string() && RE2::FullMatch(value.get_ref<const std::string&>(), kWholeLines)) {
    std::vector<std::string> lines = split(value.get_ref<const std::string&>(), '\n');
    lines.pop_back();
    out += " |\n";
    for (const std::string& line : lines) out += (line.empty() ? "" : indent) + line + "\n";
    return;
  }
  if (!value.is_structured() || value.empty()) {
    out += " " + yaml_scalar(value) + "\n";
    return;
  }
  const bool follows_dash = out.ends_with('-');
  if (!out.empty()) out += follows_dash ? " " : "\n";
  for (auto each = value.begin(); each != value.end(); ++each) {
    if (!follows_dash || each != value.begin()) out += indent;
    out += value.is_array() ? "-" : yaml_scalar(each.key()) + ":";
    append_yaml(*each, indent + "  ", out);
  }
}

}  // namespace

std::string yaml_text(const nlohmann::json& value) {
  std::string text;
  append_yaml(value, "", text);
  return visible(text);
}

}  // namespace terrace::cli
