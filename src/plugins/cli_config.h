// The provider installation settings of Terraform's CLI configuration file
// (https://developer.hashicorp.com/terraform/cli/config/config-file).
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/file_system.h"
#include "diag/diagnostic.h"
#include "modules/cli_file.h"

namespace terrace::plugins {

// A block of `provider_installation`.
struct InstallMethod {
  enum class Kind { kDirect, kFilesystemMirror, kNetworkMirror };
  Kind kind = Kind::kDirect;
  std::string location;                       // the folder or URL of a mirror
  std::vector<std::string> include, exclude;  // "registry.terraform.io/hashicorp/*"; an empty `include` matches all

  bool serves(const std::string& source) const;
};

struct CliConfig {
  std::string cache_directory;                   // plugin_cache_dir
  std::string checksum_cache;                    // the folder of remembered checksums; empty if there is none
  std::map<std::string, std::string> overrides;  // dev_overrides: the folder of a provider's program
  std::optional<std::vector<InstallMethod>> methods;
  std::vector<std::string> external;  // built-in providers that the user replaces with plugins
  bool allows_external = true;        // false: TERRACE_EXTERNAL_PROVIDERS=none
};

using modules::Environment;

// Expands "aws" or "hashicorp/aws" to "registry.terraform.io/hashicorp/aws", in lower case.
std::string full_source(const std::string& written);

// Moves the source locations of the diagnostics into their text, so that they can outlive the file.
Diagnostics with_inlined_locations(Diagnostics diagnostics);

// Reads the files of modules::read_cli_files(), and the related environment variables.
Checked<CliConfig> read_cli_config(FileSystem& files, const Environment& environment);

}  // namespace terrace::plugins
