// terrace providers: shows the providers that a configuration and its state need, and their schemas.
#include <map>
#include <set>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/json_fields.h"
#include "base/own_process.h"
#include "cli/commands/commands.h"
#include "cli/run/aws_access.h"
#include "cli/run/providers/provider_setup.h"
#include "cli/run/providers/providers.h"
#include "cli/run/run_flags.h"
#include "config/module.h"
#include "json_format/json_values.h"
#include "lang/function_tables.h"
#include "providers/terraform_provider.h"
#include "state/value_json.h"

namespace terrace::cli {

namespace {

using Json = nlohmann::ordered_json;

// The providers that a module and its children require.
struct Requirements {
  std::map<std::string, std::string> providers;  // source to version constraint
  std::map<std::string, Requirements> children;  // by the call's name
};

Requirements requirements_of(const config::Module& module) {
  Requirements found;
  for (const auto& [name, required] : module.required_providers)
    found.providers[module.provider_source(name)] = required.version;
  for (const auto& [address, resource] : module.resources)
    found.providers.try_emplace(module.provider_source(resource.provider_reference().name));
  for (const config::ProviderConfig& each : module.providers)
    found.providers.try_emplace(module.provider_source(each.name));
  for (const auto& [name, call] : module.calls) {
    if (call.module != nullptr) found.children[name] = requirements_of(*call.module);
  }
  return found;
}

void draw(const Requirements& requirements, const std::string& indent, std::string* out) {
  std::size_t left = requirements.providers.size() + requirements.children.size();
  const auto branch = [&]() -> const char* { return --left == 0 ? "└── " : "├── "; };
  for (const auto& [source, version] : requirements.providers)
    *out += fmt::format("{}{}provider[{}]{}\n", indent, branch(), source, version.empty() ? "" : " " + version);
  for (const auto& [name, child] : requirements.children) {
    *out += fmt::format("{}{}module.{}\n", indent, branch(), name);
    draw(child, indent + (left == 0 ? "    " : "│   "), out);
  }
}

constexpr const char* kNestingModes[] = {"single", "list", "set", "map"};

Json attribute_json(const schema::Attribute& attribute) {
  Json json = {{"description_kind", "plain"}};
  if (attribute.nested) {
    Json attributes = Json::object();
    for (const schema::Attribute& each : attribute.nested->block.attributes)
      attributes[each.name] = attribute_json(each);
    json["nested_type"] = {{"attributes", std::move(attributes)},
                           {"nesting_mode", kNestingModes[static_cast<int>(attribute.nested->nesting)]}};
  } else {
    json["type"] = json_format::type_json(attribute.type);
  }
  if (attribute.required) json["required"] = true;
  if (attribute.optional) json["optional"] = true;
  if (attribute.computed) json["computed"] = true;
  if (attribute.sensitive) json["sensitive"] = true;
  if (attribute.write_only) json["write_only"] = true;
  if (!attribute.deprecated.empty()) json["deprecated"] = true;
  return json;
}

Json block_json(const schema::Block& block) {
  Json json = Json::object();
  for (const schema::Attribute& each : block.attributes) json["attributes"][each.name] = attribute_json(each);
  for (const schema::NestedBlock& each : block.blocks) {
    Json nested = {{"nesting_mode", kNestingModes[static_cast<int>(each.nesting)]}, {"block", block_json(each.block)}};
    if (each.min_items != 0) nested["min_items"] = each.min_items;
    if (each.max_items != 0) nested["max_items"] = each.max_items;
    json["block_types"][each.name] = std::move(nested);
  }
  json["description_kind"] = "plain";
  return json;
}

Json types_json(const schema::TypeSchemas& types) {
  Json json = Json::object();
  for (const std::string& name : types.names())
    json[name] = {{"version", types.at(name).version}, {"block", block_json(types.at(name).block)}};
  return json;
}

// Reads the requirements of the configuration. Prints the errors and returns false on failure.
bool read_requirements(Context& context, const RunFlags& run, Requirements* found) {
  Checked<std::shared_ptr<config::Configuration>> loaded = run.load_configuration(context);
  context.show(loaded.diagnostics);
  if (loaded.diagnostics.has_errors()) return false;
  *found = requirements_of(*loaded.value->root);
  return true;
}

void collect(const Requirements& requirements, std::set<std::string>* sources) {
  for (const auto& [source, version] : requirements.providers) sources->insert(source);
  for (const auto& [name, child] : requirements.children) collect(child, sources);
}

// Adds the providers of the objects in the state. Prints the error and returns false on failure.
bool read_state_providers(Context& context, std::set<std::string>* sources) {
  std::optional<state::State> state = read_state(context);
  if (!state) return false;
  for (const auto& [address, resource] : state->resources) sources->insert(plan::provider_source(resource.provider));
  return true;
}

int schema_subcommand(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags("providers schema -json",
              "Prints the schemas of the providers used by the configuration and its state: arguments, resource types "
              "and data sources.");
  flags.boolean("json", &json, "Print them as JSON. This option is required.");
  RunFlags run;
  run.add_variables_to(flags);
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (!json)
    return context.fail("The `terrace providers schema` command requires the `-json` flag.",
                        "Run: terrace providers schema -json");
  Requirements requirements;
  std::set<std::string> sources;
  if (!read_requirements(context, run, &requirements) || !read_state_providers(context, &sources)) return 1;
  collect(requirements, &sources);
  Providers providers(context, nullptr);
  schema::ProviderRegistry& registry = providers.registry(working_directory());
  std::vector<schema::TypeUse> uses;
  for (const std::string& source : sources) uses.push_back({source, "", state::Mode::kManaged, {}});
  const Diagnostics prepared = providers.effects(working_directory()).prepare_providers(uses);
  context.show(prepared);
  if (prepared.has_errors()) return 1;
  Json schemas = Json::object();
  for (const std::string& source : sources) {
    const schema::ProviderSchema* schema = registry.schema(source);
    if (schema == nullptr)
      return context.fail("Provider not available",
                          source +
                              " is not built in to terrace, and it is not installed in this directory. To install "
                              "it, run \"terrace init\".");
    Json provider = {{"version", 0}};
    if (source != providers::kTerraformSource) provider["block"] = block_json(schema->provider);
    schemas[source] = {{"provider", std::move(provider)},
                       {"resource_schemas", types_json(schema->resources)},
                       {"data_source_schemas", types_json(schema->data_sources)}};
    if (!schema->ephemerals.names().empty())
      schemas[source]["ephemeral_resource_schemas"] = types_json(schema->ephemerals);
    for (const auto& [name, function] : schema->functions)
      schemas[source]["functions"][name] = json_format::signature_json(*registry.function(source, name));
    for (const lang::Function& function : lang::provider_functions(source))
      schemas[source]["functions"][function.name] = json_format::signature_json(function);
  }
  context.print(json_text(Json{{"format_version", "1.0"}, {"provider_schemas", std::move(schemas)}}) + "\n");
  return 0;
}

// Runs `providers lock` or `providers mirror`. Commit hooks call them, so having nothing to do is not an error.
int keep_providers(Context& context, const std::string& name, const Arguments& arguments) {
  std::string ignored;
  ProviderSetup setup;
  bool cache = false;
  const bool is_lock = name == "lock";
  plugins::MirrorOptions mirror;
  constexpr const char* kNoEffect = "For compatibility with Terraform. Has no effect.";
  Flags flags(is_lock ? "providers lock [options]" : "providers mirror [options] DIR",
              is_lock ? "Writes the checksums of the providers that are not built in to .terraform.lock.hcl, for all "
                        "platforms."
                      : "Copies the providers that are not built in from their registries to DIR. Use it with "
                        "\"terrace init -plugin-dir=DIR\", or serve it as a network mirror.");
  if (is_lock) {
    flags.text("fs-mirror", &setup.install.plugin_directory, "DIR", "Install providers only from this directory.");
    flags.text("platform", &ignored, "VALUE", kNoEffect);
  } else {
    flags.text("fs-mirror", &ignored, "DIR", "");
    flags.list("platform", &mirror.platforms, "OS_ARCH",
               "Copy the packages for this platform. Can be repeated. Default: this machine's.");
    flags.boolean("lock-file", &mirror.follows_lock_file,
                  "Copy the versions in .terraform.lock.hcl. With -lock-file=false, the newest that are allowed.");
  }
  for (const char* flag : {"net-mirror", "test-directory"}) flags.text(flag, &ignored, "VALUE", kNoEffect);
  flags.boolean("enable-plugin-cache", &cache, is_lock ? kNoEffect : "");
  RunFlags run;
  run.add_variables_to(flags);
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (!is_lock) {
    mirror.folder = rest.size() == 1 ? rest[0] : "";
    setup.mirror = std::move(mirror);
  }
  Providers providers(context, nullptr);
  apply::Effects effects = providers.effects(working_directory());
  effects.prepare_providers = nullptr;
  apply::Operation operation(effects, run.settings(context, ""));
  Diagnostics diagnostics = operation.load();
  bool is_external = false;
  if (!diagnostics.has_errors()) {
    const auto print = [&context](const std::string& line) { context.print(line + "\n"); };
    diagnostics.append(install_providers(context, operation, effects.providers, setup, print, &is_external));
  }
  context.show(diagnostics);
  if (diagnostics.has_errors()) return 1;
  const std::string result = !is_external   ? "All providers are built in to terrace: there is nothing to " + name
                             : setup.mirror ? "The providers are in " + setup.mirror->folder
                                            : "The checksums are in .terraform.lock.hcl";
  context.print(context.style("[green][bold]Success![reset] ") + result + ".\n");
  return 0;
}

}  // namespace

int providers_command(Context& context, const Arguments& arguments) {
  if (!arguments.empty() && arguments[0] == "schema")
    return schema_subcommand(context, Arguments(arguments.begin() + 1, arguments.end()));
  if (!arguments.empty() && (arguments[0] == "lock" || arguments[0] == "mirror"))
    return keep_providers(context, arguments[0], Arguments(arguments.begin() + 1, arguments.end()));
  Flags flags("providers [schema -json]",
              "Shows the providers required by each module of the configuration and by the state. To print their "
              "schemas, run \"terrace providers schema -json\".");
  RunFlags run;
  run.add_variables_to(flags);
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (!rest.empty())
    return context.fail("Unknown command: providers " + rest[0], "The subcommands are schema, lock and mirror.");
  Requirements requirements;
  std::set<std::string> in_state;
  if (!read_requirements(context, run, &requirements) || !read_state_providers(context, &in_state)) return 1;
  std::string text = "\nProviders required by configuration:\n.\n";
  draw(requirements, "", &text);
  text += "\n";
  if (!in_state.empty()) {
    text += "Providers required by state:\n\n";
    for (const std::string& source : in_state) text += fmt::format("    provider[{}]\n\n", source);
  }
  context.print(text);
  return 0;
}

}  // namespace terrace::cli
