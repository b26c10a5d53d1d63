// The effects of one simulated node's swarm agent.
#pragma once

#include "simulation/swarm/swarm_world.h"

namespace terrace::simulation {

// A request is delayed, may fail, and may take effect although its response is lost.
class SwarmEffects final : public node::SwarmEngine,
                           public node::SwarmRegistry,
                           public DurableStore,
                           public node::ClusterGroups {
 public:
  SwarmEffects(SwarmWorld& world, SwarmMachine& machine)
      : world_(world), machine_(machine), incarnation_(machine.incarnation) {}

  Task<Result<node::Engine>> poll(bool) override;
  Task<Status<>> init(bool force) override;
  Task<Status<>> join(std::vector<std::string> addresses, std::string token) override;
  Task<Status<>> leave() override;
  Task<Status<>> change(node::SwarmEntry entry) override;
  Task<Status<>> remove(std::string entry) override;
  Task<Status<>> set_heartbeat(Duration period) override;
  Result<std::optional<SwarmRecord>> record() override { return machine_.record; }
  Status<> write_record(const SwarmRecord& record) override;

  Task<Result<Key>> read_key() override;
  Task<Result<bool>> write_key(std::string text, uint64_t revision) override;
  Task<Result<std::vector<node::SwarmPeer>>> nodes() override;
  Task<Status<>> report(SwarmStatus status) override;
  Task<Response> ask(std::string instance, std::string address) override;

  Task<Result<std::optional<StoredObject>>> get(std::string key, size_t) override;
  Task<Status<>> put(std::string key, std::string content) override;
  Task<Result<bool>> put_if_absent(std::string key, std::string content) override;
  Task<Result<bool>> put_if_match(std::string key, std::string content, std::string etag) override;
  Task<Result<std::vector<std::string>>> list_keys(std::string prefix) override;

  Task<Listed> list(Duration max_age) override;
  Task<std::set<std::string>> terminated(std::set<std::string> instances) override;

 private:
  Task<void> travel() { return world_.travel(machine_, incarnation_); }
  Task<Status<>> call_docker(std::function<Status<>()> call);
  Task<Result<bool>> compare_and_swap(bool is_reachable, std::function<bool()> swap);

  SwarmWorld& world_;
  SwarmMachine& machine_;
  uint64_t incarnation_;
  std::shared_ptr<const node::GroupListing> listing_;
};

}  // namespace terrace::simulation
