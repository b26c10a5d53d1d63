#include "tftest/mock_provider.h"

#include <fmt/format.h>

#include "lang/convert.h"
#include "state/value_json.h"

namespace terrace::tftest {

namespace {

using lang::Type;
using lang::TypeKind;
using lang::Value;

// Generates the values that an object lacks.
class ValueGenerator {
 public:
  ValueGenerator(const MockValues& given, Random& random, Diagnostics& diagnostics)
      : given_(given), random_(random), diagnostics_(diagnostics) {}

  Value complete(const schema::Block& block, const Value& object) { return complete(block, object, given_.attributes); }

 private:
  Value complete(const schema::Block& block, Value object, const Value& given) {
    for (const schema::Attribute& attribute : block.attributes) {
      const Value& value = object.attribute(attribute.name);
      const Value* inside = member(given, attribute.name);
      if (attribute.computed && !value.has_content())
        object = object.with_attribute(attribute.name, invent(attribute, inside));
      else if (attribute.nested && value.has_content())
        object = object.with_attribute(attribute.name,
                                       complete_all(*attribute.nested, value, inside == nullptr ? Value() : *inside));
    }
    for (const schema::NestedBlock& nested : block.blocks) {
      const Value& value = object.attribute(nested.name);
      const Value* inside = member(given, nested.name);
      if (!value.is_known())  // blocks that the provider would compute
        object = object.with_attribute(
            nested.name, nested.nesting == schema::Nesting::kSingle ? Value::null(value.type()) : invent(value.type()));
      else if (value.has_content())
        object = object.with_attribute(nested.name, complete_all(nested, value, inside == nullptr ? Value() : *inside));
    }
    return object;
  }

  Value complete_all(const schema::NestedBlock& nested, const Value& value, const Value& given) {
    if (nested.nesting == schema::Nesting::kSingle) return complete(nested.block, value, given);
    std::vector<Value> objects;
    for (const Value& each : value.elements())
      objects.push_back(each.has_content() ? complete(nested.block, each, given) : each);
    const Type& element = value.type().element();
    if (nested.nesting == schema::Nesting::kSet) return Value::set(element, std::move(objects));
    if (nested.nesting == schema::Nesting::kList) return Value::list(element, std::move(objects));
    std::vector<Value::Member> members;
    for (std::size_t i = 0; i < objects.size(); ++i) members.emplace_back(value.keys()[i], std::move(objects[i]));
    return Value::map(element, std::move(members));
  }

  static const Value* member(const Value& object, const std::string& name) {
    return object.has_content() && object.type().is_object() ? object.find_attribute(name) : nullptr;
  }

  Value invent(const schema::Attribute& attribute, const Value* given) {
    if (given == nullptr) return invent(attribute.type);
    Result<Value, lang::ConvertError> converted = lang::convert(filled(*given, attribute.type), attribute.type);
    if (converted) return *std::move(converted);
    diagnostics_.error(
        "Failed to compute attribute",
        fmt::format("The value that the test gives for the attribute \"{}\" doesn't fit its type, {}: {}.",
                    attribute.name, attribute.type.friendly_name(), converted.error().message),
        given_.range);
    return Value::null(attribute.type);
  }

  // Adds the attributes that the objects in `given` lack. The result still has to be converted to `type`.
  Value filled(const Value& given, const Type& type) {
    if (!given.has_content() || given.type().is_primitive() || (!type.is_object() && !type.is_collection()))
      return given;
    const bool is_object = given.type().is_object();
    if (!is_object && given.type().kind() != TypeKind::kMap) {
      if (type.is_object()) return given;
      std::vector<Value> elements;
      for (const Value& each : given.elements()) elements.push_back(filled(each, type.element()));
      return Value::tuple(std::move(elements));
    }
    std::vector<Value::Member> members;
    if (type.is_object()) {
      for (const Type::Attribute& each : type.attributes()) {
        const Value* own = is_object ? given.find_attribute(each.name) : given.find_key(each.name);
        members.emplace_back(each.name, own == nullptr ? invent(each.type) : filled(*own, each.type));
      }
    } else {
      for (std::size_t i = 0; i < given.length(); ++i)
        members.emplace_back(is_object ? given.type().attributes()[i].name : given.keys()[i],
                             filled(given.elements()[i], type.element()));
    }
    return Value::object(std::move(members));
  }

  Value invent(const Type& type) {
    switch (type.kind()) {
      case TypeKind::kString:
        return Value::string(word());
      case TypeKind::kNumber:
        return Value::number(int64_t{0});
      case TypeKind::kBool:
        return Value::boolean(false);
      case TypeKind::kList:
        return Value::list(type.element(), {});
      case TypeKind::kSet:
        return Value::set(type.element(), {});
      case TypeKind::kMap:
        return Value::map(type.element(), {});
      case TypeKind::kObject: {
        std::vector<Value> members;
        for (const Type::Attribute& attribute : type.attributes()) members.push_back(invent(attribute.type));
        return Value::object(type, std::move(members));
      }
      default:
        return Value::null(type);
    }
  }

  std::string word() {
    constexpr std::string_view kLetters = "abcdefghijklmnopqrstuvwxyz0123456789";
    std::string word;
    for (int i = 0; i < 8; ++i) word += kLetters[random_.next_u64() % kLetters.size()];
    return word;
  }

  const MockValues& given_;
  Random& random_;
  Diagnostics& diagnostics_;
};

// Returns `object` with null for its write-only arguments, as plans and states have it.
Value without_write_only(const schema::Block& block, Value object) {
  if (!object.has_content()) return object;
  for (const schema::Attribute& attribute : block.attributes) {
    if (attribute.write_only) object = object.with_attribute(attribute.name, Value::null(attribute.type));
  }
  for (const schema::NestedBlock& nested : block.blocks) {
    const Value& value = object.attribute(nested.name);
    if (nested.nesting == schema::Nesting::kSingle) {
      object = object.with_attribute(nested.name, without_write_only(nested.block, value));
    } else if (nested.nesting == schema::Nesting::kList && value.has_content()) {
      std::vector<Value> objects;
      for (const Value& each : value.elements()) objects.push_back(without_write_only(nested.block, each));
      object = object.with_attribute(nested.name, Value::list(value.type().element(), std::move(objects)));
    }
  }
  return object;
}

class MockProvider final : public schema::Provider {
 public:
  MockProvider(const schema::ProviderSchema& schema, const MockTypes& values, Random& random)
      : schema_(schema), values_(values), random_(random) {}

  const schema::ProviderSchema& schema() const override { return schema_; }
  Diagnostics validate_provider(const Value&) override { return {}; }
  Diagnostics validate_resource(std::string_view, const Value&) override { return {}; }
  Diagnostics validate_data(std::string_view, const Value&) override { return {}; }
  Task<Diagnostics> configure(Value) override { co_return Diagnostics{}; }

  Checked<Value> upgrade_state(std::string_view type, int64_t, const std::string& raw_json) override {
    Checked<Value> result;
    Result<Value, std::string> value = state::decode_value(raw_json, type_of(false, type).implied_type);
    if (value)
      result.value = *std::move(value);
    else
      result.diagnostics.error("Unsupported state version", value.error() + ".");
    return result;
  }

  Task<schema::ReadResponse> read_resource(schema::ReadRequest request) override {
    schema::ReadResponse response;
    response.new_state = std::move(request.current);
    response.private_data = std::move(request.private_data);
    co_return response;
  }

  Task<schema::PlanResponse> plan_resource(schema::PlanRequest request) override {
    schema::PlanResponse response;
    response.planned = request.proposed;
    if (request.proposed.is_null()) co_return response;
    const schema::Block& block = type_of(false, request.type).block;
    const MockValues& values = values_of(false, request.type);
    if (values.in_plan)
      response.planned = ValueGenerator(values, random_, response.diagnostics).complete(block, response.planned);
    else if (request.prior.is_null())
      response.planned = schema::computed_unknown(block, response.planned);
    response.planned = without_write_only(block, std::move(response.planned));
    co_return response;
  }

  Task<schema::ApplyResponse> apply_resource(schema::ApplyRequest request) override {
    schema::ApplyResponse response;
    response.new_state = request.planned;
    if (request.prior.is_null()) response.private_data = kMockedObject;
    if (!request.planned.is_null())
      response.new_state = ValueGenerator(values_of(false, request.type), random_, response.diagnostics)
                               .complete(type_of(false, request.type).block, request.planned);
    co_return response;
  }

  Task<schema::ImportResponse> import_resource(std::string type, std::string) override { co_return imported(type); }
  Task<schema::ImportResponse> import_identity(std::string type, Value) override { co_return imported(type); }

  Task<schema::OpenResponse> open_ephemeral(schema::DataRequest request) override {
    schema::OpenResponse response;
    response.value = ValueGenerator(values_.others, random_, response.diagnostics)
                         .complete(schema_.ephemerals.at(request.type).block, request.config);
    co_return response;
  }

  Task<schema::DataResponse> read_data(schema::DataRequest request) override {
    schema::DataResponse response;
    response.state = ValueGenerator(values_of(true, request.type), random_, response.diagnostics)
                         .complete(type_of(true, request.type).block, request.config);
    co_return response;
  }

  bool needs_intent(std::string_view) const override { return false; }
  Task<schema::ReadResponse> recover_create(schema::RecoverRequest request) override {
    schema::ReadResponse response;
    response.new_state = Value::null(request.planned.type());
    co_return response;
  }

 private:
  schema::ImportResponse imported(const std::string& type) {
    schema::ImportResponse response;
    if (!values_.imports) {
      response.diagnostics.error(
          "Nothing to import",
          fmt::format(
              "This {} belongs to a mocked provider, which has no objects. Add an override_resource block for it.",
              type));
      return response;
    }
    const schema::Block& block = type_of(false, type).block;
    Value object =
        ValueGenerator(values_.others, random_, response.diagnostics).complete(block, schema::empty_value(block));
    response.objects.push_back({type, std::move(object), std::string(kMockedObject)});
    return response;
  }

  const schema::TypeSchema& type_of(bool is_data, std::string_view name) const {
    return (is_data ? schema_.data_sources : schema_.resources).at(name);
  }
  const MockValues& values_of(bool is_data, const std::string& name) const {
    const auto known = values_.types.find({is_data, name});
    return known == values_.types.end() ? values_.others : known->second;
  }

  const schema::ProviderSchema& schema_;
  MockTypes values_;
  Random& random_;
};

}  // namespace

std::unique_ptr<schema::Provider> make_mock_provider(const schema::ProviderSchema& schema, const MockTypes& values,
                                                     Random& random) {
  return std::make_unique<MockProvider>(schema, values, random);
}

}  // namespace terrace::tftest
