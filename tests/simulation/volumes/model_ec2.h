// The workers' Auto Scaling group, and their volumes and snapshots in three zones, with the faults of AWS.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "node/apps/disks/disk_view.h"
#include "simulation/volumes/disk_judge.h"
#include "simulation/volumes/model_swarm.h"

namespace terrace::simulation {

struct DiskChaos {
  double aws_rate = 0;     // of each call, answer and change of state, and of each step of a node
  double death_rate = 0;   // in each pass
  double outage_rate = 0;  // in each pass: of a zone, a volume or IAM
  double leader_rate = 0;  // after each of its steps
  double old_share = 0;    // of the first workers: they have the agent of 0.4.0
};

class ModelEc2 final : public node::DiskCloud, public node::ClusterGroups {
 public:
  struct Machine {
    enum Phase : uint8_t { kBooting, kRunning, kInHook, kShuttingDown, kTerminated };
    std::string zone;
    std::string label;  // for constraints; its replacement has the same
    std::string disk;   // the data disk that it has mounted last, or was launched with
    Phase phase = kBooting;
    int64_t until = 0;     // the end of the phase, or when it was terminated
    int64_t noticed = 0;   // when its group sees that it ends
    int64_t given_up = 0;  // until when its data may go with it
    bool is_old = false;
    bool is_forfeited = false;  // it ends, and its data may be lost
    bool is_replaced = false;

    bool is_alive() const { return phase == kRunning || phase == kInHook; }
  };
  struct Volume : node::EbsVolume {
    std::string identity = {};  // empty for Docker's own disk
    Files files = {};           // while it has no user
    std::string twin = {};      // of Docker's disk: the identity of the data disk, from which nobody may tell it
    std::string user = {};      // the instance that has mounted it
    int64_t until = 0;          // the end of a passing state, or when terrace has deleted it
    int64_t kept = 0;           // when DeleteOnTermination was turned off
    int64_t refused = 0;        // the last failure to keep it, of a series that began with a denial
    int64_t snapshotted = 0;
    bool is_copy = false;
    bool may_stay = false;  // only an operator can tell whether it is needed
    bool exists = true;
  };
  struct Image : node::EbsSnapshot {
    Files files = {};
    int64_t until = 0;
  };

  ModelEc2(Scenario& scenario, ModelSwarm& swarm, DiskJudge& judge, const DiskChaos& chaos)
      : scenario_(scenario), swarm_(swarm), judge_(judge), chaos_(chaos) {}

  // Takes over a worker that the swarm has.
  void adopt(const std::string& instance, const std::string& label);
  // The group grows by one. An empty zone is the group's choice.
  std::string launch(const std::string& label, std::string zone = {});
  // With a hook, its node runs on for a while. The group launches another, unless it shrinks.
  void terminate(const std::string& instance, bool has_hook, bool shrinks = false);
  void give_up(const std::string& instance, int64_t seconds);
  void deny(int64_t seconds);
  void suffer_outage();
  void end_outages();
  void advance();

  bool is_unlucky() const { return scenario_.draw() < chaos_.aws_rate; }
  bool is_down(const std::string& zone) const { return zone == down_zone_ && swarm_.now < down_until_; }
  bool is_listed(const Machine& machine) const;
  const Files& files_of(const Volume& volume) const;
  void mount(const std::string& instance, const std::string& id);
  void unmount(const std::string& instance);

  Task<Result<node::DiskFacts>> describe(std::set<std::string> ids, std::set<std::string> instances) override;
  Task<Result<std::string>> call(node::DiskCall call) override;
  Task<Listed> list(Duration max_age) override;
  Task<std::set<std::string>> terminated(std::set<std::string> instances) override;

  std::map<std::string, Machine> machines;
  std::map<std::string, Volume> volumes;  // also those that no longer exist
  std::map<std::string, Image> snapshots;
  bool is_automatic = false;

 private:
  Machine& add_machine(const std::string& instance, const std::string& label, std::string zone, bool is_swapped);
  int64_t after(int usual_seconds, int unlucky_seconds) const;
  void advance(const std::string& instance, Machine& machine);
  void advance(Volume& volume);
  void free_volumes(const std::string& instance);
  node::DiskFacts facts() const;
  Result<std::string> apply(const node::DiskCall& call);
  Result<std::string> attach(Volume& volume, const std::string& instance);
  Result<std::string> detach(Volume& volume, const node::DiskCall& call);
  Result<std::string> take_snapshot(Volume& volume, const node::DiskCall& call);
  Result<std::string> create(const node::DiskCall& call);
  Result<std::string> delete_snapshot(const std::string& id);
  bool is_saved(const std::string& volume) const;

  Scenario& scenario_;
  ModelSwarm& swarm_;
  DiskJudge& judge_;
  const DiskChaos& chaos_;
  std::deque<std::pair<int64_t, node::DiskFacts>> history_;
  std::shared_ptr<const node::GroupListing> listing_;
  std::map<std::string, std::string> tokens_;  // the volume of each
  std::string down_zone_, full_zone_;
  int64_t down_until_ = 0;
  int64_t denied_since_ = 0, denied_until_ = 0;
  bool denies_reading_ = false;
  int ids_ = 100;
};

}  // namespace terrace::simulation
