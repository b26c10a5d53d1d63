#include "schema/former.h"

#include <fmt/format.h>

#include "lang/convert.h"
#include "schema/sameness.h"

namespace terrace::schema {

namespace {

using lang::Value;

// `path` is "name" or "block.name". The error says why the value does not fit there.
Result<Value, std::string> put_at(const Block& block, const Value& object, const std::string& path, Value value) {
  const std::size_t dot = path.find('.');
  if (dot != std::string::npos) {
    const NestedBlock& nested = *block.find_block(path.substr(0, dot));
    const Value& all = object.attribute(nested.name);
    if (!all.is_known()) return object;
    Result<Value, std::string> inner =
        put_at(nested.block, all.length() > 0 ? all.elements()[0] : empty_value(nested.block), path.substr(dot + 1),
               std::move(value));
    if (!inner) return inner;
    return object.with_attribute(nested.name, Value::list(all.type().element(), {*inner}).with_marks(all.marks()));
  }
  const lang::Type& type = block.find_attribute(path)->type;
  Result<Value, lang::ConvertError> converted =
      lang::convert(type.is_collection() && value.is_known() ? Value::tuple({value}) : value, type);
  if (!converted) return Failure<std::string>{converted.error().message};
  const Value& present = object.attribute(path);
  if (present.has_content() && !is_empty(present) && converted->is_known() && !present.identical(*converted))
    return Failure<std::string>{fmt::format("\"{}\" is set to another value", path)};
  return object.with_attribute(path, *std::move(converted));
}

}  // namespace

Value with_former_argument(const Block& block, Value object, const FormerArgument& former,
                           const hcl::Attribute& written, Value value, Diagnostics& diagnostics) {
  if (former.successor.empty() || !former.if_true.empty()) {
    // Old configurations write "true" and "false".
    if (Result<Value, lang::ConvertError> truth = lang::convert(value, lang::Type::boolean()))
      value = *std::move(truth);
  }
  // An argument without advice never affected any object.
  if (former.advice.empty() || (value.is_known() && is_empty(value))) return object;
  if (former.successor.empty()) {
    if (value.is_known()) diagnostics.error("Unsupported argument", former.advice, written.name_range);
    return object;
  }
  if (!former.if_true.empty() && value.is_known() && value.type() == lang::Type::boolean())
    value = Value::string(former.if_true);
  Result<Value, std::string> changed = put_at(block, object, former.successor, std::move(value));
  if (changed) return *std::move(changed);
  diagnostics.error(fmt::format("Invalid value for \"{}\"", former.name),
                    fmt::format("The value can't be used: {}. {}", changed.error(), former.advice), written.range);
  return object;
}

Value reshaped(const Value& value, const lang::Type& type, const Value& rest) {
  if (value.type() == type) return value;
  if (!value.has_content())
    return (value.is_null() ? Value::null(type) : Value::unknown(type)).with_marks(value.marks());
  std::vector<Value> parts;
  if (type.is_object() && value.type().is_object()) {
    for (const lang::Type::Attribute& attribute : type.attributes()) {
      const Value* part = value.find_attribute(attribute.name);
      if (part == nullptr && rest.has_content()) part = rest.find_attribute(attribute.name);
      parts.push_back(reshaped(part == nullptr ? Value() : *part, attribute.type));
    }
    return Value::object(type, std::move(parts)).with_marks(value.marks());
  }
  const bool is_set = type.kind() == lang::TypeKind::kSet;
  if ((is_set || type.kind() == lang::TypeKind::kList) && value.type().is_collection()) {
    for (const Value& element : value.elements()) parts.push_back(reshaped(element, type.element()));
    return (is_set ? Value::set(type.element(), std::move(parts)) : Value::list(type.element(), std::move(parts)))
        .with_marks(value.marks());
  }
  Result<Value, lang::ConvertError> converted = lang::convert(value, type);
  return converted ? *std::move(converted) : Value::null(type);
}

}  // namespace terrace::schema
