// Commands of the AWS CLI that terrace prints for the operator to paste.
#pragma once

#include <string>
#include <string_view>

namespace terrace::cluster {

// Returns "aws OPERATION --region REGION --profile PROFILE", without the options that are empty.
std::string aws_command(std::string_view operation, const std::string& region, const std::string& profile);

// Returns " --NAME VALUE", quoted for the shell where necessary.
std::string aws_option(std::string_view name, const std::string& value);

}  // namespace terrace::cluster
