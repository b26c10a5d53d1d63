// PluginProvider: translates the calls of schema::Provider to the plugin protocol.
#include <algorithm>
#include <array>

#include <fmt/format.h>

#include <map>
#include "plugins/consistency.h"
#include "plugins/diagnostics.h"
#include "plugins/functions.h"
#include "plugins/package.h"
#include "plugins/program.h"
#include "plugins/programs.h"
#include "plugins/values.h"
#include "plugins/wire.h"
#include "schema/identity.h"
#include "state/value_json.h"

namespace terrace::plugins {

namespace {

using lang::Type;
using lang::Value;

// Returns true for arguments by which users identify an object.
bool is_name(std::string_view argument) {
  constexpr std::array<std::string_view, 6> kNames = {"name", "title", "bucket", "domain", "identifier", "cidr_block"};
  return std::find(kNames.begin(), kNames.end(), argument) != kNames.end() || argument.ends_with("_name") ||
         argument.ends_with("_identifier");
}

// Describes a planned object so that a user can find it. Omits sensitive attributes.
std::string known_by(const schema::Block& block, const Value& planned) {
  std::string text;
  if (!planned.has_content()) return text;
  for (const schema::Attribute& attribute : block.attributes) {
    const Value& value = planned.attribute(attribute.name);
    if (!is_name(attribute.name) || attribute.sensitive || attribute.write_only || !value.has_content()) continue;
    if (value.has(lang::Marks::kSensitive)) continue;
    if (value.type().kind() == lang::TypeKind::kString && !value.as_string().empty())
      text += fmt::format("\n  {} = \"{}\"", attribute.name, value.as_string());
  }
  return text.empty() ? text : "\n\nIts planned attributes:\n" + text;
}

// Decodes the response to an open or a renew call.
schema::Lease read_lease(const std::string& type, std::string_view reply, int private_field) {
  constexpr int64_t kLatestRenewal = int64_t{1} << 33;  // later times overflow in nanoseconds, and mean never
  schema::Lease lease{type, std::string(find_field(reply, private_field)), std::nullopt};
  if (const auto at = static_cast<int64_t>(find_number(find_field(reply, 2), 1)); at > 0 && at < kLatestRenewal)
    lease.renew_at_s = at;
  return lease;
}

// What the object in a response may be. The object itself is never unknown.
enum class Unknowns : uint8_t { kAllowed, kBecomeNull, kRefused };
struct Expect {
  bool may_be_null;
  Unknowns unknowns;
};
constexpr Expect kChangedObject{false, Unknowns::kAllowed};  // planned or applied; the caller checks the unknowns
constexpr Expect kDeletedObject{true, Unknowns::kAllowed};
constexpr Expect kStoredObject{false, Unknowns::kBecomeNull};  // upgraded or moved
constexpr Expect kFoundObject{true, Unknowns::kBecomeNull};    // read or imported
constexpr Expect kResultObject{false, Unknowns::kRefused};     // of a data source or an ephemeral resource

// Returns an empty string if the value is as expected.
std::string unexpected_part(const Value& value, Expect expect) {
  if (value.is_null() && !expect.may_be_null) return "no object and no error";
  if (!value.is_known()) return "an unknown value in place of an object";
  return expect.unknowns == Unknowns::kRefused && !value.is_wholly_known() ? "a result with unknown values" : "";
}

Value without_unknowns(const Value& value, const Type& type) {
  if (value.is_wholly_known()) return value;
  const Result<Value, std::string> stored = state::decode_value(state::encode_value(value, type), type);
  return stored.ok() ? *stored : value;
}

class PluginProvider final : public schema::Provider {
 public:
  PluginProvider(PluginProgram program, Programs& programs)
      : program_(std::move(program)), programs_(programs), schemas_(programs.schemas(program_)) {}

  ~PluginProvider() override { programs_.release(std::move(process_), is_configured_); }
  PluginProvider(const PluginProvider&) = delete;
  PluginProvider& operator=(const PluginProvider&) = delete;

  const schema::ProviderSchema& schema() const override { return schemas_->types; }

  Diagnostics validate_provider(const Value& config) override {
    const std::string request = message({{1, value_of(config, schema().provider.implied_type())}});
    return validate("PrepareProviderConfig", "ValidateProviderConfig", request, 2, config);
  }

  Diagnostics validate_resource(std::string_view type, const Value& config) override {
    // The last field declares support for write-only arguments.
    const std::string request = MessageWriter()
                                    .text(1, type)
                                    .message(2, value_of(config, type_of(schema().resources, type)))
                                    .message(3, MessageWriter().number(2, 1).str())
                                    .str();
    return validate("ValidateResourceTypeConfig", "ValidateResourceConfig", request, 1, config);
  }

  Diagnostics validate_data(std::string_view type, const Value& config) override {
    const std::string request =
        MessageWriter().text(1, type).message(2, value_of(config, type_of(schema().data_sources, type))).str();
    return validate("ValidateDataSourceConfig", "ValidateDataResourceConfig", request, 1, config);
  }

  Task<Diagnostics> configure(Value config) override {
    // Repeating the same configuration has no effect.
    if (is_configured_ && config.identical(configuration_)) co_return Diagnostics();
    const std::string request = MessageWriter()
                                    .text(1, programs_.services().settings.terraform_version)
                                    .message(2, value_of(config, schema().provider.implied_type()))
                                    .str();
    const auto done = std::make_shared<Event>(programs_.services().loop);
    configuring_ = done;
    Task<Response> calling = call_now("Configure", "ConfigureProvider", request, 1);
    Response reply = co_await calling;
    configuring_ = nullptr;
    done->set();
    is_configured_ = process_ != nullptr;
    configuration_ = reply.ok() ? std::move(config) : Value();
    co_return std::move(reply.diagnostics);
  }

  bool upgrades_every_state(std::string_view) const override { return true; }
  Checked<Value> upgrade_state(std::string_view type, int64_t version, const std::string& raw_json) override {
    const std::string request = MessageWriter()
                                    .text(1, type)
                                    .number(2, static_cast<uint64_t>(version))
                                    .message(3, MessageWriter().text(1, raw_json).str())
                                    .str();
    Response reply = call_blocking("UpgradeResourceState", "UpgradeResourceState", request, 2);
    Checked<Value> result{Value(), std::move(reply.diagnostics)};
    result.value = read_value(reply.message, 1, type_of(schema().resources, type), kStoredObject, result.diagnostics);
    return result;
  }

  Task<schema::ReadResponse> read_resource(schema::ReadRequest request) override {
    const Type& type = type_of(schema().resources, request.type);
    const std::string message = MessageWriter()
                                    .text(1, request.type)
                                    .message(2, value_of(request.current, type))
                                    .text(3, request.private_data)
                                    .text(6, identity_message(request.type, request.identity))
                                    .str();
    Task<Response> calling = call("ReadResource", "ReadResource", message, 2);
    Response reply = co_await calling;
    schema::ReadResponse response;
    response.diagnostics = std::move(reply.diagnostics);
    response.new_state = read_value(reply.message, 1, type, kFoundObject, response.diagnostics);
    response.private_data = find_field(reply.message, 3);
    response.identity = read_identity(request.type, find_field(reply.message, 5));
    co_return response;
  }

  Task<schema::PlanResponse> plan_resource(schema::PlanRequest request) override {
    const schema::TypeSchema& schema = this->schema().resources.at(request.type);
    const Type& type = schema.implied_type;
    const std::string message = MessageWriter()
                                    .text(1, request.type)
                                    .message(2, value_of(request.prior, type))
                                    .message(3, value_of(request.proposed, type))
                                    .message(4, value_of(request.config, type))
                                    .text(5, request.private_data)
                                    .str();
    Task<Response> calling = call("PlanResourceChange", "PlanResourceChange", message, 4);
    Response reply = co_await calling;
    schema::PlanResponse response;
    response.diagnostics = std::move(reply.diagnostics);
    const Expect expect = request.proposed.is_null() ? kDeletedObject : kChangedObject;
    response.planned = read_value(reply.message, 1, type, expect, response.diagnostics);
    bool is_legacy = false;
    MessageReader fields(reply.message);
    while (fields.next()) {
      if (fields.field() == 2) response.requires_replace.push_back(read_path(fields.bytes()));
      if (fields.field() == 3) response.private_data = fields.text();
      if (fields.field() == 5) is_legacy = fields.number() != 0;
    }
    if (!is_legacy && !response.diagnostics.has_errors() && response.planned.has_content())
      response.diagnostics.append(check_planned(name(), schema.block, request.prior, request.config, response.planned));
    co_return response;
  }

  Task<schema::ApplyResponse> apply_resource(schema::ApplyRequest request) override {
    const Type& type = type_of(schema().resources, request.type);
    const std::string message = MessageWriter()
                                    .text(1, request.type)
                                    .message(2, value_of(request.prior, type))
                                    .message(3, value_of(request.planned, type))
                                    .message(4, value_of(request.config, type))
                                    .text(5, request.private_data)
                                    .str();
    Task<Response> calling = call("ApplyResourceChange", "ApplyResourceChange", message, 3);
    Response reply = co_await calling;
    schema::ApplyResponse response;
    response.diagnostics = std::move(reply.diagnostics);
    if (!reply.received) {
      // The provider did not report the object's new state.
      response.new_state = request.prior;
      response.private_data = request.private_data;
      response.unsettled = request.prior.is_null() && reply.sent;
      co_return response;
    }
    // Only a provider's own error means that it created nothing, and not even that after it was told to stop: it may
    // have dropped a request that its service then carried out.
    const bool is_refused = response.diagnostics.has_errors() && !process_->is_interrupted();
    const Expect expect = request.planned.is_null() ? kDeletedObject : kChangedObject;
    response.new_state = read_value(reply.message, 1, type, expect, response.diagnostics);
    response.unsettled = request.prior.is_null() && !response.new_state.has_content() && !is_refused;
    response.private_data = find_field(reply.message, 2);
    response.identity = read_identity(request.type, find_field(reply.message, 5));
    const bool is_legacy = find_number(reply.message, 4) != 0;
    // No provider may report a delete as done and return the object.
    if ((!is_legacy || request.planned.is_null()) && !response.diagnostics.has_errors())
      response.diagnostics.append(check_applied(name(), request.planned, response.new_state));
    co_return response;
  }

  Task<schema::ImportResponse> import_resource(std::string type, std::string id) override {
    return import_objects(MessageWriter().text(1, type).text(2, id).str());
  }

  Task<schema::ImportResponse> import_identity(std::string type, Value identity) override {
    const schema::Block& block = schema().resources.at(type).identity;
    Checked<Value> whole = schema::complete_identity(type, block, identity);
    schema::ImportResponse response;
    response.diagnostics = std::move(whole.diagnostics);
    if (response.diagnostics.has_errors()) co_return response;
    const std::string data = MessageWriter().message(1, value_of(whole.value, block.implied_type())).str();
    Task<schema::ImportResponse> importing = import_objects(MessageWriter().text(1, type).message(4, data).str());
    co_return co_await importing;
  }

  Task<schema::ReadResponse> move_state(schema::MoveRequest request) override {
    const std::string message = MessageWriter()
                                    .text(1, request.from_source)
                                    .text(2, request.from_type)
                                    .number(3, static_cast<uint64_t>(request.from_version))
                                    .message(4, MessageWriter().text(1, request.attributes).str())
                                    .text(5, request.type)
                                    .text(6, request.private_data)
                                    .str();
    Task<Response> calling = call("MoveResourceState", "MoveResourceState", message, 2);
    Response reply = co_await calling;
    schema::ReadResponse response;
    response.diagnostics = std::move(reply.diagnostics);
    response.new_state =
        read_value(reply.message, 1, type_of(schema().resources, request.type), kStoredObject, response.diagnostics);
    response.private_data = find_field(reply.message, 3);
    response.identity = read_identity(request.type, find_field(reply.message, 4));
    co_return response;
  }

  Diagnostics validate_ephemeral(std::string_view type, const Value& config) override {
    const std::string request =
        MessageWriter().text(1, type).message(2, value_of(config, type_of(schema().ephemerals, type))).str();
    return validate("ValidateEphemeralResourceConfig", "ValidateEphemeralResourceConfig", request, 1, config);
  }

  Task<schema::OpenResponse> open_ephemeral(schema::DataRequest request) override {
    const Type& type = type_of(schema().ephemerals, request.type);
    const std::string message = MessageWriter().text(1, request.type).message(2, value_of(request.config, type)).str();
    Task<Response> calling = call("OpenEphemeralResource", "OpenEphemeralResource", message, 1);
    Response reply = co_await calling;
    schema::OpenResponse response;
    response.diagnostics = std::move(reply.diagnostics);
    response.value = read_value(reply.message, 3, type, kResultObject, response.diagnostics);
    response.lease = read_lease(request.type, reply.message, 4);
    co_return response;
  }

  Task<Checked<schema::Lease>> renew_ephemeral(schema::Lease lease) override {
    const std::string message = MessageWriter().text(1, lease.type).text(2, lease.private_data).str();
    Task<Response> calling = call("RenewEphemeralResource", "RenewEphemeralResource", message, 1);
    Response reply = co_await calling;
    Checked<schema::Lease> result;
    result.diagnostics = std::move(reply.diagnostics);
    result.value = read_lease(lease.type, reply.message, 3);
    if (result.value.private_data.empty()) result.value.private_data = lease.private_data;
    co_return result;
  }

  Task<Diagnostics> close_ephemeral(schema::Lease lease) override {
    const std::string message = MessageWriter().text(1, lease.type).text(2, lease.private_data).str();
    Task<Response> calling = call("CloseEphemeralResource", "CloseEphemeralResource", message, 1);
    Response reply = co_await calling;
    co_return std::move(reply.diagnostics);
  }

  const lang::Function* function(std::string_view name) override {
    const auto described = schema().functions.find(name);
    if (described == schema().functions.end()) return nullptr;
    const auto [entry, is_new] = functions_.try_emplace(described->first);
    if (is_new)
      entry->second = external_function(described->first, described->second, [this](const std::string& request) {
        return call_blocking("CallFunction", "CallFunction", request, 0);
      });
    return &entry->second;
  }

  Task<schema::DataResponse> read_data(schema::DataRequest request) override {
    const Type& type = type_of(schema().data_sources, request.type);
    const std::string message = MessageWriter().text(1, request.type).message(2, value_of(request.config, type)).str();
    Task<Response> calling = call("ReadDataSource", "ReadDataSource", message, 2);
    Response reply = co_await calling;
    schema::DataResponse response;
    response.diagnostics = std::move(reply.diagnostics);
    response.state = read_value(reply.message, 1, type, kResultObject, response.diagnostics);
    co_return response;
  }

  bool needs_intent(std::string_view) const override { return true; }

  // The protocol cannot recover an interrupted create, so the user must find the object.
  Task<schema::ReadResponse> recover_create(schema::RecoverRequest request) override {
    schema::ReadResponse response;
    const schema::TypeSchema& type = schema().resources.at(request.type);
    response.new_state = Value::null(type.implied_type);
    response.diagnostics.warning(
        "An object may exist that is not in the state",
        fmt::format("An earlier run was stopped while provider {} created this {}. terrace can't find out whether the "
                    "object exists, so check by hand. If it exists, run \"terrace import\" with its address and id "
                    "before you apply. Otherwise the next apply creates a duplicate.{}",
                    name(), request.type, known_by(type.block, request.planned)));
    co_return response;
  }

 private:
  using Parts = std::vector<std::pair<int, std::string>>;

  std::string name() const { return shown_source(program_.source); }

  static std::string message(const Parts& parts) {
    MessageWriter writer;
    for (const auto& [field, content] : parts) writer.message(field, content);
    return writer.str();
  }

  static std::string value_of(const Value& value, const Type& type) { return to_dynamic_value(value, type); }

  static const Type& type_of(const schema::TypeSchemas& types, std::string_view name) {
    static const Type kNone;
    const schema::TypeSchema* found = types.find(name);
    return found == nullptr ? kNone : found->implied_type;
  }

  // Returns null after an error.
  Value read_value(std::string_view reply, int field, const Type& type, Expect expect, Diagnostics& diagnostics) const {
    const Result<Value, std::string> value = from_dynamic_value(find_field(reply, field), type);
    const std::string wrong =
        value.ok() ? unexpected_part(*value, expect) : "a value that does not fit its own schema: " + value.error();
    if (wrong.empty()) return expect.unknowns == Unknowns::kBecomeNull ? without_unknowns(*value, type) : *value;
    // A provider that reports an error need not send a value.
    if (!value.ok() || !diagnostics.has_errors()) diagnostics.append(invalid_response(name(), wrong));
    return Value::null(type);
  }

  Task<schema::ImportResponse> import_objects(std::string request) {
    Task<Response> calling = call("ImportResourceState", "ImportResourceState", request, 2);
    Response reply = co_await calling;
    schema::ImportResponse response;
    response.diagnostics = std::move(reply.diagnostics);
    MessageReader fields(reply.message);
    while (fields.next()) {
      if (fields.field() != 1) continue;
      schema::ImportedObject object;
      object.type = find_field(fields.bytes(), 1);
      if (!schema().resources.contains(object.type)) {
        response.diagnostics.append(invalid_response(name(), "an object of a type that is not in its schema"));
        continue;
      }
      object.state =
          read_value(fields.bytes(), 2, type_of(schema().resources, object.type), kFoundObject, response.diagnostics);
      if (object.state.is_null()) continue;
      object.private_data = find_field(fields.bytes(), 3);
      object.identity = read_identity(object.type, find_field(fields.bytes(), 4));
      response.objects.push_back(std::move(object));
    }
    co_return response;
  }

  // Both return empty if the type has no identity or this one does not match it. The provider then uses the ID.
  std::string identity_message(const std::string& type, const std::string& json) const {
    const schema::Block& block = schema().resources.at(type).identity;
    if (json.empty() || block.attributes.empty()) return "";
    const Result<Value, std::string> value = state::decode_value(json, block.implied_type());
    return value.ok() ? message({{1, value_of(*value, block.implied_type())}}) : "";
  }

  std::string read_identity(const std::string& type, std::string_view data) const {
    const schema::TypeSchema* known = schema().find(lang::ResourceMode::kManaged, type);
    if (data.empty() || known == nullptr) return "";
    const Result<Value, std::string> value = from_dynamic_value(find_field(data, 1), known->identity.implied_type());
    return value.ok() && value->has_content() ? state::encode_value(*value, value->type()) : "";
  }

  // Starts the plugin on the first call. A plugin that has failed is not restarted.
  bool is_ready(Diagnostics& diagnostics) {
    if (!process_ && !failure_.has_errors()) {
      failure_ = schemas_->diagnostics;
      if (!failure_.has_errors()) process_ = programs_.take(program_, failure_);
    }
    if (!process_) diagnostics.append(failure_);
    return process_ != nullptr;
  }

  const char* method(const char* in_5, const char* in_6) const { return process_->protocol() == 5 ? in_5 : in_6; }

  // The provider's own diagnostics are in `diagnostics_field` of its response.
  Response call_blocking(const char* in_5, const char* in_6, const std::string& request, int diagnostics_field) {
    Response reply;
    if (!is_ready(reply.diagnostics)) return reply;
    reply = process_->call_blocking(method(in_5, in_6), request);
    reply.diagnostics.append(read_diagnostics(reply.message, diagnostics_field));
    return reply;
  }

  Task<Response> call(const char* in_5, const char* in_6, std::string request, int diagnostics_field) {
    if (const std::shared_ptr<Event> configured = configuring_) {
      Event& event = *configured;
      co_await event;
    }
    Task<Response> calling = call_now(in_5, in_6, std::move(request), diagnostics_field);
    co_return co_await calling;
  }

  Task<Response> call_now(const char* in_5, const char* in_6, std::string request, int diagnostics_field) {
    Response reply;
    if (!is_ready(reply.diagnostics)) co_return reply;
    Task<Response> calling = process_->call(method(in_5, in_6), std::move(request));
    reply = co_await calling;
    reply.diagnostics.append(read_diagnostics(reply.message, diagnostics_field));
    co_return reply;
  }

  Diagnostics validate(const char* in_5, const char* in_6, const std::string& request, int diagnostics_field,
                       const Value& config) {
    Response reply = call_blocking(in_5, in_6, request, diagnostics_field);
    hide_secrets(reply.diagnostics, config);
    return std::move(reply.diagnostics);
  }

  PluginProgram program_;
  Programs& programs_;
  std::shared_ptr<const Schemas> schemas_;
  std::shared_ptr<Process> process_;
  std::map<std::string, lang::Function> functions_;  // created on demand
  Diagnostics failure_;
  Value configuration_;
  std::shared_ptr<Event> configuring_;  // other calls wait for it
  bool is_configured_ = false;
};

}  // namespace

Diagnostics load_schemas(const std::vector<PluginProgram>& programs, PluginHost& host) {
  Programs& all = host.impl().programs;
  all.load(programs);
  Diagnostics diagnostics;
  for (const PluginProgram& program : programs) diagnostics.append(all.schemas(program)->diagnostics);
  return diagnostics;
}

std::unique_ptr<schema::Provider> make_plugin_provider(const PluginProgram& program, PluginHost& host) {
  return std::make_unique<PluginProvider>(program, host.impl().programs);
}

}  // namespace terrace::plugins
