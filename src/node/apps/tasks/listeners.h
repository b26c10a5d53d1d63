// The TCP sockets on which a task listens. The probe has this code, too, so it needs only the standard library.
#pragma once

#include <string>
#include <vector>

namespace terrace::node {

inline constexpr const char* kAllAddresses = "0.0.0.0";

struct ListeningSocket {
  std::string address;  // kAllAddresses also stands for those of IPv6
  int port = 0;

  bool is_loopback() const { return address.starts_with("127.") || address == "::1"; }
};

// Reads /proc/PID/net/tcp and tcp6. Leaves out Docker's DNS server.
std::vector<ListeningSocket> parse_listeners(const std::string& tables);

}  // namespace terrace::node
