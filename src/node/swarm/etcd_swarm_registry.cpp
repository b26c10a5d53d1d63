#include "node/swarm/etcd_swarm_registry.h"

#include <fmt/format.h>

#include "node/swarm/swarm_documents.h"

namespace terrace::node {

namespace {

constexpr const char* kNoEtcdEndpoint = "no etcd endpoint is known yet";
constexpr Duration kStatusConnectTimeout = std::chrono::seconds(1);
constexpr Duration kStatusTimeout = std::chrono::seconds(3);

}  // namespace

Task<Result<SwarmRegistry::Key>> EtcdSwarmRegistry::read_key() {
  const std::vector<std::string> endpoints = endpoints_();
  const Result<std::optional<KeyValue>> stored = co_await etcd_.get_from_any(endpoints, kSwarmKey);
  if (!stored.ok()) co_return Failure{stored.error()};
  co_return *stored ? Key{(*stored)->value, (*stored)->mod_revision} : Key{};
}

Task<Result<bool>> EtcdSwarmRegistry::write_key(std::string text, uint64_t revision) {
  const std::vector<std::string> endpoints = endpoints_();
  if (endpoints.empty()) co_return Failure{std::string(kNoEtcdEndpoint)};
  co_return co_await etcd_.put_if(endpoints.front(), kSwarmKey, std::move(text), 0, revision);
}

Task<Result<std::vector<SwarmPeer>>> EtcdSwarmRegistry::nodes() {
  const std::vector<std::string> endpoints = endpoints_();
  if (endpoints.empty()) co_return Failure{std::string(kNoEtcdEndpoint)};
  Result<std::vector<Machine>> machines = co_await registered_machines(etcd_, endpoints.front());
  if (!machines.ok()) co_return Failure{machines.error()};
  std::vector<SwarmPeer> peers;
  for (Machine& each : *machines)
    peers.push_back(SwarmPeer{each.swarm, each.id, each.address, each.metadata["role"], each.metadata["zone"]});
  co_return peers;
}

Task<SwarmRegistry::Response> EtcdSwarmRegistry::ask(std::string instance, std::string address) {
  HttpRequest request;
  request.url = fmt::format("http://{}:{}{}", address, kExporterPort, kSwarmStatusPath);
  request.connect_timeout = kStatusConnectTimeout;
  request.timeout = kStatusTimeout;
  request.use_proxy = false;
  request.max_body_bytes = kMaxMachineBytes;
  const HttpResult response = co_await network_.send(std::move(request));
  if (!response.ok() || response->status != 200) co_return Response{};
  const Result<Machine> machine = from_text<Machine>(response->body);
  // Another instance may have taken over the address.
  if (!machine.ok() || machine->id != instance) co_return Response{};
  co_return Response{Contact::kDirect, machine->swarm};
}

}  // namespace terrace::node
