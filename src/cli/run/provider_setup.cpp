#include "cli/run/provider_setup.h"

#include <fmt/format.h>

#include "aws/provider/provider.h"
#include "base/processes.h"
#include "cli/run/aws_access.h"
#include "cli/run/root_state.h"
#include "config/version_constraints.h"
#include "plan/uses.h"
#include "plugins/external.h"
#include "plugins/package.h"

namespace terrace::cli {

namespace {

// Adds the types in the state, which may need a provider that the configuration no longer names.
void add_uses_of_state(Context& context, const config::Module& root, std::vector<schema::TypeUse>* uses) {
  AwsAccess aws(context);
  RootState::Place place;
  place.root = &root;
  place.quiet = true;
  const std::optional<state::State> state = RootState(context, aws, std::move(place)).read();
  if (!state) return;
  const std::vector<schema::TypeUse> found = plan::uses_of(*state);
  uses->insert(uses->end(), found.begin(), found.end());
}

// Warns if the configuration requires an older hashicorp/aws than the built-in provider implements.
Diagnostics warn_of_older_provider(const config::ObjectGraph& graph) {
  Diagnostics diagnostics;
  for (const config::ModulePath& path : graph.paths()) {
    for (const auto& [name, required] : path.module->required_providers) {
      const auto constraints = config::parse_version_constraints(required.version);
      if (path.module->provider_source(name) != aws::kAwsSource || !constraints) continue;
      const auto excludes_six = [](const config::VersionConstraint& one) {
        return one.version <= std::array<int64_t, 3>{6, 0, 0} && !one.allows({6, 0, 0}) && !one.allows({6, 1, 0});
      };
      if (std::none_of(constraints->begin(), constraints->end(), excludes_six)) continue;
      diagnostics.warning("Configuration for an older version of hashicorp/aws",
                          fmt::format("This configuration requires version \"{}\". The built-in provider works like "
                                      "version 6, and translates removed arguments where it can. To use the older "
                                      "provider, set TERRACE_EXTERNAL_PROVIDERS=hashicorp/aws.",
                                      required.version),
                          required.range);
      return diagnostics;
    }
  }
  return diagnostics;
}

}  // namespace

Diagnostics install_providers(Context& context, apply::Operation& operation, schema::ProviderRegistry& built_in,
                              const ProviderSetup& setup, const std::function<void(const std::string&)>& print,
                              bool* is_external) {
  const auto environment = [&context](const std::string& name) { return context.environment.get(name); };
  const Checked<plugins::CliConfig> config = plugins::read_cli_config(context.files, environment);
  std::vector<schema::TypeUse> uses = operation.needed_uses();
  if (setup.reads_state) add_uses_of_state(context, *operation.configuration().root, &uses);
  std::vector<plugins::ProviderNeed> needs = plugins::needs_of(uses, built_in, config.value);
  const bool is_all_external = std::any_of(needs.begin(), needs.end(), [](const plugins::ProviderNeed& need) {
    return need.source == aws::kAwsSource && need.types.empty();
  });
  Diagnostics diagnostics = is_all_external ? Diagnostics() : warn_of_older_provider(operation.graph());
  if (needs.empty()) return diagnostics;
  if (config.diagnostics.has_errors()) return config.diagnostics;
  if (!config.value.allows_external) {
    for (const plugins::ProviderNeed& need : needs)
      diagnostics.error("Provider is not built in",
                        fmt::format("{} is not built in, and TERRACE_EXTERNAL_PROVIDERS=none forbids others.",
                                    need.types.empty() ? need.source : fmt::format("{}", fmt::join(need.types, ", "))),
                        need.range);
    return diagnostics;
  }
  *is_external = true;
  plugins::add_constraints(operation.graph(), &needs);
  if (setup.prints_heading && !setup.mirror) print("\nInitializing provider plugins...");
  for (const plugins::ProviderNeed& need : needs) {
    if (!need.types.empty())
      print(fmt::format("- {} is needed for types that are not built in: {}", plugins::shown_source(need.source),
                        fmt::join(need.types, ", ")));
  }
  SystemProcesses processes(context.network);
  plugins::ProviderInstaller installer(
      {context.files, context.network, processes, environment}, data_directory(context.environment), print,
      [&context](const std::string& text) { context.log.waiting("waiting for " + text); });
  diagnostics.append(context.loop.run(setup.mirror ? installer.mirror(std::move(needs), *setup.mirror)
                                                   : installer.install(std::move(needs), config.value, setup.install)));
  return diagnostics;
}

}  // namespace terrace::cli
