#include "aws/provider/older_provider.h"

#include <map>

#include "aws/provider/older_schema.h"
#include "aws/provider/values.h"
#include "base/json_fields.h"
#include "schema/former.h"

namespace terrace::aws {

namespace {

using lang::Value;

class OlderProvider final : public schema::Provider {
 public:
  OlderProvider(std::unique_ptr<schema::Provider> built_in, int64_t major)
      : built_in_(std::move(built_in)), block_(0, built_in_->schema().provider), provider_("provider", block_, major) {
    const schema::ProviderSchema& current = built_in_->schema();
    schema_.provider = provider_.schema().block;
    add_types(current.resources, "", major, resources_, schema_.resources);
    add_types(current.data_sources, "data.", major, data_sources_, schema_.data_sources);
  }

  const schema::ProviderSchema& schema() const override { return schema_; }

  Diagnostics validate_provider(const Value& config) override {
    Diagnostics diagnostics;
    const Value lowered = provider_.lower_config(config, nullptr, diagnostics);
    return diagnostics.has_errors() ? diagnostics : built_in_->validate_provider(lowered);
  }
  Diagnostics validate_resource(std::string_view type, const Value& config) override {
    Diagnostics diagnostics;
    const OlderType* older = find(resources_, type);
    const Value lowered = older == nullptr ? config : older->lower_config(config, nullptr, diagnostics);
    return diagnostics.has_errors() ? diagnostics : built_in_->validate_resource(type, lowered);
  }
  Diagnostics validate_data(std::string_view type, const Value& config) override {
    return built_in_->validate_data(type, lower_data(type, config));
  }

  Task<Diagnostics> configure(Value config) override {
    Diagnostics reported;  // by validate_provider()
    return built_in_->configure(provider_.lower_config(config, nullptr, reported));
  }

  // Objects that version 6 stored lack the older attributes.
  bool upgrades_every_state(std::string_view) const override { return true; }
  Checked<Value> upgrade_state(std::string_view type, int64_t version, const std::string& raw_json) override {
    Checked<Value> result = built_in_->upgrade_state(type, version, raw_json);
    const OlderType* older = find(resources_, type);
    if (older == nullptr || result.diagnostics.has_errors()) return result;
    const lang::Type& older_type = older->schema().implied_type;
    const Value stored = from_json(checked_json(raw_json), older_type);
    Value upgraded = schema::reshaped(result.value, older_type, stored);
    if (const Value* routes = stored.find_attribute("route")) upgraded = upgraded.with_attribute("route", *routes);
    result.value = older->raise(older->lower_state(older->with_successors(upgraded)), stored);
    return result;
  }

  Task<schema::ReadResponse> read_resource(schema::ReadRequest request) override {
    const OlderType* older = find(resources_, request.type);
    const Value current = request.current;
    if (older != nullptr) request.current = older->lower_state(current);
    Task<schema::ReadResponse> reading = built_in_->read_resource(std::move(request));
    schema::ReadResponse response = co_await reading;
    if (older != nullptr) response.new_state = older->raise(response.new_state, current);
    co_return response;
  }

  Task<schema::PlanResponse> plan_resource(schema::PlanRequest request) override {
    const OlderType* older = find(resources_, request.type);
    return older == nullptr ? built_in_->plan_resource(std::move(request)) : plan_older(*older, std::move(request));
  }

  Task<schema::ApplyResponse> apply_resource(schema::ApplyRequest request) override {
    const OlderType* older = find(resources_, request.type);
    const Value prior = request.prior, planned = request.planned;
    if (older != nullptr) {
      Diagnostics reported;  // by validate_resource()
      request.planned = older->lower_planned(planned, request.config, prior);
      request.config = older->lower_config(request.config, &prior, reported);
      request.prior = older->lower_state(prior);
    }
    Task<schema::ApplyResponse> applying = built_in_->apply_resource(std::move(request));
    schema::ApplyResponse response = co_await applying;
    if (older == nullptr) co_return response;
    const bool is_unchanged = planned.is_null() || (response.diagnostics.has_errors() && !prior.is_null());
    response.new_state = known_part(older->raise(response.new_state, is_unchanged ? prior : planned));
    co_return response;
  }

  Task<schema::ImportResponse> import_resource(std::string type, std::string id) override {
    return raised(built_in_->import_resource(std::move(type), std::move(id)));
  }
  Task<schema::ImportResponse> import_identity(std::string type, Value identity) override {
    return raised(built_in_->import_identity(std::move(type), std::move(identity)));
  }
  Task<schema::ReadResponse> move_state(schema::MoveRequest request) override {
    const OlderType* older = find(resources_, request.type);
    return raised(built_in_->move_state(std::move(request)), older, Value());
  }

  Task<schema::DataResponse> read_data(schema::DataRequest request) override {
    const OlderType* older = find(data_sources_, request.type);
    request.config = lower_data(request.type, request.config);
    Task<schema::DataResponse> reading = built_in_->read_data(std::move(request));
    schema::DataResponse response = co_await reading;
    if (older != nullptr) response.state = older->raise(response.state, Value());
    co_return response;
  }

  bool needs_intent(std::string_view type) const override { return built_in_->needs_intent(type); }
  Task<schema::ReadResponse> recover_create(schema::RecoverRequest request) override {
    const OlderType* older = find(resources_, request.type);
    const Value planned = request.planned;
    if (older != nullptr) request.planned = older->lower_planned(planned, Value(), Value());
    return raised(built_in_->recover_create(std::move(request)), older, planned);
  }
  Task<Diagnostics> remove_marks() override { return built_in_->remove_marks(); }

 private:
  using OlderTypes = std::map<std::string, OlderType, std::less<>>;

  static void add_types(const schema::TypeSchemas& current, const std::string& prefix, int64_t major, OlderTypes& older,
                        schema::TypeSchemas& schemas) {
    for (const std::string& name : current.names()) {
      if (OlderType::differs(prefix + name, major))
        schemas.add(name, older.try_emplace(name, prefix + name, current.at(name), major).first->second.schema());
    }
    schemas.add_missing(current);
  }

  static const OlderType* find(const OlderTypes& types, std::string_view name) {
    const auto found = types.find(name);
    return found == types.end() ? nullptr : &found->second;
  }

  // A stored object has no unknown values.
  static Value known_part(const Value& value) {
    return value.is_wholly_known() ? value : from_json(to_json(value), value.type());
  }

  Value lower_data(std::string_view type, const Value& config) const {
    const OlderType* older = find(data_sources_, type);
    return older == nullptr ? config : schema::reshaped(config, older->current().implied_type);
  }

  Task<schema::PlanResponse> plan_older(const OlderType& older, schema::PlanRequest request) {
    Diagnostics reported;  // by validate_resource()
    schema::PlanRequest lowered = request;
    lowered.prior = older.lower_state(request.prior);
    lowered.config = older.lower_config(request.config, &request.prior, reported);
    lowered.proposed = request.proposed.is_null()
                           ? Value::null(older.current().implied_type)
                           : schema::proposed_new(older.current().block, lowered.prior, lowered.config);
    Task<schema::PlanResponse> planning = built_in_->plan_resource(lowered);
    schema::PlanResponse response = co_await planning;
    // The routes that a table has now tell which instance an interface belongs to.
    Value source = request.proposed;
    if (request.prior.has_content() && source.has_content() && source.find_attribute("route") != nullptr)
      source = source.with_attribute("route", request.prior.attribute("route"));
    response.planned =
        response.planned.identical(lowered.prior) ? request.prior : older.raise(response.planned, source);
    co_return response;
  }

  Task<schema::ImportResponse> raised(Task<schema::ImportResponse> importing) {
    schema::ImportResponse response = co_await importing;
    for (schema::ImportedObject& object : response.objects) {
      if (const OlderType* older = find(resources_, object.type)) object.state = older->raise(object.state, Value());
    }
    co_return response;
  }

  static Task<schema::ReadResponse> raised(Task<schema::ReadResponse> reading, const OlderType* older, Value source) {
    schema::ReadResponse response = co_await reading;
    if (older != nullptr) response.new_state = known_part(older->raise(response.new_state, source));
    co_return response;
  }

  std::unique_ptr<schema::Provider> built_in_;
  schema::TypeSchema block_;  // of the built-in provider
  OlderType provider_;
  OlderTypes resources_, data_sources_;
  schema::ProviderSchema schema_;
};

}  // namespace

std::unique_ptr<schema::Provider> make_older_provider(std::unique_ptr<schema::Provider> built_in, int64_t major) {
  return std::make_unique<OlderProvider>(std::move(built_in), major);
}

}  // namespace terrace::aws
