// terrace: provisions and operates clusters on AWS. This file makes the effects and hands them to the command line.
#include <locale.h>
#include <unistd.h>

#include <cstdio>
#include <cstring>
#include <exception>
#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include "base/build_info.h"
#include "base/current_exception.h"
#include "base/process_setup.h"
#include "base/umask.h"
#include "cli/activity.h"
#include "cli/commands/commands.h"

namespace {

// Ends the program after an exception that nobody caught.
[[noreturn]] void end() noexcept {
  using namespace terrace;
  std::fprintf(stderr, "\nError: \"terrace %s\" ended unexpectedly\n\n", cli::running_command());
  if (is_out_of_memory()) {
    std::fputs(
        "Out of memory, or the memory limit of this process was reached.\n"
        "No changes are lost. Run the same command again with more memory.\n",
        stderr);
  } else {
    std::fprintf(stderr,
                 "This is a bug in terrace. No changes are lost.\n  Cause: %s\n  Build: %s\n"
                 "Please report it %s, with this text and your command.\n",
                 current_exception_text().c_str(), kBuild, kWhereToReport);
  }
  std::fflush(nullptr);
  _exit(1);
}

}  // namespace

int main(int argc, char** argv) {
  using namespace terrace;
  std::set_terminate(end);
  set_up_process();
  std::map<std::string, std::string> variables;
  for (char** variable = environ; *variable != nullptr; ++variable) {
    if (const char* equals = std::strchr(*variable, '='))
      variables.emplace(std::string(*variable, static_cast<size_t>(equals - *variable)), equals + 1);
  }
  const cli::Environment environment(std::move(variables));

  SystemClock clock;
  SystemFileSystem disk;
  UmaskFileSystem files(disk);
  SystemRandom random;
  Loop loop(clock, nullptr);
  CurlOptions options;
  std::error_code ignored;
  const std::string started_in = std::filesystem::current_path(ignored);  // -chdir and stacks change it
  options.load_cas = [&] { return trusted_cas(files, environment.look_up(), started_in); };
  options.user_agent = std::string("terrace/") + kVersion;
  CurlNetwork network(loop, std::move(options));
  loop.set_waiter(&network);
  const std::unique_ptr<Log> log =
      open_log(parse_log_level(environment.get("TF_LOG")), environment.get("TF_LOG_PATH"), clock, files);
  cli::SystemTerminal terminal;
  cli::Activity activity(terminal, loop);
  cli::ShownLog shown_log(*log, activity);

  cli::Context context{terminal, environment, clock, files, random, loop, network, shown_log, &activity};
  return cli::run(context, std::vector<std::string>(argv + 1, argv + argc));
}
