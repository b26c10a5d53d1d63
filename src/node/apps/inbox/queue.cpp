#include "node/apps/inbox/queue.h"

#include <algorithm>
#include <tuple>

#include <fmt/format.h>

#include "base/clock.h"
#include "base/text.h"
#include "docker/placement.h"
#include "node/apps/data/restore_deploys.h"
#include "node/apps/runs/run_services.h"
#include "node/apps/runs/unfinished_runs.h"
#include "node/apps/volumes/volume_view.h"

namespace terrace::node {

namespace {

struct QueueEntry {
  PendingRequest request;
  bool has_begun = false;
  const DataRequest* data = nullptr;  // of a job
  const DataJob* job = nullptr;       // once that has begun
  const AppChange* change = nullptr;  // that waits
  int64_t place = request.sent;       // in the order

  bool is(PendingRequest::Type type) const { return request.type == type; }
};

// Returns whether the job's work would differ if a later deploy or run went first. A restore that creates its
// application needs a deploy itself.
bool has_ordered_work(const QueueEntry& entry) {
  if (entry.data == nullptr || !entry.data->first.version.empty()) return false;
  if (entry.job != nullptr && (entry.job->is_automatic || entry.job->has_replaced)) return false;
  using enum DataJobKind;
  return entry.data->kind == kBackup || entry.data->kind == kRestore || entry.data->kind == kDelete ||
         entry.data->kind == kErase || entry.data->kind == kPurge;
}

bool share_an_app(const DataRequest& one, const DataRequest& other) {
  return concerns(one, other.app) || (other.source && concerns(one, other.source->app));
}

// Returns "the node i-1 is down" for each node that `fits`, unless one of them takes tasks.
template <typename Fits>
std::string missing_nodes(const DockerView& docker, const Fits& fits) {
  std::map<std::string, std::string> states;  // a node that has joined again is listed twice for a while
  for (const SwarmNode& node : docker.nodes) {
    if (!fits(node)) continue;
    if (node.is_schedulable()) return "";
    states[node.display_name()] = !node.is_up() ? "down" : node.is_drained() ? "drained" : "paused";
  }
  std::vector<std::string> clauses;
  clauses.reserve(states.size());
  for (const auto& [name, state] : states) clauses.push_back(fmt::format("the node {} is {}", name, state));
  return joined(clauses);
}

std::string job_obstacle(const DockerView& docker, const DataJob& job) {
  const DataStep& step = job.step();
  if (step.place == Place() || (!step.is_run() && step.kind != DataStep::kStart)) return "";
  const Reach reach = reach_of(step.place, docker);
  if (reach.node == nullptr) return fmt::format("the node {} is not in the swarm", reach.instance);
  return missing_nodes(docker, [&](const SwarmNode& node) { return node.instance == reach.instance; });
}

// Docker's `error` only counts the nodes.
std::string run_obstacle(const DockerView& docker, const Run& run, const std::string& error) {
  const auto service = std::ranges::find(docker.services, run.name(), &Service::full_name);
  if (error.empty() || service == docker.services.end()) return error;
  const std::string nodes = missing_nodes(docker, [&](const SwarmNode& node) { return allows(*service, node); });
  return nodes.empty() ? error : nodes;
}

class QueueBuilder {
 public:
  explicit QueueBuilder(const QueueView& view) : view_(view) {
    for (const Service& service : view.docker.services) deployed_.insert(service.app);
  }

  RequestQueue build() {
    add_jobs();
    add_runs();
    for (const auto& [app, changes] : view_.desired) {
      add_rollout(app, changes.accepted);
      add_changes(app, changes.waiting);
    }
    std::ranges::sort(entries_, {},
                      [](const QueueEntry& each) { return std::tuple(each.place, each.change, each.request.id); });
    RequestQueue queue;
    std::map<std::string, size_t> turns;  // of each application's changes that have not begun
    for (const QueueEntry& entry : entries_) {
      PendingRequest& request = queue.requests.emplace_back(entry.request);
      bool is_deferred = false;
      for (const QueueEntry& other : entries_) {
        if (&other == &entry) continue;
        const bool is_before = !entry.has_begun && goes_first(other, entry);
        is_deferred = is_deferred || (is_before && !(entry.is(PendingRequest::kJob) && other.is(PendingRequest::kJob)));
        if (is_before || is_awaited(other, entry)) request.awaited.insert(other.request.id);
      }
      request.waits_since = entry.job != nullptr ? entry.job->since : request.sent / 1000;
      if (entry.is(PendingRequest::kChange) && !entry.has_begun && turns[request.app]++ == 0 && is_deferred)
        queue.deferred_apps.insert(request.app);
      if (entry.change != nullptr && !is_deferred && (entry.change->removes || !is_migrating(request.app)))
        queue.due_changes[request.app] =
            static_cast<size_t>(entry.change - view_.desired.at(request.app).waiting.data()) + 1;
      if (!is_deferred) continue;
      if (entry.is(PendingRequest::kRun)) queue.deferred_runs.insert(Run{request.app, request.id, ""}.name());
      if (entry.is(PendingRequest::kJob)) queue.deferred_jobs.insert(request.id);
    }
    std::ranges::stable_sort(queue.requests, {}, &PendingRequest::sent);
    return queue;
  }

 private:
  const DesiredApp* desired_of(const std::string& app) const {
    return view_.desired.contains(app) ? &view_.desired.at(app).accepted : nullptr;
  }

  bool is_migrating(const std::string& app) const {
    return (view_.records.contains(app) && view_.records.at(app).stage == AppStage::kMigrations) ||
           has_active_migration(view_.runs, app);
  }

  bool is_rolling_out(const std::string& app) const {
    return view_.records.contains(app) && !is_settled(view_.records.at(app).phase, deployed_.contains(app));
  }

  // Returns whether a restore has written the application's request, and waits for it.
  bool is_deployed_by(const QueueEntry& entry, const std::string& app) const {
    return entry.job != nullptr && entry.request.app == app && desired_of(app) != nullptr &&
           desired_of(app)->job == run_of(*entry.job).id;
  }

  bool is_deployed_by_a_job(const std::string& app) const {
    return std::ranges::any_of(entries_, [&](const QueueEntry& each) { return is_deployed_by(each, app); });
  }

  void add_jobs() {
    for (const DataJob& job : view_.jobs.jobs) {
      if (!job.is_active()) continue;
      PendingRequest request = pending_job(job.id, job.request);
      if (job.is_automatic) request.who = kAutomatic;
      request.doing = progress_text(job);
      request.is_stopping = !job.cancelled_by.empty();
      request.why_final = why_final(job);
      request.obstacle = job_obstacle(view_.docker, job);
      entries_.push_back({std::move(request), true, &job.request, &job});
    }
    for (const auto& [id, request] : view_.requested_jobs) {
      if (std::ranges::count(view_.jobs.jobs, id, &DataJob::id) == 0)
        entries_.push_back({pending_job(id, request), false, &request});
    }
  }

  void add_runs() {
    std::map<std::string, RunTask> tasks = run_tasks(view_.docker);
    for (const Run* run : unfinished_runs(view_.runs, view_.docker)) {
      PendingRequest request = pending_run(*run);
      request.is_stopping = !run->is_active();
      request.doing = request.is_stopping                ? "Stopping its task, within its stop_grace_period"
                      : run->state == RunState::kRunning ? "Running on " + run->instance
                                                         : "Starting its task";
      if (run->state == RunState::kPending)
        request.obstacle = run_obstacle(view_.docker, *run, tasks[run->name()].error);
      entries_.push_back({std::move(request), true});
    }
    for (const Run& run : view_.requested_runs) {
      if (std::ranges::count(view_.runs.runs, run.name(), &Run::name) == 0) entries_.push_back({pending_run(run)});
    }
  }

  void add_rollout(const std::string& app, const DesiredApp& desired) {
    const auto record = view_.records.find(app);
    // Without a record, the removal is done, or the application is left as it is.
    if (record == view_.records.end() && (desired.is_removed || deployed_.contains(app))) return;
    const bool has_begun = record != view_.records.end() && record->second.request == desired.request;
    if ((has_begun && !is_rolling_out(app)) || (desired.request == desired.job && is_deployed_by_a_job(app))) return;
    PendingRequest request = pending_change(app, desired);
    if (has_begun) {
      const AppPhase phase = record->second.phase;
      request.sent = std::max(request.sent, record->second.is_requested ? 0 : record->second.since * 1000);
      request.doing = desired.is_removed                ? "Removing the services"
                      : phase == AppPhase::kRollingBack ? "Rolling back"
                                                        : "Deploying";
    }
    const bool is_first = (record == view_.records.end() || record->second.good.version.empty()) && !desired.is_removed;
    request.why_final =
        fmt::format("The cluster has begun it. A new deploy, or \"terrace apps {} {}\", takes its place.",
                    is_first ? "remove" : "rollback", app);
    if (!has_begun && (is_deployed_by_a_job(app) || desired.request == desired.job))
      request.why_final = "It starts the tasks after a restore.";
    entries_.push_back({std::move(request), has_begun});
  }

  // Their places never decrease, whatever the senders' clocks say.
  void add_changes(const std::string& app, const std::vector<AppChange>& changes) {
    int64_t place = 0;
    size_t first = entries_.size();  // of those that share it
    for (const AppChange& change : changes) {
      const auto is_between = [&](const Run& run) {
        const int64_t sent = pending_run(run).sent;
        return run.app == app && sent > place && sent < change.sent;
      };
      if (std::ranges::any_of(view_.requested_runs, is_between)) first = entries_.size();
      place = std::max(place, change.sent);
      PendingRequest request = pending_change(app, change);
      if (request.kind == "secret")
        request.why_final = "The secret has its new value already. To undo that, set it again.";
      entries_.push_back({.request = std::move(request), .change = &change});
      for (size_t i = first; i < entries_.size(); ++i) entries_[i].place = place;
    }
  }

  // Returns whether `entry`, which has not begun, must let `other` go first.
  bool goes_first(const QueueEntry& other, const QueueEntry& entry) const {
    const std::string& app = entry.request.app;
    const bool is_earlier = &other < &entry;
    if (entry.data != nullptr && other.data != nullptr)
      return (is_earlier || other.has_begun) && share_an_app(*entry.data, *other.data);
    if (other.request.app != app) return false;
    if (other.job != nullptr && holds_app(*other.job, desired_of(app))) return true;
    if (entry.is(PendingRequest::kChange) && (is_rolling_out(app) || is_deployed_by_a_job(app))) return false;
    if (other.data != nullptr) return is_earlier && has_ordered_work(other);
    if (entry.data != nullptr && !has_ordered_work(entry) && entry.data->kind != DataJobKind::kRestore) return false;
    return is_earlier && !other.has_begun && other.request.type != entry.request.type;
  }

  // Returns whether `entry` waits for `other` by the rules of its own kind.
  bool is_awaited(const QueueEntry& other, const QueueEntry& entry) const {
    const std::string& app = entry.request.app;
    if (other.request.app != app) return false;
    const bool is_rollout = (other.is(PendingRequest::kChange) || is_deployed_by(other, app)) && is_rolling_out(app);
    if (entry.is(PendingRequest::kRun)) return !entry.has_begun && is_rollout;
    const bool is_run = other.is(PendingRequest::kRun) && other.has_begun;
    if (entry.is(PendingRequest::kChange) || is_deployed_by(entry, app))
      return is_run && other.request.kind == to_string(RunKind::kMigration) && entry.request.kind != "remove";
    if (entry.job == nullptr) return false;
    const DataStep::Kind step = entry.job->step().kind;
    if (step == DataStep::kHold) return entry.job->holds ? is_run : is_rollout;
    return step == DataStep::kPrepare && entry.data->kind == DataJobKind::kBackup && is_rollout;
  }

  const QueueView& view_;
  std::set<std::string> deployed_;  // the applications that have services
  std::vector<QueueEntry> entries_;
};

}  // namespace

RequestQueue queue_of(const QueueView& view) {
  return QueueBuilder(view).build();
}

}  // namespace terrace::node
