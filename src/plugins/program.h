// An installed plugin, and the functions that turn it into a provider. installer.h installs plugins; host.h runs them.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "schema/provider.h"

namespace terrace::plugins {

class PluginHost;

struct PluginProgram {
  std::string source;         // "registry.terraform.io/hashicorp/aws"
  std::string version;        // "6.46.0"; empty for a dev override
  std::string path;           // the executable
  std::string checksum = {};  // of its package, as in the lock file; empty for a dev override
};

// Starts the plugins whose schemas are not cached, concurrently, and fetches the schemas. Returns an error for each
// unusable plugin.
Diagnostics load_schemas(const std::vector<PluginProgram>& programs, PluginHost& host);

// Creates one provider configuration that the plugin serves. Its schema() is available at once. If load_schemas()
// failed for the plugin, the schema is empty and every validation returns those errors. `host` must outlive the
// provider.
std::unique_ptr<schema::Provider> make_plugin_provider(const PluginProgram& program, PluginHost& host);

}  // namespace terrace::plugins
