// Runs the agent's DiskKeeper on the models. Its node may die after any write, order or call, and nothing that it does
// from then on has an effect.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "node/apps/disks/disk_keeper.h"
#include "simulation/volumes/model_nodes.h"
#include "support/memory_store.h"

namespace terrace::simulation {

class ModelLeader;

class DiskLeader final : public node::DiskCloud, public node::DiskNodes, public DurableStore {
 public:
  DiskLeader(Scenario& scenario, ModelLeader& leader, ModelEc2& ec2, ModelNodes& nodes, const DiskChaos& chaos,
             node::DiskPolicy policy);

  // The next leader knows only the bucket.
  void hand_over();
  // Takes the steps that are due, and finds the instances that are gone.
  void pass();
  // Returns whether the ledger may be stored.
  bool keep_for(const VolumeLedger& next);
  void send(const DiskRequest& request);

  const DiskBook& book() const { return keeper_->book(); }
  bool needs_worker() const { return !keeper_->shortage().empty(); }
  bool has_died() const { return has_died_; }
  const std::set<std::string>& gone() const { return gone_; }

  Task<Result<node::DiskFacts>> describe(std::set<std::string> volumes, std::set<std::string> instances) override {
    return ec2_.describe(std::move(volumes), std::move(instances));
  }
  Task<Result<std::string>> call(node::DiskCall call) override { return step(ec2_.call(std::move(call))); }
  Task<Status<>> order(DiskOrders orders) override { return step(nodes_.order(std::move(orders))); }
  Task<node::DiskAnswers> ask(std::set<std::string> instances) override { return nodes_.ask(std::move(instances)); }
  Task<Result<std::optional<StoredObject>>> get(std::string key, size_t max_bytes) override {
    return bucket_.get(std::move(key), max_bytes);
  }
  Task<Status<>> put(std::string key, std::string content) override {
    return step(bucket_.put(std::move(key), std::move(content)));
  }
  Task<Result<bool>> put_if_absent(std::string key, std::string content) override {
    return step(bucket_.put_if_absent(std::move(key), std::move(content)));
  }
  Task<Result<bool>> put_if_match(std::string key, std::string content, std::string etag) override {
    return step(bucket_.put_if_match(std::move(key), std::move(content), std::move(etag)));
  }
  Task<Result<std::vector<std::string>>> list_keys(std::string prefix) override {
    return bucket_.list_keys(std::move(prefix));
  }

 private:
  template <typename Answer>
  Task<Answer> step(Task<Answer> effect) {
    if (has_died_) co_return fail_with(Error::kOther, "its node is dead");
    Answer answer = co_await std::move(effect);
    has_died_ = scenario_.draw() < chaos_.leader_rate;
    co_return answer;
  }

  Scenario& scenario_;
  ModelLeader& leader_;
  ModelEc2& ec2_;
  ModelNodes& nodes_;
  const DiskChaos& chaos_;
  node::DiskPolicy policy_;
  TraceLog log_{scenario_, "leader:"};
  VirtualClock clock_;
  test::MemoryStore bucket_{clock_};
  DiskRequests requests_;
  std::optional<node::DiskKeeper> keeper_;
  node::GoneInstances watch_;
  std::set<std::string> gone_;
  bool has_died_ = false;
  bool has_ledger_ = false;  // a leader reads it in its first pass
};

}  // namespace terrace::simulation
