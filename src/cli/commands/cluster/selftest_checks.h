// The checks of `terrace selftest`: what only a real account can show about terrace and its platform.
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cli/commands/cluster/selftest_cluster.h"
#include "cluster/groups.h"
#include "cluster/selftest_app.h"

namespace terrace::cli {

class SelftestChecks {
 public:
  using CheckResult = cluster::CheckResult;

  struct Check {
    const char* name;
    CheckResult (SelftestChecks::*run)();
    bool is_needed;  // by the checks after it
  };

  // `timeout` limits each wait for the cluster.
  SelftestChecks(Context& context, SelftestCluster& cluster, std::string image, Duration timeout);

  // Changes nothing, so it runs before the question.
  CheckResult account();
  // After account(): whether the vCPU quota allows a third node.
  bool has_spare_node() const { return has_spare_node_; }
  // The stacks that the checks create, with those that they need.
  static std::vector<std::string> stacks();
  // The other checks, in their order.
  static std::span<const Check> checks();
  // What no self-test covers, or this one cannot.
  std::vector<CheckResult> left_out() const;

 private:
  using Lines = std::vector<cluster::ProbeLine>;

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
  CheckResult load_balancer();
  CheckResult databases();
  CheckResult second_plan();

  // These return the failed check, or nothing after a success.
  std::optional<CheckResult> succeeds(const Arguments& arguments);
  std::optional<CheckResult> wait_until_healthy();
  std::optional<CheckResult> deploy();
  std::optional<CheckResult> read_nodes(const std::string& role, std::vector<cluster::Node>& nodes);
  // Polls the probes' logs until `is_done` holds for the lines from `since_s` on.
  std::optional<CheckResult> wait_for_probes(const std::string& what, int64_t since_s,
                                             const std::function<bool(const Lines&)>& is_done);
  // Waits for a new write to etcd, and sets writes_. Fails if etcd has lost earlier ones.
  std::optional<CheckResult> wait_for_write();

  CheckResult replace(const std::string& role);
  int64_t now_s();

  Context& context_;
  SelftestCluster& cluster_;
  cluster::SelftestApp app_;
  Duration timeout_;
  bool has_spare_node_ = false;
  std::vector<std::string> created_ = {"worker"};  // the stacks whose `up` succeeded
  int64_t writes_ = 0;                             // the probe's, as last seen
  int64_t writes_before_snapshot_ = 0;
  std::string snapshot_;
};

}  // namespace terrace::cli
