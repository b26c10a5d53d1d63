// Installs the external providers of a configuration, for `init`, `providers lock` and `providers mirror`.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "apply/operation.h"
#include "cli/context.h"
#include "plugins/installer.h"
#include "schema/provider.h"

namespace terrace::cli {

struct ProviderSetup {
  plugins::InstallOptions install;
  bool reads_state = true;                            // also install the providers that only the state needs
  std::optional<plugins::MirrorOptions> mirror = {};  // if set, mirror the providers instead of installing them
  bool prints_heading = true;                         // `init -json` has a message of its own instead
  bool is_init = false;  // a provider that the built-in one can stand in for may fail to install
  std::string test_directory = "tests";
};

// Calls `print` with a line for each step. Sets `is_external` if the configuration needs an external provider.
Diagnostics install_providers(Context& context, apply::Operation& operation, schema::ProviderRegistry& built_in,
                              const ProviderSetup& setup, const std::function<void(const std::string&)>& print,
                              bool* is_external);

}  // namespace terrace::cli
