#include "cluster/apps/backups.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/text.h"
#include "cluster/data_requests.h"
#include "cluster/edits/node_volumes.h"
#include "cluster/wait.h"
#include "node/apps/compat/compose.h"
#include "node/apps/data/backup_bucket.h"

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
  if (backup.database) parts.emplace_back("the database");
  return parts.empty() ? "no data" : joined(parts);
}

std::string backup_bucket(const Apps& apps, const std::string& other) {
  return other.empty() ? apps.cluster.values.bucket(apps.cluster.aws().account_id, "backups") : other;
}

Result<std::vector<AppBackup>> list_backups(const Apps& apps, const std::string& bucket, const std::string& app) {
  TRY(checked(node::check_app_name(app)));
  BucketStore store(apps.cluster.aws().client(), bucket, advised);
  const Result<node::BackupListing> listing =
      apps.run("Listing the backups in " + bucket, node::list_backups(store, app, {}));
  if (!listing.ok() && listing.error().code == Error::kNotFound)
    return fail_with(Error::kNotFound, fmt::format("The bucket {} does not exist", bucket),
                     bucket == backup_bucket(apps)
                         ? "To turn backups on, set backups in cluster.tfvars, and run \"terrace up backups\"."
                         : "A cluster's backups are in the bucket ACCOUNT-CLUSTER-backups.");
  if (!listing.ok()) return Failure{listing.error()};
  for (const Error& damage : listing->damaged) apps.reporter.caution(sentences_of(damage));
  return listing->by_app()[app];
}

Result<AppsReport> data_report(const Apps& apps, bool needs_backups) {
  AppsReport report = TRY(apps.report());
  TRY(apps.require_recent(report));
  if (!report.data) {
    const auto is_blocking = [](const std::string& each) { return each.starts_with("Deploys wait"); };
    const auto cause = std::ranges::find_if(report.problems, is_blocking);
    if (cause == report.problems.end()) return agent_too_old("backups and the list of volumes");
    return refuse("The swarm leader can't read its records", *cause);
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
    if (volume.app == app && !volume.is_supported && kind == DataJobKind::kBackup)
      apps.reporter.caution(volume.name + " is not backed up, because it is not a volume with a fixed name.");
  }
  return request_data_job(apps.cluster, {kind, app});
}

Result<std::string> request_deletion(Apps& apps, const std::string& volume, Consent consent) {
  std::vector<VolumeReport> copies = all_volumes(TRY(data_report(apps, false)));
  std::erase_if(copies, [&](const VolumeReport& each) { return each.name != volume; });
  if (copies.empty()) return refuse("There is no volume " + volume, "To list them, run \"terrace apps volumes\".");
  const VolumeReport& first = copies.front();
  if (!first.is_supported)
    return refuse(volume + " can't be deleted by this command",
                  fmt::format("It is a bind mount, or no application's service had it last. Delete it on its node: "
                              "\"terrace ssh {}\".",
                              first.instance));
  const bool is_lost = std::ranges::any_of(copies, &VolumeReport::is_lost);
  if (!is_lost && first.is_used)
    return refuse(fmt::format("{} uses {}", first.app, volume),
                  fmt::format("Scale its services to 0, or run \"terrace apps remove {}\".", first.app));
  NodeVolumes volumes;
  for (const VolumeReport& each : copies) {
    if (each.is_lost == is_lost) volumes[each.instance].insert(volume);
  }
  const std::string what = is_lost
                               ? "Its node is gone. The tasks that wait for a restore then start with an empty volume."
                               : "This deletes its files:\n" + volume_lines(volumes) + "Its backups stay.";
  if (consent.auto_approve && !consent.allow_data_loss)
    return refuse(fmt::format("Deleting {} needs -allow-data-loss", volume), what + " Nothing was changed.");
  if (!consent.auto_approve)
    TRY(apps.reporter.confirm({"Deletion", fmt::format("Do you really want to delete {} of {}?", volume, first.app),
                               what, apps.cluster.values.name}));
  return request_data_job(apps.cluster, {.kind = DataJobKind::kDelete, .app = first.app, .volume = volume});
}

Result<DataJobReport> await_data_job(Apps& apps, const std::string& id, Duration timeout) {
  const char* continues = "The job continues in the cluster. To see its progress, run \"terrace apps volumes\".";
  const WaitOptions options{.interval = std::chrono::milliseconds(500),
                            .timeout = timeout,
                            .timed_out = {Error::kTimeout, "The job is not done yet", continues},
                            .interrupted = Error(Error::kInterrupted, "Interrupted", continues)};
  DataJobReport last;
  const Status<> waited = wait_until(apps.cluster.loop, apps.reporter, options, [&]() -> Result<Poll> {
    const Result<AppsReport> report = apps.report();
    const Status<> is_current = report.ok() ? apps.require_recent(*report) : Failure{report.error()};
    if (!is_current.ok())
      return fail_with(Error::kTimeout, is_current.error().message, is_current.error().detail + "\n\n" + continues);
    const DataJobReport* job = report->data ? find_data_job(*report->data, id) : nullptr;
    apps.reporter.progress(job == nullptr ? "Waiting for the application's other jobs" : job->doing);
    if (job == nullptr) return Poll::kWaiting;
    if (!job->doing.empty() && job->doing != last.doing) apps.reporter.say("  " + job->doing);
    last = *job;
    return job->state == DataJobState::kActive ? Poll::kWaiting : Poll::kDone;
  });
  if (!waited.ok()) return Failure{waited.error()};
  return last;
}

std::vector<VolumeReport> all_volumes(const AppsReport& report) {
  const DataReport data = report.data.value_or(DataReport());
  std::vector<VolumeReport> volumes = data.volumes;
  NodeVolumes known = data.obsolete;
  for (const VolumeReport& each : volumes) known[each.instance].insert(each.name);
  for (const auto& [instance, names] : report.volumes.value_or(NodeVolumes())) {
    for (const std::string& name : names) {
      if (!known[instance].contains(name)) volumes.push_back({name, "", instance});
    }
  }
  return volumes;
}

}  // namespace terrace::cluster
