#include "cluster/apps/data/restore_request.h"

#include <fmt/format.h>

#include "app/backups/restore_scope.h"
#include "app/pending_requests.h"
#include "base/age.h"
#include "compose/files.h"

namespace terrace::cluster {

namespace {

// A command that only waits for the job would take effect before those requests, although it was sent after them.
Status<> require_no_later_request(const AppsReport& report, const DataJobReport& job, const std::string& doing) {
  const PendingRequest* own = find_request(report, job.app, job.id);
  if (own == nullptr) return {};
  for (const PendingRequest& each : report.requests) {
    if (each.app == job.app && each.kind != "backup" && each.sent > own->sent && each.awaited.contains(job.id))
      return refuse(doing,
                    fmt::format("After it comes {}. To restore after that, too, wait until it has ended, and run "
                                "this command again. To withdraw it, run \"{}\".",
                                each.title(), each.cancel_command()));
  }
  return {};
}

}  // namespace

Result<std::string> running_restore(Reporter& reporter, const AppsReport& report, const RestoreIdentity& restore) {
  for (const DataJobReport& job : report.data.value().jobs) {
    if (job.app != restore.app || job.kind != DataJobKind::kRestore || job.state != DataJobState::kActive) continue;
    const std::string doing =
        fmt::format("{} is being restored from {}{}", job.app, job.source, app::scope_options(job.scope));
    if (job.source != restore.source || job.scope != restore.scope) {
      const PendingRequest* pending = find_request(report, job.app, job.id);
      const bool can_cancel = pending != nullptr && !ending_command(*pending).empty();
      if (!job.is_starting)
        return refuse(doing, "Wait until that restore starts the tasks. Then another may take its place." +
                                 (can_cancel ? " " + cancel_advice(job.app, job.id) : ""));
      reporter.say(doing + ". That data is in place, and this restore replaces it.");
      continue;
    }
    TRY(require_no_later_request(report, job, doing));
    reporter.say(fmt::format("{} is already being restored from {}.", job.app, job.source));
    return job.id;
  }
  return std::string();
}

void warn_of_repetition(const Apps& apps, const DataReport& data, const RestoreIdentity& restore) {
  const DataJobReport* first = app::first_of_same_restores(data.jobs, restore.app, restore.source, restore.scope);
  if (first == nullptr) return;
  const int64_t now = whole_seconds(apps.cluster.aws_time());
  apps.reporter.caution(fmt::format(
      "The same restore of {} has {} {}. Another one drops what was written since.{}", restore.app,
      first->state == DataJobState::kSucceeded ? "succeeded" : "replaced data, and then failed",
      first->ended == 0 ? "lately" : age_text(first->ended, now) + " ago",
      first->backup.empty() ? "" : " The data from before that restore is in the backup " + first->backup + "."));
}

std::string restore_job_id(const Cluster& cluster, const DataReport& data, const RestoreIdentity& restore) {
  std::string previous;
  for (const DataJobReport& job : data.jobs) {
    if (job.app == restore.app && job.kind == DataJobKind::kRestore) previous = job.id;
  }
  // The leader forgets a job after two hours, and its ID must not come again.
  const auto hour = std::chrono::floor<std::chrono::hours>(cluster.aws_time()).count();
  return short_hash(fmt::format("{} {} {} {}{}", restore.app, restore.source, previous, hour,
                                app::scope_options(restore.scope)))
      .substr(0, 8);
}

Status<> check_stoppable(const std::vector<VolumeReport>& present, const std::string& app, const std::string& volume) {
  for (const VolumeReport& each : present) {
    if (each.name == volume && (each.app == app ? each.is_tied : each.is_used))
      return refuse("Another application, a global service or another mount uses the files of " + volume,
                    "A restore would replace them there, too. Remove it for the time of the restore.");
  }
  return {};
}

Status<> confirm_restore(const Apps& apps, Question question, Consent consent, bool skips_backup, bool overwrites) {
  const Values& values = apps.cluster.values;
  if (skips_backup) question.cluster_name = values.name;
  if (skips_backup && overwrites)
    TRY(consent.allow(values, {.summary = "This restore deletes data, which needs -allow-data-loss",
                               .advice = "To keep the present data in a backup, leave out -skip-backup."}));
  return consent.ask(apps.reporter, question);
}

}  // namespace terrace::cluster
