// The checks of `terrace selftest` for the cluster itself: its stacks, etcd, its nodes and their roles.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cluster/selftest/selftest_app.h"
#include "cluster/selftest/selftest_steps.h"

namespace terrace::cluster {

class ClusterChecks {
 public:
  // `image` has BusyBox.
  ClusterChecks(SelftestSteps& steps, std::string image);

  // Checks the account. Changes nothing, so it runs before the user is asked.
  CheckResult account();
  // Returns whether the vCPU quota allows a third node. Valid after account().
  bool has_spare_node() const { return has_spare_node_; }
  // Returns whether etcd, the worker and the swarm have worked, whatever else healthy() has found.
  bool has_formed() const { return has_formed_; }
  // Returns the stacks whose last `up` has succeeded.
  const std::vector<std::string>& created() const { return created_; }
  // Returns when a check last terminated a node, in seconds since 1970.
  int64_t terminated_s() const { return terminated_s_; }

  CheckResult create();
  CheckResult healthy();
  CheckResult conditional_write();
  CheckResult application();
  CheckResult etcd_write();
  CheckResult replace_worker();
  CheckResult replace_etcd();
  CheckResult snapshot();
  CheckResult restore();
  CheckResult two_workers();
  CheckResult proxy();
  CheckResult alarms();
  CheckResult task_role();
  CheckResult task_logs();
  CheckResult ecr();
  CheckResult ssh_tunnel();
  CheckResult load_balancer();
  CheckResult https();
  CheckResult databases();
  CheckResult task_database();
  CheckResult task_backup();
  CheckResult second_plan();

 private:
  using Lines = std::vector<ProbeLine>;

  // These return the failed check, or nullopt on success.
  std::optional<CheckResult> up(const std::string& stack);
  std::optional<CheckResult> set_workers(int count);
  std::optional<CheckResult> deploy();
  // Imports a self-signed certificate into ACM, and sets https_certificate_arn.
  std::optional<CheckResult> import_certificate();
  // Polls the probes' logs until `is_done` holds for the lines from `since_s` on.
  std::optional<CheckResult> wait_for_probes(const std::string& what, int64_t since_s,
                                             const std::function<bool(const Lines&)>& is_done);
  // Waits for a new write to etcd, and sets writes_. Fails if etcd has lost earlier ones.
  std::optional<CheckResult> wait_for_write();

  CheckResult replace(const std::string& role);

  SelftestSteps& steps_;
  const Host& host_;
  SelftestCluster& cluster_;
  SelftestApp app_;
  bool has_spare_node_ = false;
  bool has_all_stacks_ = false;
  bool has_formed_ = false;
  std::vector<std::string> created_;
  int64_t writes_ = 0;  // the probe's count of writes, as last seen
  int64_t writes_before_snapshot_ = 0;
  int64_t terminated_s_ = 0;
  std::string snapshot_;
};

}  // namespace terrace::cluster
