#include "plan/uses.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "base/text.h"
#include "lang/function_tables.h"
#include "plan/configured.h"
#include "plan/plan_run.h"
#include "plan/validate.h"

namespace terrace::plan {

namespace {

using schema::TypeUse;
using Found = std::map<std::tuple<std::string, std::string, state::Mode>, TypeUse>;  // source, type, mode

TypeUse& use_in(Found& found, const std::string& source, const std::string& type, state::Mode mode,
                const SourceRange& range) {
  const auto [entry, is_new] = found.try_emplace({source, type, mode});
  if (is_new) entry->second = {source, type, mode, range};
  return entry->second;
}

std::vector<TypeUse> listed(Found found, std::vector<TypeUse> uses = {}) {
  for (auto& [key, use] : found) uses.push_back(std::move(use));
  return uses;
}

// Returns the entries of required_providers and the provider blocks of all modules.
std::vector<TypeUse> declarations(const config::ObjectGraph& graph) {
  std::vector<TypeUse> uses;
  std::set<const config::Module*> seen;
  for (const config::ModulePath& path : graph.paths()) {
    if (!seen.insert(path.module).second) continue;
    const auto declare = [&](const std::string& name, const SourceRange& range, const std::string& version) {
      uses.push_back(
          {path.module->provider_source(name), "", state::Mode::kManaged, range, TypeUse::Kind::kDeclared, version});
    };
    for (const auto& [name, required] : path.module->required_providers)
      declare(name, required.range, required.version);
    for (const config::ProviderConfig& block : path.module->providers) {
      const hcl::BodyContent content = block.body->partial_content({{{"version", false, true}}, {}}).value;
      const hcl::Attribute* version = content.find("version");
      const std::string* text = version == nullptr ? nullptr : hcl::as_literal_string(*version->expression);
      if (version != nullptr && version->expression->kind == hcl::ExpressionKind::kLiteral) {
        const auto& literal = static_cast<const hcl::Literal&>(*version->expression);
        if (literal.literal == hcl::Literal::Kind::kNumber) text = &literal.text;
      }
      declare(block.name, text == nullptr ? block.range : version->range, text == nullptr ? "" : *text);
      uses.back().bodies.push_back(block.body);
    }
  }
  return uses;
}

// Finds the calls of provider::NAME::FUNCTION that terrace does not implement itself.
Found external_functions(const config::ObjectGraph& graph) {
  Found found;
  for (const config::ModulePath& path : graph.paths()) {
    const auto note = [&](const hcl::FunctionCall& call) {
      const std::vector<std::string> words = split(call.name, ':');
      if (words.size() != 5 || words[0] != "provider" || !path.module->required_providers.contains(words[2])) return;
      const std::string source = path.module->provider_source(words[2]);
      if (lang::find_provider_function(source, words[4]) == nullptr)
        use_in(found, source, words[4] + "()", state::Mode::kManaged, call.range);
    };
    for (const hcl::File& file : path.module->files) {
      if (file.source->text.find("provider::") == std::string::npos) continue;
      file.body->for_each_expression(
          [&](const std::string&, const hcl::Expression& each) { hcl::for_each_call(each, note); });
    }
  }
  return found;
}

}  // namespace

std::vector<schema::TypeUse> uses_of(const config::ObjectGraph& graph) {
  Found found = external_functions(graph);
  std::vector<TypeUse*> of_type;
  for (const config::ResourceType& type : graph.resource_types())
    of_type.push_back(&use_in(found, graph.provider_source(type.module_path, type.provider), type.first->type,
                              type.first->mode, type.first->range));
  for (const config::Object& object : graph.objects()) {
    if (object.kind == config::ObjectKind::kResource)
      of_type[object.resource_type]->bodies.push_back(object.resource().body);
  }
  return listed(std::move(found), declarations(graph));
}

std::vector<schema::TypeUse> uses_of(const state::State& state) {
  Found found;
  std::map<std::tuple<std::string_view, std::string_view, state::Mode>, TypeUse*> seen;
  for (const auto& [address, resource] : state.resources) {
    TypeUse*& use = seen[{resource.provider, address.type, address.mode}];
    if (use == nullptr) use = &use_in(found, provider_source(resource.provider), address.type, address.mode, {});
    use->kind = TypeUse::Kind::kStored;
    const auto add = [use](const state::Object& object) {
      use->objects.emplace_back(object.attributes);
      use->schema_version = std::max(use->schema_version, object.schema_version);
    };
    for (const auto& [key, instance] : resource.instances) {
      if (instance.current) add(*instance.current);
      for (const auto& [deposed, object] : instance.deposed) add(*object);
    }
  }
  return listed(std::move(found));
}

std::vector<schema::TypeUse> needed_uses(const config::Configuration& configuration, const config::ObjectGraph& graph,
                                         lang::FunctionContext functions, schema::ProviderRegistry& registry) {
  Configured desired(configuration, graph, unknown_variables(*configuration.root), std::move(functions), "default",
                     registry);
  ValueTable nothing(desired);
  desired.begin(nothing, false);
  Found found = external_functions(graph);
  for (uint32_t unit = 0; unit < desired.resources().size(); ++unit) {
    const DesiredResource& resource = desired.resources()[unit];
    if (resource.relay) continue;
    bool unknown = false;
    const Checked<Expansion> expansion = desired.expand_known(unit, unknown);
    if (!unknown && expansion.value.instances.empty()) continue;
    const std::string& source = desired.providers()[resource.provider].source;
    TypeUse& use = use_in(found, source, resource.type, resource.mode, resource.range);
    if (const int64_t object = graph.find_resource(resource.config_address); object >= 0)
      use.bodies.push_back(graph.objects()[static_cast<std::size_t>(object)].resource().body);
    if (registry.type(source, resource.mode, resource.type) == nullptr) continue;
    if (unknown) use.instances.push_back(lang::Value::dynamic());
    for (const DesiredInstance& instance : expansion.value.instances)
      use.instances.push_back(desired.evaluate(unit, instance).value);
  }
  return listed(std::move(found), declarations(graph));
}

}  // namespace terrace::plan
