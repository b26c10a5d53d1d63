// Installs external providers as `terraform init` does: from mirrors, the cache folder or registries, into
// DATA_DIRECTORY/providers. Records their hashes in the lock file.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/file_system.h"
#include "base/network.h"
#include "base/processes.h"
#include "diag/diagnostic.h"
#include "plugins/cli_config.h"
#include "plugins/lock_file.h"
#include "plugins/origins.h"
#include "plugins/program.h"

namespace terrace::plugins {

// An external provider that a configuration requires.
struct ProviderNeed {
  std::string source;
  std::string constraints;      // of all modules, as text; empty for any version
  std::set<std::string> types;  // the types that the built-in provider lacks; empty if none is built in
  SourceRange range;
};

// Returns false if the constraints, which may be empty, forbid `version`.
bool is_allowed(const std::string& constraints, const std::string& version);

struct InstallOptions {
  bool upgrade = false;
  bool lock_readonly = false;
  std::string plugin_directory;  // the only mirror, if set
};

struct MirrorOptions {
  std::string folder;
  std::vector<std::string> platforms;  // "linux_amd64"; empty for this machine's
  bool follows_lock_file = true;
};

class ProviderInstaller {
 public:
  struct Effects {
    FileSystem& files;
    Network& network;
    Processes& processes;
    Environment environment;
  };
  // `print` receives a line for each step, and `progress` the progress of a download.
  ProviderInstaller(const Effects& effects, std::string data_directory, std::function<void(const std::string&)> print,
                    std::function<void(const std::string&)> progress);

  Task<Diagnostics> install(std::vector<ProviderNeed> needs, CliConfig config, InstallOptions options);
  // Copies the providers' archives into a mirror folder (mirror_writer.cpp).
  Task<Diagnostics> mirror(std::vector<ProviderNeed> needs, MirrorOptions options);

 private:
  struct Found {
    std::string version;
    Origin* origin = nullptr;
  };
  OriginEffects origin_effects();
  // Returns the lock file's entry, if any. Fails if the configuration does not allow the locked version.
  Result<LockedProvider, std::string> locked_for(const ProviderNeed& need) const;
  void choose_origins(const InstallOptions& options);
  Task<Status<std::string>> install_one(ProviderNeed need, InstallOptions options);
  Task<Result<Found, std::string>> choose(ProviderNeed need, std::string locked);
  // Installs the package into `folder` if it matches `locked`, adds its hashes to `locked`, and returns its signer.
  Task<Result<std::string, std::string>> fetch(std::string source, Found found, std::string folder,
                                               LockedProvider* locked);
  // Checks the archive against the hashes of its origin, unpacks it, and returns its hash.
  Task<Result<std::string, std::string>> unpack(Package package, std::string name, std::string folder);
  // Returns true if `folder` has a package of `source` that the lock file allows.
  bool has_locked_package(const std::string& folder, const std::string& source, const LockedProvider& locked) const;
  // Checks an unpacked package against the lock file, and adds its hashes. `zip_hash` is empty without an archive.
  Status<std::string> admit(const std::string& folder, const std::string& source, const std::string& zip_hash,
                            LockedProvider& locked) const;
  Task<Status<std::string>> download(std::string address, std::string name, std::string archive);
  Task<Status<std::string>> mirror_one(ProviderNeed need, MirrorOptions options);
  Task<Status<std::string>> mirror_package(std::string source, std::string version, std::string system,
                                           std::string folder);

  struct MethodOrigin {
    InstallMethod method;
    std::unique_ptr<Origin> origin;
  };
  Effects effects_;
  std::string data_directory_;
  std::function<void(const std::string&)> print_, progress_;
  modules::Registry registry_;
  CliConfig config_;
  std::vector<MethodOrigin> origins_;
  LockFile locked_;
};

// Returns the folder of a version that is installed for the working directory.
std::string installed_folder(const std::string& data_directory, const std::string& source, const std::string& version);

// Returns the installed plugin of `source`, checked against the lock file. Its path is empty if none is installed.
Result<PluginProgram, std::string> installed_program(FileSystem& files, const std::string& data_directory,
                                                     const CliConfig& config, const LockFile& locked,
                                                     const std::string& source);

}  // namespace terrace::plugins
