#include "cluster/nodes/roll_effects.h"

#include <fmt/format.h>
#include <algorithm>
#include "aws/objects.h"
#include "cluster/edits/node_changes.h"
#include "cluster/edits/node_volumes.h"
#include "cluster/emulation.h"
#include "cluster/etcd/etcd_versions.h"
#include "cluster/kept_disks.h"
#include "cluster/nodes/roll_architecture.h"
#include "node/boot/ignition.h"

namespace terrace::cluster {

namespace {

// `before` is empty if that configuration is gone. Then only `now` tells whether the group has changed its system.
bool may_differ_in_system(const std::string& now, const std::string& before) {
  if (before.empty()) return node::links_to_system(now);
  return node::system_of_configuration(now) != node::system_of_configuration(before);
}

class AwsRollEffects final : public RollEffects {
 public:
  AwsRollEffects(const Cluster& cluster, Reporter& reporter, std::string role)
      : cluster_(cluster), reporter_(reporter), role_(std::move(role)) {}

  Result<RollFacts> observe() override {
    RollFacts facts;
    std::vector<Group> groups = TRY(groups_of(role_));
    if (groups.empty()) return facts;
    facts.group = groups[0];
    facts.is_emulated = is_emulated(cluster_.aws());
    facts.configurations = TRY(cluster_.call("Reading the configuration of " + role_,
                                             read_configurations(cluster_.aws(), cluster_.bucket_name, role_)));
    if (role_ != "etcd") {
      const std::vector<Group> etcd = TRY(groups_of("etcd"));
      groups.insert(groups.end(), etcd.begin(), etcd.end());
      facts.routed = TRY(routed_nodes(facts.group));
      facts.disks = TRY(read_disk_book(cluster_));
      facts.apps = TRY(read_apps());
    }
    facts.reports =
        cluster_.loop.run(read_node_reports(cluster_.aws(), cluster_.values, cluster_.bucket_name, std::move(groups)));
    if (!facts.reports.unreadable.empty())
      return fail_with(Error::kOther, kCannotTell,
                       fmt::format("A report in s3://{} cannot be read. {}\n\nRun \"terrace status\".",
                                   cluster_.bucket_name, facts.reports.unreadable[0].why));
    if (role_ == "etcd" || !facts.reports.etcd) facts.etcd_data = TRY(read_etcd_data(cluster_, facts.reports));
    facts.configured = TRY(configured_nodes(facts));
    return facts;
  }

  std::vector<ScalingActivity> failed_launches(const Group& group) override {
    const auto activities = cluster_.loop.run(read_activities(cluster_.aws(), group.name));
    return activities.ok() ? node::failed_launches(*activities) : std::vector<ScalingActivity>();
  }

  Result<NodeVolumes> volumes_on(const std::vector<Node>& nodes) override {
    return cluster::volumes_on(cluster_, nodes);
  }

  Status<> check_architecture(const Group& group) override {
    return check_architecture_change(cluster_, reporter_, group);
  }

  Status<> use_template(const Group& group, const std::string& version) override {
    return cluster_.call("Changing the group " + group.name,
                         cluster::use_template(cluster_.aws(), group.name, version));
  }

  Result<std::string> use_configuration(const std::string& version_id) override {
    const std::string now = TRY(read_configuration(nlohmann::json::object()));
    const std::string before = version_id.empty() ? "" : TRY(read_configuration({{"VersionId", version_id}}));
    std::string kept;
    if (role_ == "etcd" && changes_minor_version(etcd_image_in(now), etcd_image_in(before))) {
      kept = fmt::format("the previous configuration has {}, and etcd cannot be downgraded", etcd_image_in(before));
    } else {
      kept = TRY(cluster_.call("Changing the configuration of " + role_,
                               cluster::use_configuration(cluster_.aws(), cluster_.bucket_name, role_, version_id)));
    }
    if (kept.empty() || !may_differ_in_system(now, before)) return kept;
    return refuse("Cannot roll back a change of the operating system",
                  fmt::format("The previous image of {0} needs its own configuration, but {1}. Set os back in "
                              "cluster.tfvars, and run \"terrace up -roll {0}\".",
                              role_, kept));
  }

  Status<> resize(const Group& group, GroupSize size, const std::string& subnets) override {
    return cluster_.call("Changing the size of " + group.name, resize_group(cluster_.aws(), group.name, size, subnets));
  }

  Status<> use_subnets(const Group& group, const std::string& subnets) override {
    TRY(cluster_.call("Restoring the subnets of " + group.name, "autoscaling", "UpdateAutoScalingGroup",
                      {{"AutoScalingGroupName", group.name}, {"VPCZoneIdentifier", subnets}}));
    return {};
  }

  Status<> grow_disk(const DiskGrowth& disk) override { return grow_disks(cluster_, reporter_, {disk}); }

  Status<> send(const DiskRequest& request) override {
    TRY(send_disk_request(cluster_, reporter_, request));
    return {};
  }

  Status<> terminate(const std::string& id, bool is_extra) override { return terminate_node(cluster_, id, is_extra); }

 private:
  static constexpr const char* kCannotTell = "Cannot tell which nodes work";

  Result<std::vector<Group>> groups_of(const std::string& role) const {
    return cluster_.call("Reading the cluster's node groups", read_groups(cluster_.aws(), cluster_.values.name, role));
  }

  // Returns an empty string if there is none. `which` has further members of the request.
  Result<std::string> read_configuration(nlohmann::json which) const {
    const std::optional<StoredObject> object = TRY(cluster_.call(
        "Reading the configuration of " + role_,
        aws::read_object(cluster_.aws(), cluster_.bucket_name, role_ + "/ignition.json", std::move(which))));
    return object.value_or(StoredObject()).body;
  }

  Result<std::optional<std::vector<std::string>>> routed_nodes(const Group& group) const {
    const HttpsTargets targets = TRY(cluster_.call("Reading the targets of the load balancer",
                                                   read_https_targets(cluster_.aws(), cluster_.values.name, group)));
    std::optional<std::vector<std::string>> routed;
    if (!targets || are_unused(*targets)) return routed;
    routed.emplace();
    for (const auto& [instance, health] : *targets) {
      if (health.state == "healthy") routed->push_back(instance);
    }
    return routed;
  }

  Result<std::optional<AppsReport>> read_apps() const {
    Result<Stored<AppsReport>> report = unless_no_bucket(cluster_.read(kAppsReport));
    if (report.ok()) return std::move(report->value);
    if (report.error().code == Error::kDamaged) report.error().message = kCannotTell;
    return Failure{report.error()};
  }

  Result<std::set<std::string>> configured_nodes(const RollFacts& facts) const {
    const int64_t changed_s = facts.configurations.empty() ? 0 : facts.configurations[0].changed_s;
    const auto is_older = [&](const Node& node) { return node.launched_s < changed_s; };
    if (facts.reports.machines.empty() || std::ranges::none_of(facts.group.nodes, is_older))
      return std::set<std::string>();
    const std::string configuration = TRY(read_configuration(nlohmann::json::object()));
    return configuration.empty() ? std::set<std::string>() : nodes_running(facts.reports.machines, configuration);
  }

  const Cluster& cluster_;
  Reporter& reporter_;
  std::string role_;
};

}  // namespace

std::unique_ptr<RollEffects> roll_effects_on_aws(const Cluster& cluster, Reporter& reporter, std::string role) {
  return std::make_unique<AwsRollEffects>(cluster, reporter, std::move(role));
}

Status<> terminate_node(const Cluster& cluster, const std::string& id, bool is_extra) {
  nlohmann::json params = {{"InstanceId", id}, {"ShouldDecrementDesiredCapacity", is_extra}};
  TRY(cluster.call("Terminating " + id, "autoscaling", "TerminateInstanceInAutoScalingGroup", std::move(params)));
  return {};
}

}  // namespace terrace::cluster
