#include "cli/commands/generated_configuration.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/own_process.h"
#include "cli/views/state_view.h"
#include "config/file_names.h"
#include "hcl/format.h"
#include "lang/quote.h"
#include "plan/configured.h"
#include "plan/import.h"
#include "plan/uses.h"
#include "state/stored_value.h"

namespace terrace::cli {

namespace {

constexpr const char* kFileName = "generated-by-terrace.tf";  // the name under which it is loaded

// Formats a value as an expression of the Terraform language.
std::string expression_text(const lang::Value& value) {
  if (value.has(lang::Marks::kSensitive)) return "null # sensitive";
  if (!value.has_content()) return "null";
  const lang::Type& type = value.type();
  if (type.kind() == lang::TypeKind::kString) return lang::quoted_literal(value.as_string());
  if (type.kind() == lang::TypeKind::kNumber) return value.as_number().text();
  if (type.kind() == lang::TypeKind::kBool) return value.as_bool() ? "true" : "false";
  const bool is_mapping = type.is_object() || type.kind() == lang::TypeKind::kMap;
  std::string text = is_mapping ? "{\n" : "[";
  for (std::size_t i = 0; i < value.length(); ++i) {
    const std::string element = expression_text(value.elements()[i]);
    if (!is_mapping)
      text += (i == 0 ? "" : ", ") + element;
    else if (type.is_object())
      text += fmt::format("{} = {}\n", type.attributes()[i].name, element);
    else
      text += fmt::format("{} = {}\n", lang::quoted_literal(value.keys()[i]), element);
  }
  return text + (is_mapping ? "}" : "]");
}

// Formats the configurable arguments and nested blocks of an object.
std::string block_text(const schema::Block& block, const lang::Value& value) {
  std::string text;
  for (const schema::Attribute& attribute : block.attributes) {
    const bool is_argument = attribute.required || attribute.optional;
    if (!is_argument || !attribute.deprecated.empty() || (attribute.name == "id" && attribute.computed)) continue;
    text += fmt::format("{} = {}\n", attribute.name, expression_text(value.attribute(attribute.name)));
  }
  for (const schema::NestedBlock& nested : block.blocks) {
    const lang::Value& inner = value.attribute(nested.name);
    if (!inner.has_content()) continue;
    if (nested.nesting == schema::Nesting::kSingle)
      text += fmt::format("{} {{\n{}}}\n", nested.name, block_text(nested.block, inner));
    for (std::size_t i = 0; nested.nesting != schema::Nesting::kSingle && i < inner.length(); ++i) {
      const std::string label =
          nested.nesting == schema::Nesting::kMap ? " " + lang::quoted_literal(inner.keys()[i]) : std::string();
      text += fmt::format("{}{} {{\n{}}}\n", nested.name, label, block_text(nested.block, inner.elements()[i]));
    }
  }
  return text;
}

std::string provider_argument(const config::ProviderReference* provider) {
  return provider == nullptr ? "" : "provider = " + provider->text() + "\n";
}

bool is_configuration(const std::string& name) {
  return config::is_configuration_file(name) || name.ends_with(".tfvars") || name.ends_with(".tfvars.json");
}

}  // namespace

std::unique_ptr<apply::DirectoryView> GeneratedConfiguration::with(const std::string& generated) const {
  std::map<std::string, std::string> sources;
  const Result<std::vector<DirectoryEntry>, FileError> entries = context_.files.list(".");
  if (entries) {
    for (const DirectoryEntry& entry : *entries) {
      if (entry.is_directory || !is_configuration(entry.name)) continue;
      if (const Result<std::string, FileError> text = context_.files.read(entry.name)) sources[entry.name] = *text;
    }
  }
  sources[kFileName] = generated;
  return std::make_unique<apply::DirectoryView>(context_.files, "", std::move(sources));
}

std::string GeneratedConfiguration::empty_blocks(const config::Module& root) const {
  std::string text;
  for (const config::Import& import : root.imports) {
    const std::size_t dot = import.resource.find('.');
    const bool is_here = !import.resource.starts_with("module.") && import.for_each == nullptr;
    if (!is_here || root.resources.contains(import.resource)) continue;
    text +=
        fmt::format("resource \"{}\" \"{}\" {{\n{}}}\n", import.resource.substr(0, dot),
                    import.resource.substr(dot + 1), provider_argument(import.provider ? &*import.provider : nullptr));
  }
  return text;
}

bool GeneratedConfiguration::make() {
  if (context_.files.exists(path_))
    return context_.refuse("Target generated file already exists",
                           "terrace can only write generated config into a new file. Either choose a different target "
                           "location or move all existing configuration out of the target file, delete it and try "
                           "again.");
  AwsAccess aws(context_);
  Providers providers(context_, nullptr, &aws);
  const std::string& data = aws.backends.data_directory();
  Checked<std::shared_ptr<config::Configuration>> loaded = config::load_configuration(context_.files, ".", data);
  if (loaded.diagnostics.has_errors()) return true;  // the plan reports the errors
  const std::string blocks = empty_blocks(*loaded.value->root);
  if (blocks.empty()) return true;

  const std::unique_ptr<apply::DirectoryView> view = with(blocks);
  loaded = config::load_configuration(*view, ".", data);
  if (loaded.diagnostics.has_errors()) return true;
  const Checked<config::ObjectGraph> graph = config::build_object_graph(*loaded.value);
  std::string text;
  Diagnostics diagnostics = graph.diagnostics;
  if (!diagnostics.has_errors())
    diagnostics.append(providers.effects(working_directory()).prepare_providers(plan::uses_of(graph.value)));
  if (!diagnostics.has_errors())
    diagnostics.append(context_.loop.run(read_objects(*loaded.value, graph.value, providers, aws, text)));
  context_.show(diagnostics);
  if (diagnostics.has_errors()) return false;
  text = hcl::format(text);
  const Status<FileError> written = context_.files.write_atomic(path_, text, 0644);
  if (!written.ok()) return context_.refuse("Failed to write generated config", written.error().message + ".");
  // A .tf file in the working directory is loaded anyway. Any other file needs an overlay.
  if (clean_path(directory_of(path_)) != "." || !config::is_configuration_file(clean_path(path_))) files_ = with(text);
  return true;
}

Task<Diagnostics> GeneratedConfiguration::read_objects(const config::Configuration& configuration,
                                                       const config::ObjectGraph& graph, Providers& providers,
                                                       AwsAccess& aws, std::string& text) {
  std::vector<SourceFilePtr> kept;
  config::VariableSources sources = flags_.settings(context_, "").variables;
  sources.directory = ".";
  Checked<std::map<std::string, lang::Value>> variables =
      config::collect_variables(context_.files, *configuration.root, sources, kept);
  Diagnostics diagnostics = std::move(variables.diagnostics);
  if (diagnostics.has_errors()) co_return diagnostics;
  state::LocalBackend::Options own_place;
  Task<Checked<std::unique_ptr<state::Backend>>> opening =
      aws.backends.open(context_.files, *configuration.root, std::move(own_place));
  Checked<std::unique_ptr<state::Backend>> backend = co_await opening;
  diagnostics.append(std::move(backend.diagnostics));
  if (diagnostics.has_errors()) co_return diagnostics;
  const std::unique_ptr<state::StateStore> store = backend.value->store(aws.backends.workspace(context_.files).value);
  state::StateSession session(*store, context_.files, context_.loop, context_.random);

  lang::FunctionContext functions;
  functions.files = &context_.files;
  functions.clock = &context_.clock;
  functions.random = &context_.random;
  functions.base_directory = working_directory();
  schema::ProviderRegistry& registry = providers.registry(working_directory());
  plan::Configured desired(configuration, graph, std::move(variables.value), functions, state::kDefaultWorkspace,
                           registry);
  plan::PlanRun run({context_.loop, registry}, desired, session);
  plan::ValueTable nothing(desired);
  desired.begin(nothing, false);
  text =
      "# __generated__ by terrace\n# Please review these resources and move them into your main configuration "
      "files.\n";
  for (uint32_t i = 0; i < desired.resources().size(); ++i) {
    const plan::DesiredResource& resource = desired.resources()[i];
    if (resource.range.file == nullptr || resource.range.file->path != kFileName) continue;
    Checked<plan::Expansion> expansion = desired.expand(i);
    Checked<lang::Value> id = desired.import_id(i, expansion.value.instances.at(0));
    diagnostics.append(std::move(id.diagnostics));
    const plan::DesiredProvider& described = desired.providers()[resource.provider];
    Task<schema::Provider*> getting = run.providers().get(described.address, diagnostics);
    schema::Provider* provider = co_await getting;
    const schema::TypeSchema* type =
        run.providers().type_schema(described.source, state::Mode::kManaged, resource.type);
    if (type == nullptr)
      diagnostics.error("Invalid resource type", fmt::format("The provider {} does not support resource type \"{}\".",
                                                             described.source, resource.type));
    if (provider == nullptr || diagnostics.has_errors()) co_return diagnostics;
    if (id.value.is_null()) continue;
    Task<Checked<state::ObjectPtr>> finding =
        plan::find_object(*provider, *type, resource.type, std::string(resource.config_address), id.value);
    Checked<state::ObjectPtr> found = co_await finding;
    diagnostics.append(std::move(found.diagnostics));
    if (diagnostics.has_errors()) co_return diagnostics;
    const std::optional<lang::Value> value = state::stored_value(*found.value, *type);
    if (!value) continue;
    const auto& chosen = configuration.root->resources.at(std::string(resource.config_address)).provider;
    text += fmt::format("\n# __generated__ by terrace from {}\nresource \"{}\" \"{}\" {{\n{}{}}}\n",
                        lang::quoted_literal(plan::import_text(id.value)), resource.type, resource.name,
                        provider_argument(chosen.get()), block_text(type->block, *value));
  }
  co_return diagnostics;
}

}  // namespace terrace::cli
