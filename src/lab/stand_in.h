// The files of lab/boot: the recipe of the nodes' image, its shapes, and the scripts that boot nodes from it.
#pragma once

#include <span>
#include <string>

#include "base/embedded.h"
#include "base/file_system.h"
#include "lab/node_options.h"

namespace terrace::lab {

// Returns the files of lab/boot, which the build embeds.
std::span<const EmbeddedFile> boot_files();

// Returns the folder of a lab that has a copy of them.
std::string scripts_folder(const std::string& directory);
Status<FileError> write_scripts(FileSystem& files, const std::string& folder);

// Returns "systemd" or "machines".
std::string kind_name(NodeKind kind);
// Returns the name of the built stand-in in a cache. It changes with the recipe.
std::string stand_in_name(NodeKind kind);

}  // namespace terrace::lab
