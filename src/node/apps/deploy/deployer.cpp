#include "node/apps/deploy/deployer.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "aws/timestamp.h"
#include "aws/to_error.h"
#include "base/age.h"
#include "base/json_fields.h"
#include "base/try.h"
#include "node/apps/deploy/cleanup.h"
#include "node/apps/deploy/half_restored.h"
#include "node/apps/deploy/image_pulls.h"
#include "node/apps/runs/unfinished_runs.h"
#include "node/apps/volumes/first_starts.h"
#include "node/runtime/background_task.h"

namespace terrace::node {

int64_t Deployer::now() const {
  return whole_seconds(clock_.wall());
}

std::string Deployer::listing_of(const std::string& app) const {
  const ListedApp* listed = stacks_.find(app);
  return listed == nullptr ? "" : revision_of(*listed);
}

// The stack deletes the list with its last entry, but so may an accident. Then the application would lose its role and
// its confinement.
bool Deployer::has_lost_listing(const std::string& app) const {
  const AppRecord* record = observed_.record(app);
  if (record == nullptr || record->listing.empty() || !stacks_.applications.empty()) return false;
  const DesiredApp desired = desired_.apps().at(app).expected();
  return !desired.is_removed && !desired.unlists;
}

// Without its record, an old request for another version may be one that has failed.
bool Deployer::has_lost_record(const std::string& app) const {
  const DesiredApp& desired = accepted(app);
  const auto first = unrecorded_.find(app);
  return first != unrecorded_.end() && first->second == desired.request && !desired.is_removed &&
         std::ranges::count(observed_.services(app), desired.version, &ServiceView::version) == 0;
}

// A new swarm begins with these, unless they would keep the others waiting.
bool Deployer::is_lost_site(const std::string& app) const {
  const AppRecord* record = observed_.record(app);
  return record != nullptr && !record->hosts.empty() && record->phase != AppPhase::kRemoving &&
         observed_.services(app).empty() && (!errors_.contains(app) || errors_.at(app).empty());
}

void Deployer::note_missing_record(const std::string& app) {
  const DesiredApp& desired = accepted(app);
  if (observed_.record(app) != nullptr || observed_.services(app).empty()) {
    unrecorded_.erase(app);
  } else {
    unrecorded_.try_emplace(app, desired.looks_up ? "" : desired.request);  // no leader has begun a look-up's request
  }
}

void Deployer::add_to(AppsReport& report) const {
  for (AppReport& app : report.applications) {
    if (!desired_.apps().contains(app.name)) continue;
    if (!app.is_ended && errors_.contains(app.name)) app.waiting = errors_.at(app.name);
    if (!app.is_ended && app.waiting.empty() && observed_.unstopped().contains(app.name))
      app.waiting = observed_.unstopped().at(app.name);
    app.has_lost_listing = has_lost_listing(app.name);
    if (app.has_lost_listing)
      report.problems.push_back(
          {fmt::format("{0} is left as it is, because {1} has been deleted. If {0} is still listed, run \"terrace up "
                       "applications\". "
                       "Otherwise deploy it from the cluster directory.",
                       app.name, kListedApps.key)});
    if (has_lost_record(app.name))
      report.problems.push_back({fmt::format(
          "{0} is left as it is, because {1} has no record of it. Restore that object, or deploy {0} again.", app.name,
          kAppRecords.key)});
  }
}

// Returns an alarm of the application's services that has fired since the rollout began, or an empty string if all
// were seen to be quiet.
Task<Result<std::string>> Deployer::firing_alarm(std::string app) {
  const AppRecord* record = observed_.record(app);
  if (record == nullptr || record->phase != AppPhase::kDeploying) co_return std::string();
  std::set<std::string> unseen;
  for (const ServiceView& each : observed_.services(app)) {
    if (!each.alarm.empty()) unseen.insert(each.alarm);
  }
  if (unseen.empty()) co_return std::string();
  const Duration since = std::chrono::seconds(record->since);
  nlohmann::json params{{"AlarmNames", unseen}};
  params["AlarmTypes"] = nlohmann::json::array({"MetricAlarm", "CompositeAlarm"});
  const aws::ApiResult response = co_await client_.call_all("cloudwatch", "DescribeAlarms", std::move(params));
  if (!response.ok()) {
    const std::string cause = aws::to_error(response.error()).message;
    warnings_.warn("alarms", cause);
    co_return Failure{Error(fmt::format("the alarm {} can't be read: {}", *unseen.begin(), cause))};
  }
  warnings_.reset("alarms");
  for (const char* kind : {"MetricAlarms", "CompositeAlarms"}) {
    for (const nlohmann::json& each : list_at(*response, kind)) {
      const Duration changed = aws::parse_timestamp(text_at(each, "StateUpdatedTimestamp")).value_or(since);
      if (text_at(each, "StateValue") == "ALARM" && changed >= since) co_return text_at(each, "AlarmName");
      unseen.erase(text_at(each, "AlarmName"));
    }
  }
  if (!unseen.empty()) co_return Failure{Error("CloudWatch has no alarm " + *unseen.begin())};
  co_return std::string();
}

Task<void> Deployer::keep_running_images(std::string app) {
  const AppRecord* record = observed_.record(app);
  if (record == nullptr || !has_ended(record->phase) || record->request != accepted(app).request) co_return;
  const std::string version = record->target.version;
  if (pinned_[app] == version || std::ranges::count(observed_.services(app), version, &ServiceView::version) == 0)
    co_return;
  const Status<> kept = co_await deployment_.keep_running_images(app, version);
  warnings_.check("recording the images of " + app, kept);
  if (kept.ok()) pinned_[app] = version;
}

Task<void> Deployer::record_good_version(std::string app, std::string version) {
  if (version.empty() || marked_[app] == version) co_return;
  const Status<> marked = co_await mark_as_run(store_, app, version);
  warnings_.check("recording the good version of " + app, marked);
  if (marked.ok()) marked_[app] = version;
}

// Notes the pull as an obstacle. An attempt in each pass would keep the leader from its other work.
bool Deployer::waits_for_pulls(const AppView& view, const AppStep& step) {
  if (step.move != AppMove::kDeploy || view.record != step.next) return false;
  const PullProgress progress = pull_progress(view.name, step.next, observed_.docker(), clock_.wall());
  if (progress.needs_only_time()) errors_[view.name] = progress.waiting;
  return progress.needs_only_time();
}

// Returns whether it has succeeded.
Task<bool> Deployer::accept(std::string app, size_t count, AppStop stop) {
  AppChanges changes = desired_.changes_of(app);
  if (const AppRecord* record = observed_.record(app)) note_outcome(changes, last_rollout(*record));
  accept_changes(changes, count, refusal_of(app, stop));
  const Status<> written = co_await desired_.write(app, std::move(changes));
  warnings_.check("accepting the changes of " + app, written);
  co_return written.ok();
}

void Deployer::note_networks_on_nodes(AppView& view) {
  constexpr int64_t kUsualRemovalSeconds = 30;
  const std::set<std::string> nodes = instances_with_networks(observed_.docker().nodes, observed_.reports(), view.name);
  view.has_networks_on_nodes = !nodes.empty();
  const AppRecord* record = observed_.record(view.name);
  errors_.erase(view.name);
  if (!nodes.empty() && view.services.empty() && !view.has_stopping_tasks && record != nullptr &&
      view.now - record->since >= kUsualRemovalSeconds)
    errors_[view.name] = fmt::format(
        "Docker on {} still has a network of {}. Remove the other applications that use it. If there is none, and the "
        "node responds, reboot it",
        fmt::join(nodes, ", "), view.name);
}

AppView Deployer::view_of(const std::string& app, const RunBook* runs, const ProxyStates& proxies) {
  AppView view;
  view.name = app;
  view.runs = runs;
  view.error = errors_[app];
  view.desired = accepted(app);
  view.services = observed_.services(app);
  view.awaits_proxies = proxies.may_miss(view.services);
  view.closed_ports = observed_.closed_ports(app);
  view.has_live_runs = accepted(app).is_removed && runs != nullptr &&
                       std::ranges::count(unfinished_runs(*runs, observed_.docker()), app, &Run::app) > 0;
  view.has_stopping_tasks = !observed_.stopping(app).empty();
  view.has_unstopped_tasks = observed_.unstopped().contains(app);
  view.now = now();
  if (accepted(app).is_removed) note_networks_on_nodes(view);
  view.listing = listing_of(app);
  if (const AppRecord* record = observed_.record(app)) {
    view.record = with_hosts(with_done_services(*record, view.services), view.services);
    const SecretVersions* versions = desired_.secret_versions(app);
    view.secrets = versions == nullptr ? record->secrets : accepted(app).staged.in_effect(*versions);
    view.is_filling = !filling_services(volumes_, observed_.docker(), app).empty();
    VolumeUsers users = users_in(observed_.docker().services, app);
    std::erase_if(users, [&](const VolumeUser& each) { return std::ranges::count(record->services, each.name) == 0; });
    for (const VolumeUser& user : users) {
      if (!cut_off_volumes(volumes_, {user}).empty())
        view.cut_off[user.name] = cut_off_advice(app, observed_.records(), cut_off_volumes(volumes_, users));
    }
  }
  return view;
}

Task<Status<>> Deployer::reconcile(const RunBook* runs, DeployTurns turns, ProxyStates proxies) {
  if (is_busy_) co_return Status<>();
  const Status<> removed = co_await remove_services(docker_, unwanted_pulls(observed_.records(), observed_.docker()));
  warnings_.check("removing the services that have pulled images", removed);
  std::vector<std::string> names;
  for (const auto& [app, changes] : desired_.apps()) names.push_back(app);
  std::rotate(names.begin(), std::upper_bound(names.begin(), names.end(), last_app_), names.end());
  std::ranges::stable_partition(names, [&](const std::string& app) { return is_lost_site(app); });
  for (const std::string& app : names) {
    note_missing_record(app);
    const AppStop stop = turns.stops[app];
    if (stop.is_held || turns.deferred.contains(app) || has_lost_listing(app)) continue;
    if (turns.due.contains(app)) {
      const bool is_accepted = co_await accept(app, turns.due.at(app), stop);
      if (!is_accepted) continue;
    }
    if (accepted(app).request.empty() || has_lost_record(app)) continue;
    co_await keep_running_images(app);
    AppView view = view_of(app, runs, proxies);
    view.is_stopped = stays_stopped(stop, accepted(app));
    if (view.is_stopped && view.record) view.secrets = view.record->secrets;  // no task could try a new value
    const Result<std::string> alarm = co_await firing_alarm(app);
    if (alarm.ok()) view.alarm = *alarm;
    if (!alarm.ok()) view.unread_alarm = alarm.error().message;
    AppStep step = next_step(view);
    if (step.move == AppMove::kNothing && view.record && view.record != *observed_.record(app))
      step = {AppMove::kWriteRecord, *view.record};
    // Before the record, so that a command that has seen the success also finds the mark.
    std::string good = step.next.good.version;
    if (good.empty() && view.record) good = view.record->good.version;
    co_await record_good_version(app, good);
    if (step.move == AppMove::kNothing || waits_for_pulls(view, step)) continue;
    CO_TRY(co_await start(app, std::move(step), view.is_stopped));
    if (is_busy_) break;
  }
  co_return Status<>();
}

// Writes the record before it changes Docker, so that a new leader can resume the step.
Task<Status<>> Deployer::start(std::string app, AppStep step, bool is_stopped) {
  const AppRecord record = step.next;
  const AppRecord* previous = observed_.record(app);
  if (step.move != AppMove::kLookUp && previous != nullptr && previous->request != record.request) errors_.erase(app);
  if (step.move != AppMove::kLookUp && (previous == nullptr || *previous != record)) {
    const std::string reason = record.why.empty() ? "" : ": " + record.why;
    log_.write(LogLevel::kInfo,
               fmt::format("{} {}: {}{}", app, record.target.version, to_string(record.phase), reason));
    const Status<> written = co_await observed_.write_record(app, record);
    if (!written.ok()) co_return written;
  }
  if (step.move == AppMove::kWriteRecord) co_return Status<>();
  is_busy_ = true;
  last_app_ = app;
  Task<void> work;
  if (step.move == AppMove::kDeploy) work = deploy(app, accepted(app), record, is_stopped);
  if (step.move == AppMove::kLookUp) work = look_up(app, accepted(app));
  if (step.move == AppMove::kMix) work = mix(app, record);
  if (step.move == AppMove::kPrune) work = prune(app, record);
  if (step.move == AppMove::kRemove) work = remove(app);
  if (step.move == AppMove::kDeleteRecord) work = finish_removal(app);
  tasks_.add(run_in_background(std::move(work)));
  co_return Status<>();
}

Task<void> Deployer::run_in_background(Task<void> work) {
  co_await log_exceptions(log_, std::move(work));
  is_busy_ = false;
}

// Notes the result of an attempt as an obstacle. `error` is null after a success.
bool Deployer::must_repeat(const std::string& app, const DeploymentError* error) {
  errors_.erase(app);
  if (error == nullptr || !error->is_retryable) return false;
  errors_[app] = error->why;
  warnings_.warn("deploying " + app, error->why + "; retrying");
  return true;
}

// A version that cannot be read is left to the deploy, which reports that.
Task<void> Deployer::look_up(std::string app, DesiredApp desired) {
  const Result<std::string, DeploymentError> found = co_await deployment_.look_up(app, desired);
  if (must_repeat(app, found.ok() ? nullptr : &found.error())) co_return;
  const std::string version = found.ok() ? *found : desired.version;
  const Status<> written = co_await desired_.set_version(app, desired.request, version);
  warnings_.check("deploying " + app, written);
  if (written.ok()) hurry_();
}

Task<void> Deployer::mix(std::string app, AppRecord record) {
  const Result<AppRecord, DeploymentError> mixed = co_await deployment_.mix(app, record);
  if (must_repeat(app, mixed.ok() ? nullptr : &mixed.error())) co_return;
  const AppRecord next = mixed.ok() ? *mixed : step_after_failure(record, mixed.error().why, now()).next;
  const Status<> written = co_await observed_.write_record(app, next);
  warnings_.check("deploying " + app, written);
  if (written.ok()) hurry_();
}

Task<void> Deployer::deploy(std::string app, DesiredApp desired, AppRecord record, bool is_stopped) {
  record.listing = listing_of(app);  // also if the deploy fails, so that it is not repeated
  const Result<AppRecord, DeploymentError> deployed = co_await deployment_.deploy(app, desired, record, is_stopped);
  if (must_repeat(app, deployed.ok() ? nullptr : &deployed.error())) co_return;
  if (!deployed.ok() && !deployed.error().is_unplaced) record.excused.clear();  // Docker may have changed some services
  if (!deployed.ok() && record.phase == AppPhase::kDeploying) record.missing_volumes = deployed.error().missing_volumes;
  const AppRecord next = deployed.ok() ? *deployed : step_after_failure(record, deployed.error().why, now()).next;
  if (deployed.ok()) desired_.set_secret_versions(app, next.secrets);
  const Status<> written = co_await observed_.write_record(app, next);
  warnings_.check("deploying " + app, written);
  if (written.ok()) hurry_();
}

Task<void> Deployer::prune(std::string app, AppRecord record) {
  const Status<> objects = co_await prune_stack(docker_, app, record.services);
  warnings_.check("removing the Docker objects that " + app + " no longer uses", objects);
  std::set<std::string> kept = {record.target.version, record.good.version};
  kept.merge(desired_.changes_of(app).versions());
  const Status<> versions = co_await prune_versions(client_, store_, app, std::move(kept));
  warnings_.check("removing old versions of " + app, versions);
  if (objects.ok()) hurry_();
}

// The services that finish their work go first, while they still have the others. The networks stay until all tasks
// have ended, or Docker would give their subnets to another application.
Task<void> Deployer::remove(std::string app) {
  std::vector<std::string> first, rest;
  for (const Service& each : observed_.docker().services) {
    if (each.app == app) (each.labels.contains(kFinishesLabel) ? first : rest).push_back(each.id);
  }
  if (first.empty()) first = std::move(rest);
  const Status<> removed = co_await remove_services(docker_, std::move(first));
  warnings_.check("removing " + app, removed);
}

// Removes the networks and the record, once the services are gone. The versions stay in the bucket for a rollback.
Task<void> Deployer::finish_removal(std::string app) {
  const Status<> networks = co_await remove_stack(docker_, app);
  warnings_.check("removing " + app, networks);
  if (!networks.ok()) co_return;
  const Status<> deleted = co_await observed_.delete_record(app);
  warnings_.check("removing " + app, deleted);
}

}  // namespace terrace::node
