// The checks of `terrace selftest`. They test behaviour that only a real AWS account can show.
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cluster/groups.h"
#include "cluster/selftest/selftest_app.h"
#include "cluster/selftest/selftest_cluster.h"

namespace terrace::cluster {

class SelftestChecks {
 public:
  struct Check {
    const char* name;
    CheckResult (SelftestChecks::*run)();
    bool is_needed;  // the later checks depend on it
  };

  // `timeout` limits each wait for the cluster.
  SelftestChecks(const Host& host, SelftestCluster& cluster, std::string image, Duration timeout);

  // Checks the account. Changes nothing, so it runs before the user is asked.
  CheckResult account();
  // Returns whether the vCPU quota allows a third node. Valid after account().
  bool has_spare_node() const { return has_spare_node_; }
  // Returns the stacks that the checks create, with their dependencies.
  static std::vector<std::string> stacks();
  // Returns the other checks, in the order in which they run.
  static std::span<const Check> checks();
  // Returns the checks that this self-test cannot make, with the reasons.
  std::vector<CheckResult> left_out() const;

 private:
  using Lines = std::vector<ProbeLine>;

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

  // These return the failed check, or nullopt on success.
  std::optional<CheckResult> succeeds(const std::vector<std::string>& arguments);
  std::optional<CheckResult> wait_until_healthy();
  std::optional<CheckResult> deploy();
  std::optional<CheckResult> deploy(const std::string& name, const std::string& compose_file);
  // Applies the stack applications, and deploys the application that it lists.
  std::optional<CheckResult> deploy_listed(bool has_database);
  // Imports a self-signed certificate into ACM, and sets https_certificate_arn.
  std::optional<CheckResult> import_certificate();
  std::optional<CheckResult> read_nodes(const std::string& role, std::vector<Node>& nodes);
  // Polls the probes' logs until `is_done` holds for the lines from `since_s` on.
  std::optional<CheckResult> wait_for_probes(const std::string& what, int64_t since_s,
                                             const std::function<bool(const Lines&)>& is_done);
  // Waits for a new write to etcd, and sets writes_. Fails if etcd has lost earlier ones.
  std::optional<CheckResult> wait_for_write();

  // Polls until `is_done` holds, or fails with its error. Returns whether it held within `timeout`.
  Result<bool, aws::ApiError> poll(const std::string& what, Duration timeout,
                                   const std::function<Result<bool, aws::ApiError>()>& is_done);

  CheckResult replace(const std::string& role);
  int64_t now_s();
  bool was_created(const std::string& stack) const;

  const Host& host_;
  SelftestCluster& cluster_;
  SelftestApp app_;
  Duration timeout_;
  bool has_spare_node_ = false;
  std::vector<std::string> created_ = {"worker"};  // the stacks whose `up` succeeded
  int64_t writes_ = 0;                             // the probe's count of writes, as last seen
  int64_t writes_before_snapshot_ = 0;
  std::string snapshot_;
};

}  // namespace terrace::cluster
