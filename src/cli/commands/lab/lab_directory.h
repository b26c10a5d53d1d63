// A lab, as its directory tells of it: the hub's process, its controls, and programs that run inside. The subcommands
// of "terrace lab" share it.
#pragma once

#include <string>
#include <vector>

#include <sys/types.h>
#include <nlohmann/json.hpp>

#include "cli/commands/commands.h"
#include "cli/flags.h"
#include "lab/emulator.h"

namespace terrace::cli {

inline constexpr const char* kLabRegion = "us-west-2";
inline constexpr int kMostLabWorkers = 20;

class Lab {
 public:
  Lab(Context& context, const std::string& directory);

  const std::string& directory() const { return directory_; }
  std::string cluster() const;
  // False for a lab that was started with -empty.
  bool has_cluster() const;
  // First on the PATH of programs that run inside; it holds a link to terrace.
  std::string programs() const { return directory_ + "/bin"; }
  std::string log() const { return directory_ + "/lab.log"; }
  bool exists() const;
  // The hub's process; 0 where it has ended.
  pid_t hub() const;
  // Into its network, from where its controls can be reached. False after an error was shown.
  bool enter();
  // Turns one of the hub's controls. The error says why nothing was done.
  Result<nlohmann::json, std::string> control(const std::string& method, const std::string& path);
  // Runs a program inside, by default in the cluster's directory, or without one in the current directory.
  // `docker`: the engine that it finds, where there is one.
  Result<int, std::string> run(const std::vector<std::string>& arguments, const std::string& network = {},
                               std::string directory = {}, const std::string& docker = {});
  // Ends the hub, and with it everything inside; then removes the directory.
  bool clear();

 private:
  Context& context_;
  std::string directory_;
};

// The option -dir, whose default this sets.
Flags& with_lab_directory(Flags& flags, std::string* directory);
// The options -new-account, -free-plan and -pending-verification.
void with_account_options(Flags& flags, lab::EmulatorOptions* options);
// False after an error was shown.
bool is_root_for_lab(Context& context);
// The environment of what runs inside: this one's, with the lab's API in the place of AWS.
std::vector<std::string> lab_environment(Context& context);
// Sets `name` in a file of values, in the place of its line or of the commented line that shows its default.
std::string with_value(const std::string& text, const std::string& name, const std::string& value);

// While it lives Ctrl-C and SIGTERM are noted and end nothing.
class Interrupts {
 public:
  Interrupts();
  ~Interrupts();
  Interrupts(const Interrupts&) = delete;
  Interrupts& operator=(const Interrupts&) = delete;
  bool noted() const;
};

}  // namespace terrace::cli
