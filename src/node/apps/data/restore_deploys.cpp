#include "node/apps/data/restore_deploys.h"

#include <algorithm>

#include <fmt/format.h>

#include "app/volumes/copies.h"
#include "base/clock.h"
#include "base/try.h"
#include "node/apps/data/data_jobs.h"
#include "records/pending.h"

namespace terrace::node {

namespace {

// Fails if the tasks wait for a volume of which no node has a copy.
Status<> check_volumes_exist(const DataView& view, const std::string& app) {
  for (const VolumeCopy& copy : view.ledger.copies) {
    if (copy.app != app || !copy.is_lost() || !view.lost_volumes(app).contains(copy.name)) continue;
    const auto runs = [](const Service* user) { return user->replicas > 0; };
    if (std::ranges::all_of(copies_of(view.ledger, app, copy.name), &VolumeCopy::is_lost) &&
        std::ranges::any_of(view.users_of(app, {copy.name}), runs))
      return Failure{fmt::format("the volume {} is lost with the node {}. Run \"terrace apps restore {} -lost\"",
                                 copy.name, copy.place.name, app)};
  }
  return {};
}

Result<DeployProgress> await_deploy(const DataView& view, const DataJob& job, const DesiredApp& desired) {
  if (job.step().kind == DataStep::kRemove) return DeployProgress{true};
  const std::string& app = job.request.app;
  if (view.request_of(app) != desired.request) return DeployProgress();
  const AppRecord& record = view.records.at(app);
  if (record.phase == AppPhase::kRunning) return DeployProgress{true};
  if (has_ended(record.phase)) return Failure{fmt::format("version {} does not run: {}", record.failed, record.why)};
  if (job.step().kind == DataStep::kRedeploy) TRY(check_volumes_exist(view, app));
  return DeployProgress();
}

DesiredApp next_request(const DataView& view, const DataJob& job, DesiredApp desired) {
  const std::string& app = job.request.app;
  const DataStep::Kind kind = job.step().kind;
  desired.job = run_of(job).id;
  // A request that has waited for the restore keeps its ID, for the command that waits for it.
  if (kind != DataStep::kRedeploy || view.request_of(app) == desired.request) {
    const bool is_first = kind == DataStep::kCreate || !view.records.contains(app);
    const AppTarget target = is_first ? job.request.first : view.records.at(app).target;
    desired.request = desired.job;
    desired.version = target.version;
    desired.scales = target.scales;
    desired.restarts = target.restarts;
    desired.is_removed = kind == DataStep::kRemove;
    desired.looks_up = false;
    desired.secrets.clear();
    desired.who = "restore";
    desired.time = rfc3339(std::chrono::seconds(view.now));
  }
  if (kind == DataStep::kRedeploy && std::ranges::count(job.steps, DataStep::kCreate, &DataStep::kind) > 0) {
    // An operator's scale may have waited for the restore.
    const Scales& idle = job.request.first.scales;
    std::erase_if(desired.scales, [&](const auto& each) { return idle.contains(each.first) && each.second == 0; });
    desired.scales.merge(Scales(job.request.scales));
  }
  desired.migrates = kind == DataStep::kRedeploy;
  return desired;
}

}  // namespace

Result<DeployProgress> follow_deploy(const DataView& view, const DataJob& job, AppChanges changes) {
  const std::string& app = job.request.app;
  const DataStep::Kind kind = job.step().kind;
  const bool is_written = changes.accepted.job == run_of(job).id;
  if (!is_written && !changes.waiting.empty()) {
    if (view.records.contains(app)) note_outcome(changes, last_rollout(view.records.at(app)));
    accept_changes(changes, changes.waiting.size());
  }
  DesiredApp& desired = changes.accepted;
  if (desired.is_removed && !desired.request.empty() && kind != DataStep::kRemove &&
      (is_written || kind == DataStep::kRedeploy))
    return Failure{fmt::format("its tasks were not started, because {} has removed {} since", desired.who, app)};
  if (is_written) return await_deploy(view, job, desired);
  const PendingRequest last = pending_change(app, desired);
  if (desired.request != desired.job && last.sent > pending_job(job.id, job.request).sent) {
    if (kind == DataStep::kRemove) return DeployProgress{true};
    if (kind == DataStep::kCreate)
      return Failure{fmt::format("it would undo {}, which {} has asked for since", last.title(), last.who)};
  }
  desired = next_request(view, job, desired);
  changes.has_ended = false;
  return DeployProgress{false, std::move(changes)};
}

bool holds_app(const DataJob& job, const DesiredApp* desired) {
  if (!job.is_active()) return false;
  return job.holds || (job.step().kind == DataStep::kRedeploy && desired != nullptr && desired->job != run_of(job).id);
}

}  // namespace terrace::node
