// The small providers that are used only for data sources: hashicorp/archive, external, http and template. src/cli
// registers them.
#pragma once

#include <memory>
#include <string>

#include "base/file_system.h"
#include "base/loop.h"
#include "base/network.h"
#include "base/processes.h"
#include "base/random.h"
#include "providers/registry.h"
#include "schema/provider.h"

namespace terrace::providers {

// All members outlive the providers.
struct DataEffects {
  FileSystem& files;
  Loop& loop;
  Network& network;
  Processes& processes;
  Random& random;
  std::string working_directory;  // the base of relative paths
};

std::unique_ptr<schema::Provider> make_archive_provider(const DataEffects& effects);
std::unique_ptr<schema::Provider> make_external_provider(const DataEffects& effects);
std::unique_ptr<schema::Provider> make_http_provider(const DataEffects& effects);
std::unique_ptr<schema::Provider> make_template_provider(const DataEffects& effects);

// Registers all four providers.
void add_data_providers(Registry& registry, const DataEffects& effects);

}  // namespace terrace::providers
