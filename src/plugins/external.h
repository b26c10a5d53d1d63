// Decides which providers serve a run, and adds the external ones that `terrace init` installed to the registry of
// built-in providers.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "plugins/needs.h"
#include "providers/registry.h"
#include "schema/uses.h"

namespace terrace::plugins {

// Returns an error if the installed version of a provider is one that the configuration forbids.
Diagnostics check_installed_version(FileSystem& files, const std::string& data_directory, const CliConfig& config,
                                    const LockFile& locked, const ProviderNeed& need);

// Returns the warning for a pinned provider that the built-in one replaces. `why` is a clause that follows "but".
Diagnostic pin_warning(const ExternalNeed& need, const std::string& why, const std::string& advice);

class ExternalProviders {
 public:
  // `directory` is the root module's. `host` is called when a plugin is needed. `config` and `stand_ins` must outlive
  // this object.
  ExternalProviders(FileSystem& files, const Checked<CliConfig>& config, const StandIns& stand_ins,
                    std::string directory, const std::string& data_directory, std::function<PluginHost&()> host)
      : files_(files),
        config_(config),
        stand_ins_(stand_ins),
        directory_(std::move(directory)),
        data_directory_(join_path(directory_, data_directory)),
        host_(std::move(host)) {}

  // Registers the providers that `uses` and those of earlier calls need. Skips any that is not installed; each use then
  // reports the error.
  Diagnostics add(const std::vector<schema::TypeUse>& uses, providers::Registry& registry);
  // Returns what add() has decided, as text for a saved plan. Given that text, add() decides the same or fails.
  std::string selection() const;

 private:
  struct Selection {
    std::string version;       // of the external provider; empty if there is none, or if it is a dev override
    bool is_whole = false;     // the external provider serves all types
    std::set<TypeName> types;  // built-in ones that it serves
    int64_t older_major = 0;   // that the built-in provider imitates; 0 for none
    std::string summary, warning;
    bool operator==(const Selection&) const = default;
  };
  struct Served {
    std::optional<Result<PluginProgram, std::string>> installed;  // looked for once
    std::optional<PluginProgram> program;                         // if it may run
    Selection selection;
    bool has_external = false;  // in the registry
    bool has_warned = false;
  };

  void read_selection(const std::string& text);
  // Sets `served.program`.
  Diagnostics locate(const ExternalNeed& need, Served& served);
  Selection select(const ExternalNeed& need, const Served& served);
  void put_into(providers::Registry& registry, const ExternalNeed& need, const Served& served);

  FileSystem& files_;
  const Checked<CliConfig>& config_;
  const StandIns& stand_ins_;
  std::string directory_, data_directory_;
  std::function<PluginHost&()> host_;
  providers::Registry built_in_;
  Checked<LockFile> locked_;
  std::optional<Needs> needs_;
  std::map<std::string, Served> served_;                      // by source
  std::optional<std::map<std::string, Selection>> recorded_;  // by a saved plan
};

}  // namespace terrace::plugins
