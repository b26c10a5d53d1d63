// The lab's emulated AWS: the project's emulator/, with the images that the nodes launch.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "base/embedded.h"
#include "base/file_system.h"

namespace terrace::lab {

// The AMIs that a new lab launches. With -systemd, a node's AMI decides on its shape.
inline constexpr const char* kFlatcarImage = "ami-0123456789abcdef0";
inline constexpr const char* kFedoraImage = "ami-0123456789abcdef2";

struct EmulatorOptions {
  std::string python;         // an interpreter that has moto
  bool applications = false;  // plays ECR and RDS's PostgreSQL at the hub's address
  bool new_account = false;
  bool free_plan = false;
  bool pending_verification = false;
};

// Returns the files of emulator/, which the build embeds.
std::span<const EmbeddedFile> emulator_files();

// Writes the emulator's files into the lab's directory.
Status<FileError> prepare_emulator(FileSystem& files, const std::string& directory);
std::vector<std::string> emulator_command(const std::string& directory, const EmulatorOptions& options);

// Returns "AWS_ENDPOINT_URL=..." for processes in a node's network.
std::string api_variable_of_nodes();

}  // namespace terrace::lab
