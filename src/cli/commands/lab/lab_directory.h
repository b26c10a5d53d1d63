// Access to a lab through its directory: finds the lab controller, sends it requests, and runs programs inside the lab.
// The subcommands of "terrace lab" share it.
#pragma once

#include <string>
#include <vector>

#include <sys/types.h>
#include <nlohmann/json.hpp>

#include "cli/commands/commands.h"
#include "cli/flags.h"
#include "lab/emulator.h"
#include "lab/node_options.h"

namespace terrace::cli {

inline constexpr const char* kLabRegion = "us-west-2";
inline constexpr int kMaxLabWorkers = 20;

class Lab {
 public:
  Lab(Context& context, const std::string& directory);

  const std::string& directory() const { return directory_; }
  std::string cluster() const;
  // Returns false for a lab that was started with -empty.
  bool has_cluster() const;
  // Returns the folder that is first on PATH inside the lab. It holds a link to terrace.
  std::string programs() const { return directory_ + "/bin"; }
  std::string log() const { return directory_ + "/lab.log"; }
  // Returns the first file that "lab up" creates. It keeps it locked while it runs.
  std::string marker() const { return directory_ + "/made-by-terrace-lab"; }
  bool exists() const;
  // Returns the process ID of the lab controller, or 0 if it is not running.
  pid_t hub() const;
  // Joins the lab's network, from which the controller is reachable. Prints the error and returns false on failure.
  bool enter();
  // Sends a request to the lab controller. The error explains why it was rejected.
  Result<nlohmann::json> control(const std::string& method, const std::string& path);
  // Runs a program inside the lab. `directory` defaults to the cluster directory, or to the working directory in an
  // empty lab. `docker` sets DOCKER_HOST.
  Result<int> run(const std::vector<std::string>& arguments, const std::string& network = {},
                  std::string directory = {}, const std::string& docker = {});
  // Kills the lab controller, and with it every process in the lab. Then removes the directory.
  bool clear();

 private:
  Context& context_;
  std::string directory_;
};

// Adds the option -dir and sets its default.
Flags& with_lab_directory(Flags& flags, std::string* directory);
// The options that choose a kind of node.
struct LabKindFlags {
  bool systemd = false;
  bool machines = false;

  void add_to(Flags& flags);
  lab::NodeKind kind() const;
};

// Adds the options -new-account, -free-plan and -pending-verification.
void with_account_options(Flags& flags, lab::EmulatorOptions* options);
// Prints the error and returns false unless this process runs as root.
bool is_root_for_lab(Context& context);
// Returns the environment for programs in the lab: that of this process, with the emulator instead of AWS.
std::vector<std::string> lab_environment(Context& context);

// Records Ctrl-C and SIGTERM during its lifetime, instead of letting them end the process.
class Interrupts {
 public:
  Interrupts();
  ~Interrupts();
  Interrupts(const Interrupts&) = delete;
  Interrupts& operator=(const Interrupts&) = delete;
  bool noted() const;
};

}  // namespace terrace::cli
