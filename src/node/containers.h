// The container runtime of a node: joins its Docker engine to the cluster's swarm, and drains it before a termination
// or reboot. Every role has one. It calls Docker only if node.json has, or had, the key "containers".
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "aws/client.h"
#include "node/apps/leader_terms.h"
#include "node/apps/placement/handover.h"
#include "node/exporter.h"
#include "node/program.h"
#include "node/proxy/proxy.h"
#include "node/runtime/journal.h"
#include "node/runtime/report_page.h"
#include "node/runtime/warn_once.h"
#include "node/swarm/departures.h"
#include "node/swarm/docker_engine.h"
#include "node/swarm/docker_swarm.h"
#include "node/swarm/etcd_swarm_registry.h"
#include "node/swarm/role_endpoint.h"
#include "node/swarm/swarm_agent.h"
#include "node/updates/reboot_trial.h"
#include "node/worker/data_disk.h"
#include "node/worker/overlay_keeper.h"
#include "node/worker/task_finisher.h"
#include "node/worker/worker_reporter.h"
#include "node/worker/writer_pause.h"

namespace terrace::node {

class Containers final : public Reporter {
 public:
  struct Parts {
    const ProgramEffects& effects;
    std::string root;
    const Settings& settings;
    aws::Client& client;
    InstanceMetadata& metadata;
    EtcdClient& etcd;
    Registration& registration;
    std::function<std::vector<std::string>()> endpoints;  // returns the current etcd endpoints
    TlsFiles tls;
    const Reporter& node;             // provides the exported metrics
    ClusterGroups* groups = nullptr;  // these three are null unless this is an etcd node
    Activity* activity = nullptr;
    const BucketWatch* watch = nullptr;
    bool systemd = true;  // otherwise the program data-disk is on the PATH
    std::string_view probe = {};
  };
  explicit Containers(const Parts& parts);

  bool is_on() const { return !parts_.settings.containers.empty(); }
  // Runs until end() is called.
  Task<void> run();
  void end();
  // Workers and admiral nodes run it from their start, because it needs no etcd.
  DataDisk& data_disk() { return disk_; }

  // Starts draining this node for a reboot, once it has no runs. Returns true once it is drained, or after a timeout.
  Task<bool> may_reboot(bool is_update);
  // Returns what does not work again since that reboot, or an empty string.
  std::string trouble_after_reboot() const;
  void end_trial() { trial_.end(); }
  void end_drain() { reboot_requested_.reset(); }
  // Returns one line about what the proxy can't do, or an empty string.
  std::string proxy_problem() const { return proxy_ && !disk_.is_changing() ? proxy_->problem() : ""; }
  // The same about the AWS roles of tasks.
  std::string roles_problem() const { return roles_ && !disk_.is_changing() ? roles_->problem() : ""; }
  // Returns whether the swarm tolerates the temporary loss of one manager.
  bool can_spare_one() const;
  // Returns whether this node must leave the swarm's managers before it leaves etcd.
  bool must_leave_swarm_first() const;

  bool health(nlohmann::json& document) const override;
  void metrics(Metrics& metrics) const override;

 private:
  std::string status_text() const;
  Task<void> leave_swarm();
  Task<void> watch_for_termination();
  Task<void> watch_for_work();
  Task<void> keep_room_for_tasks();
  Task<Status<>> prepare_trial(bool is_update);
  Task<void> run_trial();
  std::optional<std::set<std::string>> served_routes() const;
  void leave_for(Leaving why);
  void follow_disk();
  Task<bool> drain_only_node();
  Task<void> reconcile(bool became_leader);

  Parts parts_;
  Journal log_;
  SystemProcesses processes_;
  DockerEngine docker_;
  DockerSwarm engine_;
  BucketStore store_;
  EtcdSwarmRegistry registry_;
  Handover handover_;
  SwarmAgent agent_;
  Departures departures_;
  Exporter exporter_;
  std::optional<LeaderTerms> terms_;        // only on nodes that can lead the swarm
  std::optional<Proxy> proxy_;              // only on workers, once run() was called
  std::optional<RoleEndpoint> roles_;       // on workers and admiral nodes, once run() was called
  std::optional<WorkerReporter> reporter_;  // once run() was called
  TaskFinisher finisher_{
      {parts_.effects.loop, docker_, parts_.etcd, parts_.endpoints, log_, [this] { follow_disk(); }}};
  DataDisk disk_;
  WriterPause pause_{parts_.effects.loop, docker_, processes_, parts_.effects.files, log_};
  OverlayKeeper overlay_{
      {parts_.effects.loop, docker_, processes_, parts_.effects.files, log_, parts_.root, parts_.settings.address}};
  DockerProbes probes_{docker_,     parts_.effects.network,  parts_.effects.network,
                       parts_.root, parts_.settings.address, "s3." + parts_.settings.region + ".amazonaws.com"};
  RebootTrial trial_{probes_,
                     parts_.effects.files,
                     parts_.effects.clock,
                     log_,
                     NodePaths(parts_.root).state + "/trial.json",
                     boot_identity(parts_.effects.files)};
  bool ended_ = false;
  Leaving leaving_ = Leaving::kNo;            // apart from a change of the disk
  std::optional<Duration> reboot_requested_;  // time of the latest request
  std::optional<Duration> leaves_since_;
  bool is_empty_ = false;    // the node is leaving, and runs no more tasks
  bool is_drained_ = false;  // by drain_only_node()
  WarnOnce warnings_{log_};
};

}  // namespace terrace::node
