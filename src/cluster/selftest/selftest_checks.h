// The checks of `terrace selftest`, in their order and with what each needs. They test behaviour that only a real AWS
// account can show.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "cluster/selftest/cluster_checks.h"
#include "cluster/selftest/disk_checks.h"
#include "cluster/selftest/guide_checks.h"
#include "cluster/selftest/node_checks.h"

namespace terrace::cluster {

class SelftestChecks {
 public:
  // A check on the nodes needs a cluster that has formed, and that no earlier check has broken.
  enum class Place : uint8_t { kAccount, kNodes };

  struct Check {
    const char* name;
    std::function<CheckResult()> run;
    Place place;
    std::vector<std::string> needs = {};   // the checks that must have passed
    std::vector<std::string> stacks = {};  // that must have been created
  };

  // `timeout` limits each wait for the cluster.
  SelftestChecks(const Host& host, SelftestCluster& cluster, const std::string& image, Duration timeout);
  SelftestChecks(const SelftestChecks&) = delete;
  SelftestChecks& operator=(const SelftestChecks&) = delete;

  // Checks the account. Changes nothing, so it runs before the user is asked.
  CheckResult account() { return cluster_.account(); }
  // Returns whether the vCPU quota allows a third node. Valid after account().
  bool has_spare_node() const { return cluster_.has_spare_node(); }
  // Returns sentences about the programs that this machine lacks for some checks.
  std::vector<std::string> missing_programs() const;
  // Returns the stacks that the checks create, with their dependencies.
  static std::vector<std::string> stacks();
  // Returns the other checks, in the order in which they run.
  const std::vector<Check>& checks() const { return checks_; }
  // Runs one of them, or leaves it out if it lacks what it needs.
  CheckResult run(const Check& check);
  // Returns the checks that this self-test cannot make, with the reasons.
  std::vector<CheckResult> left_out();

 private:
  std::vector<Check> list_checks();

  SelftestSteps steps_;
  ClusterChecks cluster_;
  GuideChecks guide_;
  NodeChecks node_;
  DiskChecks disk_;
  std::vector<Check> checks_;
  std::set<std::string> passed_;
  std::string broken_by_;  // the check since whose failure the cluster does not work
};

}  // namespace terrace::cluster
