#include "cluster/apps/data/backups.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "app/backups/backup_bucket.h"
#include "app/compat/compose.h"
#include "app/pending_requests.h"
#include "base/age.h"
#include "base/text.h"
#include "cluster/apps/deploy.h"
#include "cluster/data_requests.h"
#include "cluster/wait.h"

namespace terrace::cluster {

std::string size_text(uint64_t bytes) {
  constexpr std::array kUnits = {"B", "KiB", "MiB", "GiB", "TiB"};
  auto size = static_cast<double>(bytes);
  size_t unit = 0;
  for (; size >= 1000 && unit + 1 < kUnits.size(); ++unit) size /= 1024;
  return fmt::format("{:.{}f} {}", size, unit > 0 && size < 10 ? 1 : 0, kUnits.at(unit));
}

std::string contents_of(const AppBackup& backup) {
  const std::set<std::string> volumes = backup.volumes();
  std::vector<std::string> parts(volumes.begin(), volumes.end());
  if (backup.database) parts.emplace_back(kDatabasePart);
  std::string saved = parts.empty() ? "no data" : joined(parts);
  if (!backup.gaps.empty()) saved += fmt::format(" (gap: without {})", fmt::join(backup.gaps, ", "));
  return backup.is_partial() ? fmt::format("{} (partial: without {})", saved, fmt::join(backup.missing, ", ")) : saved;
}

std::string backup_bucket(const Apps& apps, const std::string& other) {
  return other.empty() ? apps.cluster.values.bucket(apps.cluster.aws().account_id, "backups") : other;
}

Result<std::vector<AppBackup>> list_backups(const Apps& apps, const std::string& bucket, const std::string& app) {
  TRY(checked(app::check_app_name(app)));
  BucketStore store(apps.cluster.aws().client(), bucket, advised);
  const Result<app::BackupListing> listing =
      apps.run("Listing the backups in " + bucket, app::list_backups(store, app, {}));
  if (!listing.ok() && listing.error().code == Error::kNotFound)
    return fail_with(Error::kNotFound, fmt::format("The bucket {} does not exist", bucket),
                     bucket == backup_bucket(apps)
                         ? "To turn backups on, set backups in cluster.tfvars, and run \"terrace up backups\"."
                         : "A cluster's backups are in the bucket ACCOUNT-CLUSTER-backups.");
  if (!listing.ok()) return Failure{listing.error()};
  for (const Error& damage : listing->damaged) apps.reporter.caution(sentences_of(damage));
  return listing->by_app()[app];
}

void report_restores(const Apps& apps, const DataReport& data, const std::string& app) {
  const RestoreHistory history = data.restores.contains(app) ? data.restores.at(app) : RestoreHistory();
  if (history.time == 0) {
    apps.reporter.say(
        fmt::format("No restore is known to have worked. \"terrace apps backup -check {}\" tries one.", app));
  } else {
    apps.reporter.say(fmt::format("A restore last worked {} ago: {} of {}.",
                                  age_text(history.time, whole_seconds(apps.cluster.aws_time())),
                                  history.is_trial ? "a trial" : "that", history.backup));
  }
  if (!history.untried.empty()) apps.reporter.caution("The last check could not try a restore. " + history.untried);
  for (const DataProblem& each : data.problems) {
    if (each.app == app && each.code == data_code::kDamaged)
      apps.reporter.caution("The last check has failed. " + each.cause);
  }
}

Result<AppsReport> data_report(const Apps& apps, bool needs_backups) {
  AppsReport report = TRY(apps.report());
  TRY(apps.require_recent(report));
  if (!report.data) {
    const auto cause = std::ranges::find(report.problems, SwarmProblem::kUnreadable, &SwarmProblem::kind);
    return refuse("The swarm leader can't read its records",
                  cause == report.problems.end() ? "To see why, run \"terrace status\"." : cause->message);
  }
  if (!needs_backups || report.data->has_backups) return report;
  // The leader of an idle cluster takes a minute to notice new settings, but reads them before any request.
  if (TRY(apps.run("Reading the cluster's settings", kBackupSettings.read(apps.store()))).value) return report;
  return refuse("The cluster takes no backups", "Set backups in cluster.tfvars, and run \"terrace up backups\".");
}

Result<std::string> request_backup(Apps& apps, const std::string& app, DataJobKind kind) {
  const AppsReport report = TRY(data_report(apps, true));
  const bool has_volumes = std::ranges::count(report.data.value().volumes, app, &VolumeReport::app) > 0;
  if (kind == DataJobKind::kCheck) {
    if (TRY(list_backups(apps, backup_bucket(apps), app)).empty())
      return refuse(app + " has no backups", fmt::format("To take one, run \"terrace apps backup {}\".", app));
  } else if (!has_volumes) {
    TRY(apps.report_of(report, app));
  }
  for (const VolumeReport& volume : report.data.value().volumes) {
    if (volume.app != app || kind != DataJobKind::kBackup) continue;
    if (volume.is_found) {
      apps.reporter.caution(fmt::format("{} on {} is not backed up, because terrace has not placed it there.",
                                        volume.name, volume.instance));
    } else if (!volume.is_supported) {
      apps.reporter.caution(volume.name +
                            " is not backed up. A backup has only volumes with fixed names, and the folders below "
                            "/opt/data that services write to.");
    } else if (volume.is_tied) {
      apps.reporter.caution(
          volume.name + " can be restored only while no other application, global service or mount uses its files.");
    }
  }
  if (kind == DataJobKind::kBackup) {
    TRY(check_not_half_restored(report, app, "make that the newest backup"));
    for (const std::string& each : image_volume_warnings(report, app)) apps.reporter.caution(each);
  }
  return request_data_job(apps.cluster, apps.reporter, {kind, app});
}

Result<DataJobReport> await_data_job(Apps& apps, const JobName& name, Duration timeout, const JobWatcher& watch) {
  const std::string goes_on = "The job continues in the cluster. To see its progress, run \"terrace apps\". ";
  std::string continues = goes_on + cancel_advice(name.app, name.id);
  WaitNotes notes;
  const WaitOptions options{.interval = std::chrono::milliseconds(500),
                            .timeout = timeout,
                            .timed_out = {Error::kTimeout, "The job is not done yet"}};
  DataJobReport last;
  Status<> watched;
  const Status<> waited = await_leader(apps.cluster, apps.reporter, options, continues, [&]() -> Result<Poll> {
    const AppsReport report = TRY(apps.report());
    if (const Status<> is_current = apps.require_recent(report); !is_current.ok())
      return fail_with(Error::kTimeout, is_current.error().message, is_current.error().detail);
    const DataJobReport* job = report.data ? find_data_job(*report.data, name.id) : nullptr;
    if (job != nullptr && !job->doing.empty() && job->doing != last.doing) apps.reporter.say("  " + job->doing);
    std::string state =
        job == nullptr ? "Waiting for the swarm leader, or for the application's other jobs" : job->doing;
    continues = goes_on + cancel_advice(name.app, name.id);
    if (const PendingRequest* own = find_request(report, name.app, name.id)) {
      for (const std::string& line : notes.news(report, *own)) apps.reporter.say("  " + line);
      if (!own->why_final.empty()) continues = goes_on + own->why_final;
      for (const std::string& cause : wait_causes(report, *own)) continues += "\n\n" + cause;
      if (!own->awaited.empty() || !own->obstacle.empty()) state = state_text(report, *own);
    }
    apps.reporter.progress(state);
    if (job == nullptr) return Poll::kWaiting;
    last = *job;
    if (watch) watched = watch(last);
    return watched.ok() && job->state == DataJobState::kActive ? Poll::kWaiting : Poll::kDone;
  });
  TRY(watched);
  if (!waited.ok()) return Failure{waited.error()};
  return last;
}

}  // namespace terrace::cluster
