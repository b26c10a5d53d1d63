#include "lab/emulator.h"

#include <fmt/format.h>

#include "lab/wires.h"

namespace terrace::lab {

namespace {

// Returns the description of an image. A new lab runs image 0, and can be rolled to image 1.
std::string image(int number) {
  return fmt::format(R"({{"ami_id": "ami-0123456789abcdef{0}", "name": "Flatcar-stable-lab{0}-hvm",
  "description": "The lab's nodes", "owner_id": "075585003325", "public": true, "architecture": "x86_64",
  "virtualization_type": "hvm", "hypervisor": "xen", "state": "available", "image_type": "machine",
  "image_location": "075585003325/Flatcar-stable-lab{0}-hvm", "root_device_type": "ebs", "root_device_name": "/dev/xvda",
  "sriov": "simple"}})",
                     number);
}

}  // namespace

Status<FileError> prepare_emulator(FileSystem& files, const std::string& directory) {
  const std::string package = directory + "/emulator";
  Status<FileError> done = files.make_directories(package);
  for (const EmbeddedFile& file : emulator_files()) {
    if (done.ok()) done = files.write_atomic(join_path(package, std::string(file.path)), file.content);
  }
  if (!done.ok()) return done;
  return files.write_atomic(directory + "/images.json", fmt::format("[{}, {}]\n", image(0), image(1)));
}

std::vector<std::string> emulator_command(const std::string& directory, const EmulatorOptions& options) {
  std::vector<std::string> command = {"env",
                                      "MOTO_AMIS_PATH=" + directory + "/images.json",
                                      "PYTHONPATH=" + directory,
                                      "PYTHONDONTWRITEBYTECODE=1",
                                      options.python,
                                      "-m",
                                      "emulator.moto_worlds",
                                      "0.0.0.0",
                                      "--port=4566",
                                      "--nodes=" + directory + "/nodes",
                                      "--control=/hold"};
  if (options.applications) command.push_back(fmt::format("--control=/play-applications?{}", kHubAddress));
  if (options.new_account) {
    command.push_back(fmt::format("--control=/new-account?{}&{}", options.free_plan ? "free-plan" : "",
                                  options.pending_verification ? "pending-verification" : ""));
  }
  return command;
}

std::string api_variable_of_nodes() {
  return fmt::format("AWS_ENDPOINT_URL=http://{}:4566", kHubAddress);
}

}  // namespace terrace::lab
