// Marks the services that run to completion on their own: migrations, and those with a schedule.
#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "base/json_fields.h"
#include "base/text.h"
#include "compose/cron.h"
#include "compose/stack/stack.h"

namespace terrace::compose {

namespace {

using Json = nlohmann::json;

bool is_replicated(const Json& service) {
  const std::string mode = text_at(object_at(service, "deploy"), "mode");
  return mode.empty() || mode == "replicated";
}

void check_schedule(const std::string& name, const Json& service) {
  const Json& labels = deploy_labels(service);
  if (!labels.contains(kScheduleLabel)) return;
  const Result<CronLine, std::string> cron = CronLine::parse(text_at(labels, kScheduleLabel));
  if (!cron.ok())
    throw AppProblem{fmt::format("{} has the invalid schedule \"{}\"", name, text_at(labels, kScheduleLabel)),
                     cron.error() + ". For example, \"0 3 * * *\" is 03:00 UTC each day."};
  if (!is_replicated(service))
    throw AppProblem{name + " has both a schedule and a mode", "Each run is one task. Remove deploy.mode."};
}

// Returns the services that a service depends on, also through others.
std::set<std::string> all_dependencies(const Json& services, const std::string& name, Budget& budget) {
  std::set<std::string> found;
  std::vector<std::string> open = {name};
  while (!open.empty()) {
    const Json& service = object_at(services, open.back().c_str());
    open.pop_back();
    for (const auto& [other, dependency] : object_at(service, "depends_on").items()) {
      budget.spend(Budget::kValueBytes);
      if (found.insert(other).second) open.push_back(other);
    }
  }
  return found;
}

bool always_restarts(const Json& service) {
  const Json& policy = object_at(object_at(service, "deploy"), "restart_policy");
  const std::string restart = policy.contains("condition") ? text_at(policy, "condition") : text_at(service, "restart");
  return restart == "always" || restart == "unless-stopped" || restart == "any";
}

}  // namespace

bool is_scheduled(const Json& service) {
  return deploy_labels(service).contains(kScheduleLabel);
}

void mark_runs(Project& project, const std::set<std::string>& awaited, Budget& budget) {
  Json& services = project.document["services"];
  for_each_service(project, check_schedule);
  std::set<std::string> migrations;
  for (const std::string& name : awaited) {
    if (is_scheduled(services.at(name)))
      throw AppProblem{name + " has a schedule, and another service waits for it",
                       "Split it into two services: one with the schedule, and one to wait for."};
    if (is_replicated(services.at(name)) && !always_restarts(services.at(name))) migrations.insert(name);
  }
  for (const std::string& name : migrations) {
    std::vector<std::string> needs;
    const std::set<std::string> all = all_dependencies(services, name, budget);
    for (const std::string& other : all) {
      if (!migrations.contains(other)) needs.push_back(other);
    }
    Json& labels = services[name]["deploy"]["labels"];
    labels[kMigrationLabel] = std::to_string(all.size() - needs.size());
    if (!needs.empty()) labels[kNeedsLabel] = joined(needs, ",");
  }
  for (const auto& [name, service] : services.items()) {
    if (deploy_labels(service).contains(kTimeoutLabel) && !is_scheduled(service) && !migrations.contains(name))
      project.warnings.add(
          {Weight::kDiffers,
           "{who} {has|have} {what}, which limits only \"terrace apps run\", and not {its|their} tasks or requests."},
          {name, {kTimeoutLabel}});
  }
}

}  // namespace terrace::compose
