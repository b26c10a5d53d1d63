#include "lang/yaml.h"

#include <algorithm>
#include <cctype>
#include <sstream>

#include <fmt/format.h>
#include <re2/re2.h>
#include <yaml-cpp/depthguard.h>
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/yaml.h>

#include "lang/convert.h"

namespace terrace::lang {

namespace {

bool one_of(const std::string& text, std::initializer_list<const char*> words) {
  return std::any_of(words.begin(), words.end(), [&](const char* word) { return text == word; });
}

// A date, or a date and a time (https://yaml.org/type/timestamp.html), as RFC 3339 writes it to the second.
std::optional<std::string> yaml_timestamp(const std::string& text) {
  static const RE2 kDate("(\\d{4})-(\\d{2})-(\\d{2})");
  static const RE2 kTime(
      "(\\d{4})-(\\d{1,2})-(\\d{1,2})(?:[Tt]|[ \\t]+)(\\d{1,2}):(\\d{2}):(\\d{2})(?:\\.\\d*)?[ "
      "\\t]*(Z|[-+]\\d{1,2}(?::\\d{2})?)?");
  int year = 0, month = 0, day = 0, hour = 0, minute = 0, second = 0;
  std::string zone;
  if (RE2::FullMatch(text, kDate, &year, &month, &day)) {
    return fmt::format("{:04}-{:02}-{:02}T00:00:00Z", year, month, day);
  }
  if (!RE2::FullMatch(text, kTime, &year, &month, &day, &hour, &minute, &second, &zone)) return std::nullopt;
  if (zone.empty()) zone = "Z";
  if (zone != "Z") {
    std::size_t colon = zone.find(':');
    int hours = std::abs(std::atoi(zone.c_str()));
    zone = fmt::format("{}{:02}:{}", zone[0], hours, colon == std::string::npos ? "00" : zone.substr(colon + 1));
  }
  return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}{}", year, month, day, hour, minute, second, zone);
}

constexpr std::string_view kYamlSpace = " \t\r\n";

// Returns the document from the "|" or ">" of a block scalar on, or nothing for any other scalar.
std::string_view block_scalar_at(std::string_view document, const YAML::Node& node) {
  auto at = static_cast<std::size_t>(node.Mark().pos);
  while (at < document.size() && (document[at] == '&' || document[at] == '!' || document[at] == '#'))
    at = document.find_first_not_of(kYamlSpace, document.find_first_of(document[at] == '#' ? "\n" : kYamlSpace, at));
  return at < document.size() && (document[at] == '|' || document[at] == '>') ? document.substr(at) : "";
}

// yaml-cpp folds the line break after the last line of a ">+" scalar, too. Restores it from the `block` as written.
std::string with_kept_breaks(std::string text, std::string_view block) {
  const std::string_view header = block.substr(0, block.find_first_of(kYamlSpace));
  const std::size_t last = text.find_last_not_of(kYamlSpace);
  if (!header.starts_with('>') || header.find('+') == std::string_view::npos || last == std::string::npos) return text;
  const std::size_t breaks = text.find('\n', last);
  if (breaks == std::string::npos || text.find_first_not_of('\n', breaks) != std::string::npos) return text;
  // Folding changes only white space, so the other characters lead to the end of the last line.
  std::size_t at = block.find('\n');
  for (const char c : text) {
    if (kYamlSpace.find(c) == std::string_view::npos) at = block.find_first_not_of(kYamlSpace, at + 1);
    if (at == std::string_view::npos) return text;
  }
  std::string_view after = block.substr(at + 1);
  after = after.substr(0, after.find_first_not_of(kYamlSpace));
  text.resize(breaks);
  text.append(static_cast<std::size_t>(std::ranges::count(after, '\n')), '\n');
  return text;
}

Value plain_scalar(const YAML::Node& node, const std::string& text) {
  if (text.empty() || one_of(text, {"~", "null", "Null", "NULL"})) return Value::null(Type::dynamic());
  // The words of YAML 1.1 as well.
  if (one_of(text, {"true", "True", "TRUE", "yes", "Yes", "YES", "on", "On", "ON", "y", "Y"}))
    return Value::boolean(true);
  if (one_of(text, {"false", "False", "FALSE", "no", "No", "NO", "off", "Off", "OFF", "n", "N"}))
    return Value::boolean(false);
  if (one_of(text, {".inf", ".Inf", ".INF", "+.inf", "+.Inf", "+.INF"})) return Value::number(Number::infinity(false));
  if (one_of(text, {"-.inf", "-.Inf", "-.INF"})) return Value::number(Number::infinity(true));
  if (one_of(text, {".nan", ".NaN", ".NAN"})) throw YAML::Exception(node.Mark(), "floating point NaN is not supported");
  if (text.starts_with("0x")) {
    if (std::optional<Number> number = Number::parse_integer(text.substr(2), 16)) return Value::number(*number);
  } else if (text.starts_with("0o")) {
    if (std::optional<Number> number = Number::parse_integer(text.substr(2), 8)) return Value::number(*number);
  } else if (std::isdigit(static_cast<unsigned char>(text[0])) != 0 || text[0] == '-' || text[0] == '+' ||
             text[0] == '.') {
    if (std::optional<Number> number = Number::parse(text)) return Value::number(*number);
    if (std::optional<std::string> time = yaml_timestamp(text)) return Value::string(*time);
  }
  return Value::string(text);
}

Value scalar(const YAML::Node& node, std::string_view document) {
  const std::string_view block = block_scalar_at(document, node);
  const std::string text = with_kept_breaks(node.Scalar(), block);
  const std::string& tag = node.Tag();
  constexpr std::string_view kCore = "tag:yaml.org,2002:";
  if (tag == "!" && block.empty()) return Value::string(text);
  if (tag == "!") {
    // Terraform reads a block scalar like a plain one, and then makes a string of it: "yes" becomes "true".
    const Value value = plain_scalar(node, text);
    return value.is_null() ? value : *convert(value, Type::string());
  }
  if (tag.starts_with(kCore)) {
    std::string kind = tag.substr(kCore.size());
    if (kind == "str" || kind == "binary") return Value::string(text);
    if (kind == "null") return Value::null(Type::dynamic());
    if (kind != "int" && kind != "float" && kind != "bool" && kind != "timestamp")
      throw YAML::Exception(node.Mark(), fmt::format("unsupported tag \"!!{}\"", kind));
  } else if (!tag.empty() && tag != "?") {
    throw YAML::Exception(node.Mark(), fmt::format("unsupported tag \"{}\"", tag));
  }
  return plain_scalar(node, text);
}

// Only whether there is a document is asked.
class Ignored final : public YAML::EventHandler {
  void OnDocumentStart(const YAML::Mark&) override {}
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark&, YAML::anchor_t) override {}
  void OnAlias(const YAML::Mark&, YAML::anchor_t) override {}
  void OnScalar(const YAML::Mark&, const std::string&, YAML::anchor_t, const std::string&) override {}
  void OnSequenceStart(const YAML::Mark&, const std::string&, YAML::anchor_t, YAML::EmitterStyle::value) override {}
  void OnSequenceEnd() override {}
  void OnMapStart(const YAML::Mark&, const std::string&, YAML::anchor_t, YAML::EmitterStyle::value) override {}
  void OnMapEnd() override {}
};

constexpr int kDeepestNesting = 500;
// Aliases of aliases make a few lines endless: what they stand for may take this many bytes.
constexpr std::size_t kLargestValue = std::size_t{128} << 20;
constexpr std::size_t kSizeOfNode = 64;

Value convert_node(const YAML::Node& node, std::string_view document, int depth, std::size_t& size) {
  if (depth > kDeepestNesting)
    throw YAML::Exception(node.Mark(), fmt::format("values may be nested at most {} levels deep", kDeepestNesting));
  size += kSizeOfNode + (node.IsScalar() ? node.Scalar().size() : 0);
  if (size > kLargestValue)
    throw YAML::Exception(node.Mark(), fmt::format("the document is larger than {} MiB after its aliases are expanded",
                                                   kLargestValue >> 20));
  switch (node.Type()) {
    case YAML::NodeType::Scalar:
      return scalar(node, document);
    case YAML::NodeType::Sequence: {
      std::vector<Value> elements;
      for (const YAML::Node& element : node) elements.push_back(convert_node(element, document, depth + 1, size));
      return Value::tuple(std::move(elements));
    }
    case YAML::NodeType::Map: {
      std::vector<Value::Member> merged, members;
      for (const auto& pair : node) {
        if (pair.first.IsScalar() && pair.first.Scalar() == "<<" && pair.first.Tag() != "!") {
          auto merge = [&](const YAML::Node& from) {
            Value value = convert_node(from, document, depth + 1, size);
            if (!value.has_content() || !value.type().is_object())
              throw YAML::Exception(from.Mark(), "cannot merge a value that is not a mapping");
            for (std::size_t i = 0; i < value.length(); ++i)
              merged.emplace_back(value.type().attributes()[i].name, value.elements()[i]);
          };
          if (pair.second.IsSequence()) {
            for (const YAML::Node& each : pair.second) merge(each);
          } else {
            merge(pair.second);
          }
          continue;
        }
        if (pair.first.IsNull() || (pair.first.IsScalar() && scalar(pair.first, document).is_null()))
          throw YAML::Exception(pair.first.Mark(), "mapping key cannot be null");
        if (!pair.first.IsScalar())
          throw YAML::Exception(pair.first.Mark(), "only strings are allowed as mapping keys");
        // A key is the text of what it reads as: "on" is "true", "0x10" is "16".
        members.emplace_back(convert(scalar(pair.first, document), Type::string())->as_string(),
                             convert_node(pair.second, document, depth + 1, size));
      }
      merged.insert(merged.end(), std::make_move_iterator(members.begin()), std::make_move_iterator(members.end()));
      return Value::object(std::move(merged));
    }
    default:
      return Value::null(Type::dynamic());
  }
}

}  // namespace

Result<Value, std::string> decode_yaml(const std::string& text) {
  // yaml-cpp reports by exceptions; they end here.
  try {
    std::istringstream stream(text);
    YAML::Parser parser(stream);
    Ignored ignored;
    if (!parser.HandleNextDocument(ignored))
      return Failure<std::string>{"on line 1, column 1: missing start of document"};
    // YAML::LoadAll never ends where something stands behind a document that begins none.
    if (parser.HandleNextDocument(ignored))
      return Failure<std::string>{"on line 1, column 1: unexpected extra content after value"};
    std::size_t size = 0;
    // Positions start after the byte order mark.
    const std::string_view document = std::string_view(text).substr(text.starts_with("\xEF\xBB\xBF") ? 3 : 0);
    const YAML::Node root = YAML::Load(text);
    // yaml-cpp accepts a quote that is not closed, if the last line is blank.
    std::istringstream commented(text + "\n#");
    YAML::Parser(commented).HandleNextDocument(ignored);
    return convert_node(root, document, 0, size);
  } catch (const YAML::DeepRecursion&) {
    return Failure{fmt::format("the document is nested more than {} levels deep", kDeepestNesting)};
  } catch (const YAML::Exception& error) {
    return Failure<std::string>{
        fmt::format("on line {}, column {}: {}", error.mark.line + 1, error.mark.column + 1, error.msg)};
  }
}

}  // namespace terrace::lang
