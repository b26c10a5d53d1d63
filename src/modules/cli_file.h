// Terraform's CLI configuration, and what it says about hosts
// (https://developer.hashicorp.com/terraform/cli/config/config-file).
#pragma once

#include <functional>
#include <string>

#include "base/file_system.h"
#include "base/processes.h"
#include "modules/hcl1.h"

namespace terrace::modules {

using Environment = std::function<std::string(const std::string&)>;

// Returns the settings of TF_CLI_CONFIG_FILE or TERRAFORM_CONFIG. Without these variables, returns those of
// ~/.terraformrc, followed by those of *.tfrc and *.tfrc.json in ~/.terraform.d.
Result<Setting, std::string> read_cli_files(FileSystem& files, const Environment& environment);

// Returns the last block of this type, such as "host", for "HOST" or "HOST:PORT", or null.
const Setting* block_for_host(const Setting& settings, const std::string& type, const std::string& host);

// Returns the host's token, or an empty string. It comes from TF_TOKEN_HOST, a `credentials` block, the file that
// `terraform login` writes, or the `credentials_helper`, in this order.
Task<Result<std::string, std::string>> token_for(FileSystem& files, Processes& processes, Environment environment,
                                                 Setting settings, std::string host);

}  // namespace terrace::modules
