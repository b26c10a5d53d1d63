// Which files of a directory belong to a configuration. OpenTofu's files count, too.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/file_system.h"

namespace terrace::config {

// Returns true for *.tf, *.tofu and their JSON forms, unless the file is hidden.
bool is_configuration_file(std::string_view name);
// These return the names of the files to read, in the order of `entries`. OpenTofu's file hides Terraform's file of the
// same name: main.tofu hides main.tf, and main.tofutest.hcl hides main.tftest.hcl.
std::vector<std::string> configuration_files(const std::vector<DirectoryEntry>& entries);
std::vector<std::string> test_files(const std::vector<DirectoryEntry>& entries);
// Returns true for a configuration file named override or *_override.
bool is_override_file(std::string_view name);

}  // namespace terrace::config
