#include "cli/run/providers/provider_setup.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/processes.h"
#include "cli/run/aws_access.h"
#include "cli/run/providers/stand_ins.h"
#include "plan/uses.h"
#include "plugins/external.h"
#include "plugins/package.h"
#include "tftest/test_file.h"

namespace terrace::cli {

namespace {

using plugins::ExternalNeed;

// Everything that needs providers in a directory. Keeps what the uses point into.
struct DirectoryUses {
  std::vector<schema::TypeUse> uses;
  std::optional<state::State> state;
  std::map<std::string, std::shared_ptr<config::Configuration>> test_modules;  // by directory

  void add(const std::vector<schema::TypeUse>& more) { uses.insert(uses.end(), more.begin(), more.end()); }

  // Adds the types in the state, which may need a provider that the configuration no longer names.
  void add_state(Context& context, const config::Module& root) {
    AwsAccess aws(context);
    RootState::Place place;
    place.root = &root;
    place.quiet = true;
    state = RootState(aws.host, std::move(place)).read();
    if (state) add(plan::uses_of(*state));
  }

  // Adds the modules that `run` blocks name. `terrace test` reports the errors in them.
  void add_tests(Context& context, const std::string& test_directory) {
    for (const std::string& path : tftest::find_test_files(context.files, test_directory)) {
      const Checked<tftest::TestFile> file = tftest::read_test_file(context.files, path);
      for (const tftest::Run& run : file.value.runs) {
        if (run.module == "." || test_modules.contains(run.module)) continue;
        const auto loaded = config::load_configuration(context.files, run.module, data_directory(context.environment));
        test_modules[run.module] = loaded.value;
        if (loaded.diagnostics.has_errors()) continue;
        const Checked<config::ObjectGraph> graph = config::build_object_graph(*loaded.value);
        if (graph.diagnostics.has_errors()) continue;
        std::vector<schema::TypeUse> found = plan::uses_of(graph.value);
        for (schema::TypeUse& use : found) use.range = {};  // diagnostics outlive the module's files
        add(found);
      }
    }
  }
};

// Returns the lines that say why a provider is installed although it is built in.
std::vector<std::string> reasons_for(const ExternalNeed& need) {
  const std::string name = plugins::shown_source(need.provider.source);
  std::vector<std::string> lines, arguments;
  if (need.is_pinned())
    lines.push_back(fmt::format("- {} is needed because {}, and the built-in provider works like version {}", name,
                                need.pin->reason, need.stand_in->version[0]));
  if (!need.provider.types.empty())
    lines.push_back(
        fmt::format("- {} is needed for types that are not built in: {}", name, fmt::join(need.provider.types, ", ")));
  for (const auto& [type, paths] : need.arguments) {
    arguments.push_back(
        fmt::format("{} of {}", fmt::join(paths, " and "), type.second.empty() ? "the provider block" : type.second));
  }
  if (!arguments.empty() && !need.is_pinned())
    lines.push_back(
        fmt::format("- {} is needed for arguments that are not built in: {}", name, fmt::join(arguments, ", ")));
  return lines;
}

// Returns the warning for a provider that would be used if it were installed. `why` is a clause that follows "but".
Diagnostic not_installed_warning(const ExternalNeed& need, const std::string& why, const std::string& advice) {
  if (need.is_pinned()) return plugins::pin_warning(need, why, advice);
  const std::string name = plugins::shown_source(need.provider.source);
  Diagnostics diagnostics;
  diagnostics.warning(
      "Provider is not installed",
      need.is_declared
          ? fmt::format("The configuration requires {}, but {}. No resource uses it yet.\n\n{}", name, why, advice)
          : fmt::format("Some arguments need {}, but {}. A plan that sets them fails.\n\n{}", name, why, advice),
      need.provider.range);
  return diagnostics.items().front();
}

// Returns true if `diagnostic` is the installer's error about this provider.
bool is_failure_of(const Diagnostic& diagnostic, const plugins::ProviderNeed& need) {
  return diagnostic.summary == "Failed to install provider" && diagnostic.subject.file == need.range.file &&
         diagnostic.subject.start == need.range.start &&
         (need.range.valid() || diagnostic.detail.find(plugins::shown_source(need.source)) != std::string::npos);
}

// Chooses the providers to install, and warns of those that it leaves out.
std::vector<ExternalNeed> wanted_providers(const plugins::Needs& needs, const Checked<plugins::CliConfig>& config,
                                           const plugins::LockFile& locked, const ProviderSetup& setup,
                                           Diagnostics& diagnostics) {
  std::vector<ExternalNeed> wanted;
  for (const auto& [source, need] : needs.by_source()) {
    if (need.pin && !need.is_whole && !need.is_pinned())
      diagnostics.add(plugins::pin_warning(
          need, "that version is not built in",
          fmt::format("To use that version, set TERRACE_EXTERNAL_PROVIDERS={} and run \"terrace init\".",
                      plugins::shown_source(source))));
    if (!need.is_wanted()) continue;
    if (!config.value.allows_external && need.is_required()) {
      const std::set<std::string>& types = need.provider.types;
      diagnostics.error("Provider is not built in",
                        fmt::format("{} is not built in, and TERRACE_EXTERNAL_PROVIDERS=none forbids others.",
                                    types.empty() ? source : fmt::format("{}", fmt::join(types, ", "))),
                        need.provider.range);
    } else if (!config.value.allows_external) {
      if (need.is_declared) continue;
      diagnostics.add(not_installed_warning(need, "TERRACE_EXTERNAL_PROVIDERS=none forbids external providers",
                                            "To install it, unset the variable."));
    } else if (setup.install.lock_readonly && !need.is_required() && !locked.contains(source)) {
      diagnostics.add(not_installed_warning(need, "the lock file is read-only and does not list it",
                                            "To install it, run \"terrace init\" without -lockfile=readonly."));
    } else {
      wanted.push_back(need);
    }
  }
  return wanted;
}

}  // namespace

Diagnostics install_providers(Context& context, apply::Operation& operation, schema::ProviderRegistry& built_in,
                              const ProviderSetup& setup, const std::function<void(const std::string&)>& print,
                              bool* is_external) {
  const auto environment = [&context](const std::string& name) { return context.environment.get(name); };
  const Checked<plugins::CliConfig> config = plugins::read_cli_config(context.files, environment);
  const plugins::LockFile locked = plugins::read_lock_file(context.files, plugins::kLockFile).value;
  const std::string data = data_directory(context.environment);
  const auto is_forbidden = [&](const plugins::ProviderNeed& need) {
    return plugins::check_installed_version(context.files, data, config.value, locked, need).has_errors();
  };
  DirectoryUses directory;
  directory.add(operation.needed_uses());
  if (setup.reads_state) directory.add_state(context, *operation.configuration().root);
  directory.add_tests(context, setup.test_directory);
  plugins::Needs needs(built_in, stand_ins(), config.value, locked, true);
  needs.add(directory.uses);
  // A plan stops at a forbidden version even for a block without instances, so init has to replace that version.
  const std::size_t needed = directory.uses.size();
  for (const schema::TypeUse& use : plan::uses_of(operation.graph())) {
    const auto need = needs.by_source().find(use.source);
    if (need != needs.by_source().end() && is_forbidden(need->second.provider)) directory.uses.push_back(use);
  }
  if (directory.uses.size() > needed) needs.add(directory.uses);

  Diagnostics diagnostics;
  const std::vector<ExternalNeed> wanted = wanted_providers(needs, config, locked, setup, diagnostics);
  if (!wanted.empty() && config.diagnostics.has_errors()) diagnostics.append(config.diagnostics);
  if (wanted.empty() || diagnostics.has_errors()) return diagnostics;
  if (setup.prints_heading && !setup.mirror) print("\nInitializing provider plugins...");
  std::vector<plugins::ProviderNeed> providers;
  for (const ExternalNeed& need : wanted) {
    for (const std::string& line : reasons_for(need)) print(line);
    providers.push_back(need.provider);
  }
  SystemProcesses processes(context.network);
  plugins::ProviderInstaller installer(
      {context.files, context.network, processes, environment}, data, print,
      [&context](const std::string& text) { context.log.waiting("waiting for " + text); });
  Diagnostics installed = context.loop.run(setup.mirror ? installer.mirror(providers, *setup.mirror)
                                                        : installer.install(providers, config.value, setup.install));
  // Where the built-in provider can stand in, a failure is a warning, unless it leaves a package that stops plans.
  std::size_t left_out = 0;
  for (Diagnostic& each : installed.items()) {
    const auto need = std::ranges::find_if(wanted, [&](const auto& one) { return is_failure_of(each, one.provider); });
    if (setup.is_init && need != wanted.end() && !need->is_required() && !is_forbidden(need->provider) &&
        plugins::installed_program(context.files, data, config.value, locked, need->provider.source).ok()) {
      each = not_installed_warning(*need, "it could not be installed", each.detail);
      ++left_out;
    }
    diagnostics.add(std::move(each));
  }
  *is_external = left_out < wanted.size();
  return diagnostics;
}

}  // namespace terrace::cli
