// A pass over all jobs. data_steps.cpp has the single steps.
#include "node/apps/data/data_keeper.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/age.h"
#include "base/try.h"
#include "docker/labels.h"
#include "node/apps/data/backup_schedule.h"
#include "node/apps/data/data_report.h"
#include "node/apps/data/run_result.h"
#include "node/apps/tasks/balance.h"
#include "node/apps/tasks/service_update.h"

namespace terrace::node {

DataView DataKeeper::view() const {
  return {parts_.volumes.view(), parts_.volumes.ledger(), parts_.stacks.settings()};
}

const Run* DataKeeper::booked_run(const DataJob& job) const {
  const std::vector<Run>& runs = parts_.runs.book().runs;
  const auto found = std::ranges::find(runs, run_of(job).name(), &Run::name);
  return found == runs.end() ? nullptr : &*found;
}

std::optional<std::vector<Run>> DataKeeper::wanted_runs() const {
  if (!is_loaded()) return std::nullopt;
  std::vector<Run> runs;
  for (const DataJob& job : book_.value().jobs) {
    if (!job.is_active() || !job.step().is_run() || job.is_cancelling) continue;
    for (const DataJob& each : at_running_steps(job)) {
      const Result<bool> may = may_run(view(), each);
      if (booked_run(each) != nullptr || (may.ok() && *may)) runs.push_back(run_of(each));
    }
  }
  return runs;
}

// Without the book, an application may be half restored if it is stopped, or if a new swarm has yet to start it.
AppStops DataKeeper::stops() const {
  AppStops stops = stops_of(book_.value(), parts_.desired.apps());
  if (is_loaded()) return stops;
  for (const Service& service : parts_.observed.docker().services) {
    if (service.labels.contains(kStoppedLabel)) stops[service.app].is_held = true;
  }
  for (const auto& [app, record] : parts_.observed.records()) {
    if (record.phase != AppPhase::kRemoving && !record.good.version.empty() && view().services_of(app).empty())
      stops[app].is_held = true;
  }
  return stops;
}

std::set<std::string> DataKeeper::held_apps() const {
  std::set<std::string> held;
  for (const auto& [app, stop] : stops()) {
    if (stop.is_held) held.insert(app);
  }
  return held;
}

bool DataKeeper::may_have_dropped(const std::string& app) const {
  const DesiredApp* desired = parts_.desired.find(app);
  if (desired == nullptr || !desired->is_removed) return false;
  return !is_loaded() || (book().apps.contains(app) && book().apps.at(app).is_dropped);
}

Task<Result<nlohmann::json>> DataKeeper::spec_of(Run run) {
  if (!is_loaded() || !parts_.stacks.was_read()) co_return Failure{std::string("the jobs are not known yet")};
  const DataJob* active = active_job(book_.value(), run.app);
  const std::vector<DataJob> running = active == nullptr ? std::vector<DataJob>() : at_running_steps(*active);
  const auto job = std::ranges::find(running, run.id, [](const DataJob& each) { return run_of(each).id; });
  if (job == running.end()) co_return fail_with(Error::kRefused, "its job no longer needs it");
  const auto state = book_.value().apps.find(run.app);
  const std::string key = state == book_.value().apps.end() ? "" : state->second.key;
  const std::string instance = view().reach(job->step().place).instance;
  Result<RunAccess> access = co_await access_.access_for(*job, parts_.stacks.settings().backups, key);
  if (!access.ok()) co_return Failure{access.error()};
  access->image = image_for_node(access->image, instance, parts_.runs.book().runs);
  co_return data_run_spec(view(), book_.value(), *job, std::move(*access));
}

const AppBackups* DataKeeper::backups() const {
  static const AppBackups kNone;
  if (!parts_.stacks.was_read()) return nullptr;
  return parts_.stacks.settings().backups ? index_.backups() : &kNone;
}

void DataKeeper::add_to(AppsReport& report) const {
  if (!is_loaded() || !parts_.volumes.is_loaded() || !parts_.stacks.was_read()) return;
  add_data_report(report, view(), book_.value(), stops());
  if (!parts_.stacks.settings().backups) return;
  DataReport& data = report.data.value();
  std::ranges::move(index_.problems(), std::back_inserter(data.problems));
  for (const auto& [app, state] : book_.value().apps)
    std::ranges::move(backup_risks(view(), parts_.settings.cluster, app, state), std::back_inserter(data.risks));
}

Task<Status<>> DataKeeper::write(DataBook next) {
  const std::vector<DataJob> before = book_.value().jobs;
  CO_TRY(co_await book_.update(next));
  for (const DataJob& job : next.jobs) {
    const auto known = std::ranges::find(before, job.id, &DataJob::id);
    if (known != before.end() && *known == job) continue;
    const std::string end = job.error.empty() ? "done" + (job.untried.empty() ? "" : ". " + job.untried) : job.error;
    parts_.log.write(LogLevel::kInfo, fmt::format("{} {} of {}: {}", to_string(job.request.kind), job.id,
                                                  job.request.app, job.is_active() ? progress_text(job) : end));
    parts_.hurry();
  }
  co_return Status<>();
}

// A service that Docker refuses keeps no other stopped.
Task<Status<>> DataKeeper::stop_and_start_services() {
  Status<> all;
  for (const Service& service : parts_.observed.docker().services) {
    std::optional<nlohmann::json> spec = spec_for_job(view(), book_.value(), service);
    if (!spec) continue;
    const Status<> updated = co_await update_service(parts_.docker, service, std::move(*spec));
    if (updated.ok()) parts_.hurry();
    if (all.ok()) all = updated;
  }
  co_return all;
}

Task<Status<>> DataKeeper::remove_secrets() {
  const std::vector<Service>& services = parts_.observed.docker().services;
  const bool has_runs =
      std::ranges::any_of(services, [](const Service& each) { return each.labels.contains(kDataRunLabel); });
  may_have_secrets_ = may_have_secrets_ || has_runs;
  if (!may_have_secrets_ || has_runs || std::ranges::any_of(book_.value().jobs, &DataJob::is_active))
    co_return Status<>();
  CO_TRY(co_await access_.remove_secrets());
  may_have_secrets_ = false;
  co_return Status<>();
}

Task<Status<>> DataKeeper::reconcile(bool is_deploying, JobRequests requests) {
  DataBook book = book_.value();
  const bool has_data = parts_.volumes.needs_backups() || !book.jobs.empty() ||
                        std::ranges::any_of(book.apps, [](const auto& each) { return !each.second.key.empty(); });
  if (const auto& backups = parts_.stacks.settings().backups; backups && has_data) index_.refresh(backups->bucket);
  end_stops(view(), parts_.desired.apps(), book);
  for (const auto& [id, who] : requests.cancelled) cancel_job(view(), requests.jobs, book, id, who);
  for (DataJob& job : book.jobs) {
    if (!job.is_active()) continue;
    const Progress progress = co_await take_step(job, is_deploying);
    if (!progress.ok() && progress.error().code == Error::kConflict) {
      warnings_.check("a step of " + job.request.app, progress);
    } else if (!progress.ok()) {
      const Run* run = booked_run(job);
      if (run != nullptr && (run->exit_code || (job.is_cancelling && view().reach(Place(run->instance)).is_ready())))
        note_dead_run(book, *run);
      fail_step(view(), book, job, progress.error().message, effect_of(progress.error(), run));
    } else if (const std::optional<StepResult>& result = *progress) {
      finish_step(view(), book, job, *result);
    }
  }
  begin_jobs(view(), requests.jobs, book, requests.deferred);
  if (book != book_.value()) {
    CO_TRY(co_await write(book));
    // At once, so that no deploy takes the node of a copy. If this fails, the next pass does it.
    VolumeLedger ledger = parts_.volumes.ledger();
    follow_fills(book, ledger);
    (void)co_await parts_.volumes.store(std::move(ledger));
  }
  std::erase_if(background_, [&](const auto& each) {
    return std::ranges::none_of(book.jobs,
                                [&](const DataJob& job) { return job.is_active() && run_of(job).id == each.first; });
  });
  CO_TRY(co_await stop_and_start_services());
  co_return co_await remove_secrets();
}

}  // namespace terrace::node
