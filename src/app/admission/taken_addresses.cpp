#include "app/admission/taken_addresses.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "base/address_block.h"
#include "base/json_fields.h"

namespace terrace::inline app {

namespace {

constexpr int kDnsPort = 53;

struct Subnet {
  std::string network;  // its key
  std::string block;
};

// By the network's name in Docker. Docker creates only the networks that a service joins.
std::multimap<std::string, Subnet> subnets_of(const std::string& app, const Composition& composition) {
  std::set<std::string> keys;
  for (auto& [name, service] : read_services(composition)) keys.merge(service.networks);
  std::multimap<std::string, Subnet> subnets;
  for (const std::string& key : keys) {
    const nlohmann::json& network = object_at(object_at(composition.document, "networks"), key.c_str());
    for (const nlohmann::json& range : list_at(object_at(network, "ipam"), "config"))
      subnets.emplace(docker_name(app, key, network), Subnet{key, text_at(range, "subnet")});
  }
  return subnets;
}

// Returns the first service that publishes the port, or an empty string.
std::string dns_server_of(const Composition& composition) {
  for (const auto& [name, service] : read_services(composition)) {
    if (std::ranges::any_of(service.ports, [](const AppPort& port) { return port.publishes(kDnsPort); })) return name;
  }
  return {};
}

}  // namespace

std::vector<AppProblem> address_conflicts(const std::string& app, const Composition& composition,
                                          const std::vector<Composition>& running, const TakenAddresses& taken) {
  std::vector<AppProblem> problems;
  std::multimap<std::string, Subnet> subnets = subnets_of(app, composition);
  std::string dns_server = taken.has_dns_port ? dns_server_of(composition) : "";
  for (const Composition& each : running) {
    for (const auto& [name, subnet] : subnets_of(app, each)) subnets.erase(name);
    if (!dns_server_of(each).empty()) dns_server.clear();
  }
  for (const auto& [name, subnet] : subnets) {
    for (const auto& [block, user] : taken.blocks) {
      if (!blocks_overlap(subnet.block, block)) continue;
      problems.push_back({fmt::format("The network {} can't have the subnet {}", subnet.network, subnet.block),
                          fmt::format("It overlaps with {}, {}. Remove \"ipam\" "
                                      "from the network, and Docker chooses a free subnet.",
                                      user, block)});
      break;
    }
  }
  if (!dns_server.empty())
    problems.push_back({fmt::format("{} can't publish port {} on Fedora CoreOS", dns_server, kDnsPort),
                        "The nodes' own name lookups use it there. Publish another port, as in 5353:53."});
  return problems;
}

}  // namespace terrace::inline app
