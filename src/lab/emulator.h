// The lab's emulated AWS: the project's emulator/, with the images that nodes are said to run.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "base/embedded.h"
#include "base/file_system.h"

namespace terrace::lab {

struct EmulatorOptions {
  std::string python;  // one that has moto
  bool new_account = false;
  bool free_plan = false;
  bool pending_verification = false;
};

// The files of emulator/, which the build embeds.
std::span<const EmbeddedFile> emulator_files();

// Writes the files that the command reads into the lab's directory.
Status<FileError> prepare_emulator(FileSystem& files, const std::string& directory);
std::vector<std::string> emulator_command(const std::string& directory, const EmulatorOptions& options);

// "AWS_ENDPOINT_URL=..." for what runs in a node's network.
std::string api_variable_of_nodes();

}  // namespace terrace::lab
