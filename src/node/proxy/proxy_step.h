// Decides the next step for a worker's proxy: a pure function. node/proxy/proxy.h and the simulation perform the step.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "base/clock.h"
#include "node/proxy/haproxy_config.h"

namespace terrace::node {

// Only the simulation turns a rule off, to show that it is needed.
struct ProxyPolicy {
  // The load balancer changes its mind about a node after two health checks, five seconds apart.
  Duration balancer_delay = std::chrono::seconds(15);
  Duration silence_timeout = std::chrono::minutes(1);
  // After a power cut, Docker can take half a minute to let a container join a network, and to list its tasks.
  Duration join_timeout = std::chrono::minutes(1);
  // HAProxy 3.2 loses requests if it gets the signal for a reload during the last one. So the next reload waits for the
  // pause, and until the last one has taken effect or timed out.
  Duration reload_pause = std::chrono::seconds(2);
  Duration reload_timeout = std::chrono::seconds(15);
  Duration trial_pause = std::chrono::seconds(15);
  bool connect_first = true;
  bool fail_health_check_first = true;
  bool try_before_replacing = true;
};

// What the proxy's health check returns.
struct ProxyHealth {
  bool is_ready = false;
  std::string config;  // ProxyConfig::id()
};

struct ProxyReload {
  std::string config;  // ProxyConfig::id()
  Duration age{0};
};

// Whether Docker could run a container.
struct ProxyTrial {
  bool has_succeeded = false;
  Duration age{0};
};

struct ProxyView {
  std::optional<Routes> routes;  // nullopt while HTTPS is off
  bool is_leaving = false;       // the node is about to reboot or terminate
  bool exists = false;           // the container
  bool is_running = false;
  std::set<std::string> networks;         // of applications, that the container has joined
  std::set<std::string> failed_networks;  // that it could not join a moment ago
  std::optional<ProxyHealth> health;      // nullopt without a response
  bool lacks_servers = false;             // for one of its hosts
  bool is_held_back = false;              // the node has not yet shown that it serves again after a reboot
  bool has_served = false;                // a proxy has been ready since Docker last failed to respond
  Duration unchanged{0};                  // since the health check last changed between ready, not ready and silent
  std::optional<ProxyReload> reload;      // the last one
  // Docker has recorded a connection that failed midway, as on a full disk. It can neither finish nor undo that one.
  bool is_half_connected = false;
  std::optional<ProxyTrial> trial;  // the last one since then
};

struct ProxyStep {
  enum class Kind : uint8_t {
    kNothing,
    kStart,       // replace the container by one with `config`
    kConnect,     // join `network`
    kLoad,        // reload with `config`
    kDisconnect,  // leave `network`
    kStop,        // finish the open requests, then remove the container
    kTry,         // run another container that only checks `config`
  };
  Kind kind = Kind::kNothing;
  ProxyConfig config = {};
  std::string network = {};
};

ProxyStep next_proxy_step(const ProxyPolicy& policy, const ProxyView& view);

// Returns whether the load balancer has had the time to see this proxy ready, or HTTPS is off.
bool is_in_service(const ProxyPolicy& policy, const ProxyView& view);

}  // namespace terrace::node
