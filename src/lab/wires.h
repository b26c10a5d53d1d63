// The lab's network: a bridge that its nodes' cables end on, and side bridges for nodes that are cut off. It is made in
// the network namespace that the hub lives in, and vanishes with it.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/loop.h"
#include "base/result.h"

namespace terrace::lab {

// Where nodes find the API. Link-local (RFC 3927): no subnet of a cluster contains it.
inline constexpr const char* kHubAddress = "169.254.254.1";

// The router of a node that boots. The scripts in lab/boot know both addresses.
inline constexpr const char* kGatewayAddress = "169.254.254.2";

// Where the tasks of a node get their AWS roles, in place of ECS's address. lab/boot has it, too.
inline constexpr const char* kRoleAddress = "169.254.254.3";

enum class Wiring {
  kDirect,         // the node's processes run in the namespace of its cable
  kRouted,         // that namespace is a router, behind which each boot of the node has a new network stack
  kRoutedMachine,  // the same, with the instance metadata at the router's address and without jumbo frames
};

class Wires {
 public:
  explicit Wires(Loop& loop) : loop_(loop) {}

  // Makes the bridge. The error names the step; what the tool said is in the hub's log.
  Status<> start();
  // A network namespace for the node at `address`, with one interface, and local_address() on its loopback.
  Status<> add(const std::string& node, const std::string& address, Wiring wiring);
  void remove(const std::string& node);

  // The nodes hear each other and nothing else: one side of a partition.
  Status<> cut(const std::vector<std::string>& nodes);
  Status<> heal(const std::vector<std::string>& nodes);
  // The API is out of reach of every node, or back.
  Status<> set_api(bool reachable);

  bool is_cut(const std::string& node) const;
  bool has_api() const { return has_api_; }
  // The namespace, for start_contained() and inside_network().
  static std::string path_of(const std::string& node) { return "/run/netns/" + node; }
  // Where a node finds its instance metadata.
  static std::string local_address(Wiring wiring) {
    return wiring == Wiring::kRoutedMachine ? kGatewayAddress : "169.254.169.254";
  }

 private:
  struct Cable {
    std::string name;    // of the bridge's end
    std::string bridge;  // that it is plugged into
  };
  Status<> run(const std::string& what, std::vector<std::string> arguments);
  Status<> plug(const std::string& node, const std::string& bridge);

  Loop& loop_;
  std::map<std::string, Cable> cables_;
  int cables_made_ = 0;
  int sides_made_ = 0;
  bool has_api_ = true;
};

}  // namespace terrace::lab
