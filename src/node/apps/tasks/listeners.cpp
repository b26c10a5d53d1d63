#include "node/apps/tasks/listeners.h"

#include <arpa/inet.h>

#include <array>
#include <cstdint>
#include <sstream>

namespace terrace::node {

namespace {

constexpr const char* kDockerDnsAddress = "127.0.0.11";
constexpr const char* kListeningState = "0A";
constexpr size_t kHexDigitsOfAWord = 8;

// The kernel prints an address as one or four words in the machine's byte order.
std::string socket_address(const std::string& hex) {
  std::array<uint32_t, 4> words{};
  for (size_t index = 0; index * kHexDigitsOfAWord < hex.size(); ++index)
    words.at(index) = std::stoul(hex.substr(index * kHexDigitsOfAWord, kHexDigitsOfAWord), nullptr, 16);
  std::array<char, INET6_ADDRSTRLEN> buffer{};
  ::inet_ntop(hex.size() == kHexDigitsOfAWord ? AF_INET : AF_INET6, words.data(), buffer.data(), buffer.size());
  const std::string text = buffer.data();
  if (text == "::") return kAllAddresses;
  return text.starts_with("::ffff:") ? text.substr(text.rfind(':') + 1) : text;
}

}  // namespace

std::vector<ListeningSocket> parse_listeners(const std::string& tables) {
  std::vector<ListeningSocket> listeners;
  std::istringstream lines(tables);
  for (std::string number, local, remote, state, rest;
       std::getline(lines >> number >> local >> remote >> state, rest);) {
    const size_t colon = local.find(':');
    if (state != kListeningState || (colon != kHexDigitsOfAWord && colon != 4 * kHexDigitsOfAWord)) continue;
    if (std::string address = socket_address(local.substr(0, colon)); address != kDockerDnsAddress)
      listeners.push_back({std::move(address), std::stoi(local.substr(colon + 1), nullptr, 16)});
  }
  return listeners;
}

}  // namespace terrace::node
