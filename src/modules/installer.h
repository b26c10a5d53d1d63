// Fetches the modules that a configuration calls from elsewhere than its own directories, as `terraform init` does:
// from registries, git repositories, S3 and archives, each into DATA_DIRECTORY/modules/KEY. The command `init` runs it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/file_system.h"
#include "base/network.h"
#include "base/processes.h"
#include "config/bucket_source.h"
#include "config/installed_modules.h"
#include "config/module.h"
#include "config/module_source.h"
#include "modules/checksum.h"
#include "modules/registry.h"

namespace terrace::modules {

struct BucketDownload {
  config::BucketSource source;
  bool is_archive = false;  // else every object under the key
  std::string path;         // of the archive, or of the directory for the objects
  uint64_t most_bytes = 0;
};

class Installer {
 public:
  struct Effects {
    FileSystem& files;  // of the root module's directory, which is the process's own
    Network& network;
    Processes& processes;
    std::function<std::string(const std::string&)> environment;
    std::function<Task<Status<std::string>>(BucketDownload)> download_from_bucket;
  };
  // `say` is given a line for each step.
  Installer(const Effects& effects, std::string data_directory, std::function<void(const std::string&)> say);

  // Fetches what is not there yet, and with `again` what is there as well. Whatever else is wrong with the
  // configuration is left to those who load it afterwards. The diagnostics speak of files that this keeps.
  Task<Diagnostics> install(bool again, const config::VariableSources& variables);

 private:
  Task<Result<config::InstalledModule, std::string>> fetch(config::AbsentModule module);
  // `addresses` is how many the source has led through: a page may say that the module is elsewhere.
  Task<Status<std::string>> fetch_package(config::ModuleSource source, std::string into, int addresses = 0);
  Task<Status<std::string>> replace(config::ModuleSource source, std::string directory);
  // Follows the answer of an address that is no archive.
  Task<Status<std::string>> fetch_named(config::ModuleSource source, std::string into, int addresses);
  // `checksum` is the source's parameter of that name; empty if it has none.
  Task<Status<std::string>> unpack(config::ModuleSource source, std::string checksum, std::string into, int addresses);
  Task<Status<std::string>> copy_from_bucket(config::ModuleSource source, std::string checksum, std::string into);
  // A directory is linked, so that changes there count at once.
  Task<Status<std::string>> take_local(config::ModuleSource source, std::string checksum, std::string into);
  // Verifies and unpacks the archive of `source` at `path`.
  Task<Status<std::string>> unpack_file(config::ModuleSource source, std::string checksum, std::string path,
                                        std::string into);
  // Returns the checksum that the parameter gives, or that the list has which it names. `scratch` is a free path.
  Task<Result<Checksum, std::string>> expected_checksum(std::string parameter, std::string archive_url,
                                                        std::string scratch);
  // What Terraform would have written: every call, local ones too.
  std::string list_all(const config::Configuration& configuration);
  Diagnostics record(const std::string& text);

  Effects effects_;
  std::string data_directory_;
  std::function<void(const std::string&)> say_;
  Registry registry_;
  std::shared_ptr<config::Configuration> configuration_;
  config::InstalledModules installed_;
  std::map<std::string, std::string> fetched_;  // packages of this run, and where each lies
};

}  // namespace terrace::modules
