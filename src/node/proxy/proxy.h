// Runs HAProxy on a worker, as a plain container that a drain does not stop. It forwards the load balancer's requests
// to the tasks of public services. HAProxy continues while the agent or etcd is down.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/file_system.h"
#include "base/loop.h"
#include "node/etcd/etcd_client.h"
#include "node/proxy/proxy_step.h"
#include "node/proxy/request_holds.h"
#include "node/runtime/warn_once.h"
#include "node/swarm/docker_engine.h"

namespace terrace::node {

inline constexpr const char* kProxyContainer = "terrace-proxy";
inline constexpr const char* kDefaultProxyImage = "public.ecr.aws/docker/library/haproxy:3.2-alpine";

class Proxy {
 public:
  struct Parts {
    Loop& loop;
    Network& network;
    FileSystem& files;
    DockerEngine& docker;
    EtcdClient& etcd;
    std::function<std::vector<std::string>()> endpoints;  // returns the current etcd endpoints
    Log& log;
    std::string image;
    std::string address;  // of this node
    std::string folder;   // for the configuration
  };
  explicit Proxy(Parts parts) : parts_(std::move(parts)) {}

  // Runs steps for ever.
  Task<void> run();
  // Sets whether this node is about to terminate or reboot.
  void set_leaving(bool is_leaving) { view_.is_leaving = is_leaving; }
  // Ends it at once, on a node that is leaving and has nothing left to serve.
  Task<Status<>> remove();
  void set_held_back(bool is_held_back) { view_.is_held_back = is_held_back; }

  // Returns the names of the routes whose requests go to tasks, or nullopt until the routes were read.
  std::optional<std::set<std::string>> served_routes() const;
  Routes routes() const { return view_.routes.value_or(Routes()); }
  bool is_on() const { return view_.routes.has_value(); }
  bool is_running() const { return view_.is_running; }
  // Returns whether another worker may leave: see is_in_service() in proxy_step.h.
  bool is_in_service() const { return knows_routes_ && node::is_in_service(ProxyPolicy{}, view_); }
  // Returns one line about what does not work, or an empty string.
  std::string problem() const;
  // Returns the hosts for which it has no server.
  const std::set<std::string>& unserved() const { return unserved_; }
  // Returns the routes_id() of the routes with which it takes requests. It is empty while it takes none.
  const std::string& loaded_routes() const { return loaded_routes_; }

 private:
  // Returns whether the next pass should follow at once.
  Task<Result<bool>> pass();
  Task<Status<>> read_routes();
  Task<Status<>> check_routes(Routes routes);
  Task<Status<>> run_haproxy(std::vector<std::string> command);
  Task<Status<>> observe();
  Task<void> inspect_failed_connections();
  Task<HttpResult> ask(const std::string& path);
  Task<Status<>> perform(ProxyStep step);
  Task<Status<>> start(ProxyConfig config);
  Task<Status<>> stop();
  Task<Status<>> docker(std::vector<std::string> arguments);
  std::vector<std::string> haproxy_command(std::vector<std::string> options, const std::string& file) const;
  Status<> write_config(const std::string& file, ProxyConfig config);

  struct Attempt {
    Duration time{0};  // monotonic
    std::string error;
  };

  Parts parts_;
  ProxyView view_;
  bool knows_routes_ = false;
  bool may_exist_ = false;  // the container; without it, Docker is not asked while HTTPS is off
  Duration changed_{0};     // the start of ProxyView::unchanged
  Duration reloaded_{0};    // the start of ProxyReload::age
  Duration tried_{0};       // the start of ProxyTrial::age
  std::string accepted_;    // the value in etcd that view_.routes came from
  std::optional<std::pair<std::string, Attempt>> rejected_;  // a later value
  std::map<std::string, Attempt> failed_networks_;
  std::set<std::string> unconfirmed_networks_;  // failed ones, until Docker has said whether it has recorded them
  std::set<std::string> unserved_;
  std::string loaded_routes_;
  std::string error_;  // of the last step
  RequestHolds holds_{{parts_.loop, parts_.network, parts_.docker, parts_.etcd, parts_.endpoints, parts_.log,
                       kProxyContainer, [this] { return is_on() && view_.health.has_value(); }}};
  WarnOnce warnings_{parts_.log};
};

}  // namespace terrace::node
