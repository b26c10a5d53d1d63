#include "lab/emulator.h"

#include <fmt/format.h>

#include "lab/wires.h"

namespace terrace::lab {

namespace {

std::string image(std::string_view id, std::string_view owner, std::string_view name) {
  return fmt::format(R"({{"ami_id": "{0}", "name": "{2}",
  "description": "The lab's nodes", "owner_id": "{1}", "public": true, "architecture": "x86_64",
  "virtualization_type": "hvm", "hypervisor": "xen", "state": "available", "image_type": "machine",
  "image_location": "{1}/{2}", "root_device_type": "ebs", "root_device_name": "/dev/xvda",
  "sriov": "simple"}})",
                     id, owner, name);
}

// Flatcar has a second image, to which a lab can be rolled.
std::string images() {
  return fmt::format("[{}, {}, {}]\n", image(kFlatcarImage, "075585003325", "Flatcar-stable-lab0-hvm"),
                     image("ami-0123456789abcdef1", "075585003325", "Flatcar-stable-lab1-hvm"),
                     image(kFedoraImage, "125523088429", "fedora-coreos-43.20261201.3.0-x86_64"));
}

}  // namespace

Status<FileError> prepare_emulator(FileSystem& files, const std::string& directory) {
  const std::string package = directory + "/emulator";
  Status<FileError> done = files.make_directories(package);
  for (const EmbeddedFile& file : emulator_files()) {
    if (done.ok()) done = files.write_atomic(join_path(package, std::string(file.path)), file.content);
  }
  if (!done.ok()) return done;
  return files.write_atomic(directory + "/images.json", images());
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
