#include "cluster/directory/values_file.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/text.h"
#include "hcl/parser.h"

namespace terrace::cluster {

namespace {

struct ExpressionPlace {
  size_t start = 0;
  size_t length = 0;
};

std::optional<ExpressionPlace> place_of_value(const std::string& text, const std::string& name) {
  const Checked<hcl::File> file = hcl::parse_file(std::make_shared<SourceFile>(SourceFile{"values.tfvars", text}));
  if (!file.value.body) return std::nullopt;
  for (const hcl::Attribute& attribute : file.value.body->just_attributes().value) {
    const SourceRange& range = attribute.expression->range;
    if (attribute.name == name) return ExpressionPlace{range.start, range.end - range.start};
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string> written_value(const std::string& text, const std::string& name) {
  const std::optional<ExpressionPlace> place = place_of_value(text, name);
  return place ? std::optional(text.substr(place->start, place->length)) : std::nullopt;
}

std::string with_value(const std::string& text, const std::string& name, const std::string& expression) {
  if (const std::optional<ExpressionPlace> place = place_of_value(text, name))
    return std::string(text).replace(place->start, place->length, expression);
  const std::string line = name + " = " + expression;
  re2::StringPiece comment;
  if (RE2::PartialMatch(text, fmt::format(R"((?m)^(# {} +=[^\r\n]*))", name), &comment))
    return std::string(text).replace(static_cast<size_t>(comment.data() - text.data()), comment.size(), line);
  return text + (text.ends_with('\n') ? "" : "\n") + line + "\n";
}

std::optional<std::string> with_entry(const std::string& object, const std::string& entry) {
  if (!object.starts_with('{') || !object.ends_with('}')) return std::nullopt;
  const std::string inside = object.substr(1, object.size() - 2);
  if (trim(inside).empty()) return "{ " + entry + " }";
  const size_t last_line = inside.rfind('\n');
  if (last_line != std::string::npos && trim(inside.substr(last_line)).empty())
    return fmt::format("{{{}  {}\n}}", inside.substr(0, last_line + 1), entry);
  return fmt::format("{{ {},{}{}}}", entry, inside.starts_with(' ') ? "" : " ", inside);
}

}  // namespace terrace::cluster
