// Terraform's CLI configuration file, and the tokens for registries and mirrors
// (https://developer.hashicorp.com/terraform/cli/config/config-file).
#pragma once

#include <functional>
#include <string>

#include "base/file_system.h"
#include "diag/diagnostic.h"
#include "hcl/parser.h"

namespace terrace::modules {

using Environment = std::function<std::string(const std::string&)>;

// Parses TF_CLI_CONFIG_FILE or ~/.terraformrc. The body is null if there is no such file.
Checked<hcl::File> read_cli_file(FileSystem& files, const Environment& environment);

// Returns the token for "HOST" or "HOST:PORT", or an empty string. It comes from TF_TOKEN_HOST, a `credentials` block
// of the CLI configuration, or the file that `terraform login` writes, in this order.
std::string token_for(FileSystem& files, const Environment& environment, const std::string& host);

}  // namespace terrace::modules
