#include "providers/terraform_provider.h"

#include <fmt/format.h>

#include "lang/convert.h"
#include "lang/path.h"
#include "state/state.h"
#include "state/value_json.h"

namespace terrace::providers {

namespace {

using lang::Type;
using lang::Value;

schema::Attribute attribute(std::string name, Type type, bool required, bool optional, bool computed) {
  schema::Attribute made;
  made.name = std::move(name);
  made.type = std::move(type);
  made.required = required;
  made.optional = optional;
  made.computed = computed;
  return made;
}

schema::ProviderSchema make_schema() {
  schema::ProviderSchema all;
  schema::Block data;
  data.attributes = {
      attribute("id", Type::string(), false, false, true),
      attribute("input", Type::dynamic(), false, true, false),
      attribute("output", Type::dynamic(), false, false, true),
      attribute("triggers_replace", Type::dynamic(), false, true, false),
  };
  all.resources.add("terraform_data", schema::TypeSchema(0, std::move(data)));
  schema::Block remote;
  remote.attributes = {
      attribute("backend", Type::string(), true, false, false),
      attribute("config", Type::dynamic(), false, true, false),
      attribute("defaults", Type::dynamic(), false, true, false),
      attribute("outputs", Type::dynamic(), false, false, true),
      attribute("workspace", Type::string(), false, true, false),
  };
  all.data_sources.add("terraform_remote_state", schema::TypeSchema(0, std::move(remote)));
  return all;
}

Value data_object(Value id, Value input, Value output, Value triggers) {
  static constexpr std::string_view kNames[] = {"id", "input", "output", "triggers_replace"};
  return Value::named(kNames, {std::move(id), std::move(input), std::move(output), std::move(triggers)});
}

class TerraformProvider final : public schema::Provider {
 public:
  TerraformProvider(FileSystem& files, Random& random, state::Backends& backends, std::string working_directory,
                    SiblingOutputs* siblings)
      : files_(files),
        random_(random),
        backends_(backends),
        working_directory_(std::move(working_directory)),
        siblings_(siblings),
        schema_(make_schema()) {}

  const schema::ProviderSchema& schema() const override { return schema_; }
  Diagnostics validate_provider(const Value&) override { return {}; }
  Diagnostics validate_resource(std::string_view, const Value&) override { return {}; }

  Diagnostics validate_data(std::string_view, const Value& config) override {
    const Value& backend = config.attribute("backend");
    // A backend that is not supported matters only when it is read.
    if (!backend.has_content() || !backends_.has_type(backend.as_string())) return {};
    return backends_.choice_of(backend.as_string(), config.attribute("config")).diagnostics;
  }

  Task<Diagnostics> configure(Value) override { co_return Diagnostics{}; }

  Checked<Value> upgrade_state(std::string_view type, int64_t version, const std::string&) override {
    Checked<Value> result;
    result.diagnostics.error("Unsupported state version",
                             fmt::format("The state has a {} with schema version {}, but this release supports only "
                                         "version 0. A newer program wrote it.",
                                         type, version));
    return result;
  }

  Task<schema::ReadResponse> read_resource(schema::ReadRequest request) override {
    schema::ReadResponse response;
    response.new_state = request.current;
    co_return response;
  }

  Task<schema::PlanResponse> plan_resource(schema::PlanRequest request) override {
    schema::PlanResponse response;
    response.planned = request.proposed;
    if (request.proposed.is_null()) co_return response;
    const Value& input = request.proposed.attribute("input");
    const Value& triggers = request.proposed.attribute("triggers_replace");
    // The output follows the input, which the apply may yet make null or of another type.
    const Value output = Value::unknown(input.type());
    if (request.prior.is_null()) {
      lang::Refinement not_null;
      not_null.not_null = true;
      response.planned =
          data_object(Value::unknown(Type::string(), not_null), input, input.is_null() ? Value() : output, triggers);
      co_return response;
    }
    if (!request.prior.attribute("triggers_replace").identical(triggers)) {
      response.requires_replace.push_back({lang::PathStep::attribute("triggers_replace")});
    }
    if (!request.prior.attribute("input").identical(input)) {
      response.planned = data_object(request.proposed.attribute("id"), input, output, triggers);
    }
    co_return response;
  }

  Task<schema::ApplyResponse> apply_resource(schema::ApplyRequest request) override {
    schema::ApplyResponse response;
    response.new_state = request.planned;
    if (request.planned.is_null()) co_return response;
    const Value& input = request.planned.attribute("input");
    const Value& planned_id = request.planned.attribute("id");
    Value id = planned_id.has_content() ? planned_id : Value::string(random_.uuid());
    response.new_state = data_object(std::move(id), input, input, request.planned.attribute("triggers_replace"));
    co_return response;
  }

  Task<schema::ImportResponse> import_resource(std::string type, std::string id) override {
    schema::ImportResponse response;
    response.objects.push_back(
        {std::move(type), data_object(Value::string(std::move(id)), Value(), Value(), Value()), ""});
    co_return response;
  }

  Task<schema::ImportResponse> import_identity(std::string type, Value identity) override {
    schema::ImportResponse response;
    const Result<Value, lang::ConvertError> named = lang::convert(identity, Type::map(Type::string()));
    const Value* id = named && named->length() == 1 ? named->find_key("id") : nullptr;
    if (id == nullptr || id->is_null()) {
      response.diagnostics.error("Invalid import identity", "The identity of terraform_data has one attribute: id.");
      co_return response;
    }
    Task<schema::ImportResponse> importing = import_resource(std::move(type), id->as_string());
    co_return co_await importing;
  }

  Task<schema::DataResponse> read_data(schema::DataRequest request) override {
    schema::DataResponse response = co_await remote_state(request.config);
    co_return response;
  }

  bool needs_intent(std::string_view) const override { return false; }
  Task<schema::ReadResponse> recover_create(schema::RecoverRequest request) override {
    schema::ReadResponse response;
    response.new_state = Value::null(request.planned.type());
    co_return response;
  }

 private:
  Task<schema::DataResponse> remote_state(Value config) {
    schema::DataResponse response;
    Diagnostics& diagnostics = response.diagnostics;
    Checked<state::BackendChoice> choice =
        backends_.choice_of(config.attribute("backend").as_string(), config.attribute("config"));
    diagnostics = std::move(choice.diagnostics);
    if (diagnostics.has_errors()) co_return response;
    const Value& selected = config.attribute("workspace");
    const std::string workspace = selected.has_content() ? selected.as_string() : state::kDefaultWorkspace;
    const bool is_file = choice.value.type == "local";
    std::string name = backends_.state_name(choice.value, workspace);
    if (is_file) name = clean_path(join_path(working_directory_, name));
    std::optional<Value> outputs;
    if (siblings_ != nullptr) outputs = co_await siblings_->outputs_for(name);
    if (!outputs) {
      std::optional<std::string> text;
      if (is_file)
        text = read_file(name, diagnostics);
      else
        text = co_await read_remote(std::move(choice.value), workspace, diagnostics);
      if (!text && !diagnostics.has_errors()) say_missing(name, diagnostics);
      if (text) outputs = outputs_in(*text, name, diagnostics);
    }
    if (diagnostics.has_errors()) co_return response;
    const Value& defaults = config.attribute("defaults");
    response.state = Value::object({{"backend", config.attribute("backend")},
                                    {"config", config.attribute("config")},
                                    {"defaults", defaults},
                                    {"outputs", with_defaults(*outputs, defaults)},
                                    {"workspace", config.attribute("workspace")}});
    co_return response;
  }

  static void say_missing(const std::string& what, Diagnostics& diagnostics) {
    diagnostics.error("Unable to find remote state",
                      fmt::format("No stored state was found for the given workspace in the given backend: {}. Apply "
                                  "the configuration that it belongs to first.",
                                  what));
  }

  std::optional<std::string> read_file(const std::string& path, Diagnostics& diagnostics) {
    Result<std::string, FileError> text = files_.read(path);
    if (text.ok() && !text->empty()) return std::move(*text);
    say_missing(text.ok() ? path + " is empty" : text.error().message, diagnostics);
    return std::nullopt;
  }

  Task<std::optional<std::string>> read_remote(state::BackendChoice choice, std::string workspace,
                                               Diagnostics& diagnostics) {
    state::LocalBackend::Options no_flags;
    Checked<std::unique_ptr<state::Backend>> backend =
        co_await backends_.open(files_, std::move(choice), std::move(no_flags));
    diagnostics.append(std::move(backend.diagnostics));
    std::optional<std::string> text;
    if (diagnostics.has_errors()) co_return text;
    std::unique_ptr<state::StateStore> store = backend.value->store(workspace);
    Checked<std::optional<std::string>> read = co_await store->read();
    diagnostics.append(std::move(read.diagnostics));
    co_return std::move(read.value);
  }

  static Value with_defaults(const Value& outputs, const Value& defaults) {
    if (!defaults.has_content() || !outputs.has_content()) return outputs;
    std::vector<Value::Member> members;
    for (size_t i = 0; i < defaults.length(); ++i) {
      members.emplace_back(defaults.type().is_object() ? defaults.type().attributes()[i].name : defaults.keys()[i],
                           defaults.elements()[i]);
    }
    for (size_t i = 0; i < outputs.length(); ++i) {
      const std::string& name = outputs.type().attributes()[i].name;
      bool replaced = false;
      for (Value::Member& member : members) {
        if (member.first != name) continue;
        member.second = outputs.elements()[i];
        replaced = true;
      }
      if (!replaced) members.emplace_back(name, outputs.elements()[i]);
    }
    return Value::object(std::move(members));
  }

  static Value outputs_in(const std::string& text, const std::string& path, Diagnostics& diagnostics) {
    Checked<state::State> state = state::parse_state(text, path);
    diagnostics.append(std::move(state.diagnostics));
    std::vector<Value::Member> members;
    for (const auto& [name, output] : state.value.outputs) {
      Result<Type, std::string> type = state::decode_type(output.type);
      if (!type.ok()) {
        diagnostics.error("Unsupported state file format",
                          fmt::format("The output {} of {}: {}.", name, path, type.error()));
        continue;
      }
      Result<Value, std::string> value = state::decode_value(output.value, *type);
      if (value.ok())
        members.emplace_back(name, output.sensitive ? value->with_marks(lang::Marks::kSensitive) : std::move(*value));
      else
        diagnostics.error("Unsupported state file format",
                          fmt::format("The output {} of {}: {}.", name, path, value.error()));
    }
    return Value::object(std::move(members));
  }

  FileSystem& files_;
  Random& random_;
  state::Backends& backends_;
  std::string working_directory_;
  SiblingOutputs* siblings_;
  schema::ProviderSchema schema_;
};

}  // namespace

std::unique_ptr<schema::Provider> make_terraform_provider(FileSystem& files, Random& random, state::Backends& backends,
                                                          std::string working_directory, SiblingOutputs* siblings) {
  return std::make_unique<TerraformProvider>(files, random, backends, std::move(working_directory), siblings);
}

}  // namespace terrace::providers
