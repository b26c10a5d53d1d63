#include "lang/json.h"

#include <fmt/format.h>

#include "base/json_string.h"
#include "diag/location.h"
#include "hcl/json_reader.h"

namespace terrace::lang {

namespace {

void append(std::string& out, const Value& value) {
  if (value.is_null()) {
    out += "null";
    return;
  }
  const Type& type = value.type();
  switch (type.kind()) {
    case TypeKind::kString:
      return append_json_string(out, value.as_string());
    case TypeKind::kNumber:
      out += value.as_number().text();
      return;
    case TypeKind::kBool:
      out += value.as_bool() ? "true" : "false";
      return;
    case TypeKind::kMap:
    case TypeKind::kObject: {
      out += '{';
      for (std::size_t i = 0; i < value.length(); ++i) {
        if (i > 0) out += ',';
        append_json_string(out, type.is_object() ? type.attributes()[i].name : value.keys()[i]);
        out += ':';
        append(out, value.elements()[i]);
      }
      out += '}';
      return;
    }
    default: {
      out += '[';
      for (std::size_t i = 0; i < value.length(); ++i) {
        if (i > 0) out += ',';
        append(out, value.elements()[i]);
      }
      out += ']';
    }
  }
}

// `large` becomes the first number that is beyond what a number can be.
Value value_of(hcl::JsonValue& json, std::string& large) {
  using Kind = hcl::JsonValue::Kind;
  switch (json.kind) {
    case Kind::kBool:
      return Value::boolean(json.boolean);
    case Kind::kNumber:
      if (std::optional<Number> number = Number::parse(json.text)) return Value::number(*number);
      if (large.empty()) large = json.text;
      return Value();
    case Kind::kString:
      return Value::string(std::move(json.text));
    case Kind::kArray: {
      std::vector<Value> elements;
      for (const hcl::JsonPtr& element : json.elements) elements.push_back(value_of(*element, large));
      return Value::tuple(std::move(elements));
    }
    case Kind::kObject: {
      std::vector<Value::Member> members;
      for (hcl::JsonProperty& property : json.properties)
        members.emplace_back(normalize_nfc(std::move(property.name)), value_of(*property.value, large));
      return Value::object(std::move(members));
    }
    default:
      return Value::null(Type::dynamic());
  }
}

}  // namespace

std::string encode_json(const Value& value) {
  std::string out;
  append(out, value);
  return out;
}

std::string json_string(std::string_view text) {
  std::string out;
  append_json_string(out, text);
  return out;
}

Result<Value, std::string> decode_json(std::string text) {
  SourceFile source{"", std::move(text)};
  Diagnostics diagnostics;
  hcl::JsonPtr json = hcl::read_json(source, diagnostics);
  if (json) {
    std::string large;
    Value value = value_of(*json, large);
    if (!large.empty()) return Failure<std::string>{fmt::format("the number {} is too large or too small", large)};
    return value;
  }
  const Diagnostic& problem = diagnostics.items()[0];
  std::string detail = problem.detail.substr(0, problem.detail.size() - 1);  // without its full stop
  return Failure<std::string>{fmt::format("invalid JSON on line {}, column {}: {}",
                                          start_position(problem.subject).line, start_position(problem.subject).column,
                                          detail)};
}

}  // namespace terrace::lang
