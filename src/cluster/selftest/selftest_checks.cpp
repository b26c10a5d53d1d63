#include "cluster/selftest/selftest_checks.h"

#include <algorithm>

#include <fmt/format.h>

namespace terrace::cluster {

SelftestChecks::SelftestChecks(const Host& host, SelftestCluster& cluster, const std::string& image, Duration timeout)
    : steps_(host, cluster, timeout),
      cluster_(steps_, image),
      guide_(steps_),
      node_(steps_, image),
      disk_(steps_, image),
      checks_(list_checks()) {}

std::vector<std::string> SelftestChecks::stacks() {
  return {"vpc", "s3", "iam", "etcd", "worker", "backups", "route53", "elb-ci", "https", "rds"};
}

// First the guide, then the node, and last what may break the cluster.
std::vector<SelftestChecks::Check> SelftestChecks::list_checks() {
  using enum Place;
  const auto of_cluster = [this](auto check) { return std::bind_front(check, &cluster_); };
  const auto of_guide = [this](auto check) { return std::bind_front(check, &guide_); };
  const auto of_node = [this](auto check) { return std::bind_front(check, &node_); };
  const auto replace_worker = [this] {
    const std::optional<CheckResult> failure = guide_.remove();
    return failure ? *failure : cluster_.replace_worker();
  };
  return {
      {"create", of_cluster(&ClusterChecks::create), kAccount},
      {"health", of_cluster(&ClusterChecks::healthy), kAccount, {}, {"worker"}},
      {"build", of_guide(&GuideChecks::build), kNodes, {}, {"applications"}},
      {"secret", of_guide(&GuideChecks::secret), kNodes, {}, {"applications", "rds"}},
      {"query", of_guide(&GuideChecks::query), kNodes, {"secret"}},
      {"import", of_guide(&GuideChecks::import), kNodes, {"secret"}},
      {"copy", of_guide(&GuideChecks::copy), kNodes, {"secret"}},
      {"volume-backup", of_guide(&GuideChecks::backup), kNodes, {"secret"}},
      {"trial", of_guide(&GuideChecks::trial), kNodes, {"volume-backup"}},
      {"volume-restore", of_guide(&GuideChecks::restore), kNodes, {"volume-backup"}},
      {"virtual-address", of_node(&NodeChecks::virtual_address), kNodes},
      {"update-lookups", of_node(&NodeChecks::update_lookups), kNodes},
      {"s3-conditions", of_cluster(&ClusterChecks::conditional_write), kAccount, {}, {"s3"}},
      {"task-role", of_cluster(&ClusterChecks::task_role), kNodes, {}, {"applications"}},
      {"task-logs", of_cluster(&ClusterChecks::task_logs), kNodes, {}, {"applications"}},
      {"ecr", of_cluster(&ClusterChecks::ecr), kNodes, {}, {"applications"}},
      {"task-database", of_cluster(&ClusterChecks::task_database), kNodes, {}, {"applications", "rds"}},
      {"task-backup", of_cluster(&ClusterChecks::task_backup), kNodes, {"task-database"}},
      {"application", of_cluster(&ClusterChecks::application), kNodes},
      {"etcd-write", of_cluster(&ClusterChecks::etcd_write), kNodes, {"application"}},
      {"proxy", of_cluster(&ClusterChecks::proxy), kNodes, {"application"}},
      {"alarms", of_cluster(&ClusterChecks::alarms), kNodes},
      {"ssh-tunnel", of_cluster(&ClusterChecks::ssh_tunnel), kAccount, {}, {"etcd"}},
      {"load-balancer", of_cluster(&ClusterChecks::load_balancer), kAccount, {}, {"vpc"}},
      {"https", of_cluster(&ClusterChecks::https), kNodes},
      {"databases", of_cluster(&ClusterChecks::databases), kAccount, {}, {"rds"}},
      {"reboot", of_node(&NodeChecks::reboot), kNodes},
      {"keep-disk", [this] { return disk_.keep(); }, kNodes},
      {"replace-worker", replace_worker, kNodes, {"etcd-write"}},
      {"disk-returns",
       [this] { return disk_.come_back(cluster_.terminated_s()); },
       kNodes,
       {"keep-disk", "replace-worker"}},
      {"two-workers", of_cluster(&ClusterChecks::two_workers), kNodes, {"application"}},
      {"replace-etcd", of_cluster(&ClusterChecks::replace_etcd), kNodes, {"etcd-write"}},
      {"snapshot", of_cluster(&ClusterChecks::snapshot), kNodes, {"etcd-write"}},
      {"restore", of_cluster(&ClusterChecks::restore), kNodes, {"snapshot"}},
      {"second-plan", of_cluster(&ClusterChecks::second_plan), kAccount, {}, {"vpc"}},
  };
}

CheckResult SelftestChecks::run(const Check& check) {
  if (check.place == Place::kNodes) {
    if (!broken_by_.empty()) return check_left_out("The cluster has not worked since the check " + broken_by_);
    if (!cluster_.has_formed()) return check_left_out("Depends on the check health");
  }
  for (const std::string& need : check.needs) {
    if (!passed_.contains(need)) return check_left_out("Depends on the check " + need);
  }
  for (const std::string& stack : check.stacks) {
    if (std::ranges::count(cluster_.created(), stack) == 0)
      return check_left_out(fmt::format("Depends on the stack {}, which was not created", stack));
  }
  CheckResult result = check.run();
  if (result.outcome == CheckResult::Outcome::kPassed) passed_.insert(check.name);
  if (result.outcome != CheckResult::Outcome::kFailed || check.place != Place::kNodes) return result;
  // Each later check would wait for a broken cluster, and then get the blame.
  if (const std::optional<CheckResult> broken = steps_.wait_until_healthy()) {
    broken_by_ = check.name;
    result.text += ". The cluster has stopped working";
    result.details += broken->details;
  }
  return result;
}

std::vector<std::string> SelftestChecks::missing_programs() const {
  std::vector<std::string> problems;
  for (std::optional<std::string> problem : {guide_.docker_problem(), guide_.restic_problem()}) {
    if (problem) problems.push_back(std::move(*problem));
  }
  return problems;
}

std::vector<CheckResult> SelftestChecks::left_out() {
  std::vector<CheckResult> results;
  const auto add = [&](const char* name, const char* why) {
    results.push_back({CheckResult::Outcome::kLeftOut, why, "", name});
  };
  if (!steps_.has_ipvs()) add("routing-mesh", "This machine's kernel has no IPVS, so ports are published in host mode");
  add("registry", "A pull from the cluster's registry, and a node behind a load balancer, need an admiral node");
  add("deploy-role", "A deploy role needs a workflow on GitHub");
  add("acm", "A certificate from ACM, and requests from the internet, need a domain that is delegated to the cluster");
  add("os-update", "Installing an update needs a newer release of the OS");
  add("other-nodes", "The self-test's nodes run Flatcar on x86-64, and neither Fedora CoreOS nor arm64");
  add("node-roles", "Checking that a worker cannot write another node's request needs a worker's credentials");
  add("long-term",
      "Checking memory after a day, the bill, password rotation and the end of database support takes days");
  return results;
}

}  // namespace terrace::cluster
