#include "node/apps/runs/start_order.h"

#include <algorithm>
#include <map>

#include "base/reachable.h"
#include "node/apps/runs/runs.h"

namespace terrace::node {

namespace {

using Names = std::set<std::string>;
using Edges = std::map<std::string, Names>;

// A swarm resolves a service's name only once it is healthy, so a plain depends_on waits for that. But the service may
// need the work of the one that waits. Docker's first check comes after 30 seconds by default.
constexpr Duration kTimeToBecomeHealthy = std::chrono::seconds(45);

// A migration has only its stated tries, and a service that serves loses nothing by waiting.
Names& names_for(Awaited& awaited, const std::string& name, Condition condition, const RolloutPlan& plan) {
  if (condition == Condition::kCompleted) return awaited.completed;
  if (condition == Condition::kHealthy || plan.migrations.contains(name)) return awaited.healthy;
  return plan.serving.contains(name) ? awaited.running : awaited.started;
}

class Conditions {
 public:
  Conditions(const RolloutView& view, const Waits& waits) : view_(view), waits_(waits) {
    for (const ServiceView& each : view.services) services_[each.name] = &each;
  }

  bool hold(const Awaited& awaited) const {
    const auto all = [&](const Names& names, Level level) {
      return std::ranges::all_of(names, [&](const std::string& name) { return level_of(name) >= level; });
    };
    return all(awaited.started, kStarted) && all(awaited.running, kRunning) && all(awaited.healthy, kHealthy) &&
           all(awaited.completed, kCompleted);
  }

 private:
  enum Level : uint8_t { kNotYet, kStarted, kRunning, kHealthy, kCompleted };

  Level level_of(const std::string& name) const {
    const AppRecord& record = view_.record;
    if (waits_.contains(name) || std::ranges::count(record.services, name) == 0) return kNotYet;
    if (record.stage != AppStage::kWhole && std::ranges::count(record.migrations, name) > 0) {
      const Run* run = migration_run(view_.runs, view_.app, name, record.target.version, record.request);
      if (run != nullptr && run->state == RunState::kSucceeded) return kCompleted;
      return run != nullptr && run->state == RunState::kRunning ? kRunning : kNotYet;
    }
    if (record.excused.contains(name)) return kCompleted;
    if (!services_.contains(name)) return kNotYet;
    const ServiceView& service = *services_.at(name);
    // A job is done or starting. Any other service that runs here always restarts, and so never completes.
    if (service.phase != ServicePhase::kStarting) return service.phase == ServicePhase::kFailed ? kNotYet : kCompleted;
    if (service.is_up) return kRunning;
    return service.tried && view_.now - *service.tried >= kTimeToBecomeHealthy ? kStarted : kNotYet;
  }

  const RolloutView& view_;
  const Waits& waits_;
  std::map<std::string, const ServiceView*> services_;
};

}  // namespace

Waits plan_waits(const AppServices& services, const RolloutPlan& plan) {
  Edges dependencies, dependents;
  for (const auto& [name, service] : services) {
    for (const auto& [other, condition] : service.dependencies) {
      if (!services.contains(other)) continue;
      dependencies[name].insert(other);
      dependents[other].insert(name);
    }
  }
  Names starting = plan.changing;
  starting.insert(plan.migrations.begin(), plan.migrations.end());
  const Names unsettled = reached_from(starting, dependents);
  const Names needed = reached_from(plan.migrations, dependencies);
  Waits waits;
  for (const std::string& name : reached_from(starting, dependencies)) {
    Awaited awaited;
    for (const auto& [other, condition] : services.at(name).dependencies) {
      if (unsettled.contains(other)) names_for(awaited, name, condition, plan).insert(other);
    }
    if (plan.serving.contains(name) && !needed.contains(name))
      awaited.completed.insert(plan.migrations.begin(), plan.migrations.end());
    if (awaited != Awaited() || plan.migrations.contains(name)) waits[name] = std::move(awaited);
  }
  return waits;
}

std::vector<std::string> due_migrations(const std::string& app, const AppRecord& record, const RunBook& runs) {
  std::vector<std::string> due;
  if (record.stage == AppStage::kWhole || (!record.waits && record.stage != AppStage::kMigrations)) return due;
  for (const std::string& name : record.migrations) {
    if (record.waits && record.waits->contains(name)) continue;
    due.push_back(name);
    // A record from before 0.4.0 has no waits: its migrations run one after the other.
    const Run* run = migration_run(runs, app, name, record.target.version, record.request);
    if (!record.waits && (run == nullptr || run->state != RunState::kSucceeded)) break;
  }
  return due;
}

Waits remaining_waits(const RolloutView& view) {
  Waits waits = view.record.waits.value_or(Waits());
  const Conditions conditions(view, waits);
  // An unchanged service, or a migration that has run, lets the next one go at once.
  while (std::erase_if(waits, [&](const auto& each) { return conditions.hold(each.second); }) > 0) continue;
  return waits;
}

}  // namespace terrace::node
