// probe PORT...: the health check of a public task that has none (app/versions/start_checks.h). It succeeds once the
// task listens on all of these ports, and sends the program no data. It is linked statically, to run in any image.
#include <arpa/inet.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <fstream>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

#include "node/apps/tasks/listeners.h"

namespace {

using terrace::node::kAllAddresses;
using terrace::node::parse_listeners;

// Docker needs much longer to start a check than this takes to look again. It ends a check after 30 seconds.
constexpr std::chrono::milliseconds kPause{100};
constexpr std::chrono::seconds kPatience{10};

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
