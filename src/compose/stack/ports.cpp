// Translates published ports. The swarm takes such a port on every address of every node, also from the node's own
// programs.
#include <algorithm>
#include <array>
#include <set>

#include <fmt/format.h>

#include "base/address_block.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "compose/https_label.h"
#include "compose/merge.h"
#include "compose/stack/stack.h"
#include "compose/syntax.h"

namespace terrace::compose {

namespace {

using Json = nlohmann::json;

struct NodePort {
  int port;
  std::string_view protocol;
  std::string_view user;
};
constexpr std::array<NodePort, 11> kNodePorts = {{{22, "tcp", "ssh"},
                                                  {68, "udp", "DHCP"},
                                                  {2377, "tcp", "the swarm"},
                                                  {2379, "tcp", "etcd"},
                                                  {2380, "tcp", "etcd"},
                                                  {4789, "udp", "the swarm's networks"},
                                                  {7946, "tcp", "the swarm"},
                                                  {7946, "udp", "the swarm"},
                                                  {8472, "udp", "flannel"},
                                                  {9977, "tcp", "terraced"},
                                                  {9978, "tcp", "terraced"}}};

struct Port {
  PortRange published;  // 0 lets Docker choose
  uint64_t target = 0;
  std::string protocol;
  bool is_host_mode = false;
};

Port checked_port(const std::string& service, const Json& entry) {
  const std::string published = entry.value("published", "0");
  const std::optional<PortRange> range = parse_port_range(published);
  const std::string protocol = ascii_lower(entry.value("protocol", "tcp"));
  const uint64_t target = number_at(entry, "target");
  if (!range || target == 0 || target > 65535 || (protocol != "tcp" && protocol != "udp" && protocol != "sctp"))
    throw AppProblem{fmt::format("{} has the invalid port {}:{}/{}", service, published, target, protocol),
                     "Ports are from 1 to 65535, and the protocol is tcp, udp or sctp."};
  for (const NodePort& each : kNodePorts) {
    if (each.protocol == protocol && range->first <= each.port && each.port <= range->last)
      throw AppProblem{
          fmt::format("{} can't publish port {}/{}", service, each.port, protocol),
          fmt::format("The nodes use that port for {}. Publish another port; the container's port can stay the same.",
                      each.user)};
  }
  return {*range, target, protocol, text_at(entry, "mode") == "host"};
}

Json port_for_docker(const Port& port, int published) {
  if (!port.is_host_mode)
    return fmt::format("{}{}{}", published == 0 ? "" : fmt::format("{}:", published), port.target,
                       port.protocol == "tcp" ? "" : "/" + port.protocol);
  Json entry{{"target", port.target}, {"protocol", port.protocol}, {"mode", "host"}};
  if (published != 0) entry["published"] = published;
  return entry;
}

bool is_loopback(const std::string& address) {
  return address == "localhost" || is_in_block(address, "127.0.0.0/8") || is_in_block(address, "::1");
}

class PortTranslator {
 public:
  PortTranslator(Project& project, Budget& budget) : project_(project), budget_(budget) {}

  void translate(const std::string& name, Json& service) {
    const bool is_on_host = is_in_host_network(project_.document, service);
    Json ports = Json::array();
    std::set<std::string> seen;
    std::set<std::string> local;
    bool is_dropped = false;
    is_public_ = is_public_ || deploy_labels(service).contains(kHttpsLabel);
    for (const Json& entry : take_member(service, "ports")) {
      const std::string address = text_at(entry, "host_ip");
      if (is_loopback(address)) {
        keep_unpublished(name, entry, local);
        continue;
      }
      Port port;
      if (!project_.problems.attempt([&] { port = checked_port(name, entry); })) continue;
      if (port.protocol == "tcp" && (port.published.first == 80 || port.published.first == 443))
        web_ports_.try_emplace(port.published.first, name, port.target);
      if (is_on_host && !port.is_host_mode) {
        is_dropped = true;
        continue;
      }
      if (!port.is_host_mode && text_at(object_at(service, "deploy"), "endpoint_mode") == "dnsrr")
        throw AppProblem{name + " can't publish a port with endpoint_mode: dnsrr",
                         "Give the port mode: host, or remove endpoint_mode."};
      if (!address.empty() && address != "0.0.0.0" && address != "::")
        throw AppProblem{
            fmt::format("{} can't publish a port only on {}{}", name, address,
                        project_.places.of(name, "ports", address)),
            "A swarm opens it on all addresses, to the whole VPC and its other applications. If you want that, remove "
            "the address. Otherwise remove the port: the application's services reach each other without it."};
      if (port.published.first != port.published.last)
        project_.warnings.add(
            {Weight::kDiffers, "[{who} {publishes|publish} all of the ports {what}], not just one of them."},
            {name, {text_at(entry, "published")}});
      for (int published = port.published.first; published <= port.published.last; ++published) {
        Json translated = port_for_docker(port, published);
        budget_.spend_on(translated);
        if (!seen.insert(json_text(translated)).second) continue;  // the same port at another address
        if (published != 0) project_.problems.attempt([&] { claim(name, port, published); });
        ports.push_back(std::move(translated));
      }
    }
    if (!local.empty())
      project_.warnings.add(
          {Weight::kNote,
           "[{who} {does|do} not publish port {what}]: such a port is only for 127.0.0.1. The "
           "application's services reach {it|them} by name."},
          {name, {*local.begin() + (local.size() > 1 ? fmt::format(" and {} more", local.size() - 1) : "")}});
    if (is_dropped)
      project_.warnings.add(
          {Weight::kDiffers, "{who} {listens|listen} on the host network, so {its|their} ports are not used."}, {name});
    if (!ports.empty()) service["ports"] = std::move(ports);
  }

  void warn_of_own_proxy() {
    if (is_public_ || web_ports_.empty()) return;
    const auto& [published, owner] = *web_ports_.begin();
    if (project_.https_proxies.contains(owner.first))
      return warn(fmt::format(
          "{0} publishes port {1}, which the internet can't reach, and seems to do HTTPS itself. The load balancer has "
          "the certificate, and sends plain HTTP. If {0} is only a proxy, remove it, and add the label {2} under the "
          "\"deploy\" of the service behind it. Otherwise give {0} that label, with a port that serves plain HTTP "
          "without a redirect.",
          owner.first, published, kHttpsLabel));
    warn(
        fmt::format("{} publishes port {}, which the internet can't reach. For a public address, add the label {}: "
                    "\"HOST:{}\" under its \"deploy\". The load balancer has the certificate, and sends plain HTTP.",
                    owner.first, published, kHttpsLabel, owner.second == 443 ? 80 : owner.second));
  }

 private:
  void warn(std::string sentence) { project_.warnings.add_whole(Weight::kBreaks, std::move(sentence)); }

  // The swarm would open it to all. It still tells where the program listens.
  void keep_unpublished(const std::string& service, const Json& entry, std::set<std::string>& local) {
    const std::string target = std::to_string(number_at(entry, "target"));
    if (local.insert(target).second && ascii_lower(entry.value("protocol", "tcp")) == "tcp")
      project_.document[kExposeKey][service].push_back(target);
  }

  // Only services with mode: host can share a port, on different nodes.
  void claim(const std::string& service, const Port& port, int published) {
    const std::string key = fmt::format("{}/{}", published, port.protocol);
    const auto [owner, is_new] = owners_.try_emplace(key, service, port.is_host_mode);
    const auto& [other, is_host_mode] = owner->second;
    if (is_new || (is_host_mode && port.is_host_mode && other != service)) return;
    throw AppProblem{
        other == service ? fmt::format("{} publishes port {} twice", service, key)
                         : fmt::format("Both {} and {} publish port {}", other, service, key),
        "A published port is open at every address of the nodes, and can have only one target. Change one of them."};
  }

  Project& project_;
  Budget& budget_;
  std::map<std::string, std::pair<std::string, bool>> owners_;  // the service and its mode, by PORT/PROTOCOL
  std::map<int, std::pair<std::string, uint64_t>> web_ports_;   // the service and its target, for 80 and 443
  bool is_public_ = false;
};

}  // namespace

bool is_node_port(int port, std::string_view protocol) {
  return std::ranges::any_of(kNodePorts,
                             [&](const NodePort& each) { return each.port == port && each.protocol == protocol; });
}

void translate_ports(Project& project, Budget& budget) {
  PortTranslator translator(project, budget);
  for_each_service(project, std::bind_front(&PortTranslator::translate, &translator));
  translator.warn_of_own_proxy();
}

}  // namespace terrace::compose
