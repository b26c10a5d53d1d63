#include "simulation/volumes/disk_leader.h"

#include "simulation/volumes/model_leader.h"

namespace terrace::simulation {

DiskLeader::DiskLeader(Scenario& scenario, ModelLeader& leader, ModelEc2& ec2, ModelNodes& nodes,
                       const DiskChaos& chaos, node::DiskPolicy policy)
    : scenario_(scenario), leader_(leader), ec2_(ec2), nodes_(nodes), chaos_(chaos), policy_(policy) {
  hand_over();
}

void DiskLeader::hand_over() {
  keeper_.emplace(node::DiskKeeper::Parts{
      *this, ec2_, *this, *this, [this]() -> node::VolumeView { return leader_.view(); },
      [this]() -> const VolumeLedger& { return leader_.ledger; }, [this]() -> const DataBook& { return leader_.book; },
      [] { return DiskSettings(); }, log_, policy_});
  watch_ = {};
  gone_.clear();
  has_died_ = has_ledger_ = false;
  if (const Status<> loaded = scenario_.loop().run(keeper_->load()); !loaded.ok())
    scenario_.violated("the book of disks can't be read: " + loaded.error().message);
}

void DiskLeader::pass() {
  Loop& loop = scenario_.loop();
  if (std::exchange(has_ledger_, true)) {
    const Status<> done = loop.run(keeper_->reconcile());
    if (!done.ok()) scenario_.say("  keeping the disks fails: " + done.error().message);
  }
  if (leader_.ledger.copies.empty()) return;
  const auto listing = loop.run(ec2_.list(node::kIdleListingAge)).value();
  const std::set<std::string> unlisted = node::GoneInstances::unlisted(leader_.ledger, leader_.view().docker, *listing);
  gone_ = watch_.observe({}, *listing, unlisted, loop.run(ec2_.terminated(unlisted)));
}

bool DiskLeader::keep_for(const VolumeLedger& next) {
  return scenario_.loop().run(keeper_->keep_for(next)).ok() && !has_died_;
}

void DiskLeader::send(const DiskRequest& request) {
  requests_.requests.push_back(request);
  bucket_.set(kDiskRequests.key, to_text(requests_));
  keeper_->expect_requests();
}

}  // namespace terrace::simulation
