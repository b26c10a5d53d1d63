#include "simulation/volumes/model_leader.h"

#include <algorithm>

#include "app/render/render.h"
#include "app/volumes/copies.h"
#include "base/json_fields.h"
#include "base/try.h"
#include "compose/cron.h"
#include "node/apps/data/job_stops.h"
#include "node/apps/data/ledger_changes.h"
#include "node/apps/data/restore_deploys.h"
#include "node/apps/deploy/half_restored.h"
#include "node/apps/deploy/lock_ports.h"
#include "node/apps/volumes/disk_places.h"
#include "node/apps/volumes/holds.h"
#include "node/apps/volumes/homes.h"
#include "node/apps/volumes/rollout.h"
#include "node/apps/volumes/volume_warnings.h"

namespace terrace::simulation {

namespace {

constexpr int64_t kRolloutSeconds = 600;

std::optional<node::StepResult> done_if(bool is_done) {
  return is_done ? std::optional(node::StepResult{.key = "key"}) : std::nullopt;
}

}  // namespace

ModelLeader::ModelLeader(Scenario& scenario, Judge& judge, RequestJudge& requests_judge, ModelSwarm& swarm,
                         LeaderPolicy policy)
    : scenario_(scenario), judge_(judge), requests_judge_(requests_judge), swarm_(swarm), policy_(policy) {
  stacks_.backups = {"bucket", "region", "off", 100, 60, ""};
}

node::DataView ModelLeader::view() const {
  return {{swarm_.now, swarm_.docker, records, swarm_.reports, disks == nullptr ? swarm_.terminated : disks->gone(),
           is_new_ ? nullptr : &backups, policy_, disks == nullptr ? nullptr : &disks->book()},
          ledger,
          stacks_};
}

bool ModelLeader::store(VolumeLedger next) {
  if (next == ledger) return true;
  if (disks != nullptr && !disks->keep_for(next)) return false;
  ledger = std::move(next);
  ledger.homes = node::homes_of(ledger);
  for (const VolumeCopy& copy : ledger.copies) {
    if (copy.loss.empty() || !told_.insert(copy.loss).second) continue;
    scenario_.say("  warning: " + copy.loss);
    if (copy.loss.find("after its move to the lost node") != std::string::npos) judge_.excuse(copy.name);
    if (copy.number > 1 && copy.loss.find("an earlier copy") != std::string::npos &&
        swarm_.disks.contains(copy.place.name))
      judge_.replace_further_copy(copy.name, swarm_.disks.at(copy.place.name)[copy.name]);
  }
  return true;
}

void ModelLeader::hand_over() {
  scenario_.say("another node leads");
  const VolumeLedger stored = node::take_over_homes(from_text<VolumeLedger>(to_text(ledger)).value());
  if (stored != ledger) scenario_.violated("the ledger changes when it is stored and read");
  book = from_text<DataBook>(to_text(book)).value();
  for (const auto& [app, changes] : desired) {
    if (from_text<AppChanges>(to_text(changes)).value() != changes)
      scenario_.violated("the changes of " + app + " differ when they are stored and read");
  }
  is_new_ = true;
  if (disks != nullptr) disks->hand_over();
}

std::string ModelLeader::warnings(const std::string& app) const {
  AppReport report;
  report.name = app;
  for (const docker::Service* service : view().services_of(app)) report.services.emplace_back().name = service->name;
  if (obstacles_.contains(app)) node::explain_volumes(report, view(), ledger, obstacles_.at(app));
  std::string text;
  for (const ServiceView& service : report.services) {
    for (const auto& [code, sentence] : service.warnings) text += sentence + " ";
  }
  return text;
}

// ---- Rollouts -------------------------------------------------------------------------------------------------------

node::RequestQueue ModelLeader::queue() const {
  return node::queue_of({desired, records, swarm_.docker, {}, book, {}, requests});
}

bool ModelLeader::cancel(const PendingRequest& request) {
  if (!request.why_final.empty()) return false;
  if (request.type == PendingRequest::kJob) return cancels_.insert(request.id).second;
  AppChanges& changes = desired.at(request.app);
  while (!policy_.cancel_singly && changes.waiting.front().change.id != request.id)
    changes.waiting.erase(changes.waiting.begin());
  drop_change(changes, {request.id, "a rival"});
  requests_judge_.cancel(request.id);
  return true;
}

void ModelLeader::accept(const std::string& app, size_t count, const AppStop& stop) {
  AppChanges& changes = desired.at(app);
  if (records.contains(app)) note_outcome(changes, last_rollout(records.at(app)));
  accept_changes(changes, count, policy_.refuse_while_stopped ? node::refusal_of(app, stop) : nullptr);
  show_changes(app);
}

// Each change leaves its ID among the restarts.
void ModelLeader::show_changes(const std::string& app) {
  for (const DroppedChange& each : desired.at(app).dropped) requests_judge_.refuse(each.id);
  const DesiredApp& accepted = desired.at(app).accepted;
  for (const auto& [id, mark] : accepted.restarts) requests_judge_.apply(id, accepted.is_removed);
}

void ModelLeader::begin_request(const std::string& app, const DesiredApp& wanted) {
  if (records.contains(app) ? records.at(app).request == wanted.request : wanted.is_removed) return;
  // It may take the place of a deploy that has not ended, also of one that a restore needs.
  const DataJob* job = node::active_job(book, app);
  const bool is_for_job = job != nullptr && (job->has_replaced || job->step().kind == DataStep::kRedeploy ||
                                             !job->request.first.version.empty());
  if (view().is_settled(app) && !is_for_job && wanted.request != wanted.job)
    requests_judge_.note_effect(pending_change(app, wanted));
  if (wanted.is_removed) {
    records.erase(app);
    return swarm_.remove_services(app, {});
  }
  AppRecord record;
  record.request = wanted.request;
  record.target = wanted.target();
  record.good = records[app].good;
  record.since = swarm_.now;
  record.is_requested = true;
  records[app] = record;
}

bool ModelLeader::run(const docker::Service& service) {
  const auto constraints = node::run_constraints(swarm_.docker, ledger, service);
  return constraints.ok() && swarm_.run_once(service, policy_.hold_runs ? *constraints : service.own_constraints());
}

void ModelLeader::label_nodes(const app::VolumeUsers& users, bool prunes) {
  const auto changed = node::hold_labels(swarm_.docker, ledger, users, prunes);
  for (docker::SwarmNode& node : swarm_.docker.nodes) {
    if (changed.contains(&node)) node.labels = changed.at(&node);
  }
}

void ModelLeader::submit(const std::string& app, const AppRecord& record, const app::VolumeUsers& users) {
  const app::Composition& version = versions.at(record.target.version);
  const DesiredApp& accepted = desired[app].accepted;
  const bool is_stopped =
      policy_.stop_in_new_swarm && node::stays_stopped(node::stops_of(book, desired)[app], accepted);
  label_nodes(users, false);
  for (const auto& [name, service] : app::read_services(version)) {
    const uint64_t replicas = record.target.scales.contains(name) ? record.target.scales.at(name) : service.replicas;
    nlohmann::json spec{{"Name", app + "_" + name}, {"Labels", service.labels}};
    spec["Labels"].update({{docker::kStackLabel, app}, {docker::kDeployLabel, "d"}});
    if (service.is_idle()) spec["Labels"][docker::kIdleLabel] = "true";
    if (version.sharing.contains(name)) spec["Labels"]["terrace.colocate"] = "true";
    if (service.mode == docker::ServiceMode::kReplicatedJob) {
      spec["Mode"]["ReplicatedJob"]["TotalCompletions"] = is_stopped ? 0 : replicas;
    } else {
      spec["Mode"]["Replicated"]["Replicas"] = service.is_idle() || is_stopped ? 0 : replicas;
      if (is_stopped && !service.is_idle()) spec["Labels"][docker::kStoppedLabel] = std::to_string(replicas);
    }
    nlohmann::json& task = spec["TaskTemplate"];
    for (const docker::Mount& each : app::mounts_in(app, version, service).mounts)
      task["ContainerSpec"]["Mounts"].push_back(
          {{"Type", "volume"}, {"Source", each.source}, {"Target", each.target}, {"ReadOnly", each.is_read_only}});
    task["Placement"]["Constraints"] = service.constraints;
    if (const app::VolumeUser* user = app::find_user(users, name)) {
      task["Placement"]["Constraints"].push_back(node::hold_for(*user, ledger));
      spec["Labels"][docker::kHeldLabel] = "1";
      if (node::can_lock(service, replicas, app::places_of(*user, ledger).size()))
        spec["EndpointSpec"]["Ports"][0] = {{"PublishMode", "host"}, {"PublishedPort", 61000 + app[1] * 26 + name[0]}};
    }
    swarm_.put_service(spec);
  }
  swarm_.remove_services(app, version.document.at("services"));
  for (const docker::Service* service : view().services_of(app)) {
    if (!accepted.migrates || is_stopped || !service->labels.contains(compose::kMigrationLabel)) continue;
    requests_judge_.use_data(app, service->full_name + " migrates");
    run(*service);
  }
}

void ModelLeader::fail_rollout(AppRecord& record, const std::string& why) const {
  scenario_.say("  the rollout fails: " + why);
  const bool rolls_back = record.phase == AppPhase::kDeploying && !record.good.version.empty();
  if (record.phase == AppPhase::kDeploying) record.why = why;
  record.phase = rolls_back ? AppPhase::kRollingBack : AppPhase::kFailed;
  if (rolls_back) record.target = record.good;
  record.since = swarm_.now;
  record.is_requested = false;
  record.deploy.clear();
}

void ModelLeader::roll_out(const std::string& app, AppRecord& record) {
  if (!record.deploy.empty() && view().services_of(app).empty()) {  // the swarm is new
    if (has_ended(record.phase)) record.phase = AppPhase::kDeploying;
    record.since = swarm_.now;
    record.deploy.clear();
  }
  if (has_ended(record.phase)) return;
  if (swarm_.now - record.since > kRolloutSeconds) return fail_rollout(record, "its tasks wait");
  if (record.deploy.empty()) {
    const node::PlacementRequest request =
        node::placement_request(app, versions.at(record.target.version), desired[app].accepted, record);
    const auto placed = node::place_rollout(view(), ledger, request, {});
    if (!placed.ok() && !placed.error().is_retryable) {
      record.missing_volumes = placed.error().missing_volumes;
      fail_rollout(record, placed.error().why);
    }
    if (!placed.ok() || !store(*placed)) return;
    for (const std::string& volume : request.empty_volumes) judge_.excuse(volume);
    submit(app, record, request.users);
    record.deploy = "d";
  } else if (swarm_.has_all_tasks(app)) {
    record.phase = record.phase == AppPhase::kDeploying ? AppPhase::kRunning : AppPhase::kRolledBack;
    record.good = record.target;
    record.is_requested = false;
  }
}

void ModelLeader::hold_services() {
  app::VolumeUsers users;
  for (const auto& [app, record] : records)
    std::ranges::move(app::users_in(swarm_.docker.services, app), std::back_inserter(users));
  label_nodes(users, true);
  for (const docker::Service& service : swarm_.docker.services) {
    const DataJob* job = node::active_job(book, service.app);
    if (job != nullptr && job->holds) continue;
    const bool waits = std::cmp_less(
        std::ranges::count(swarm_.docker.tasks, service.id, &docker::SwarmTask::service_id), service.replicas);
    const bool is_settled = obstacles_.contains(service.app) && view().is_settled(service.app);
    if (!is_settled && !(waits && node::is_on_moved_disk(view(), ledger, service))) continue;
    if (const auto spec = node::held_spec(swarm_.docker, ledger, service)) swarm_.put_service(*spec);
  }
}

// ---- Jobs -----------------------------------------------------------------------------------------------------------

void ModelLeader::replace_files(const RestoredCopy& copy, Mark& mark) {
  // A restore may bring back only a further replica's copy, and that of the single machine must then stay as it is.
  if (copy.number > 1) return judge_.replace_further_copy(copy.name, mark);
  const Mark saved = snapshots.at(copy.snapshot).marks.at(copy.source);
  std::set<int> lines = snapshots.at(copy.snapshot).lines.at(copy.source);
  // After a loss, the services may have gone on with a further copy. It then gets its own earlier files.
  if (saved.line == mark.line && !lines.contains(saved.line) && judge_.lines_of(copy.name).contains(mark.line))
    lines = {saved.line};
  judge_.rewind(copy.name, mark = saved);
  judge_.expect(copy.name, lines);
}

ModelLeader::Progress ModelLeader::take_run(const DataJob& job) {
  if (!TRY(node::may_run(view(), job))) return done_if(false);
  const DataStep& step = job.step();
  const std::string id = std::to_string(snapshots.size());
  const bool fails = scenario_.draw() < failure_rate;
  for (const std::string& volume : step.volumes) {
    Mark& mark = swarm_.disks.at(step.place.name)[volume];
    if (fails && step.kind == DataStep::kCopyIn) mark = {-1, -1};  // half of the files
    if (fails) continue;
    if (step.kind == DataStep::kClaim && mark.line != 0) return Failure{"the node has another volume " + volume};
    if (step.kind == DataStep::kErase) mark = {};
    // An earlier restore may have filled it since the operator has given it up.
    if (step.kind == DataStep::kErase && job.request.kind == DataJobKind::kErase && !job.is_automatic)
      judge_.excuse(volume);
    if (step.kind == DataStep::kCopyIn) mark = snapshots.at(job.snapshot).marks.at(volume);
    if (step.kind == DataStep::kSave || step.kind == DataStep::kCopyOut) {
      snapshots[id].marks[volume] = mark;
      snapshots[id].lines[volume] = judge_.lines_of(volume);
    }
    if (step.kind != DataStep::kSwap) continue;
    const RestoredCopy& copy = *std::ranges::find(step.copies, volume, &RestoredCopy::name);
    replace_files(copy, mark);
    judge_.note_swap(volume, mark, !is_new_);
    // A step whose end no leader has stored is taken again.
    if (!is_new_) requests_judge_.swap(job.request.app, copy.source + " " + copy.snapshot);
  }
  if (fails) return Failure{std::string("the node's disk is full")};
  return std::optional(node::StepResult{.snapshot = id});
}

ModelLeader::Progress ModelLeader::change_request(const DataJob& job) {
  const std::string& app = job.request.app;
  const node::DeployProgress progress =
      TRY(node::follow_deploy(view(), job, desired.contains(app) ? desired.at(app) : AppChanges()));
  if (progress.request) desired[app] = *progress.request;
  if (progress.request) show_changes(app);
  return done_if(progress.is_done);
}

ModelLeader::Progress ModelLeader::take_step(DataJob& job) {
  const std::string& app = job.request.app;
  if (job.is_cancelling && job.step().kind != DataStep::kRecord) {
    if (job.step().is_run() && scenario_.draw() < 0.5) (void)take_run(job);  // it may have done its work
    return Failure{std::string("it was cancelled")};
  }
  const bool is_ordered = job.step().kind == DataStep::kSwap || job.step().kind == DataStep::kSave;
  if (is_ordered && job.request.first.version.empty()) requests_judge_.note_effect(pending_job(job.id, job.request));
  if (job.step().kind == DataStep::kSwap) requests_judge_.begin_swap(app, job.id, job.request.copies.value().size());
  switch (job.step().kind) {
    case DataStep::kPrepare:
      return done_if(view().is_settled(app) && !is_new_);
    case DataStep::kHold:
      return done_if(std::exchange(job.holds, job.holds || view().is_settled(app)));
    case DataStep::kStop:
      return done_if(node::are_tasks_stopped(view(), job));
    case DataStep::kRecord:
      if (job.backup.version.empty()) job.backup.version = desired.at(app).accepted.version;  // it is removed
      if (job.backup.version.empty()) return Failure{std::string("it has no version")};
      if (job.request.kind == DataJobKind::kBackup) requests_judge_.use_data(app, "a backup is taken");
      if (std::ranges::count(backups[app], job.backup) == 0) backups[app].push_back(job.backup);
      return done_if(true);
    case DataStep::kSwitch:
    case DataStep::kRelease:
      return done_if(store(node::ledger_after_step(view(), job)));
    case DataStep::kStart:
      return done_if(TRY(node::have_started(view(), job, {})));
    case DataStep::kRemove:
    case DataStep::kCreate:
    case DataStep::kRedeploy:
      return change_request(job);
    default:
      return job.step().is_run() ? take_run(job) : done_if(true);
  }
}

void ModelLeader::take_steps() {
  const std::set<std::string> deferred = queue().deferred_jobs;
  node::end_stops(view(), desired, book);
  for (const std::string& id : std::exchange(cancels_, {})) node::cancel_job(view(), requests, book, id, "a rival");
  for (DataJob& job : book.jobs) {
    if (!job.is_active()) continue;
    if (scenario_.traces()) scenario_.say("  " + node::progress_text(job));
    const Progress progress = take_step(job);
    if (is_new_) continue;  // the step is taken again
    if (!progress.ok()) {
      node::fail_step(view(), book, job, progress.error().message);
    } else if (const std::optional<node::StepResult>& result = *progress) {
      node::finish_step(view(), book, job, *result);
    }
  }
  node::begin_jobs(view(), requests, book, deferred);
  for (const DataJob& job : book.jobs) requests.erase(job.id);
  VolumeLedger filled = ledger;
  node::follow_fills(book, filled);
  store(std::move(filled));
  for (const docker::Service& service : swarm_.docker.services) {
    if (const auto spec = node::spec_for_job(view(), book, service)) swarm_.put_service(*spec);
  }
}

void ModelLeader::pass() {
  if (disks != nullptr) {
    if (disks->has_died()) hand_over();
    disks->pass();
    if (disks->has_died()) return;
  }
  VolumeLedger next = ledger;
  obstacles_ = node::update_ledger(view(), &book, next);
  const bool is_current = store(std::move(next));
  take_steps();
  node::RequestQueue turns = queue();
  AppStops stops = node::stops_of(book, desired);
  for (const auto& [app, changes] : desired) {
    if (stops[app].is_held || (policy_.await_turn && turns.deferred_apps.contains(app))) continue;
    if (const size_t due = policy_.await_turn ? turns.due_changes[app] : changes.waiting.size(); due > 0)
      accept(app, due, stops[app]);
    begin_request(app, changes.accepted);
    if (records.contains(app)) roll_out(app, records.at(app));
  }
  if (is_current) hold_services();
  is_new_ = false;
}

}  // namespace terrace::simulation
