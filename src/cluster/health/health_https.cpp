#include "cluster/health/health_https.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "compose/https_label.h"
#include "records/cluster/settings.h"

namespace terrace::cluster {

namespace {

void judge_targets(const std::map<std::string, TargetHealth>& targets, const std::vector<Machine>& machines,
                   std::vector<Problem>& problems) {
  if (are_unused(targets)) {
    problems.push_back({Problem::Level::kWarning, HealthArea::kUpkeep, "https_missing", "The cluster has no HTTPS",
                        "The load balancer has no listener for the workers yet. It may lack its certificate.",
                        "terrace up https"});
    return;
  }
  std::vector<std::string> unhealthy;
  bool has_healthy = false;
  for (const auto& [instance, health] : targets) {
    has_healthy = has_healthy || health.state == "healthy";
    if (health.state != "healthy" && health.state != "initial" && health.state != "draining")
      unhealthy.push_back(instance);
  }
  if (has_healthy && unhealthy.empty()) return;
  Problem problem{has_healthy ? Problem::Level::kWarning : Problem::Level::kCritical,
                  HealthArea::kApplications,
                  has_healthy ? "https_target_unhealthy" : "https_down",
                  has_healthy ? "The load balancer sends no requests to " + joined(unhealthy)
                              : std::string("The load balancer has no healthy worker"),
                  "A worker's proxy starts within two minutes after the stack https is applied or the worker boots.",
                  "terrace nodes worker",
                  unhealthy};
  if (!unhealthy.empty() && std::ranges::count(machines, unhealthy[0], &Machine::id) == 0) {
    problem.cause = fmt::format("{}: {}. The node is not registered, so it is down or still booting.", unhealthy[0],
                                targets.at(unhealthy[0]).why);
    problem.command = "terrace nodes -console " + unhealthy[0];
  } else if (!unhealthy.empty()) {
    problem.cause = fmt::format("{}: {}. {}", unhealthy[0], targets.at(unhealthy[0]).why, problem.cause);
    problem.command = fmt::format("terrace ssh {} journalctl -u terraced", unhealthy[0]);
  }
  problems.push_back(std::move(problem));
}

void judge_hosts(const AppsReport& report, std::vector<Problem>& problems) {
  const HttpsSettings https{report.domain.value_or(""), report.more_domains.value_or(std::vector<std::string>())};
  for (const AppReport& app : report.applications) {
    std::vector<std::string> outside;
    for (const std::string& host : app.hosts()) {
      if (!https.covers(compose::host_part(host))) outside.push_back(host);
    }
    if (outside.empty()) continue;
    const bool is_off = https.domain.empty();
    problems.push_back(
        {Problem::Level::kWarning,
         HealthArea::kApplications,
         "app_not_public",
         fmt::format("The application {} can't be reached at {}", app.name, joined(outside)),
         is_off ? std::string("The cluster has no HTTPS. Set public_https, or remove the label terrace.https.")
                : fmt::format("The certificate is for {}. Change the label terrace.https.", https.names_text()),
         "terrace apps status " + app.name,
         {},
         app.name});
  }
}

}  // namespace

std::vector<Problem> https_problems(const HealthFacts& facts) {
  std::vector<Problem> problems;
  if (facts.https_targets) judge_targets(*facts.https_targets, facts.machines, problems);
  if (facts.wants_https && !facts.https_targets && facts.has(Unreadable::Part::kHttps))
    problems.push_back({Problem::Level::kWarning, HealthArea::kUpkeep, "https_missing", "The cluster has no HTTPS",
                        "cluster.tfvars sets public_https, but the workers are not attached to a load balancer.",
                        "terrace up https"});
  if (std::ranges::any_of(facts.stacks, &StackStatus::lacks_addresses))
    problems.push_back({Problem::Level::kCritical, HealthArea::kApplications, "https_no_records",
                        "No public name leads to the cluster",
                        "The DNS records of the load balancer are missing, or point somewhere else.",
                        "terrace up https"});
  if (facts.swarm) judge_hosts(*facts.swarm, problems);
  return problems;
}

}  // namespace terrace::cluster
