#include "cluster/aws_cli.h"

#include <fmt/format.h>

#include "base/shell.h"

namespace terrace::cluster {

std::string aws_command(std::string_view operation, const std::string& region, const std::string& profile) {
  return fmt::format("aws {}{}{}", operation, region.empty() ? "" : aws_option("region", region),
                     profile.empty() ? "" : aws_option("profile", profile));
}

std::string aws_option(std::string_view name, const std::string& value) {
  // The CLI takes a separate word that begins with a hyphen for another option.
  return fmt::format(" --{}{}{}", name, value.starts_with('-') ? "=" : " ", shell_argument(value));
}

}  // namespace terrace::cluster
