#include "lab/wires.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <sys/mount.h>

#include <cerrno>
#include <cstring>
#include <fstream>
#include <sstream>

#include "lab/namespaces.h"
#include "node/runtime/supervisor.h"

namespace terrace::lab {

namespace {

const std::string kBridge = "lab";
// Without one of its own a bridge takes that of a cable, and nobody finds the API for a while when the cable goes.
constexpr const char* kBridgeMac = "02:00:00:00:00:01";
// The hub's connections to nodes come from here, so the load balancers work while the API's address is away.
constexpr const char* kSourceAddress = "169.254.254.4";

std::vector<std::string> words_of(const std::string& line) {
  std::istringstream stream(line);
  std::vector<std::string> words;
  for (std::string word; stream >> word;) words.push_back(word);
  return words;
}

// The same for the same address: as in a VPC, who takes over an address is found at once. Empty for an invalid one.
std::string mac_of(const std::string& address) {
  in_addr parsed{};
  if (::inet_pton(AF_INET, address.c_str(), &parsed) != 1) return {};
  const auto* bytes = reinterpret_cast<const unsigned char*>(&parsed.s_addr);
  return fmt::format("0a:00:{:02x}:{:02x}:{:02x}:{:02x}", bytes[0], bytes[1], bytes[2], bytes[3]);
}

}  // namespace

Status<> Wires::run(const std::string& what, std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(), "ip");
  node::ChildProcess tool(loop_, std::move(arguments));
  const Status<> started = tool.launch();
  if (!started.ok()) return started;
  if (const int code = tool.wait(); code != 0) return Failure{fmt::format("{} failed: ip exited with {}", what, code)};
  return {};
}

Status<> Wires::start() {
  // Namespaces get their names under /run, which is the hub's own from here on.
  if (::mount("lab", "/run", "tmpfs", MS_NOSUID | MS_NODEV, "mode=755") != 0)
    return Failure{std::string("mounting /run: ") + std::strerror(errno)};
  // The hub's thread visits the networks of its nodes: others find its own here.
  std::ofstream(kNetworkFile).close();
  if (::mount("/proc/self/ns/net", kNetworkFile, nullptr, MS_BIND, nullptr) != 0)
    return Failure{std::string("mounting ") + kNetworkFile + ": " + std::strerror(errno)};
  for (const std::string& line : {
           std::string("link set lo up"),
           fmt::format("link add {} address {} type bridge", kBridge, kBridgeMac),
           fmt::format("address add {}/32 dev {}", kHubAddress, kBridge),
           fmt::format("address add {}/32 dev {}", kSourceAddress, kBridge),
           "link set " + kBridge + " up",
           // Whatever address a node has, it is on this wire.
           fmt::format("route add default dev {} src {}", kBridge, kSourceAddress),
       }) {
    const Status<> done = run("creating the lab's bridge", words_of(line));
    if (!done.ok()) return done;
  }
  return {};
}

Status<> Wires::add(const std::string& node, const std::string& address, Wiring wiring) {
  const std::string mac = mac_of(address);
  if (mac.empty()) return Failure{"invalid address: " + address};
  const std::string cable = fmt::format("cable{}", ++cables_made_);
  // A router needs an address of its own for ARP.
  const std::string own = wiring == Wiring::kDirect
                              ? address
                              : fmt::format("169.254.{}.{}", 1 + cables_made_ / 250 % 100, 1 + cables_made_ % 250);
  const int mtu = wiring == Wiring::kRouted ? 9001 : 1500;
  for (const std::string& line : {
           "netns add " + node,
           fmt::format("link add {0} mtu {1} type veth peer name eth0 mtu {1} address {2} netns {3}", cable, mtu, mac,
                       node),
           fmt::format("link set {} master {} up", cable, kBridge),
           fmt::format("-n {} link set lo up", node),
           fmt::format("-n {} address add {}/32 dev lo", node, local_address(wiring)),
           fmt::format("-n {} address add {}/32 dev eth0", node, own),
           fmt::format("-n {} link set eth0 up", node),
           fmt::format("-n {} route add default dev eth0", node),
       }) {
    const Status<> done = run("wiring " + node, words_of(line));
    if (!done.ok()) {
      remove(node);
      return done;
    }
  }
  cables_[node] = Cable{cable, kBridge};
  return {};
}

void Wires::remove(const std::string& node) {
  const auto known = cables_.find(node);
  if (known != cables_.end()) {
    (void)run("unplugging " + node, {"link", "delete", known->second.name});
    cables_.erase(known);
  }
  (void)run("removing " + node, {"netns", "delete", node});
}

Status<> Wires::plug(const std::string& node, const std::string& bridge) {
  Cable& cable = cables_.at(node);
  const Status<> done = run("plugging " + node, {"link", "set", cable.name, "master", bridge});
  if (done.ok()) cable.bridge = bridge;
  return done;
}

Status<> Wires::cut(const std::vector<std::string>& nodes) {
  const std::string side = fmt::format("side{}", ++sides_made_);
  Status<> done = run("creating a network partition", {"link", "add", side, "type", "bridge"});
  if (done.ok()) done = run("creating a network partition", {"link", "set", side, "up"});
  for (const std::string& node : nodes) {
    if (done.ok()) done = plug(node, side);
  }
  return done;
}

Status<> Wires::heal(const std::vector<std::string>& nodes) {
  for (const std::string& node : nodes) {
    const std::string side = cables_.at(node).bridge;
    if (side == kBridge) continue;
    const Status<> done = plug(node, kBridge);
    if (!done.ok()) return done;
    bool empty = true;
    for (const auto& [other, cable] : cables_) empty = empty && cable.bridge != side;
    if (empty) (void)run("removing a network partition", {"link", "delete", side});
  }
  return {};
}

Status<> Wires::set_api(bool reachable) {
  if (reachable == has_api_) return {};
  const std::string address = std::string(kHubAddress) + "/32";
  const Status<> done =
      run("changing the API's network address", {"address", reachable ? "add" : "delete", address, "dev", kBridge});
  if (done.ok()) has_api_ = reachable;
  return done;
}

bool Wires::is_cut(const std::string& node) const {
  const auto known = cables_.find(node);
  return known != cables_.end() && known->second.bridge != kBridge;
}

}  // namespace terrace::lab
