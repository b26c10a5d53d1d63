#include "node/worker/port_check.h"

#include <fmt/format.h>

#include "base/age.h"
#include "base/json_fields.h"
#include "docker/labels.h"

#include <algorithm>

namespace terrace::node {

namespace {

constexpr Duration kOpenPortInterval = std::chrono::seconds(30);  // a busy task has many sockets to read

constexpr Duration kStartTime = std::chrono::seconds(25);  // longer than a deploy waits for a port

struct PublicPorts {
  std::string network;
  std::set<int> ports;
};

// By the service's name in Docker.
std::map<std::string, PublicPorts> public_ports(const Routes& routes) {
  std::map<std::string, PublicPorts> services;
  for (const auto& [name, route] : routes) {
    for (const auto& [service, port] : route.ports) {
      PublicPorts& each = services[route.app + "_" + service];
      each.network = proxy_network(route.app);
      each.ports.insert(port);
    }
  }
  return services;
}

}  // namespace

Task<Result<PortCheck::Listeners>> PortCheck::read_listeners(std::string container) {
  const std::string path = "/containers/" + container + "/json";
  const DockerEngine::Response inspected = co_await docker_.get(path);
  if (!inspected.ok() && inspected.error().status == 404) co_return Listeners();
  if (!inspected.ok()) co_return Failure{inspected.error().message};
  const std::string table = fmt::format("/proc/{}/net/tcp", number_at(object_at(*inspected, "State"), "Pid"));
  const Result<std::string, FileError> ipv6 = files_.read(table + "6");  // missing if the kernel has no IPv6
  const Result<std::string, FileError> ipv4 = files_.read(table);
  if (!ipv4.ok() && ipv4.error().not_found()) co_return Listeners();
  if (!ipv4.ok()) co_return Failure{ipv4.error().message};
  if (!ipv6.ok() && !ipv6.error().not_found()) co_return Failure{ipv6.error().message};
  Sockets sockets{object_at(*inspected, "Config"), parse_listeners(*ipv4 + (ipv6.ok() ? *ipv6 : ""))};
  co_return Listeners(std::move(sockets));
}

Task<Result<PortCheck::Causes>> PortCheck::find_closed(Routes routes, Duration now) {
  if (now >= forget_at_) {
    open_.clear();
    forget_at_ = now + kOpenPortInterval;
  }
  Causes causes;
  const std::map<std::string, PublicPorts> services = public_ports(routes);
  if (services.empty()) {
    one_address_.clear();
    co_return causes;
  }
  const std::string path = docker_path("/containers/json", {{"label", {kTaskIdLabel}}});
  const DockerEngine::Response containers = co_await docker_.get(path);
  if (!containers.ok()) co_return Failure{containers.error().message};
  std::map<std::string, std::set<int>> open;
  for (const nlohmann::json& container : *containers) {
    const auto service = services.find(text_at(object_at(container, "Labels"), kServiceNameLabel));
    if (service == services.end()) continue;
    const std::string task = text_at(object_at(container, "Labels"), kTaskIdLabel);
    if (const auto known = open_.find(task); known != open_.end() && known->second == service->second.ports) {
      open.insert(*known);
      continue;
    }
    const Result<Listeners> listeners = co_await read_listeners(text_at(container, "Id"));
    if (!listeners.ok()) co_return Failure{listeners.error()};
    if (!*listeners) continue;
    const nlohmann::json& networks = object_at(object_at(container, "NetworkSettings"), "Networks");
    const std::string address = text_at(object_at(networks, service->second.network.c_str()), "IPAddress");
    one_address_.erase(task);
    for (const int port : service->second.ports) {
      if (std::string cause = closed_port_cause((*listeners)->listening, address, port); !cause.empty())
        causes.emplace(task, std::move(cause));
      if (!closed_port_cause((*listeners)->listening, "", port).empty()) one_address_.insert(task);
    }
    if (!causes.contains(task)) open.emplace(task, service->second.ports);
  }
  open_ = std::move(open);
  std::erase_if(one_address_, [&](const std::string& task) { return !open_.contains(task); });
  co_return causes;
}

Task<Status<>> PortCheck::update_starts(WorkerReport& report, Duration now) {
  const std::string path = docker_path("/containers/json", {{"label", {kTaskIdLabel}}});
  const DockerEngine::Response listed = co_await docker_.get(path);
  if (!listed.ok()) co_return Failure{listed.error().message};
  std::map<std::string, std::string> containers;  // by task
  std::set<std::string> tasks;
  for (const nlohmann::json& container : *listed) {
    const nlohmann::json& labels = object_at(container, "Labels");
    if (labels.contains(kRunLabel) || tasks.size() == kMaxReportedTasks) continue;
    containers[*tasks.insert(text_at(labels, kTaskIdLabel)).first] = text_at(container, "Id");
  }
  running_.observe(tasks, now);
  // An exited task keeps its ports, which show that it was a server. The next poll finds one that has just exited.
  const std::set<std::string> before = std::exchange(report.running, tasks);
  std::erase_if(report.open_ports, [&](const auto& each) {
    return !tasks.contains(each.first) && !before.contains(each.first) && !report.exits.contains(each.first);
  });
  std::erase_if(report.ready, [&](const std::string& task) { return !tasks.contains(task); });
  std::erase_if(report.first_checks, [&](const auto& each) { return !tasks.contains(each.first); });
  for (const auto& [task, container] : containers) {
    if (report.ready.contains(task) || running_.has_lasted(task, kStartTime, now)) continue;
    const Result<Listeners> sockets = co_await read_listeners(container);
    if (!sockets.ok()) co_return Failure{sockets.error()};
    if (!*sockets) continue;
    const std::set<int> ports = reachable_ports((*sockets)->listening);
    if (is_ready_container((*sockets)->settings, ports)) report.ready.insert(task);
    if (const int64_t delay = whole_seconds(first_check_delay((*sockets)->settings)); delay > 0)
      report.first_checks[task] = delay;
    if (!ports.empty()) report.open_ports[task] = ports;
  }
  co_return Status<>();
}

}  // namespace terrace::node
