#include "node/apps/deploy/additions.h"

#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "app/render/api_settings.h"
#include "app/stop_order.h"
#include "app/versions/migrations.h"
#include "app/volumes/copies.h"
#include "app/volumes/users.h"
#include "compose/cron.h"
#include "compose/https_label.h"
#include "compose/labels.h"
#include "docker/labels.h"
#include "node/apps/deploy/lock_ports.h"
#include "node/apps/deploy/step.h"
#include "node/apps/tasks/endings.h"
#include "node/apps/tasks/volume_lock.h"
#include "node/apps/tasks/volumes.h"
#include "node/apps/volumes/holds.h"
#include "node/apps/volumes/rollout.h"

namespace terrace::node {

namespace {

void add_image_and_labels(const AdditionFacts& facts, const std::string& name, const AppService& service,
                          ServiceAddition& addition) {
  const AppVersion& version = facts.version;
  if (version.images && version.images->contains(name)) addition.image = version.images->at(name);
  if (version.registry_errors.contains(name)) addition.labels[kRegistryErrorLabel] = version.registry_errors.at(name);
  const std::string login = login_for(facts.logins, service.image).id;
  if (!login.empty()) addition.labels[kLoginLabel] = login;
  if (!service.exposed.empty()) addition.labels[kExposeLabel] = fmt::format("{}", fmt::join(service.exposed, " "));
  if (service.labels.contains(compose::kMigrationLabel) && service.restart == RestartCondition::kOnFailure &&
      service.max_attempts > 0)
    addition.labels[kRetriesLabel] = std::to_string(service.max_attempts);
  if (service.mode != ServiceMode::kReplicated || service.is_idle() ||
      service.restart.value_or(RestartCondition::kAny) == RestartCondition::kAny)
    return;
  addition.labels[kSupervisedLabel] = version.ending.contains(name) ? kDefaultRestart : kStatedRestart;
  addition.shows_fingerprint = true;
}

// Under Compose, the exit of such a service fails `up`, whatever its code is.
void mark_needed_servers(const AppServices& services, ServiceAdditions& all) {
  for (const auto& [name, service] : services) {
    for (const auto& [other, condition] : service.dependencies) {
      if (condition == Condition::kHealthy && all.contains(other) && all.at(other).labels.contains(kSupervisedLabel))
        all.at(other).labels[kSupervisedLabel] = kNeededServer;
    }
  }
}

void add_holds_and_locks(const AdditionFacts& facts, const AppServices& services, ServiceAdditions& all) {
  const Scales scales = scales_in_effect(facts.record, facts.composition);
  const VolumeUsers users = users_in(facts.composition, facts.app, scales);
  std::map<std::string, std::set<std::string>> locked;
  for (const auto& [name, service] : services) {
    ServiceAddition& addition = all[name];
    const uint64_t replicas = scales.contains(name) ? scales.at(name) : service.replicas;
    const VolumeUser* user = find_user(users, name);
    if (user != nullptr) {
      addition.constraints = {hold_for(*user, facts.volumes)};
      addition.labels[kHeldLabel] = "1";
      if (user->is_colocated) addition.labels[compose::kColocateLabel] = "true";
    }
    std::set<std::string> volumes = mounts_in(facts.app, facts.composition, service).volumes;
    if (volumes.empty() || service.is_idle()) continue;
    addition.labels[kLockLabel] = "0";
    const size_t nodes = user == nullptr ? 1 : places_of(*user, facts.volumes).size();
    if (can_lock(service, replicas, nodes)) locked[name] = std::move(volumes);
  }
  for (const auto& [name, port] : lock_ports(facts.app, services, locked, facts.docker.services)) {
    all[name].lock = port;
    all[name].labels[kLockLabel] = std::to_string(port);
  }
}

// Leaves out the unchanged services that `docker stack deploy` would restart, or run again.
void spare_services(const AdditionFacts& facts, ServiceAdditions& all) {
  const std::set<std::string> with_settings = services_with_api_settings(facts.composition);
  for (const std::string& name : with_settings) all[name].shows_fingerprint = true;
  for (const Service& service : facts.docker.services) {
    const auto view = std::ranges::find(facts.running, service.name, &ServiceView::name);
    if (service.app != facts.app || !all.contains(service.name) || view == facts.running.end()) continue;
    ServiceAddition& addition = all.at(service.name);
    const std::string fingerprint = label_text(service.labels, kFingerprintLabel);
    if (view->phase == ServicePhase::kDone && service.is_replicated()) {
      const auto& recorded = facts.record.fingerprints;  // a leader before 0.4.0 has set no label
      addition.spared =
          fingerprint.empty() && recorded.contains(service.name) ? recorded.at(service.name) : fingerprint;
      continue;
    }
    if (service.labels.contains(kStoppedLabel)) continue;  // the deploy must start it
    if (service.labels.contains(kOffLabel) != facts.record.stopped.contains(service.name)) continue;
    const bool would_restart =
        (with_settings.contains(service.name) && view->phase == ServicePhase::kRunning && !is_moving(service)) ||
        (addition.labels.contains(kLockLabel) && restarts_for_login(service, facts.docker.tasks));
    if (would_restart && !held_spec(facts.docker, facts.volumes, service) && lock_of(service) == addition.lock)
      addition.spared = fingerprint;
  }
}

// Neither a rollback nor a new swarm repeats work that is done. It may not be able to run twice. A job runs in each
// rollout that finds it.
void withhold_tasks(const AdditionFacts& facts, const AppServices& services, ServiceAdditions& all) {
  const AppRecord& record = facts.record;
  for (const auto& [name, service] : services) {
    const bool is_job = service.mode == ServiceMode::kReplicatedJob;
    if (service.is_idle() || (!is_job && service.mode != ServiceMode::kReplicated)) continue;
    const Scales& scales = record.target.scales;
    const std::string replicas = std::to_string(scales.contains(name) ? scales.at(name) : service.replicas);
    ServiceAddition& addition = all.at(name);
    if (facts.is_stopped) addition.without_tasks[""] = is_job ? Labels() : Labels{{kStoppedLabel, replicas}};
    const bool stays_done =
        is_job ? !record.is_requested && std::ranges::count(facts.running, name, &ServiceView::name) == 0
               : addition.labels.contains(kSupervisedLabel);
    for (const DoneService& done : record.done) {
      if (done.name != name || !stays_done) continue;
      addition.without_tasks[done.fingerprint] = {{kDoneLabel, replicas}};
      if (done.looks_like_server) addition.without_tasks[done.fingerprint][kDoneServerLabel] = "true";
    }
  }
}

// A service keeps its fingerprint, so that one whose work is done does not run again after a start.
void stop_services(const AppRecord& record, const AppServices& services, ServiceAdditions& all) {
  for (const auto& [name, service] : services) {
    if (!record.stopped.contains(name) || service.is_idle()) continue;
    ServiceAddition& addition = all.at(name);
    addition.labels[kOffLabel] = "true";
    if (service.is_global()) {
      addition.constraints.insert(addition.constraints.begin(), kOffConstraint);
    } else {
      addition.without_tasks[""] = {};
    }
  }
}

// A new service may get the volume, the port or the host of one that the version no longer has.
bool may_take_over(const AppService& service) {
  return !service.mounts.empty() || !service.ports.empty() || service.is_public();
}

}  // namespace

ServiceAdditions additions_for(const AdditionFacts& facts) {
  const AppServices services = read_services(facts.composition);
  ServiceAdditions all;
  for (const auto& [name, service] : services) add_image_and_labels(facts, name, service, all[name]);
  mark_needed_servers(services, all);
  for (const std::string& name : services_that_finish(facts.composition)) all[name].labels[kFinishesLabel] = "true";
  add_holds_and_locks(facts, services, all);
  spare_services(facts, all);
  withhold_tasks(facts, services, all);
  stop_services(facts.record, services, all);
  return all;
}

RolloutPlan plan_rollout(const Composition& composition, const Rendering& whole, const DesiredApp& desired,
                         const AppRecord& record, const std::vector<ServiceView>& running) {
  const AppServices services = read_services(composition);
  const bool is_deploy = record.stage != AppStage::kWhole;
  const bool has_new_volumes = desired.empty_volumes && desired.empty_volumes->request == record.request;
  const Scales scales = scales_in_effect(record, composition);
  RolloutPlan plan{changing_services(record, whole, running)};
  bool has_retiring = false;
  std::map<std::string, ServicePhase> phases;
  std::set<std::string> stopped;  // as for a restore. They start in the order of new ones
  for (const ServiceView& each : running) {
    phases[each.name] = each.phase;
    if (each.desired == 0 && each.phase != ServicePhase::kDone) stopped.insert(each.name);
    has_retiring = has_retiring || !services.contains(each.name);
    if (is_deploy && services.contains(each.name) && each.phase == ServicePhase::kDone && has_new_volumes)
      plan.changing.insert(each.name);
  }
  for (const auto& [name, service] : services) {
    if (stopped.contains(name) && (scales.contains(name) ? scales.at(name) : service.replicas) > 0)
      plan.changing.insert(name);
    if (service.is_idle()) plan.changing.erase(name);
    if (is_deploy && service.labels.contains(compose::kMigrationLabel)) plan.migrations.insert(name);
    const bool serves =
        phases.contains(name) ? phases.at(name) != ServicePhase::kDone : has_retiring && may_take_over(service);
    // What has changed during an operator's stop waits for the migrations, as in a deploy without that stop.
    const bool is_untried =
        phases.contains(name) && phases.at(name) == ServicePhase::kStopped && record.changed.contains(name);
    if (((serves && !stopped.contains(name)) || is_untried) && plan.changing.contains(name) &&
        !record.good.version.empty())
      plan.serving.insert(name);
  }
  return plan;
}

std::set<std::string> begin_rollout(const Composition& composition, const RolloutPlan& plan, const Waits& waits,
                                    const std::vector<ServiceView>& running, AppRecord& record,
                                    ServiceAdditions& added) {
  record.migrations = migrations_of(composition);
  if (plan.migrations.empty()) record.stage = AppStage::kWhole;
  for (const ServiceView& each : running) {
    if (each.phase == ServicePhase::kDone && plan.changing.contains(each.name)) added[each.name].spared.clear();
  }
  std::set<std::string> withheld = plan.changing;
  std::erase_if(withheld, [&](const std::string& name) { return !waits.contains(name); });
  return withheld;
}

}  // namespace terrace::node
