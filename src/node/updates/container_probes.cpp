#include "node/updates/container_probes.h"

#include <fmt/format.h>
#include <csignal>

#include "base/architecture.h"
#include "base/file_system.h"
#include "base/json_fields.h"
#include "base/network_namespace.h"
#include "base/stream.h"
#include "base/try.h"
#include "compose/https_label.h"
#include "docker/labels.h"
#include "node/apps/tasks/worker_report.h"
#include "node/proxy/haproxy_config.h"
#include "node/runtime/agent_command.h"
#include "node/swarm/docker_namespace.h"
#include "node/swarm/swarm_documents.h"
#include "node/updates/name_lookup.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr const char* kProbeImage = "terrace-probe";
constexpr int kDiscardPort = 9;
constexpr size_t kPeersTried = 3;
constexpr size_t kServicesTried = 10;
constexpr size_t kLongestDnsLabel = 63;
constexpr Duration kProbeTimeout = std::chrono::seconds(3);
constexpr Duration kProbeRequestTimeout = std::chrono::seconds(10);
constexpr Duration kProbeCommandTimeout = std::chrono::minutes(2);

// Returns the addresses of containers in an inspected network, one for each other node.
std::vector<std::string> peers_in(const Json& network, const std::string& own_address) {
  std::set<std::string> nodes = {"", own_address};
  std::vector<std::string> peers;
  for (const Json& service : object_at(network, "Services")) {
    for (const Json& task : list_at(service, "Tasks")) {
      if (peers.size() < kPeersTried && nodes.insert(text_at(object_at(task, "Info"), "Host IP")).second)
        peers.push_back(text_at(task, "EndpointIP"));
    }
  }
  return peers;
}

}  // namespace

// The image is the agent's archive, so no registry is needed.
Task<Status<>> DockerProbes::start_container() {
  std::vector<std::string> command = {"import", join_path(root_, "opt/terrace/terraced.tar.gz"), kProbeImage};
  Result<std::string, DockerError> ran = co_await docker_.run(command, kProbeCommandTimeout);
  command = agent_command(kOwnArchitecture, "-help");
  command.insert(command.begin(), {"run", "--rm", kProbeImage});
  if (ran.ok()) ran = co_await docker_.run(command, kProbeCommandTimeout);
  command = {"rmi", kProbeImage};
  (void)co_await docker_.run(command, kProbeCommandTimeout);
  if (!ran.ok()) co_return Failure{"It cannot run a container: " + ran.error().last_line()};
  co_return Status<>();
}

// Returns the name of a network namespace of this node in the network, or an empty string.
Task<Result<std::string>> DockerProbes::sandbox_in(Json network) {
  if (flag_at(network, "Ingress")) co_return std::string("ingress_sbox");
  std::vector<std::string> paths;
  for (const auto& [id, endpoint] : object_at(network, "Containers").items())
    paths.push_back("/containers/" + id + "/json");
  for (const std::string& path : paths) {
    const DockerEngine::Response container = co_await docker_.get(path);  // fails for Docker's own endpoints
    if (!container.ok() && container.error().status != 404)
      co_return Failure{"Docker does not describe its containers: " + container.error().message};
    const std::string key = container.ok() ? text_at(object_at(*container, "NetworkSettings"), "SandboxKey") : "";
    if (!key.empty()) co_return key.substr(key.rfind('/') + 1);
  }
  co_return std::string();
}

Task<Page> DockerProbes::ingress_address() {
  const DockerEngine::Response network = co_await docker_.get("/networks/ingress");
  const std::string address =
      network.ok() ? text_at(object_at(object_at(*network, "Containers"), "ingress-sbox"), "IPv4Address") : "";
  co_return Page{address.empty() ? 503 : 200, "text/plain", address.substr(0, address.find('/'))};
}

Task<Result<std::vector<std::string>>> DockerProbes::ingress_peers(Json network) {
  std::vector<std::string> peers;
  size_t asked = 0;
  for (const Json& peer : list_at(network, "Peers")) {
    if (text_at(peer, "IP") == address_ || ++asked > kPeersTried) continue;
    HttpRequest request;
    request.url = fmt::format("http://{}:{}{}", text_at(peer, "IP"), kExporterPort, kIngressPath);
    request.timeout = kProbeTimeout;
    request.use_proxy = false;
    const HttpResult response = co_await network_.send(std::move(request));
    if (response.ok() && response->status == 200) peers.push_back(response->body);
  }
  if (asked == 0) co_return Failure{"Its Docker has not heard of any other node"};
  if (peers.empty()) co_return Failure{"No other node of the swarm responds to it"};
  co_return peers;
}

Task<Result<DockerProbes::JoinedNetwork>> DockerProbes::inspect(std::string id) {
  const std::string path = "/networks/" + id + "?verbose=true";
  const DockerEngine::Response network = co_await docker_.get(path);
  if (!network.ok()) co_return Failure{"Docker does not describe its networks: " + network.error().message};
  const Result<std::string> sandbox = co_await sandbox_in(*network);
  if (!sandbox.ok()) co_return Failure{sandbox.error()};
  co_return JoinedNetwork{*network, *sandbox};
}

// Returns the overlay networks in which this node has a container.
Task<Result<std::vector<DockerProbes::JoinedNetwork>>> DockerProbes::networks_of_containers() {
  const std::string path = docker_path("/networks", {{"driver", {"overlay"}}});
  const DockerEngine::Response networks = co_await docker_.get(path);
  if (!networks.ok()) co_return Failure{"Docker does not list its networks: " + networks.error().message};
  std::vector<JoinedNetwork> found;
  for (const Json& each : *networks) {
    if (flag_at(each, "Ingress")) continue;
    Result<JoinedNetwork> joined = co_await inspect(text_at(each, "Id"));
    if (!joined.ok()) co_return Failure{joined.error()};
    if (!joined->sandbox.empty()) found.push_back(std::move(*joined));
  }
  co_return found;
}

Task<Status<>> DockerProbes::try_network(JoinedNetwork joined) {
  const Json& network = joined.network;
  Result<std::vector<std::string>> peers = peers_in(network, address_);
  if (flag_at(network, "Ingress")) peers = co_await ingress_peers(network);
  if (!peers.ok()) co_return Failure{peers.error()};
  if (peers->empty()) co_return Status<>();
  for (const std::string& peer : *peers) {
    int socket = -1;
    CO_TRY(inside_network(docker_namespace(root_, joined.sandbox), [&] { socket = new_socket(); }));
    const SocketAddress to{peer, kDiscardPort};
    const Result<std::unique_ptr<Stream>> stream = co_await connect_stream(readiness_, socket, to, kProbeTimeout);
    // A refusal, too, has come from the other node.
    if (stream.ok() || stream.error().code == Error::kRefused) co_return Status<>();
  }
  co_return Failure{"Its containers reach no other node in the network " + text_at(network, "Name")};
}

Task<Status<>> DockerProbes::reach_other_nodes() {
  const Result<JoinedNetwork> ingress = co_await inspect("ingress");  // the one network that every node joins
  if (!ingress.ok()) co_return Failure{ingress.error()};
  CO_TRY(co_await try_network(*ingress));
  const Result<std::vector<JoinedNetwork>> networks = co_await networks_of_containers();
  if (!networks.ok()) co_return Failure{networks.error()};
  for (const JoinedNetwork& each : *networks) CO_TRY(co_await try_network(each));
  co_return Status<>();
}

Task<bool> DockerProbes::resolves(std::string sandbox, std::string name) {
  int socket = -1;
  if (!inside_network(docker_namespace(root_, sandbox), [&] { socket = new_lookup_socket(); }).ok()) co_return false;
  const SocketAddress docker_dns{"127.0.0.11", 53};
  co_return co_await has_address(readiness_, socket, docker_dns, std::move(name), kProbeTimeout);
}

Task<Status<>> DockerProbes::resolve_services() {
  const Result<std::vector<JoinedNetwork>> networks = co_await networks_of_containers();
  if (!networks.ok()) co_return Failure{networks.error()};
  for (const JoinedNetwork& each : *networks) {
    std::vector<std::string> names;
    for (const auto& [name, service] : object_at(each.network, "Services").items()) {
      const bool has_record = !name.empty() && name.size() <= kLongestDnsLabel && !list_at(service, "Tasks").empty();
      if (has_record && names.size() < kServicesTried) names.push_back(name);
    }
    for (const std::string& name : names) {
      const bool is_found = co_await resolves(each.sandbox, name);
      if (!is_found) co_return Failure{"Its containers cannot resolve the service " + name};
    }
  }
  co_return Status<>();
}

// One container is enough, because others may have name servers of their own.
Task<Status<>> DockerProbes::resolve_outside() {
  const Result<std::vector<JoinedNetwork>> networks = co_await networks_of_containers();
  if (!networks.ok()) co_return Failure{networks.error()};
  size_t tried = 0;
  for (const JoinedNetwork& each : *networks) {
    if (flag_at(each.network, "Internal") || ++tried > kPeersTried) continue;
    const bool is_found = co_await resolves(each.sandbox, outside_name_);
    if (is_found) co_return Status<>();
  }
  if (tried > 0) co_return Failure{"Its containers cannot resolve " + outside_name_};
  co_return Status<>();
}

Task<Status<>> DockerProbes::request(std::string route) {
  const std::string host = compose::host_part(route);
  HttpRequest request;
  request.method = "HEAD";
  request.url = fmt::format("http://{}:{}{}/", address_, kProxyPort, route.substr(host.size()));
  request.headers.emplace_back("Host", proxy_host(host));
  request.timeout = kProbeRequestTimeout;
  request.use_proxy = false;
  const HttpResult response = co_await network_.send(std::move(request));
  if (!response.ok()) co_return Failure{"Its proxy does not answer for " + route};
  // Any other status is the application's.
  if (response->status >= 502 && response->status <= 504)
    co_return Failure{fmt::format("Its proxy answers {} for {}", response->status, route)};
  co_return Status<>();
}

Task<Result<std::map<std::string, std::string>>> DockerProbes::services(int64_t since_s) {
  std::string path = docker_path("/containers/json", {{"label", {kServiceNameLabel}}}) + "&all=1";
  const DockerEngine::Response containers = co_await docker_.get(path);
  if (!containers.ok()) co_return Failure{"Docker does not list its tasks: " + containers.error().message};
  std::map<std::string, std::string> faults;
  std::set<std::string> seen;
  for (const Json& each : *containers) {  // the newest first
    const std::string service = text_at(object_at(each, "Labels"), kServiceNameLabel);
    if (static_cast<int64_t>(number_at(each, "Created")) < since_s || !seen.insert(service).second) continue;
    path = "/containers/" + text_at(each, "Id") + "/json";
    const DockerEngine::Response container = co_await docker_.get(path);
    if (!container.ok()) continue;  // Docker has just removed it
    const Json& state = object_at(*container, "State");
    const std::string health = text_at(object_at(state, "Health"), "Status");
    const uint64_t code = number_at(state, "ExitCode");
    if (flag_at(state, "Running")) {
      faults[service] = health.empty() || health == "healthy" ? "" : "it is " + health;
    } else if (const std::string cause = exit_cause(*container) + text_at(state, "Error"); !cause.empty()) {
      faults[service] = cause;
    } else if (code != 0 && code != 128 + SIGTERM && code != 128 + SIGKILL) {
      faults[service] = fmt::format("it exited with {}", code);
    }
  }
  co_return faults;
}

}  // namespace terrace::node
