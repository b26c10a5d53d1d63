#include "plugins/values.h"

#include <algorithm>
#include <bit>
#include <cmath>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/encoding.h"
#include "plugins/msgpack.h"
#include "plugins/wire.h"
#include "state/value_json.h"

namespace terrace::plugins {

namespace {

using lang::Number;
using lang::Type;
using lang::TypeKind;
using lang::Value;
using nlohmann::json;

constexpr int kMaxValueDepth = 900;       // leaves room for the levels that a state or plan adds
constexpr int kShownSteps = 20;           // of the path in an error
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

// Returns how deep the brackets of a type's JSON nest.
int bracket_depth(std::string_view text) {
  int depth = 0, deepest = 0;
  for (const char c : text) {
    if (c == '[' || c == '{') deepest = std::max(deepest, ++depth);
    if (c == ']' || c == '}') --depth;
  }
  return deepest;
}

class Reader {
 public:
  explicit Reader(std::string_view bytes) : items_(bytes) {}

  Value whole(const Type& type) {
    Value value = read(type, 0);
    if (items_.failed() || !items_.is_at_end()) throw Unreadable{"", "the value is not valid MessagePack"};
    return value;
  }

 private:
  using Kind = MsgpackItem::Kind;

  [[noreturn]] void fail(const std::string& expected) const {
    throw Unreadable{"", items_.failed() ? "the value is not valid MessagePack" : expected + " is required"};
  }

  Value read(const Type& type, int depth) {
    if (depth > kMaxValueDepth)
      throw Unreadable{"", fmt::format("the value is nested more than {} levels deep", kMaxValueDepth)};
    const MsgpackItem item = items_.next();
    if (item.kind == Kind::kNil) return Value::null(type);
    if (item.kind == Kind::kExtension) return unknown(item, type);
    switch (type.kind()) {
      case TypeKind::kDynamic:
        return dynamic(item, depth + 1);
      case TypeKind::kString:
        if (item.kind != Kind::kBytes) fail("a string");
        return Value::string(std::string(item.bytes));
      case TypeKind::kNumber:
        return Value::number(number(item));
      case TypeKind::kBool:
        if (item.kind != Kind::kBool) fail("a bool");
        return Value::boolean(item.number != 0);
      case TypeKind::kList:
      case TypeKind::kSet:
      case TypeKind::kTuple:
        return sequence(item, type, depth + 1);
      case TypeKind::kMap:
        return map(item, type, depth + 1);
      case TypeKind::kObject:
        return object(item, type, depth + 1);
    }
    return Value::null(type);
  }

  static Value unknown(const MsgpackItem& extension, const Type& type) {
    lang::Refinement refinement;
    // A map that starts with 1: false marks the value as not null.
    refinement.not_null =
        extension.number == kRefinedUnknown && extension.bytes.size() > 2 && extension.bytes.substr(1, 2) == "\x01\xC2";
    return Value::unknown(type, std::move(refinement));
  }

  Value dynamic(const MsgpackItem& pair, int depth) {
    const MsgpackItem text = items_.next();
    if (pair.kind != Kind::kArray || pair.number != 2 || text.kind != Kind::kBytes) fail("a value with its type");
    const Result<Type, std::string> type = state::decode_type(to_utf8(std::string(text.bytes)));
    if (!type.ok()) throw Unreadable{"", type.error()};
    // The state stores the type next to the value, even next to an empty one.
    return read(*type, depth + bracket_depth(text.bytes));
  }

  // A state cannot store NaN or an infinity.
  Number number(const MsgpackItem& item) const {
    if (item.kind == Kind::kUnsigned && item.number > INT64_MAX) return *Number::parse(std::to_string(item.number));
    if (item.kind == Kind::kUnsigned || item.kind == Kind::kSigned) return Number(static_cast<int64_t>(item.number));
    if (item.kind == Kind::kFloat) {
      const auto real = std::bit_cast<double>(item.number);
      if (!std::isfinite(real)) fail("a finite number");
      return Number::from_double(real);
    }
    const std::optional<Number> parsed = item.kind == Kind::kBytes ? Number::parse(item.bytes) : std::nullopt;
    if (!parsed) fail("a number");
    return *parsed;
  }

  Value at(const std::string& location, const Type& type, int depth) {
    try {
      return read(type, depth);
    } catch (Unreadable& wrong) {
      if (depth <= kShownSteps) wrong.location = location + wrong.location;
      throw;
    }
  }

  // In a collection of any type, all elements have the type of the first one that has a type.
  Value element(const std::string& location, const Type& collection, int depth, Type& common) {
    Value value = at(location, collection.element(), depth);
    if (!collection.element().is_dynamic() || value.type().is_dynamic()) return value;
    if (common.is_dynamic()) common = value.type();
    if (!(common == value.type())) throw Unreadable{location, "all elements must have the same type"};
    return value;
  }

  Value sequence(const MsgpackItem& array, const Type& type, int depth) {
    const bool is_tuple = type.is_tuple();
    if (array.kind != Kind::kArray || (is_tuple && array.number != type.elements().size())) fail(type.friendly_name());
    std::vector<Value> elements;
    Type common;
    for (size_t i = 0; i < array.number; ++i) {
      const std::string location = "[" + std::to_string(i) + "]";
      elements.push_back(is_tuple ? at(location, type.elements()[i], depth) : element(location, type, depth, common));
    }
    if (is_tuple) return Value::tuple(std::move(elements));
    return type.kind() == TypeKind::kSet ? Value::set(type.element(), std::move(elements))
                                         : Value::list(type.element(), std::move(elements));
  }

  std::string key() {
    const MsgpackItem item = items_.next();
    if (item.kind != Kind::kBytes) fail("a string as the key");
    return to_utf8(std::string(item.bytes));
  }

  Value map(const MsgpackItem& pairs, const Type& type, int depth) {
    if (pairs.kind != Kind::kMap) fail(type.friendly_name());
    std::vector<Value::Member> members;
    Type common;
    for (size_t i = 0; i < pairs.number; ++i) {
      const std::string name = lang::normalize_nfc(key());
      members.emplace_back(name, element("[\"" + name + "\"]", type, depth, common));
    }
    return Value::map(type.element(), std::move(members));
  }

  // A missing attribute is null, and one that the type lacks is skipped.
  Value object(const MsgpackItem& pairs, const Type& type, int depth) {
    if (pairs.kind != Kind::kMap) fail(type.friendly_name());
    std::vector<Value::Member> members;
    for (const Type::Attribute& attribute : type.attributes())
      members.emplace_back(attribute.name, Value::null(attribute.type));
    for (size_t i = 0; i < pairs.number; ++i) {
      const std::string name = key();
      const int index = type.attribute_index(name);
      if (index < 0) {
        items_.skip();
        continue;
      }
      const auto place = static_cast<size_t>(index);
      members[place].second = at("." + name, type.attributes()[place].type, depth);
    }
    return Value::object(std::move(members));
  }

  MsgpackReader items_;
};

}  // namespace

std::string to_msgpack(const Value& value, const Type& type) {
  std::string bytes;
  json::to_msgpack(value_json(value, type), bytes);
  return bytes;
}

Result<Value, std::string> from_msgpack(std::string_view bytes, const Type& type) {
  try {
    return Reader(bytes).whole(type);
  } catch (const Unreadable& wrong) {
    return Failure{wrong.location.empty() ? wrong.what
                                          : wrong.location.substr(wrong.location[0] == '.') + ": " + wrong.what};
  }
}

std::string to_dynamic_value(const Value& value, const Type& type) {
  return MessageWriter().message(1, to_msgpack(value, type)).str();
}

Result<Value, std::string> from_dynamic_value(std::string_view message, const Type& type) {
  if (!is_well_formed(message)) return Failure{std::string("the message is malformed")};
  const std::string_view msgpack = find_field(message, 1);
  if (!msgpack.empty()) return from_msgpack(msgpack, type);
  const std::string_view text = find_field(message, 2);
  if (text.empty()) return Value::null(type);
  // Passing the value through msgpack applies the same checks to both encodings.
  const Result<Value, std::string> value = state::decode_value(to_utf8(std::string(text)), type);
  return value.ok() ? from_msgpack(to_msgpack(*value, type), type) : value;
}

}  // namespace terrace::plugins
