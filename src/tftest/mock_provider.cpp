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
      if (!attribute.computed || (value.is_known() && !value.is_null())) continue;
      object = object.with_attribute(attribute.name, invent(attribute, member(given, attribute.name)));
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
    for (const Value& each : value.elements()) objects.push_back(complete(nested.block, each, given));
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
    Result<Value, lang::ConvertError> converted = lang::convert(*given, attribute.type);
    if (converted) return *std::move(converted);
    diagnostics_.error(
        "Failed to compute attribute",
        fmt::format("The value that the test gives for the attribute \"{}\" doesn't fit its type, {}: {}.",
                    attribute.name, attribute.type.friendly_name(), converted.error().message),
        given_.range);
    return Value::null(attribute.type);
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
    co_return response;
  }

  Task<schema::ApplyResponse> apply_resource(schema::ApplyRequest request) override {
    schema::ApplyResponse response;
    response.new_state = request.planned;
    if (!request.planned.is_null())
      response.new_state = ValueGenerator(values_of(false, request.type), random_, response.diagnostics)
                               .complete(type_of(false, request.type).block, request.planned);
    co_return response;
  }

  Task<schema::ImportResponse> import_resource(std::string type, std::string id) override {
    schema::ImportResponse response;
    response.diagnostics.error("Nothing to import",
                               fmt::format("{} \"{}\" belongs to a mocked provider, which has no objects.", type, id));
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
