// terraced: the agent on every node of a cluster (docs/internals/node.md). This file reads the command line, makes the
// effects and runs the node's program.
#include <charconv>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <exception>

#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <map>
#include <string>
#include <vector>

#include "base/build_info.h"
#include "base/current_exception.h"
#include "base/text.h"
#include "node/program.h"
#include "node/worker/port_forward.h"
#include "node/worker/probe_file.h"

namespace {

namespace node = terrace::node;

constexpr const char* kUsage = R"(Usage: terraced COMMAND [options]

The agent on every node of a cluster.

Commands:
  run          Everything that the node's role asks for
  etcd         The same on etcd nodes, without their configuration; refuses others
  bootstrap    Take up the configuration that the node's user-data names, once
  configure    The same early in a boot, before Docker starts: runs no hook, restarts no unit
  sync         Only keep the application repository
  reboot-lock  Only reboot in turn with the other nodes of the role
  register     Only keep this node in the registry
  status       What the running agent says of this node, as JSON; exit code 1 where it is not well
  forward      Pass a Unix socket's connections to a container's port, until standard input ends.
               "terrace apps forward" runs it, with -container=ID, -port=N and -socket=PATH
  version      The version and the commit of this program

Options:
  -root=DIR             Where the node's files are: put before every path (default /)
  -supervisor=KIND      Who runs etcd: systemd, or process for a child of terraced
                        (default systemd)
  -help                 This text
)";

struct Request {
  std::string command;
  node::ProgramOptions options;
  node::PortForward forward;
  bool help = false;
  std::string problem;
};

Request parse(const std::vector<std::string>& arguments) {
  Request request;
  request.options.probe = node::embedded_probe().front().content;
  for (const std::string& argument : arguments) {
    const size_t dashes = argument.starts_with("--") ? 2 : argument.starts_with("-") ? 1 : 0;
    const size_t equals = argument.find('=');
    const std::string name = argument.substr(dashes, equals == std::string::npos ? equals : equals - dashes);
    const std::string value = equals == std::string::npos ? "" : argument.substr(equals + 1);
    if (dashes == 0) {
      if (!request.command.empty()) request.problem = "unexpected argument \"" + argument + "\"";
      request.command = argument;
    } else if (name == "help" || name == "h") {
      request.help = true;
    } else if (name == "root") {
      request.options.root = value;
      if (value.empty()) request.problem = "-root must name a directory: -root=/mnt/node";
    } else if (name == "supervisor") {
      request.options.systemd = value == "systemd";
      if (value != "systemd" && value != "process")
        request.problem = "-supervisor=" + value + ": it must be systemd or process";
    } else if (name == "container") {
      request.forward.container = value;
    } else if (name == "port") {
      std::from_chars(value.data(), value.data() + value.size(), request.forward.port);
    } else if (name == "socket") {
      request.forward.socket = value;
    } else {
      request.problem = "unknown option -" + name;
    }
  }
  using node::Part;
  static const std::map<std::string, Part> kParts = {{"run", Part::kAll},
                                                     {"etcd", Part::kEtcd},
                                                     {"bootstrap", Part::kBootstrap},
                                                     {"configure", Part::kConfigure},
                                                     {"sync", Part::kSync},
                                                     {"reboot-lock", Part::kRebootLock},
                                                     {"register", Part::kRegister}};
  const auto part = kParts.find(request.command);
  if (part != kParts.end()) request.options.part = part->second;
  const bool known = part != kParts.end() || terrace::has_word("status forward version", request.command);
  const node::PortForward& forward = request.forward;
  if (request.command == "forward" && (forward.container.empty() || forward.port == 0 || forward.socket.empty()))
    request.problem = "forward needs -container=ID, -port=N and -socket=PATH";
  if (request.problem.empty() && !request.help && !known)
    request.problem = request.command.empty() ? "no command was given" : "unknown command " + request.command;
  return request;
}

// Prints the exception that ends the agent.
void print_exception() {
  using namespace terrace;
  if (is_out_of_memory()) {
    std::fputs("terraced: out of memory\n", stderr);
    return;
  }
  std::fprintf(stderr,
               "terraced: unexpected error: %s\nThis is a bug in terrace %s. Please report it %s, with this log.\n",
               current_exception_text().c_str(), kBuild, kWhereToReport);
}

[[noreturn]] void end() noexcept {
  print_exception();
  std::abort();
}

}  // namespace

int main(int argc, char** argv) {
  using namespace terrace;
  std::set_terminate(end);
  const Request request = parse(std::vector<std::string>(argv + 1, argv + argc));
  if (request.help) {
    std::fputs(kUsage, stdout);
    return 0;
  }
  if (!request.problem.empty()) {
    std::fprintf(stderr, "terraced: %s\nFor usage, run terraced -help.\n", request.problem.c_str());
    return 1;
  }
  if (request.command == "version") {
    std::printf("terraced %s\n", kBuild);
    return 0;
  }

  // Nodes start it through the loader, whose name it would have.
  prctl(PR_SET_NAME, "terraced");
  // Keys lie in its memory.
  const rlimit no_core{0, 0};
  setrlimit(RLIMIT_CORE, &no_core);
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  sigaddset(&signals, SIGINT);
  sigprocmask(SIG_BLOCK, &signals, nullptr);
  signal(SIGPIPE, SIG_IGN);

  SystemClock clock;
  SystemFileSystem files;
  SystemRandom random;
  Loop loop(clock, nullptr);
  aws::Environment environment = aws::process_environment();
  CurlOptions options;
  options.load_cas = [&files] { return trusted_cas(files, [](const char* name) { return getenv(name); }); };
  options.user_agent = "terraced";
  CurlNetwork network(loop, std::move(options));
  loop.set_waiter(&network);
  Event stop(loop);
  const int signal_fd = signalfd(-1, &signals, SFD_NONBLOCK | SFD_CLOEXEC);
  network.set_wakeup(signal_fd, [&stop, signal_fd] {
    signalfd_siginfo received;
    while (read(signal_fd, &received, sizeof(received)) == sizeof(received)) stop.set();
  });

  const node::ProgramEffects effects{clock, files, random, loop, network};
  if (request.command == "status") return loop.run(node::print_status(effects, request.options.root));
  if (request.command == "forward")
    return node::forward_port(loop, network, request.options.root, request.forward, stop);
  node::Program program(effects, request.options, std::move(environment));
  int code = 1;
  try {
    code = loop.run(program.run(stop));
  } catch (...) {
    print_exception();
  }
  loop.drop_tasks();
  return code;
}
