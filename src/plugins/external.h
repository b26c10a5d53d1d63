// Finds the external providers and types that a run needs, and adds those that `terrace init` installed to the registry
// of built-in providers.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "config/object_graph.h"
#include "plugins/installer.h"
#include "providers/registry.h"
#include "schema/uses.h"

namespace terrace::plugins {

// Returns the providers that are not built in, or that the user replaces with plugins.
std::vector<ProviderNeed> needs_of(const std::vector<schema::TypeUse>& uses, schema::ProviderRegistry& built_in,
                                   const CliConfig& config);
// Fills in the version constraints of all modules.
void add_constraints(const config::ObjectGraph& graph, std::vector<ProviderNeed>* needs);

class ExternalProviders {
 public:
  // `directory` is the root module's. `host` is called when a plugin is needed. `config` must outlive this object.
  ExternalProviders(FileSystem& files, const Checked<CliConfig>& config, std::string directory,
                    const std::string& data_directory, std::function<PluginHost&()> host)
      : files_(files),
        config_(config),
        directory_(std::move(directory)),
        data_directory_(join_path(directory_, data_directory)),
        host_(std::move(host)) {}

  // Registers the providers that `uses` need. Skips any that is not installed; each use then reports the error.
  Diagnostics add(const std::vector<schema::TypeUse>& uses, providers::Registry& registry);

 private:
  FileSystem& files_;
  const Checked<CliConfig>& config_;
  std::string directory_, data_directory_;
  std::function<PluginHost&()> host_;
  std::set<std::string> added_;
};

}  // namespace terrace::plugins
