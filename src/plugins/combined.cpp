// Combines a built-in provider and an external one of the same source.
#include <fmt/format.h>
#include "lang/convert.h"
#include "plugins/program.h"
#include "schema/sameness.h"

namespace terrace::plugins {

namespace {

using lang::Value;

// Converts the provider block from the built-in schema to the external provider's. A setting that cannot be passed on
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
                        fmt::format("The installed provider, which serves the types that are not built in, does not "
                                    "accept \"{}\". Allow a newer version and run \"terrace init -upgrade\".",
                                    member.name));
  }
  return config;
}

class CombinedProvider final : public schema::Provider {
 public:
  CombinedProvider(std::unique_ptr<schema::Provider> built_in, std::unique_ptr<schema::Provider> external)
      : built_in_(std::move(built_in)), external_(std::move(external)), schema_(built_in_->schema()) {
    const schema::ProviderSchema& more = external_->schema();
    schema_.resources.add_missing(more.resources);
    schema_.data_sources.add_missing(more.data_sources);
    schema_.ephemerals.add_missing(more.ephemerals);
    schema_.functions = more.functions;
  }

  const schema::ProviderSchema& schema() const override { return schema_; }

  Diagnostics validate_provider(const Value& config) override { return built_in_->validate_provider(config); }
  Diagnostics validate_resource(std::string_view type, const Value& config) override {
    return of_resource(type).validate_resource(type, config);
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
    return once_prepared(of_resource(request.type), &Provider::plan_resource, request);
  }

  Task<schema::ApplyResponse> apply_resource(schema::ApplyRequest request) override {
    schema::ApplyResponse response;
    schema::Provider& provider = of_resource(request.type);
    Task<bool> preparing = prepare(provider, response.diagnostics);
    if (!co_await preparing) {
      response.new_state = request.prior;
      co_return response;
    }
    Task<schema::ApplyResponse> applying = provider.apply_resource(std::move(request));
    co_return co_await applying;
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
    schema::Provider& provider = of_resource(request.type);
    Task<schema::ReadResponse> recovering = provider.recover_create(std::move(request));
    co_return co_await recovering;
  }
  Task<Diagnostics> remove_marks() override { return built_in_->remove_marks(); }

 private:
  bool has_resource(std::string_view type) const { return built_in_->schema().resources.contains(type); }
  schema::Provider& of_resource(std::string_view type) { return has_resource(type) ? *built_in_ : *external_; }
  schema::Provider& of_data(std::string_view type) {
    return built_in_->schema().data_sources.contains(type) ? *built_in_ : *external_;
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
  schema::ProviderSchema schema_;
  Value configuration_;
  bool is_configured_ = false;
};

}  // namespace

std::unique_ptr<schema::Provider> combine(std::unique_ptr<schema::Provider> built_in,
                                          std::unique_ptr<schema::Provider> external) {
  return std::make_unique<CombinedProvider>(std::move(built_in), std::move(external));
}

}  // namespace terrace::plugins
