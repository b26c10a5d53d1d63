#include "node/apps/data/data_report.h"

#include <algorithm>

#include <fmt/format.h>

#include "node/apps/data/backup_schedule.h"
#include "node/apps/data/data_jobs.h"

namespace terrace::node {

namespace {

std::vector<VolumeReport> volume_reports(const DataView& view, const WorkerReports& workers) {
  std::map<std::tuple<std::string, std::string, std::string>, VolumeReport> copies;
  const auto add = [&](const VolumeHome& home, const std::string& name, const std::string& instance, bool is_lost) {
    const auto [entry, is_new] =
        copies.try_emplace({home.app, name, instance}, VolumeReport{name, home.app, instance, is_lost});
    if (!is_new) return;
    VolumeReport& copy = entry->second;
    copy.is_supported = is_named_volume(name);
    copy.is_movable =
        view.stacks.backups && view.is_ready(instance) && view.movable_volumes(home.app, instance).contains(name);
    copy.is_used = std::ranges::any_of(view.users_of(home.app, {name}),
                                       [](const Service* each) { return wanted_replicas(*each) > 0; });
    copy.backed_up = view.backed_up(home.app, name);
    if (const auto worker = workers.find(instance); worker != workers.end() && worker->second.volumes.contains(name))
      copy.bytes = worker->second.volumes.at(name);
  };
  for (const VolumeHome& home : view.ledger) {
    for (const std::string& name : home.volumes) {
      for (const std::string& instance : home.instances) add(home, name, instance, false);
      if (!home.awaits_restore) continue;
      for (const std::string& instance : home.gone) add(home, name, instance, true);
    }
  }
  std::vector<VolumeReport> reports;
  reports.reserve(copies.size());
  for (auto& [key, copy] : copies) reports.push_back(std::move(copy));
  return reports;
}

DataJobReport job_report(const DataJob& job) {
  DataJobReport report{job.id, job.request.kind, job.request.app, job.state, "", job.error, "", "", {}};
  if (job.is_recorded) report.backup = job.backup.id;
  if (job.request.source) report.source = job.request.source->id;
  report.has_replaced = job.has_replaced;
  if (!job.is_active()) return report;
  report.doing = progress_text(job);
  report.instances = {job.request.instance, job.from};
  for (size_t i = job.next; i < job.steps.size(); ++i) report.instances.insert(job.steps[i].instance);
  report.instances.erase("");
  return report;
}

}  // namespace

void add_data_report(AppsReport& report, const DataView& view, const DataBook& book, const WorkerReports& workers) {
  DataReport& data = report.data.emplace();
  data.has_backups = view.stacks.backups.has_value();
  data.volumes = volume_reports(view, workers);
  data.obsolete = book.obsolete;
  for (const auto& [app, state] : book.apps) {
    std::ranges::move(backup_problems(view, app, state), std::back_inserter(data.problems));
    const std::vector<const AppBackup*> own = own_backups(view, app, state);
    if (!own.empty() && std::ranges::none_of(own, &AppBackup::is_sealed)) data.unsealed.insert(app);
    for (const AppBackup* backup : own) data.last_backups[app] = std::max(data.last_backups[app], backup->time);
  }
  for (const DataJob& job : book.jobs) {
    if (job.is_active() || !job.is_automatic) data.jobs.push_back(job_report(job));
    const auto app = std::ranges::find(report.applications, job.request.app, &AppReport::name);
    if (app == report.applications.end()) continue;
    for (ServiceView& service : app->services) {
      // After a restore, it also waits for the migrations.
      const bool is_awaited = job.is_active() && job.awaited.contains(service.name) && service.running == 0;
      if ((job.stopped.contains(service.name) || is_awaited) && service.phase != ServicePhase::kIdle)
        service.warnings[warning_code::kStopped] = fmt::format("{} is stopped for a {}. {}.", service.name,
                                                               to_string(job.request.kind), data.jobs.back().doing);
    }
  }
}

}  // namespace terrace::node
