#include "compose/https_label.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/address_block.h"
#include "base/text.h"

namespace terrace::compose {

namespace {

constexpr size_t kMaxHostLength = 253;
constexpr size_t kMaxHostsOfAService = 100;
constexpr size_t kMaxAllowedBlocks = 200;
constexpr int kMaxPort = 65535;
constexpr size_t kMaxPathLength = 100;
constexpr const char* kHostRule = "A host must be a domain name of ASCII letters, digits and hyphens";

bool is_host_or_wildcard(const std::string& text) {
  return is_host_name(is_wildcard(text) ? text.substr(2) : text);
}

Result<PublicHost, std::string> parse_public_host(std::string_view entry) {
  static const RE2 kHostAndPort(R"(([^:/]*?)\.?((?:/[^:]*?)??)/? *: *(\d{1,5}))");
  PublicHost host;
  std::string path;
  if (entry.find("://") != std::string_view::npos) return Failure{std::string("The value must not have a scheme")};
  if (!RE2::FullMatch(std::string(entry), kHostAndPort, &host.name, &path, &host.port))
    return Failure{std::string("Each entry must end with the port that the container listens on")};
  host.name = ascii_lower(host.name);
  if (host.port < 1 || host.port > kMaxPort) return Failure{fmt::format("A port must be from 1 to {}", kMaxPort)};
  if (!is_host_or_wildcard(host.name)) return Failure{fmt::format("{}, or *. and such a name", kHostRule)};
  host.name += path;
  if (!is_route_name(host.name))
    return Failure{
        fmt::format("A path must have up to {} ASCII letters, digits, dots, hyphens and underscores, between "
                    "single slashes",
                    kMaxPathLength)};
  return host;
}

}  // namespace

bool is_host_name(std::string_view text) {
  static const RE2 kName(R"((?:[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?\.)+[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?)");
  return text.size() <= kMaxHostLength && RE2::FullMatch(re2::StringPiece(text.data(), text.size()), kName);
}

bool is_port_of_other_protocol(int port) {
  static const std::set<int> kPorts = {22, 25, 465, 587, 1025, 1433, 3306, 5432, 5672, 6379, 9092, 11211, 27017};
  return kPorts.contains(port);
}

bool is_route_name(const std::string& text) {
  static const RE2 kPath(R"((?:/\.?[\w-][\w.-]*)*)");
  const std::string host = host_part(text), path = text.substr(host.size());
  return is_host_or_wildcard(host) && path.size() <= kMaxPathLength && RE2::FullMatch(path, kPath);
}

Result<std::vector<std::string>, std::string> parse_redirect_label(const std::string& text) {
  std::vector<std::string> hosts;
  for (const std::string& entry : split(text, ',')) {
    std::string host = ascii_lower(trim(entry));
    if (host.empty()) continue;
    if (host.ends_with('.')) host.pop_back();
    if (hosts.size() == kMaxHostsOfAService)
      return Failure{fmt::format("A service can have up to {} hosts", kMaxHostsOfAService)};
    if (!is_host_name(host)) return Failure{fmt::format("{}, without a wildcard", kHostRule)};
    hosts.push_back(std::move(host));
  }
  return hosts;
}

Result<std::vector<std::string>, std::string> parse_allow_label(const std::string& text) {
  static const RE2 kEntry(R"(([^\s,]+))", RE2::Latin1);
  std::vector<std::string> blocks;
  std::string block;
  for (re2::StringPiece rest(text); RE2::FindAndConsume(&rest, kEntry, &block);) {
    if (blocks.size() == kMaxAllowedBlocks) return Failure{fmt::format("It can have {} entries", kMaxAllowedBlocks)};
    if (!is_address_block(block)) return Failure{fmt::format("Entry {} is no address", blocks.size() + 1)};
    blocks.push_back(block);
  }
  if (blocks.empty()) return Failure{std::string("It has no entry")};
  return blocks;
}

Result<std::vector<PublicHost>, std::string> parse_https_label(const std::string& text) {
  std::vector<PublicHost> hosts;
  for (const std::string& entry : split(text, ',')) {
    if (trim(entry).empty()) continue;
    if (hosts.size() == kMaxHostsOfAService)
      return Failure{fmt::format("A service can have up to {} hosts", kMaxHostsOfAService)};
    Result<PublicHost, std::string> host = parse_public_host(trim(entry));
    if (!host.ok()) return Failure{host.error()};
    if (std::ranges::count(hosts, host->name, &PublicHost::name) > 0) return Failure{host->name + " is named twice"};
    hosts.push_back(std::move(*host));
  }
  return hosts;
}

}  // namespace terrace::compose
