#include "node/apps/data/data_report.h"

#include <algorithm>
#include <tuple>

#include <fmt/format.h>

#include "app/backups/restore_scope.h"
#include "app/volumes/copies.h"
#include "app/volumes/folders.h"
#include "node/apps/data/backup_schedule.h"
#include "node/apps/data/data_jobs.h"
#include "node/apps/tasks/stopping.h"

namespace terrace::node {

namespace {

VolumeReport copy_report(const DataView& view, const VolumeCopy& copy) {
  VolumeReport report{copy.name, copy.app, copy.place.name, copy.is_lost()};
  report.bytes = view.bytes_of(copy.name, copy.place);
  report.state = copy.state;
  report.id = copy.id;
  report.number = copy.number;
  report.is_found = copy.is_found;
  report.is_tied = view.is_tied(copy);
  if (!copy.belongs_to(copy.app)) return report;
  const VolumeUsers users = view.users_on(copy.app, copy.place, {copy.name});
  report.services = names_of(users);
  report.is_used = std::ranges::any_of(users, [](const VolumeUser& each) { return each.replicas > 0; });
  report.is_movable = view.stacks.backups && view.reach(copy.place).is_ready() &&
                      view.movable_volumes(copy.app, copy.place).contains(copy.name);
  report.is_split = is_split(view.ledger, copy.app, copy.name);
  report.backed_up = view.backed_up(copy);
  report.is_supported =
      is_named_volume(copy.name) || (is_saved_folder(copy.name) && (!users.empty() || report.backed_up != 0));
  return report;
}

DataJobReport job_report(const DataView& view, const DataJob& job, const std::vector<DataJobReport>& earlier) {
  DataJobReport report{job.id, job.request.kind, job.request.app, job.state, "", job.error, "", "", {}};
  if (job.is_recorded) report.backup = job.backup.id;
  if (job.request.source) report.source = job.request.source->id;
  report.has_replaced = job.has_replaced;
  report.scope = job.request.scope;
  report.warnings = job.warnings;
  report.untried = job.untried;
  report.cancelled_by = job.cancelled_by;
  const DataJobReport* first = first_of_same_restores(earlier, report.app, report.source, report.scope);
  if (first != nullptr && report.kind == DataJobKind::kRestore) report.first_backup = first->backup;
  if (!job.is_active()) report.ended = job.since;
  if (job.request.kind == DataJobKind::kMove && job.request.volume.empty()) report.instances = {job.request.instance};
  if (!job.is_active()) return report;
  report.doing = progress_text(job);
  if (job.step().kind == DataStep::kStop) {
    const std::vector<StoppingTask> tasks = stopping_tasks(view.docker, std::chrono::seconds(view.now))[report.app];
    const auto slowest = std::ranges::max_element(tasks, {}, &StoppingTask::grace);
    if (slowest != tasks.end() && slowest->grace > kUsualStopGrace) report.doing = "Waiting for " + slowest->text();
  }
  report.is_starting = job.has_replaced && job.step().kind == DataStep::kRedeploy;
  report.instances = {job.request.instance, view.reach(job.from).instance};
  for (size_t i = job.next; i < job.steps.size(); ++i) report.instances.insert(view.reach(job.steps[i].place).instance);
  report.instances.erase("");
  return report;
}

// Warns of the services that an active job keeps from serving, and lets the job say why they don't start.
void explain_stopped(AppReport& app, const DataJob& job, DataJobReport& report) {
  std::string why;
  for (ServiceView& service : app.services) {
    if (service.phase == ServicePhase::kIdle) continue;
    const bool serves_on = job.step().kind == DataStep::kStop && service.running > 0;
    if ((job.stopped.contains(service.name) && !serves_on) ||
        (job.awaited.contains(service.name) && service.running == 0)) {
      service.warnings[warning_code::kStopped] =
          fmt::format("{} is stopped for a {}. {}.", service.name, to_string(job.request.kind), report.doing);
    } else if (report.is_starting) {
      service.warnings[warning_code::kStopped] = "It is starting again after a restore.";
    }
    if (report.is_starting && why.empty() && !service.why.empty())
      why = fmt::format(" ({}: {})", service.name, service.why);
  }
  report.doing += why;
}

void explain_half_restored(AppReport& app, const DataJob& job, const DataJobReport& report) {
  const std::string undo = undo_backup(report);
  app.stop = StopCause::kHalfRestored;
  app.undo = "terrace apps restore " + app.name + (undo.empty() ? "" : " " + undo);
  for (ServiceView& service : app.services) {
    service.warnings[warning_code::kStopped] =
        fmt::format("A restore has failed with the data half replaced. {}{}", job.error,
                    undo.empty() ? "" : " The backup " + undo + " has the earlier data.");
    service.commands[warning_code::kStopped] = app.undo;
  }
}

}  // namespace

std::vector<VolumeReport> volume_reports(const DataView& view) {
  std::vector<VolumeReport> reports;
  for (const VolumeCopy& copy : view.ledger.copies) {
    if (copy.may_have_data() || copy.is_lost()) reports.push_back(copy_report(view, copy));
  }
  std::ranges::sort(reports, {}, [](const VolumeReport& each) { return std::tie(each.app, each.name, each.instance); });
  return reports;
}

void add_data_report(AppsReport& report, const DataView& view, const DataBook& book, const AppStops& stops) {
  DataReport& data = report.data.emplace();
  data.has_backups = view.stacks.backups.has_value();
  data.volumes = volume_reports(view);
  NodeVolumes guarded = view.ledger.guarded();
  for (const VolumeCopy& copy : view.ledger.copies) {
    if (copy.is_leftover() && !copy.is_empty) data.leftovers.push_back(copy_report(view, copy));
    if (!copy.is_lost() && !guarded[copy.place.name].contains(copy.name) && !view.is_tied(copy))
      data.obsolete[copy.place.name].insert(copy.name);
  }
  for (const auto& [app, state] : book.apps) {
    std::ranges::move(backup_problems(view, app, state), std::back_inserter(data.problems));
    if (state.restores != RestoreHistory()) data.restores[app] = state.restores;
    const std::vector<const AppBackup*> own = own_backups(view, app, state);
    if (!own.empty() && std::ranges::none_of(own, &AppBackup::is_sealed)) data.unsealed.insert(app);
    for (const AppBackup* backup : own) {
      if (!backup->is_partial()) data.last_backups[app] = backup->time;
    }
    if (!own.empty() && !own.back()->warnings.empty() && view.is_deployed(app))
      data.backup_warnings[app] = own.back()->warnings;
  }
  for (AppReport& app : report.applications) {
    const DataJob* job = active_job(book, app.name);
    if (job != nullptr && !job->stopped.empty()) app.stop = StopCause::kJob;
  }
  for (const DataJob& job : book.jobs) {
    if (job.is_active() || !job.is_automatic || !job.cancelled_by.empty())
      data.jobs.push_back(job_report(view, job, data.jobs));
    const auto app = std::ranges::find(report.applications, job.request.app, &AppReport::name);
    if (app == report.applications.end()) continue;
    if (job.is_active()) explain_stopped(*app, job, data.jobs.back());
    // The backup of a later restore has the half-replaced data.
    if (job.is_half_restored && app->stop == StopCause::kNone && stops.contains(app->name) &&
        stops.at(app->name).is_half_restored())
      explain_half_restored(*app, job, data.jobs.back());
  }
}

}  // namespace terrace::node
