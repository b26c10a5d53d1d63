#include "plugins/values.h"

#include <nlohmann/json.hpp>

#include "plugins/wire.h"
#include "state/value_json.h"

namespace terrace::plugins {

namespace {

using lang::Number;
using lang::Type;
using lang::TypeKind;
using lang::Value;
using nlohmann::json;

constexpr uint64_t kRefinedUnknown = 12;  // the msgpack extension for an unknown value with refinements

json number_json(const Number& number) {
  if (std::optional<int64_t> integer = number.to_int64()) return *integer;
  if (number.is_infinite()) return number.to_double();
  return number.text();  // a double would not be exact
}

json value_json(const Value& value, const Type& type) {
  if (type.is_dynamic() && !value.type().is_dynamic()) {
    const std::string own = state::encode_type(value.type());
    return json::array({json::binary({own.begin(), own.end()}), value_json(value, value.type())});
  }
  if (!value.is_known()) return json::binary({0}, 0);
  if (value.is_null()) return nullptr;
  switch (type.kind()) {
    case TypeKind::kString:
      return value.as_string();
    case TypeKind::kNumber:
      return number_json(value.as_number());
    case TypeKind::kBool:
      return value.as_bool();
    case TypeKind::kList:
    case TypeKind::kSet: {
      json elements = json::array();
      for (const Value& element : value.elements()) elements.push_back(value_json(element, type.element()));
      return elements;
    }
    case TypeKind::kTuple: {
      json elements = json::array();
      for (size_t i = 0; i < value.length(); ++i)
        elements.push_back(value_json(value.elements()[i], type.elements()[i]));
      return elements;
    }
    case TypeKind::kMap: {
      json members = json::object();
      for (size_t i = 0; i < value.length(); ++i)
        members[value.keys()[i]] = value_json(value.elements()[i], type.element());
      return members;
    }
    case TypeKind::kObject: {
      json members = json::object();
      for (const Type::Attribute& attribute : type.attributes()) {
        const Value* member = value.find_attribute(attribute.name);
        members[attribute.name] = member == nullptr ? json(nullptr) : value_json(*member, attribute.type);
      }
      return members;
    }
    case TypeKind::kDynamic:
      break;
  }
  return nullptr;
}

// A decoding error. The path is prepended once it is known.
struct Unreadable {
  std::string location;
  std::string what;
};

class Reader {
 public:
  Value read(const json& from, const Type& type) {
    if (from.is_null()) return Value::null(type);
    if (from.is_binary() && from.get_binary().has_subtype()) return unknown(from.get_binary(), type);
    switch (type.kind()) {
      case TypeKind::kDynamic:
        return dynamic(from);
      case TypeKind::kString:
        if (!from.is_string()) fail("a string");
        return Value::string(from.get<std::string>());
      case TypeKind::kNumber:
        return Value::number(number(from));
      case TypeKind::kBool:
        if (!from.is_boolean()) fail("a bool");
        return Value::boolean(from.get<bool>());
      case TypeKind::kList:
      case TypeKind::kSet:
      case TypeKind::kTuple:
        return sequence(from, type);
      case TypeKind::kMap:
      case TypeKind::kObject:
        return members(from, type);
    }
    return Value::null(type);
  }

 private:
  [[noreturn]] static void fail(const std::string& expected) { throw Unreadable{"", expected + " is required"}; }

  static Value unknown(const json::binary_t& extension, const Type& type) {
    lang::Refinement refinement;
    // A map that starts with 1: false marks the value as not null.
    refinement.not_null =
        extension.subtype() == kRefinedUnknown && extension.size() > 2 && extension[1] == 0x01 && extension[2] == 0xC2;
    return Value::unknown(type, std::move(refinement));
  }

  Value dynamic(const json& from) {
    if (!from.is_array() || from.size() != 2 || !from[0].is_binary()) fail("a value with its type");
    const json::binary_t& text = from[0].get_binary();
    Result<Type, std::string> type = state::decode_type(std::string(text.begin(), text.end()));
    if (!type.ok()) throw Unreadable{"", type.error()};
    return read(from[1], *type);
  }

  static Number number(const json& from) {
    if (from.is_number_unsigned() && from.get<uint64_t>() > INT64_MAX)
      return *Number::parse(std::to_string(from.get<uint64_t>()));
    if (from.is_number_integer()) return Number(from.get<int64_t>());
    if (from.is_number_float()) return Number::from_double(from.get<double>());
    std::optional<Number> parsed = from.is_string() ? Number::parse(from.get<std::string>()) : std::nullopt;
    if (!parsed) fail("a number");
    return *parsed;
  }

  Value at(const std::string& location, const json& from, const Type& type) {
    try {
      return read(from, type);
    } catch (Unreadable& wrong) {
      wrong.location = location + wrong.location;
      throw;
    }
  }

  Value sequence(const json& from, const Type& type) {
    const bool is_tuple = type.is_tuple();
    if (!from.is_array() || (is_tuple && from.size() != type.elements().size())) fail(type.friendly_name());
    std::vector<Value> elements;
    elements.reserve(from.size());
    for (size_t i = 0; i < from.size(); ++i)
      elements.push_back(at("[" + std::to_string(i) + "]", from[i], is_tuple ? type.elements()[i] : type.element()));
    if (is_tuple) return Value::tuple(std::move(elements));
    return type.kind() == TypeKind::kSet ? Value::set(type.element(), std::move(elements))
                                         : Value::list(type.element(), std::move(elements));
  }

  Value members(const json& from, const Type& type) {
    if (!from.is_object()) fail(type.friendly_name());
    std::vector<Value::Member> found;
    if (type.kind() == TypeKind::kMap) {
      for (const auto& [key, member] : from.items())
        found.emplace_back(key, at("[\"" + key + "\"]", member, type.element()));
      return Value::map(type.element(), std::move(found));
    }
    for (const Type::Attribute& attribute : type.attributes()) {
      auto member = from.find(attribute.name);
      found.emplace_back(attribute.name, member == from.end() ? Value::null(attribute.type)
                                                              : at("." + attribute.name, *member, attribute.type));
    }
    return Value::object(std::move(found));
  }
};

}  // namespace

std::string to_msgpack(const Value& value, const Type& type) {
  std::string bytes;
  json::to_msgpack(value_json(value, type), bytes);
  return bytes;
}

Result<Value, std::string> from_msgpack(std::string_view bytes, const Type& type) {
  const json parsed = json::from_msgpack(bytes.begin(), bytes.end(), true, false);
  if (parsed.is_discarded()) return Failure{std::string("not msgpack")};
  try {
    return Reader().read(parsed, type);
  } catch (const Unreadable& wrong) {
    return Failure{wrong.location.empty() ? wrong.what
                                          : wrong.location.substr(wrong.location[0] == '.') + ": " + wrong.what};
  }
}

std::string to_dynamic_value(const Value& value, const Type& type) {
  return MessageWriter().message(1, to_msgpack(value, type)).str();
}

Result<Value, std::string> from_dynamic_value(std::string_view message, const Type& type) {
  const std::string_view msgpack = find_field(message, 1);
  if (!msgpack.empty()) return from_msgpack(msgpack, type);
  const std::string_view text = find_field(message, 2);
  if (!text.empty()) return state::decode_value(text, type);
  return Value::null(type);
}

}  // namespace terrace::plugins
