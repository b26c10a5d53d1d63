#include "cli/run/providers/providers.h"

#include "base/processes.h"
#include "cli/activity.h"
#include "cli/run/providers/stand_ins.h"
#include "cluster/directory/wanted_stacks.h"
#include "cluster/run/stack_files.h"
#include "cluster/values.h"
#include "plan/uses.h"
#include "plugins/external.h"
#include "plugins/host.h"
#include "providers/data_providers.h"
#include "providers/local_provider.h"
#include "providers/null_provider.h"
#include "providers/random_provider.h"
#include "providers/time_provider.h"
#include "providers/tls_provider.h"
#include "state/version.h"

namespace terrace::cli {

namespace {

bool has_platform_stack(FileSystem& files, const std::string& directory) {
  const std::string path = clean_path(join_path(working_directory(), directory));
  return cluster::is_platform_stack(path.substr(path.rfind('/') + 1)) &&
         files.exists(join_path(path, std::string("../../") + cluster::kValuesFile));
}

}  // namespace

struct Providers::Impl {
  Impl(Context& the_context, providers::SiblingOutputs* the_siblings, AwsAccess* given, FileSystem* the_inputs)
      : context(the_context),
        inputs(the_inputs == nullptr ? the_context.files : *the_inputs),
        siblings(the_siblings),
        own(given == nullptr ? std::make_unique<AwsAccess>(the_context) : nullptr),
        aws(given == nullptr ? *own : *given) {}

  ~Impl() {
    if (host) context.on_interrupt = nullptr;
  }
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;

  plugins::PluginHost& plugin_host() {
    if (!host) {
      plugins::HostSettings settings;
      settings.terraform_version = state::kTerraformVersion;
      settings.cache = schema_cache();
      host = std::make_unique<plugins::PluginHost>(context.loop, context.network, context.files, context.random,
                                                   context.log, settings);
      context.on_interrupt = [this] { host->interrupt(); };
    }
    return *host;
  }
  std::string schema_cache() {
    const std::string cache = context.environment.get("XDG_CACHE_HOME"), home = context.environment.get("HOME");
    if (!cache.empty()) return join_path(cache, "terrace/schemas");
    return home.empty() ? std::string() : join_path(home, ".cache/terrace/schemas");
  }

  Context& context;
  FileSystem& inputs;
  SystemProcesses processes{context.network};
  std::unique_ptr<plugins::PluginHost> host;
  providers::SiblingOutputs* siblings;
  std::unique_ptr<AwsAccess> own;
  AwsAccess& aws;
  cluster::StackFiles stack_files{aws.host};
  CurlTlsPeer tls_peer{[this] { return trusted_cas(context.files, context.environment.look_up()); }};
  std::map<std::string, providers::Registry> registries;
  std::optional<Checked<plugins::CliConfig>> cli_config;       // read on first use
  std::map<std::string, plugins::ExternalProviders> external;  // by directory
};

Providers::Providers(Context& context, providers::SiblingOutputs* siblings, AwsAccess* aws, FileSystem* inputs)
    : impl_(std::make_unique<Impl>(context, siblings, aws, inputs)) {}
Providers::~Providers() = default;

state::Backends& Providers::backends() {
  return impl_->aws.backends;
}

std::string Providers::selection(const std::string& directory) const {
  return impl_->external.at(directory).selection();
}

apply::Effects Providers::effects(const std::string& directory, plan::PlanObserver* observer) {
  Context& context = impl_->context;
  schema::ProviderRegistry& built_in = registry(directory);
  providers::Registry& own = impl_->registries.at(directory);
  if (!impl_->cli_config)
    impl_->cli_config = plugins::read_cli_config(
        context.files, [&context](const std::string& name) { return context.environment.get(name); });
  plugins::ExternalProviders& external =
      impl_->external
          .try_emplace(directory, context.files, *impl_->cli_config, stand_ins(), directory,
                       data_directory(context.environment),
                       [impl = impl_.get()]() -> plugins::PluginHost& { return impl->plugin_host(); })
          .first->second;
  apply::Effects effects{
      impl_->inputs,
      context.loop,
      context.random,
      built_in,
      backends(),
      observer,
      [&context](const std::string& text) { context.print(text); },
      [&external, &own](const std::vector<schema::TypeUse>& uses) { return external.add(uses, own); }};
  return impl_->stack_files.in(directory, std::move(effects));
}

schema::ProviderRegistry& Providers::registry(const std::string& directory) {
  auto found = impl_->registries.find(directory);
  if (found != impl_->registries.end()) return found->second;
  providers::Registry& registry = impl_->registries[directory];
  Impl* impl = impl_.get();
  registry.add(std::string(aws::kAwsSource), [impl, directory] {
    return aws::make_aws_provider(impl->aws.pool, directory, has_platform_stack(impl->context.files, directory));
  });
  registry.add(std::string(providers::kLocalSource), [impl, directory] {
    return providers::make_local_provider(impl->context.files, impl->processes, directory);
  });
  registry.add(std::string(providers::kNullSource),
               [impl] { return providers::make_null_provider(impl->context.random); });
  registry.add(std::string(providers::kRandomSource),
               [impl] { return providers::make_random_provider(impl->context.clock, impl->context.random); });
  registry.add(std::string(providers::kTimeSource), [impl] {
    return providers::make_time_provider(impl->context.clock, impl->context.loop, impl->aws.pool.is_interrupted);
  });
  registry.add(std::string(providers::kTlsSource), [impl] {
    return providers::make_tls_provider(impl->context.clock, impl->context.random, impl->tls_peer);
  });
  registry.add(std::string(providers::kTerraformSource), [impl, directory] {
    return providers::make_terraform_provider(impl->context.files, impl->context.random, impl->aws.backends, directory,
                                              impl->siblings);
  });
  providers::add_data_providers(registry, {impl->context.files, impl->context.loop, impl->context.network,
                                           impl->processes, impl->context.random, directory});
  return registry;
}

schema::ProviderRegistry& Providers::registry(const std::string& directory, const state::State& state) {
  const Diagnostics diagnostics = effects(directory).prepare_providers(plan::uses_of(state));
  if (diagnostics.has_errors()) impl_->context.show(diagnostics);
  return registry(directory);
}

}  // namespace terrace::cli
