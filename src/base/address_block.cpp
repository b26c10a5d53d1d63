#include "base/address_block.h"

#include <array>
#include <bitset>
#include <charconv>
#include <optional>
#include <string>

#include <arpa/inet.h>

namespace terrace {

namespace {

// Returns the version of IP, and then the bits that all addresses of the block begin with.
std::optional<std::string> prefix_of(std::string_view text) {
  const std::string address(text.substr(0, text.find('/')));
  const bool is_v6 = address.find(':') != std::string::npos;
  std::array<unsigned char, sizeof(in6_addr)> bytes{};
  if (address.find('\0') != std::string::npos ||
      inet_pton(is_v6 ? AF_INET6 : AF_INET, address.c_str(), bytes.data()) != 1)
    return std::nullopt;
  const size_t most = 8 * (is_v6 ? sizeof(in6_addr) : sizeof(in_addr));
  size_t length = most;
  if (address.size() < text.size()) {
    const auto [end, error] = std::from_chars(text.data() + address.size() + 1, text.data() + text.size(), length);
    if (error != std::errc() || end != text.data() + text.size() || length > most) return std::nullopt;
  }
  std::string bits;
  for (const unsigned char each : bytes) bits += std::bitset<8>(each).to_string();
  return (is_v6 ? "6" : "4") + bits.substr(0, length);
}

}  // namespace

bool is_address_block(std::string_view text) {
  return prefix_of(text).has_value();
}

bool is_in_block(std::string_view inner, std::string_view outer) {
  const std::optional<std::string> longer = prefix_of(inner), shorter = prefix_of(outer);
  return longer && shorter && longer->starts_with(*shorter);
}

bool blocks_overlap(std::string_view one, std::string_view other) {
  return is_in_block(one, other) || is_in_block(other, one);
}

}  // namespace terrace
