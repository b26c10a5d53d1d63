// Finds the private files that a build's context has.
#pragma once

#include <filesystem>
#include <set>

#include "compose/local_files.h"

namespace terrace::cluster {

// All paths are absolute, and have no links.
struct BuildContext {
  std::filesystem::path folder;
  std::filesystem::path dockerfile;          // may be empty
  std::set<std::filesystem::path> secrets;   // the files of the project's secrets
  std::filesystem::path application_folder;  // where the paths of the result start
};

compose::LocalContext find_private_files(const BuildContext& context);

}  // namespace terrace::cluster
