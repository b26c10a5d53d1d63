#include "aws/provider/values.h"

#include <algorithm>
#include <string_view>

#include "base/json_fields.h"
#include "lang/convert.h"

namespace terrace::aws {

using lang::Type;
using lang::TypeKind;
using lang::Value;
using nlohmann::json;

json to_json(const Value& value) {
  if (!value.has_content()) return nullptr;
  const Type& type = value.type();
  switch (type.kind()) {
    case TypeKind::kString:
      return value.as_string();
    case TypeKind::kBool:
      return value.as_bool();
    case TypeKind::kNumber: {
      std::optional<int64_t> integer = value.as_number().to_int64();
      return integer ? json(*integer) : json(value.as_number().to_double());
    }
    case TypeKind::kMap:
    case TypeKind::kObject: {
      json object = json::object();
      for (std::size_t i = 0; i < value.length(); ++i) {
        const Value& member = value.elements()[i];
        if (type.is_object() || !member.is_null())
          object[type.is_object() ? type.attributes()[i].name : value.keys()[i]] = to_json(member);
      }
      return object;
    }
    default: {
      json array = json::array();
      for (const Value& element : value.elements()) array.push_back(to_json(element));
      return array;
    }
  }
}

Value from_json(const json& from, const Type& type) {
  if (from.is_null()) return Value::null(type);
  switch (type.kind()) {
    case TypeKind::kObject: {
      if (!from.is_object()) return Value::null(type);
      std::vector<Value> attributes;
      for (const Type::Attribute& attribute : type.attributes()) {
        auto found = from.find(attribute.name);
        attributes.push_back(from_json(found == from.end() ? json(nullptr) : *found, attribute.type));
      }
      return Value::object(type, std::move(attributes));
    }
    case TypeKind::kMap: {
      if (!from.is_object()) return Value::null(type);
      std::vector<Value::Member> members;
      for (const auto& [key, each] : from.items()) members.emplace_back(key, from_json(each, type.element()));
      return Value::map(type.element(), std::move(members));
    }
    case TypeKind::kList:
    case TypeKind::kSet: {
      if (!from.is_array()) return Value::null(type);
      std::vector<Value> elements;
      for (const json& each : from) elements.push_back(from_json(each, type.element()));
      return type.kind() == TypeKind::kSet ? Value::set(type.element(), std::move(elements))
                                           : Value::list(type.element(), std::move(elements));
    }
    default:
      break;
  }
  Value value;
  if (from.is_string()) value = Value::string(from.get<std::string>());
  if (from.is_boolean()) value = Value::boolean(from.get<bool>());
  if (from.is_number()) value = Value::number(*lang::Number::parse(json_text(from)));
  Result<Value, lang::ConvertError> converted = lang::convert(value, type);
  return converted ? *std::move(converted) : Value::null(type);
}

std::string whole_seconds(std::string text) {
  constexpr std::size_t kLength = std::string_view("2026-12-23T12:52:02").size();
  const bool is_time =
      text.size() > kLength + 2 && text[10] == 'T' && text[kLength] == '.' && text.back() == 'Z' &&
      std::all_of(text.begin() + kLength + 1, text.end() - 1, [](char digit) { return digit >= '0' && digit <= '9'; });
  return is_time ? text.substr(0, kLength) + "Z" : text;
}

Value without_null_members(const Value& value) {
  if (!value.has_content() || value.type().is_primitive()) return value;
  const Type& type = value.type();
  std::vector<Value> elements;
  std::vector<Value::Member> members;
  bool differs = false;
  for (std::size_t i = 0; i < value.length(); ++i) {
    const Value& before = value.elements()[i];
    Value after = without_null_members(before);
    const bool is_left_out = type.kind() == TypeKind::kMap && before.is_null();
    differs = differs || is_left_out || !after.identical(before);
    if (type.kind() == TypeKind::kMap && !is_left_out) members.emplace_back(value.keys()[i], after);
    elements.push_back(std::move(after));
  }
  if (!differs) return value;
  Value result = type.kind() == TypeKind::kMap    ? Value::map(type.element(), std::move(members))
                 : type.kind() == TypeKind::kSet  ? Value::set(type.element(), std::move(elements))
                 : type.kind() == TypeKind::kList ? Value::list(type.element(), std::move(elements))
                 : type.is_object()               ? Value::object(type, std::move(elements))
                                                  : Value::tuple(std::move(elements));
  return result.with_marks(value.marks());
}

}  // namespace terrace::aws
