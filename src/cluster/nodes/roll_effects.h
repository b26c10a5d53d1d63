// What a roll asks of AWS, apart from the bucket. A simulation has its own.
#pragma once

#include "cluster/cluster.h"
#include "cluster/edits/disk_growth.h"
#include "cluster/etcd/etcd_data.h"
#include "cluster/nodes/launches.h"
#include "cluster/reporter.h"

namespace terrace::cluster {

// One look at a role.
struct RollFacts {
  Group group;                                // without a name if the role has none
  std::vector<Configuration> configurations;  // the newest first
  HealthFacts reports;                        // with the groups of the role and of etcd
  std::optional<AppsReport> apps;
  EtcdData etcd_data;
  std::set<std::string> configured;                // as in RollView
  std::optional<std::vector<std::string>> routed;  // the same
  bool is_emulated = false;
  DiskBook disks = {};
};

class RollEffects {
 public:
  virtual ~RollEffects() = default;
  // A report that cannot be read is an error.
  virtual Result<RollFacts> observe() = 0;
  // Returns none if they cannot be read, because they only explain a wait.
  virtual std::vector<ScalingActivity> failed_launches(const Group& group) = 0;
  virtual Result<NodeVolumes> volumes_on(const std::vector<Node>& nodes) = 0;
  virtual Status<> check_architecture(const Group& group) = 0;

  virtual Status<> use_template(const Group& group, const std::string& version) = 0;
  // Returns why the newest configuration stays, or an empty string. Fails if the earlier image can't boot with it.
  virtual Result<std::string> use_configuration(const std::string& version_id) = 0;
  // The same call sets the group's subnets, unless `subnets` is empty.
  virtual Status<> resize(const Group& group, GroupSize size, const std::string& subnets) = 0;
  virtual Status<> use_subnets(const Group& group, const std::string& subnets) = 0;
  virtual Status<> grow_disk(const DiskGrowth& disk) = 0;
  virtual Status<> send(const DiskRequest& request) = 0;
  // The group launches no replacement for an extra node.
  virtual Status<> terminate(const std::string& id, bool is_extra) = 0;
};

std::unique_ptr<RollEffects> roll_effects_on_aws(const Cluster& cluster, Reporter& reporter, std::string role);

Status<> terminate_node(const Cluster& cluster, const std::string& id, bool is_extra);

}  // namespace terrace::cluster
