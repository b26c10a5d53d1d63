#include "plan/uses.h"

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

using Found = std::map<std::tuple<std::string, std::string, state::Mode>, SourceRange>;  // source, type, mode

std::vector<schema::TypeUse> listed(const Found& found) {
  std::vector<schema::TypeUse> uses;
  for (const auto& [key, range] : found) uses.push_back({std::get<0>(key), std::get<1>(key), std::get<2>(key), range});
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
        found.try_emplace({source, words[4] + "()", state::Mode::kManaged}, call.range);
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
  for (const config::ResourceType& type : graph.resource_types())
    found.try_emplace({graph.provider_source(type.module_path, type.provider), type.first->type, type.first->mode},
                      type.first->range);
  return listed(found);
}

std::vector<schema::TypeUse> uses_of(const state::State& state) {
  Found found;
  std::set<std::tuple<std::string_view, std::string_view, state::Mode>> used;
  for (const auto& [address, resource] : state.resources) used.insert({resource.provider, address.type, address.mode});
  for (const auto& [provider, type, mode] : used)
    found.try_emplace({provider_source(std::string(provider)), std::string(type), mode});
  return listed(found);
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
    found.try_emplace({desired.providers()[resource.provider].source, resource.type, resource.mode}, resource.range);
  }
  return listed(found);
}

}  // namespace terrace::plan
