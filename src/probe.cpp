// probe PORT...: the health check of a public task that has none (app/versions/start_checks.h). It succeeds once the
// task listens on all of these ports, and sends the program nothing. It is linked statically, to run in any image.
#include <algorithm>
#include <chrono>
#include <fstream>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

#include "node/apps/tasks/listeners.h"

namespace {

// Docker needs much longer to start a check than this takes to look again. It ends a check after 30 seconds.
constexpr std::chrono::milliseconds kPause{100};
constexpr std::chrono::seconds kPatience{10};

std::string text_of(const char* path) {
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  return text.str();
}

bool listens_on(const std::vector<std::string>& ports) {
  const auto sockets = terrace::node::parse_listeners(text_of("/proc/net/tcp") + text_of("/proc/net/tcp6"));
  return std::ranges::all_of(ports, [&](const std::string& port) {
    return std::ranges::any_of(
        sockets, [&](const auto& each) { return std::to_string(each.port) == port && !each.is_loopback(); });
  });
}

}  // namespace

int main(int argc, char** argv) {
  const std::vector<std::string> ports(argv + 1, argv + argc);
  const auto deadline = std::chrono::steady_clock::now() + kPatience;
  while (!listens_on(ports)) {
    if (std::chrono::steady_clock::now() >= deadline) return 1;
    std::this_thread::sleep_for(kPause);
  }
  return 0;
}
