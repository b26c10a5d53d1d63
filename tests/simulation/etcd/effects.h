// One simulated node's effects: each request travels, may find nobody, may be carried out without its answer arriving.
// tests/simulation only.
#pragma once

#include "simulation/etcd/world.h"

namespace terrace::simulation {

class Effects final : public node::EtcdCluster,
                      public node::EtcdProcess,
                      public DurableStore,
                      public ObjectCache,
                      public node::ClusterGroups,
                      public node::Termination,
                      public node::Backups {
 public:
  Effects(World& world, Machine& machine) : world_(world), machine_(machine), life_(machine.life) {}

  Task<Result<Cluster>> members(std::string endpoint) override;
  Task<Result<EtcdStatus>> status(std::string endpoint) override;
  Task<Result<uint64_t>> add(std::string endpoint, std::string address, bool as_learner) override;
  Task<Status<>> promote(std::string endpoint, uint64_t member) override;
  Task<Status<>> remove(std::string endpoint, uint64_t member) override;
  Task<Status<>> move_leader(std::string endpoint, uint64_t member) override;
  Task<Result<std::optional<uint64_t>>> lock(std::string endpoint, std::string name, std::string owner,
                                             int seconds) override;
  Task<Status<>> unlock(std::string endpoint, uint64_t lease) override;

  Result<bool> has_data() override;
  Result<std::optional<Record>> record() override;
  Status<> write_record(const Record& record) override;
  Task<Status<>> start(node::EtcdStart how) override;
  Task<void> stop() override;
  Task<bool> running() override { co_return machine_.running || machine_.kept; }
  bool serves_privately() override { return machine_.privately; }
  Task<Status<>> put_aside() override;
  Task<Status<>> restore(Record record, std::string key) override;

  Task<Result<std::optional<StoredObject>>> get(std::string key, size_t) override;
  Task<Status<>> put(std::string key, std::string content) override;
  Task<Result<bool>> put_if_absent(std::string key, std::string content) override;
  Task<Result<bool>> put_if_match(std::string key, std::string content, std::string etag) override;
  Task<Result<std::vector<std::string>>> list_keys(std::string prefix) override;

  Task<Result<std::optional<StoredObject>>> get_cached(std::string key, size_t) override;

  Task<Listed> list(Duration max_age) override;
  Task<std::set<std::string>> terminated(std::set<std::string> instances) override;
  Task<Result<bool>> is_announced() override;
  Task<Status<>> extend() override;
  Task<Status<>> release() override;
  Task<Status<>> take(std::string endpoint, std::string why) override;

 private:
  enum class Fate : uint8_t { kDone, kLostBefore, kLostAfter, kLate };
  Fate draw_fate();
  enum class Condition : uint8_t { kNone, kAbsent, kMatch };
  bool write(const std::string& key, const std::string& content, Condition condition, const std::string& etag);
  static Task<void> write_later(World& world, Effects& effects, std::string key, std::string content,
                                Condition condition, std::string etag);
  Task<Result<bool>> write_remotely(std::string key, std::string content, Condition condition, std::string etag);
  Task<void> travel() { return world_.travel(machine_, life_); }

  World& world_;
  Machine& machine_;
  uint64_t life_;
  std::shared_ptr<const node::GroupListing> listing_;
  std::optional<StoredObject> cached_;  // the marker
  Duration cached_until_{0};
};

}  // namespace terrace::simulation
