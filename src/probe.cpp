// probe PORT...: the health check of a public task that has none (app/versions/start_checks.h). It succeeds once the
// task listens on all of these ports, and sends the program no data.
// probe -stdin: the start of a run with input (docker/task_input.h).
// It is linked statically, to run in any image.
#include <arpa/inet.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

#include "docker/task_input.h"
#include "node/apps/tasks/listeners.h"

namespace {

using terrace::node::kAllAddresses;
using terrace::node::parse_listeners;

// Docker needs much longer to start a check than this takes to look again. It ends a check after 30 seconds.
constexpr std::chrono::milliseconds kPause{100};
constexpr std::chrono::seconds kPatience{10};
constexpr std::chrono::minutes kInputPatience{10};  // since the input's file has last changed

// The exit codes of `docker run`.
constexpr int kNotRun = 125, kNotExecutable = 126, kNotFound = 127, kSignalled = 128;

std::string text_of(const char* path) {
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  return text.str();
}

// The kernel does not show whether a socket of IPv6 also takes IPv4, as the proxies need it.
bool takes_ipv4(int port) {
  sockaddr_in address{
      .sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}, .sin_zero = {}};
  const int connection = ::socket(AF_INET, SOCK_STREAM, 0);
  const bool is_open = ::connect(connection, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0;
  ::close(connection);
  return is_open;
}

// A task's host name may lead to its address on any of its networks. So one address would work only by chance.
bool listens_on(const std::vector<std::string>& ports) {
  const auto ipv4 = parse_listeners(text_of("/proc/net/tcp")), ipv6 = parse_listeners(text_of("/proc/net/tcp6"));
  return std::ranges::all_of(ports, [&](const std::string& port) {
    const auto has_it = [&](const auto& each) {
      return std::to_string(each.port) == port && each.address == kAllAddresses;
    };
    return std::ranges::any_of(ipv4, has_it) ||
           std::ranges::any_of(ipv6, [&](const auto& each) { return has_it(each) && takes_ipv4(each.port); });
  });
}

int fail(int code, const std::string& message) {
  (void)std::fprintf(stderr, "terrace: %s\n", message.c_str());
  return code;
}

// Returns false if the sender has gone.
bool wait_for_input(const std::string& input, const std::string& command) {
  auto last_change = std::chrono::steady_clock::now();
  time_t changed = 0;
  while (::access(command.c_str(), F_OK) != 0) {
    struct stat status {};
    if (::stat(input.c_str(), &status) == 0 && status.st_mtime != changed) {
      changed = status.st_mtime;
      last_change = std::chrono::steady_clock::now();
    }
    if (std::chrono::steady_clock::now() - last_change >= kInputPatience) return false;
    std::this_thread::sleep_for(kPause);
  }
  return true;
}

int run_with_input() {
  // A container's first process gets only the signals that it handles.
  for (const int number : {SIGINT, SIGQUIT, SIGTERM})
    (void)std::signal(number, [](int own) { _exit(kSignalled + own); });
  const std::string folder = terrace::kInputMount;
  const std::string input = folder + terrace::kInputFile, command = folder + terrace::kInputCommandFile;
  if (::access(folder.c_str(), F_OK) != 0 || !wait_for_input(input, command))
    return fail(kNotRun, "the input has not arrived, so the command has not run");
  std::vector<std::string> words;
  std::istringstream text(text_of(command.c_str()));
  for (std::string word; std::getline(text, word, '\0');) words.push_back(word);
  const int file = ::open(input.c_str(), O_RDONLY | O_CLOEXEC);
  if (words.empty() || file < 0 || ::dup2(file, STDIN_FILENO) < 0)
    return fail(kNotRun, "the input can't be opened, so the command has not run");
  std::vector<char*> arguments(words.size() + 1);
  std::ranges::transform(words, arguments.begin(), [](std::string& word) { return word.data(); });
  ::execvp(arguments.front(), arguments.data());
  const int error = errno;
  return fail(error == ENOENT ? kNotFound : kNotExecutable, words.front() + " can't be run: " + std::strerror(error));
}

}  // namespace

int main(int argc, char** argv) {
  if (argc > 1 && std::strcmp(argv[1], terrace::kInputOption) == 0) return run_with_input();
  const std::vector<std::string> ports(argv + 1, argv + argc);
  const auto deadline = std::chrono::steady_clock::now() + kPatience;
  while (!listens_on(ports)) {
    if (std::chrono::steady_clock::now() >= deadline) return 1;
    std::this_thread::sleep_for(kPause);
  }
  return 0;
}
