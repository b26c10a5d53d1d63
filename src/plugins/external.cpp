#include "plugins/external.h"

#include <algorithm>

#include "config/version_constraints.h"

namespace terrace::plugins {

std::vector<ProviderNeed> needs_of(const std::vector<schema::TypeUse>& uses, schema::ProviderRegistry& built_in,
                                   const CliConfig& config) {
  std::map<std::string, ProviderNeed> needs;
  const auto need = [&needs](const schema::TypeUse& use) -> ProviderNeed& {
    ProviderNeed& each = needs[use.source];
    if (each.source.empty()) each = {use.source, "", {}, use.range};
    return each;
  };
  for (const schema::TypeUse& use : uses) {
    const schema::ProviderSchema* schema = built_in.schema(use.source);
    const bool is_selected =
        config.overrides.contains(use.source) ||
        std::find(config.external.begin(), config.external.end(), use.source) != config.external.end();
    if (schema == nullptr || is_selected) {
      need(use);
    } else if (!use.type.empty()) {
      if (schema->find(use.mode, use.type) == nullptr) need(use).types.insert(use.type);
    }
  }
  std::vector<ProviderNeed> all;
  for (auto& [source, each] : needs) all.push_back(std::move(each));
  return all;
}

void add_constraints(const config::ObjectGraph& graph, std::vector<ProviderNeed>* needs) {
  for (const config::ModulePath& path : graph.paths()) {
    for (const auto& [name, required] : path.module->required_providers) {
      const std::string source = path.module->provider_source(name);
      for (ProviderNeed& need : *needs) {
        if (need.source == source && !required.version.empty())
          need.constraints += (need.constraints.empty() ? "" : ", ") + required.version;
      }
    }
  }
  for (ProviderNeed& need : *needs) {
    if (const auto read = config::parse_version_constraints(need.constraints); read && !need.constraints.empty())
      need.constraints = config::constraints_text(*read);
  }
}

Diagnostics ExternalProviders::add(const std::vector<schema::TypeUse>& uses, providers::Registry& registry) {
  const std::vector<ProviderNeed> needs = needs_of(uses, registry, config_.value);
  // Errors in the CLI configuration only matter if an external provider is needed.
  if (needs.empty()) return {};
  Diagnostics diagnostics = config_.diagnostics;
  if (!config_.value.allows_external || diagnostics.has_errors()) return diagnostics;
  Checked<LockFile> locked = read_lock_file(files_, join_path(directory_, kLockFile));
  diagnostics.append(std::move(locked.diagnostics));
  // true if it serves all types, not only those that are not built in
  std::vector<std::pair<PluginProgram, bool>> found;
  for (const ProviderNeed& need : needs) {
    if (diagnostics.has_errors() || !added_.insert(need.source).second) continue;
    const Result<PluginProgram, std::string> program =
        installed_program(files_, data_directory_, config_.value, locked.value, need.source);
    if (!program) {
      diagnostics.error("Invalid provider package", program.error() + ".", need.range);
      continue;
    }
    if (program->path.empty()) continue;
    found.emplace_back(*program, need.types.empty());
  }
  if (found.empty() || diagnostics.has_errors()) return diagnostics;
  std::vector<PluginProgram> programs;
  for (const auto& [program, serves_all] : found) programs.push_back(program);
  diagnostics.append(load_schemas(programs, host_()));
  for (const auto& [program, serves_all] : found) {
    const auto external = [program = program, this] { return make_plugin_provider(program, host_()); };
    if (serves_all) {
      registry.add(program.source, external);
    } else {
      const providers::Factory built_in = registry.factory(program.source);
      registry.add(program.source, [built_in, external] { return combine(built_in(), external()); });
    }
  }
  return diagnostics;
}

}  // namespace terrace::plugins
