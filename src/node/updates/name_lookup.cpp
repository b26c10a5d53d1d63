#include "node/updates/name_lookup.h"

#include <arpa/inet.h>
#include <sys/socket.h>

#include <array>

#include "base/descriptor.h"
#include "base/text.h"

namespace terrace::node {

namespace {

using namespace std::string_literals;

constexpr ssize_t kDnsHeaderBytes = 12;

// RFC 1035, 4.1: an id, "recursion desired", and one question for the type A.
std::string address_query(const std::string& name) {
  std::string query = "tr\1\0\0\1\0\0\0\0\0\0"s;
  for (const auto& label : split(name, '.')) query.append(1, static_cast<char>(label.size())).append(label);
  return query + "\0\0\1\0\1"s;
}

}  // namespace

int new_lookup_socket() {
  return ::socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
}

Task<bool> has_address(Readiness& readiness, int socket, SocketAddress server, std::string name, Duration timeout) {
  const Descriptor owned(socket);
  sockaddr_in to{};
  to.sin_family = AF_INET;
  to.sin_port = htons(static_cast<uint16_t>(server.port));
  const std::string query = address_query(name);
  if (::inet_pton(AF_INET, server.host.c_str(), &to.sin_addr) != 1 ||
      ::connect(socket, reinterpret_cast<const sockaddr*>(&to), sizeof to) != 0 ||
      ::send(socket, query.data(), query.size(), 0) < 0)
    co_return false;
  const bool has_answer = co_await readiness.ready(socket, Want::kRead, timeout);
  std::array<unsigned char, kDnsHeaderBytes> header{};
  if (!has_answer || ::recv(socket, header.data(), header.size(), 0) != kDnsHeaderBytes) co_return false;
  const bool has_error = (header[3] & 0x0FU) != 0;
  co_return !has_error && (header[6] != 0 || header[7] != 0);
}

}  // namespace terrace::node
