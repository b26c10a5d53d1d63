#include "plugins/combined.h"

#include <algorithm>

#include <fmt/format.h>
#include "lang/convert.h"
#include "schema/former.h"
#include "schema/sameness.h"

namespace terrace::plugins {

namespace {

using lang::Value;

// Converts a block from the built-in schema to the external provider's. A setting that cannot be passed on
// is an error: without a role or an endpoint, the provider would work in another account.
Value in_terms_of(const schema::Block& block, const Value& written, Diagnostics& diagnostics) {
  Value config = schema::empty_value(block);
  if (!written.has_content()) return config;
  for (const lang::Type::Attribute& member : written.type().attributes()) {
    Value value = written.attribute(member.name);
    if (value.is_null()) continue;
    const schema::NestedBlock* nested = block.find_block(member.name);
    if (nested != nullptr && value.has_content() && value.type().is_collection()) {
      std::vector<Value> objects;
      for (const Value& object : value.elements()) objects.push_back(in_terms_of(nested->block, object, diagnostics));
      value = Value::tuple(std::move(objects));
    }
    if (const Value* target = config.find_attribute(member.name)) {
      if (Result<Value, lang::ConvertError> converted = lang::convert(value, target->type())) {
        config = config.with_attribute(member.name, *std::move(converted));
        continue;
      }
    }
    if (!schema::is_empty(written.attribute(member.name)))
      diagnostics.error("Unsupported provider argument",
                        fmt::format("The external provider, which handles the types that are not built in, does not "
                                    "accept \"{}\". Allow a newer version and run \"terrace init -upgrade\".",
                                    member.name));
  }
  return config;
}

Value without_unknowns(const Value& planned) {
  Value object = planned;
  for (const lang::Type::Attribute& member : planned.type().attributes()) {
    if (!object.attribute(member.name).is_wholly_known())
      object = object.with_attribute(member.name, Value::null(member.type));
  }
  return object;
}

class CombinedProvider final : public schema::Provider {
 public:
  CombinedProvider(std::unique_ptr<schema::Provider> built_in, std::unique_ptr<schema::Provider> external,
                   Division division)
      : built_in_(std::move(built_in)),
        external_(std::move(external)),
        division_(std::move(division)),
        schema_(built_in_->schema()) {
    const schema::ProviderSchema& more = external_->schema();
    for (const auto& [mode, type] : division_.types) {
      const bool is_data = mode == lang::ResourceMode::kData;
      if (const schema::TypeSchema* theirs = more.find(mode, type)) {
        schema::TypeSchemas& types = is_data ? schema_.data_sources : schema_.resources;
        schema::TypeSchemas changed;
        changed.add(type, *theirs);
        changed.add_missing(types);
        types = std::move(changed);
      }
    }
    schema_.resources.add_missing(more.resources);
    schema_.data_sources.add_missing(more.data_sources);
    schema_.ephemerals.add_missing(more.ephemerals);
    schema_.functions = more.functions;
  }

  const schema::ProviderSchema& schema() const override { return schema_; }

  Diagnostics validate_provider(const Value& config) override { return built_in_->validate_provider(config); }
  Diagnostics validate_resource(std::string_view type, const Value& config) override {
    if (!is_delegated(type, config)) return of_resource(type).validate_resource(type, config);
    Diagnostics diagnostics;
    const Value theirs = in_terms_of(external_->schema().resources.at(type).block, config, diagnostics);
    return diagnostics.has_errors() ? diagnostics : external_->validate_resource(type, theirs);
  }
  Diagnostics validate_data(std::string_view type, const Value& config) override {
    return of_data(type).validate_data(type, config);
  }

  Task<Diagnostics> configure(Value config) override {
    configuration_ = config;
    is_configured_ = false;
    Task<Diagnostics> configuring = built_in_->configure(std::move(config));
    co_return co_await configuring;
  }

  Checked<Value> upgrade_state(std::string_view type, int64_t version, const std::string& raw_json) override {
    return of_resource(type).upgrade_state(type, version, raw_json);
  }
  bool upgrades_every_state(std::string_view type) const override {
    return (has_resource(type) ? built_in_ : external_)->upgrades_every_state(type);
  }

  Task<schema::ReadResponse> read_resource(schema::ReadRequest request) override {
    return once_prepared(of_resource(request.type), &Provider::read_resource, request);
  }
  Task<schema::PlanResponse> plan_resource(schema::PlanRequest request) override {
    if (is_delegated(request.type, request.config)) return plan_delegated(std::move(request));
    return once_prepared(of_resource(request.type), &Provider::plan_resource, request);
  }

  Task<schema::ApplyResponse> apply_resource(schema::ApplyRequest request) override {
    schema::ApplyResponse response;
    const bool delegates = is_delegated(request.type, request.planned);
    schema::Provider& provider = delegates ? *external_ : of_resource(request.type);
    Task<bool> preparing = prepare(provider, response.diagnostics);
    if (!co_await preparing) {
      response.new_state = request.prior;
      co_return response;
    }
    const std::string type = request.type;
    const Value planned = request.planned;
    if (delegates) to_external(type, {&request.prior, &request.planned, &request.config});
    Task<schema::ApplyResponse> applying = provider.apply_resource(std::move(request));
    response = co_await applying;
    if (delegates) response.new_state = from_external(type, response.new_state, without_unknowns(planned));
    co_return response;
  }

  Task<schema::ImportResponse> import_resource(std::string type, std::string id) override {
    return once_prepared(of_resource(type), &Provider::import_resource, type, id);
  }
  Task<schema::ImportResponse> import_identity(std::string type, Value identity) override {
    return once_prepared(of_resource(type), &Provider::import_identity, type, identity);
  }
  Task<schema::ReadResponse> move_state(schema::MoveRequest request) override {
    return once_prepared(of_resource(request.type), &Provider::move_state, request);
  }
  Task<schema::DataResponse> read_data(schema::DataRequest request) override {
    return once_prepared(of_data(request.type), &Provider::read_data, request);
  }

  Diagnostics validate_ephemeral(std::string_view type, const Value& config) override {
    return of_ephemeral(type).validate_ephemeral(type, config);
  }
  Task<schema::OpenResponse> open_ephemeral(schema::DataRequest request) override {
    return once_prepared(of_ephemeral(request.type), &Provider::open_ephemeral, request);
  }
  Task<Checked<schema::Lease>> renew_ephemeral(schema::Lease lease) override {
    return of_ephemeral(lease.type).renew_ephemeral(lease);
  }
  Task<Diagnostics> close_ephemeral(schema::Lease lease) override {
    return of_ephemeral(lease.type).close_ephemeral(lease);
  }
  const lang::Function* function(std::string_view name) override { return external_->function(name); }

  bool needs_intent(std::string_view type) const override {
    return (has_resource(type) ? built_in_ : external_)->needs_intent(type);
  }
  Task<schema::ReadResponse> recover_create(schema::RecoverRequest request) override {
    const bool delegates = is_delegated(request.type, request.planned);
    schema::Provider& provider = delegates ? *external_ : of_resource(request.type);
    if (delegates) to_external(request.type, {&request.planned});
    Task<schema::ReadResponse> recovering = provider.recover_create(std::move(request));
    co_return co_await recovering;
  }
  Task<Diagnostics> remove_marks() override { return built_in_->remove_marks(); }

 private:
  bool has_resource(std::string_view type) const {
    return built_in_->schema().resources.contains(type) &&
           !division_.types.contains({lang::ResourceMode::kManaged, std::string(type)});
  }
  schema::Provider& of_resource(std::string_view type) { return has_resource(type) ? *built_in_ : *external_; }
  schema::Provider& of_data(std::string_view type) {
    const bool is_built_in = built_in_->schema().data_sources.contains(type) &&
                             !division_.types.contains({lang::ResourceMode::kData, std::string(type)});
    return is_built_in ? *built_in_ : *external_;
  }

  // Returns true if `object`, of a built-in type, sets an argument that only the external provider implements. Both
  // providers must store the type in the same form, because the built-in one reads and deletes the object.
  bool is_delegated(std::string_view type, const Value& object) const {
    return object.has_content() && std::ranges::any_of(division_.arguments, [&](const ExternalArgument& argument) {
             if (argument.type != type || !has_resource(type)) return false;
             const schema::TypeSchema* theirs = external_->schema().resources.find(type);
             return theirs != nullptr && theirs->version == schema_.resources.at(type).version &&
                    may_be_set(object.attribute(argument.name));
           });
  }

  void to_external(const std::string& type, std::initializer_list<Value*> values) const {
    const schema::TypeSchema& theirs = external_->schema().resources.at(type);
    for (Value* value : values)
      *value = schema::reshaped(*value, theirs.implied_type, schema::empty_value(theirs.block));
  }

  // Takes the attributes that the external provider lacks from `rest`.
  Value from_external(const std::string& type, const Value& value, const Value& rest) const {
    return schema::reshaped(value, schema_.resources.at(type).implied_type, rest);
  }

  Task<schema::PlanResponse> plan_delegated(schema::PlanRequest request) {
    const Value proposed = request.proposed;
    to_external(request.type, {&request.prior, &request.proposed, &request.config});
    Task<schema::PlanResponse> planning = once_prepared(*external_, &Provider::plan_resource, request);
    schema::PlanResponse response = co_await planning;
    response.planned = from_external(request.type, response.planned, proposed);
    co_return response;
  }

  schema::Provider& of_ephemeral(std::string_view type) {
    return built_in_->schema().ephemerals.contains(type) ? *built_in_ : *external_;
  }

  template <typename Response, typename... Parts>
  Task<Response> once_prepared(schema::Provider& provider, Task<Response> (Provider::*call)(Parts...), Parts... parts) {
    Response response;
    Task<bool> preparing = prepare(provider, response.diagnostics);
    const bool is_prepared = co_await preparing;
    if (!is_prepared) co_return response;
    Task<Response> calling = (provider.*call)(std::move(parts)...);
    co_return co_await calling;
  }

  // Configures the external provider before its first call.
  Task<bool> prepare(schema::Provider& provider, Diagnostics& diagnostics) {
    if (&provider != external_.get() || is_configured_) co_return true;
    const Value config = in_terms_of(external_->schema().provider, configuration_, diagnostics);
    if (diagnostics.has_errors()) co_return false;
    is_configured_ = true;
    Task<Diagnostics> configuring = external_->configure(config);
    Diagnostics reported = co_await configuring;
    is_configured_ = !reported.has_errors();
    diagnostics.append(std::move(reported));
    co_return is_configured_;
  }

  std::unique_ptr<schema::Provider> built_in_;
  std::unique_ptr<schema::Provider> external_;
  Division division_;
  schema::ProviderSchema schema_;
  Value configuration_;
  bool is_configured_ = false;
};

}  // namespace

bool may_be_set(const Value& value) {
  if (!value.has_content() || value.type().is_primitive()) return !schema::is_empty(value);
  return std::ranges::any_of(value.elements(), may_be_set);
}

std::unique_ptr<schema::Provider> combine(std::unique_ptr<schema::Provider> built_in,
                                          std::unique_ptr<schema::Provider> external, Division division) {
  return std::make_unique<CombinedProvider>(std::move(built_in), std::move(external), std::move(division));
}

}  // namespace terrace::plugins
