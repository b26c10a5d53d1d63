#include "simulation/swarm/swarm_effects.h"

namespace terrace::simulation {

namespace {
const std::string kTimeoutError = "context deadline exceeded";
const std::string kUnconditional = "the swarm agent only reads and swaps one object";
}  // namespace

// ---- Docker ----

Task<Result<node::Engine>> SwarmEffects::poll(bool) {
  ++machine_.requests.passes;
  ++machine_.requests.docker;
  co_await travel();
  node::Engine engine = world_.poll(machine_);
  // Docker waits for a leader before it reports that there is none.
  const bool waits = engine.manager && !engine.has_leader;
  if (waits) co_await world_.loop().sleep(std::chrono::seconds(10));
  co_await travel();
  co_return engine;
}

Task<Status<>> SwarmEffects::call_docker(std::function<Status<>()> call) {
  ++machine_.requests.docker;
  co_await travel();
  Status<> done = call();
  co_await travel();
  co_return done;
}

Task<Status<>> SwarmEffects::init(bool force) {
  return call_docker([this, force] { return world_.init(machine_, force); });
}

Task<Status<>> SwarmEffects::join(std::vector<std::string> addresses, std::string token) {
  ++machine_.requests.docker;
  co_await travel();
  Status<> done = world_.join(machine_, addresses, token);
  if (!done.ok()) co_await world_.loop().sleep(std::chrono::seconds(20));
  co_await travel();
  co_return done;
}

Task<Status<>> SwarmEffects::leave() {
  return call_docker([this] {
    world_.leave(machine_);
    return Status<>();
  });
}

Task<Status<>> SwarmEffects::change(node::SwarmEntry entry) {
  return call_docker([this, entry = std::move(entry)] { return world_.change(machine_, entry); });
}

Task<Status<>> SwarmEffects::remove(std::string entry) {
  return call_docker([this, entry = std::move(entry)] { return world_.remove(machine_, entry); });
}

Task<Status<>> SwarmEffects::set_heartbeat(Duration period) {
  return call_docker([this, period]() -> Status<> {
    if (world_.leader_for(machine_) == nullptr) return Failure{"The swarm does not have a leader."};
    machine_.data->raft->heartbeat = period;
    return {};
  });
}

Status<> SwarmEffects::write_record(const SwarmRecord& record) {
  if (machine_.incarnation == incarnation_) machine_.record = record;
  return {};
}

// ---- etcd, and the other agents ----

Task<Result<bool>> SwarmEffects::compare_and_swap(bool is_reachable, std::function<bool()> swap) {
  co_await travel();
  const double fate = world_.draw();
  if (!is_reachable || fate < 0.01) co_return Failure{kTimeoutError};
  const bool done = swap();
  co_await travel();
  if (fate < 0.03) co_return Failure{kTimeoutError};
  co_return done;
}

Task<Result<node::SwarmRegistry::Key>> SwarmEffects::read_key() {
  ++machine_.requests.etcd;
  co_await travel();
  if (!world_.etcd_responds(machine_)) co_return Failure{kTimeoutError};
  Key key = world_.key();
  ++machine_.requests.keys;
  co_await travel();
  co_return key;
}

Task<Result<bool>> SwarmEffects::write_key(std::string text, uint64_t revision) {
  ++machine_.requests.etcd;
  return compare_and_swap(world_.etcd_responds(machine_), [this, text = std::move(text), revision] {
    return world_.etcd_responds(machine_) && world_.write_key(machine_, text, revision);
  });
}

Task<Result<std::vector<node::SwarmPeer>>> SwarmEffects::nodes() {
  ++machine_.requests.etcd;
  co_await travel();
  if (!world_.etcd_responds(machine_) || world_.is_registry_too_large()) co_return Failure{kTimeoutError};
  std::vector<node::SwarmPeer> peers = world_.registry();
  machine_.requests.keys += peers.size();
  co_return peers;
}

Task<Status<>> SwarmEffects::report(SwarmStatus status) {
  ++machine_.requests.etcd;
  co_await travel();
  machine_.status = status;
  if (!world_.etcd_responds(machine_)) co_return Failure{kTimeoutError};
  world_.report(machine_);
  co_await travel();
  co_return Status<>();
}

Task<node::SwarmRegistry::Response> SwarmEffects::ask(std::string instance, std::string address) {
  ++machine_.requests.agents;
  co_await travel();
  co_return world_.ask(machine_, instance, address);
}

// ---- AWS ----

Task<Result<std::optional<StoredObject>>> SwarmEffects::get(std::string, size_t) {
  ++machine_.requests.aws;
  co_await travel();
  if (!world_.aws_responds(machine_)) co_return Failure{kTimeoutError};
  std::optional<StoredObject> object = world_.object();
  co_await travel();
  co_return object;
}

Task<Result<bool>> SwarmEffects::put_if_absent(std::string key, std::string content) {
  return put_if_match(std::move(key), std::move(content), "");
}

Task<Result<bool>> SwarmEffects::put_if_match(std::string, std::string content, std::string etag) {
  ++machine_.requests.aws;
  return compare_and_swap(world_.aws_responds(machine_), [this, content = std::move(content), etag = std::move(etag)] {
    return world_.write_object(machine_, content, etag);
  });
}

Task<Status<>> SwarmEffects::put(std::string, std::string) {
  world_.violated(kUnconditional);
  co_return Failure{kUnconditional};
}

Task<Result<std::vector<std::string>>> SwarmEffects::list_keys(std::string) {
  world_.violated(kUnconditional);
  co_return Failure{kUnconditional};
}

// A listing of the idle age is not counted: the etcd agent of the same node requests it anyway.
Task<node::ClusterGroups::Listed> SwarmEffects::list(Duration max_age) {
  if (listing_ != nullptr && world_.now() - listing_->time < max_age) co_return listing_;
  if (max_age < node::kIdleListingAge) ++machine_.requests.aws;
  co_await travel();
  if (!world_.aws_responds(machine_)) co_return Failure{kTimeoutError};
  listing_ = std::make_shared<node::GroupListing>(world_.listing());
  co_return listing_;
}

Task<std::set<std::string>> SwarmEffects::terminated(std::set<std::string> instances) {
  ++machine_.requests.aws;
  const bool responds = world_.aws_responds(machine_);
  std::erase_if(instances, [&](const std::string& each) { return !responds || !world_.is_terminated(each); });
  co_return instances;
}

}  // namespace terrace::simulation
