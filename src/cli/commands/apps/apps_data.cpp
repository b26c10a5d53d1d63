// terrace apps backup, backups, restore and volumes.
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "app/backups/restore_scope.h"
#include "base/json_fields.h"
#include "cli/commands/apps/apps_commands.h"
#include "cli/commands/commands.h"
#include "cli/run/cluster/passphrase.h"
#include "cli/views/table.h"
#include "cluster/apps/data/backups.h"
#include "cluster/apps/data/disk_recovery.h"
#include "cluster/apps/data/restore.h"
#include "cluster/apps/data/volumes.h"
#include "cluster/apps/request_wait.h"
#include "cluster/kept_disks.h"

namespace terrace::cli {

namespace {

Status<> conclude_backup(Apps& apps, const DataJobReport& job) {
  if (job.backup.empty()) return fail_with(Error::kOther, "Failed to back up " + job.app, job.error);
  if (job.state == DataJobState::kFailed)
    return fail_with(Error::kOther, fmt::format("The backup {} of {} is partial", job.backup, job.app),
                     job.error + " The other data is saved.");
  apps.reporter.say(fmt::format("{} has the backup {}.", job.app, job.backup));
  return {};
}

Status<> conclude_check(Apps& apps, const DataJobReport& job, const std::optional<pki::PrivateKey>& root) {
  if (job.state == DataJobState::kFailed)
    return fail_with(Error::kOther, fmt::format("The backups of {} failed their check", job.app), job.error);
  if (root) TRY(cluster::check_sealed_passwords(apps, job.app, *root));
  if (!job.warnings.empty())
    return fail_with(Error::kOther, fmt::format("Not all backups of {} were checked", job.app),
                     fmt::format("To try one of them, run \"terrace apps restore -into=OTHER {} BACKUP\".", job.app));
  apps.reporter.say(
      fmt::format("All backups of {} were read, and none is damaged.{}", job.app, root ? " certs/ opens them." : ""));
  if (!job.untried.empty()) {
    apps.reporter.caution("No restore was tried. " + job.untried);
  } else if (!job.source.empty()) {
    apps.reporter.say(fmt::format("The trial restore of {} worked.", job.source));
  }
  // A scratch database has none of the obstacles that they name.
  const std::vector<AppBackup> backups = TRY(cluster::list_backups(apps, cluster::backup_bucket(apps), job.app));
  if (const auto tried = std::ranges::find(backups, job.source, &AppBackup::id); tried != backups.end()) {
    for (const std::string& warning : tried->warnings) apps.reporter.caution(warning);
  }
  return {};
}

// The job may have ended before it saw the restored secrets.
Status<> await_secrets(Apps& apps, const cluster::AppRequest& deploy, Duration timeout) {
  const std::optional<AppReport> ended = TRY(cluster::await_request(apps, deploy, timeout, false));
  return ended ? cluster::report_outcome(apps, deploy, *ended, false) : Status<>();
}

std::string secrets_flag(const cluster::RestoreOptions& options) {
  if (options.secret_keys.empty()) return options.takes_secrets ? " -secrets" : "";
  return fmt::format(" -secrets={}", fmt::join(options.secret_keys, ","));
}

Status<> check_restore_options(const cluster::RestoreOptions& options, const AppsCommand& command) {
  if (options.scope.only.contains("") || std::ranges::count(command.rest, "") > 0)
    return cluster::refuse("A name is empty", "Nothing was changed. Check the variables in the command.");
  if (options.scope.is_for_lost && (!options.scope.only.empty() || !options.into.empty()))
    return cluster::refuse("-lost chooses the volumes itself", "Leave out -volume, -database and -into.");
  if (options.takes_secrets && command.detach)
    return cluster::refuse("-secrets must wait for the restore",
                           "It sets them once the data is in place. Leave out -detach.");
  return {};
}

Status<> conclude_restore(Apps& apps, const DataJobReport& job, const std::string& undo) {
  if (job.state == DataJobState::kSucceeded) {
    apps.reporter.say(fmt::format("{} now has {} data of the backup {}.{}", job.app,
                                  job.scope.is_whole() ? "the" : "that", job.source, undo));
    return {};
  }
  if (!job.has_replaced)
    return fail_with(Error::kOther, "Failed to restore " + job.app, job.error + " Its data is as it was.");
  return fail_with(Error::kOther, fmt::format("The restore of {} is incomplete", job.app),
                   fmt::format("{} Some or all of its data was replaced.{}", job.error, undo));
}

cluster::CertsFolder own_certs(Context& context) {
  return {.ask_passphrase = [&context] { return ask_passphrase(context, false); }};
}

std::string ago(const Context& context, int64_t time) {
  return time == 0 ? "never" : age_text(time, whole_seconds(context.clock.wall())) + " ago";
}

std::string volume_note(const AppsReport& report, const VolumeReport& volume) {
  if (volume.is_lost) return "lost";
  if (volume.state == CopyState::kFilling) return "being filled";
  if (volume.state == CopyState::kObsolete) return "obsolete, and will be erased";
  if (volume.is_found) return "found on its node; not covered by backups";
  if (!volume.is_supported) return "not covered by backups";
  if (cluster::find_app(report, volume.app) == nullptr) return "its application is removed";
  std::string note = volume.state == CopyState::kInUse ? "in use" : "not in use";
  if (volume.state == CopyState::kInUse && !volume.services.empty())
    note += fmt::format(" by {}", fmt::join(volume.services, ", "));
  if (volume.is_tied) note += "; others use it, too";
  if (volume.is_split) return note + "; split";
  return volume.number > 1 ? fmt::format("{}; copy {}", note, volume.number) : note;
}

// Returns null if the copy's files are on no kept disk.
const KeptDisk* disk_of_copy(const DiskBook& book, const VolumeReport& volume) {
  const KeptDisk* disk = book.disk_of(records::Place(volume.instance));
  return disk != nullptr && cluster::is_on_disk(*disk, volume.name) ? disk : nullptr;
}

Status<> print_volumes(Context& context, const Apps& apps, bool json) {
  const AppsReport report = TRY(cluster::data_report(apps, false));
  const Result<DiskBook> read = cluster::read_disk_book(apps.cluster);
  const DiskBook book = read.ok() ? *read : DiskBook();
  nlohmann::json document{
      {"volumes", nlohmann::json::array()}, {"leftovers", nlohmann::json::array()}, {"jobs", nlohmann::json::array()}};
  std::vector<std::vector<std::string>> rows = {
      {"VOLUME", "APPLICATION", "NODE", "SIZE", "LAST BACKUP", "STATE", "DISK"}};
  std::vector<VolumeReport> copies = cluster::all_volumes(report);
  std::ranges::copy(report.data.value().leftovers, std::back_inserter(copies));
  for (const VolumeReport& each : copies) {
    const bool is_leftover = each.state == CopyState::kFilling || each.state == CopyState::kObsolete;
    nlohmann::json entry = json_of(each);
    std::string where = read.ok() ? "not kept" : "unknown";
    if (!read.ok()) entry["disk"] = {{"state", where}};
    if (const KeptDisk* disk = disk_of_copy(book, each)) {
      entry["disk"] = {{"volume", disk->volume},
                       {"state", to_string(disk->state)},
                       {"zone", disk->zone},
                       {"successor", disk->move.successor},
                       {"snapshot", disk->snapshot.id},
                       {"snapshot_time", disk->snapshot.time}};
      where = disk->volume.empty() ? disk->snapshot.id : disk->volume;
      if (disk->state != DiskState::kKept) {
        where += ", " + cluster::disk_state_text(*disk);
      } else if (!disk->is_protected) {
        where += ", not kept yet";
      }
    }
    document[is_leftover ? "leftovers" : "volumes"].push_back(std::move(entry));
    rows.push_back({each.name, each.app.empty() ? "-" : each.app, each.instance,
                    each.bytes ? cluster::size_text(*each.bytes) : "-", ago(context, each.backed_up),
                    volume_note(report, each), where});
  }
  std::string text =
      rows.size() == 1 ? "No application has a local volume.\n" : table_text(rows, context.terminal.color());
  rows = {{"JOB", "APPLICATION", "STATE"}};
  for (const DataJobReport& job : report.data.value().jobs) {
    document["jobs"].push_back(json_of(job));
    const std::string end = job.state == DataJobState::kSucceeded ? "done"
                            : !job.cancelled_by.empty()           ? "cancelled by " + job.cancelled_by
                                                                  : "failed: " + job.error;
    rows.push_back({to_string(job.kind), job.app, job.state == DataJobState::kActive ? job.doing : end});
  }
  if (rows.size() > 1) text += "\n" + table_text(rows, context.terminal.color());
  context.print(json ? json_text(document, 2) + "\n" : text);
  if (!read.ok()) apps.reporter.caution("The volumes' disks are unknown. " + sentences_of(read.error()));
  return {};
}

int list_volumes_command(Context& context, const Arguments& arguments) {
  Flags flags(
      "apps volumes [list] [options]",
      "Lists each copy of a local volume or writable bind mount with its node, size, last backup and disk, "
      "also for removed applications. Then lists the backups, restores and moves of the last two hours, and the day's "
      "restores.");
  AppsCommand command(context, flags);
  flags.boolean("json", &command.json, "Print the list as JSON.");
  if (auto code = command.parse(arguments)) return *code;
  return command.run(false, [&](Apps& apps) { return print_volumes(context, apps, command.json); });
}

int delete_volume_command(Context& context, const Arguments& arguments) {
  cluster::Consent consent;
  std::vector<std::string> nodes;
  Flags flags(
      "apps volumes delete [options] VOLUME",
      "Deletes the files of a volume that no service uses. For a volume that was lost with its node, lets its "
      "tasks start with an empty one. Backups stay, and so does the folder that a volume with \"o: bind\" names. "
      "VOLUME is a name such as shop_uploads or shop:uploads.");
  AppsCommand command(context, flags);
  flags.list("node", &nodes, "INSTANCE",
             "Delete only this node's copy. If the volume is split, its services then get the other copy.");
  consent.add_auto_approve(flags, "Don't ask for confirmation. Needs -allow-data-loss.");
  consent.add_allow_data_loss(flags, "Let -auto-approve delete the data.");
  command.add_wait_flags();
  if (auto code = command.parse(arguments)) return *code;
  const std::string& volume = command.rest[0];
  return command.run(true, [&](Apps& apps) -> Result<int> {
    const std::string node = TRY(one_node(nodes));
    const cluster::JobName id = TRY(cluster::request_deletion(apps, volume, node, consent));
    return command.await_job(apps, id, [&](const DataJobReport& job) -> Status<> {
      if (job.state == DataJobState::kFailed) return fail_with(Error::kOther, "Failed to delete " + volume, job.error);
      apps.reporter.say(volume + (node.empty() ? "" : " on " + node) + " is deleted.");
      if (!node.empty()) apps.reporter.note("To see whether all services have their volumes, run \"terrace status\".");
      return {};
    });
  });
}

int create_volume_command(Context& context, const Arguments& arguments) {
  Flags flags(
      "apps volumes create [options] NAME VOLUME...",
      "Lets an application start with empty volumes, although terrace knows of earlier data: a lost volume or folder, "
      "a backup, or another volume at the same path. Repeats the deploy that was refused for that. Backups and named "
      "volumes stay.");
  AppsCommand command(context, flags);
  command.add_wait_flags();
  if (auto code = command.parse(arguments)) return *code;
  const std::set<std::string> volumes(command.rest.begin() + 1, command.rest.end());
  return command.run(true, [&](Apps& apps) -> Result<int> {
    return command.await(apps, TRY(cluster::create_volumes(apps, command.rest[0], volumes)));
  });
}

int keep_volume_command(Context& context, const Arguments& arguments) {
  Flags flags("apps volumes keep [options] NAME VOLUME...",
              "Accepts the files of new volumes whose first start was cut off, and repeats the deploy that has failed "
              "for that. A database may lack what its init scripts had yet to load.");
  AppsCommand command(context, flags);
  command.add_wait_flags();
  if (auto code = command.parse(arguments)) return *code;
  const std::set<std::string> volumes(command.rest.begin() + 1, command.rest.end());
  return command.run(true, [&](Apps& apps) -> Result<int> {
    return command.await(apps, TRY(cluster::keep_volumes(apps, command.rest[0], volumes)));
  });
}

int move_volume_command(Context& context, const Arguments& arguments) {
  std::vector<std::string> nodes;
  Flags flags("apps volumes move [options] VOLUME INSTANCE",
              "Moves a volume to another node, with its services and their other volumes. The services stop while the "
              "last changes are copied. It needs backups. VOLUME is a name such as shop_uploads or shop:uploads. "
              "After an interruption, run the same command again.");
  AppsCommand command(context, flags);
  flags.list("node", &nodes, "INSTANCE", "Move this node's copy, if the volume has several.");
  command.add_wait_flags(kDataJobTimeout);
  if (auto code = command.parse(arguments)) return *code;
  const std::string& volume = command.rest[0];
  return command.run(true, [&](Apps& apps) -> Result<int> {
    const std::string node = TRY(one_node(nodes));
    const std::string target = TRY(one_node({command.rest[1]}));
    const cluster::JobName id = TRY(cluster::request_move(apps, volume, node, target));
    return command.await_job(apps, id, [&](const DataJobReport& job) -> Status<> {
      if (job.state == DataJobState::kFailed) return fail_with(Error::kOther, "Failed to move " + volume, job.error);
      apps.reporter.say(fmt::format("{} is on {}.", volume, target));
      return {};
    });
  });
}

int recover_volumes_command(Context& context, const Arguments& arguments) {
  cluster::RecoveryOptions options;
  Flags flags("apps volumes recover [options] INSTANCE",
              "Gives up the data disk of an instance, and continues from its last snapshot on another node. All later "
              "writes are lost, and the instance is terminated. It is for a lost zone or disk: after the loss of a "
              "node, the disk comes back by itself. After an interruption, run the same command again.");
  AppsCommand command(context, flags);
  flags.boolean("skip-snapshot", &options.skips_snapshot, "Give up the volumes. Their tasks then wait for a restore.");
  options.consent.add_auto_approve(flags, "Don't ask for confirmation. Needs -allow-data-loss.");
  options.consent.add_allow_data_loss(flags, "Let -auto-approve give up the disk.");
  command.add_wait_flags(std::chrono::hours(1));
  if (auto code = command.parse(arguments)) return *code;
  return command.run(true, [&](Apps& apps) -> Result<int> {
    options.instance = TRY(one_node(command.rest));
    const DiskRequest request = TRY(cluster::request_recovery(apps, options));
    if (!command.detach) {
      const Signals signals(context);
      if (const Status<> ended = cluster::await_recovery(apps, request, command.timeout); !ended.ok())
        return command.end_wait(ended.error());
    }
    if (command.json)
      context.print_json({{"id", request.id}, {"snapshot", request.snapshot}, {"ended", !command.detach}});
    if (command.detach) {
      apps.reporter.say("Requested. To see the progress, run \"terrace status\".");
    } else if (request.snapshot.empty()) {
      apps.reporter.say(fmt::format(
          "The volumes of {} are given up. To see how their applications can start, run \"terrace status\".",
          request.instance));
    } else {
      apps.reporter.say(fmt::format(
          "The volumes of {} are on another node. To see whether their services run, run \"terrace status\".",
          request.instance));
    }
    return 0;
  });
}

constexpr Command kVolumeCommands[] = {
    {"list", "List the volumes (the default)", list_volumes_command},
    {"create", "Start with an empty volume in place of earlier data", create_volume_command},
    {"keep", "Go on with a volume whose first start was cut off", keep_volume_command},
    {"move", "Move a volume to another node", move_volume_command},
    {"recover", "Give up a disk, and continue from its snapshot", recover_volumes_command},
    {"delete", "Delete the files of a volume", delete_volume_command},
};

}  // namespace

std::string undo_advice(const DataJobReport& job, const std::optional<RestoreScope>& scope,
                        const std::string& secrets_flag) {
  const std::string backup = app::undo_backup(job);
  if (backup.empty() || !scope) return "";
  const std::string command =
      fmt::format("terrace apps restore {} {}{}{}", job.app, backup, app::scope_options(*scope), secrets_flag);
  if (job.first_backup.empty()) return fmt::format(" To get the earlier data back, run \"{}\".", command);
  return fmt::format(" To get back the data from before the first such restore, run \"{}\".{}", command,
                     job.backup.empty() ? "" : " What was written since then is in the backup " + job.backup + ".");
}

// An unset variable in a script must not stand for all nodes.
Result<std::string> one_node(const std::vector<std::string>& given) {
  if (given.size() > 1 || std::ranges::count(given, "") > 0)
    return cluster::refuse("Name exactly one node", "To list the nodes of all copies, run \"terrace apps volumes\".");
  return given.empty() ? "" : given.front();
}

void add_restore_flags(Flags& flags, bool* skips_backup, cluster::Consent& consent) {
  flags.boolean("skip-backup", skips_backup, "Don't back up the present data first.");
  consent.add_auto_approve(flags);
  consent.add_allow_data_loss(flags, "Let -auto-approve skip the backup despite protect_data, or with -cluster.");
}

int apps_backup_command(Context& context, const Arguments& arguments) {
  bool checks = false;
  Flags flags(
      "apps backup [options] NAME",
      "Backs up an application's local volumes, its database, its version and its secrets. The tasks that write "
      "to a volume are paused for a snapshot of the disk. Without btrfs, they are paused while the last changes are "
      "saved.");
  AppsCommand command(context, flags);
  flags.boolean(
      "check", &checks,
      "Take no backup. Read all existing ones, load the newest dump into a scratch database, and try certs/.");
  command.add_wait_flags(kDataJobTimeout);
  if (auto code = command.parse(arguments)) return *code;
  const std::string& app = command.rest[0];
  return command.run(true, [&](Apps& apps) -> Result<int> {
    std::optional<pki::PrivateKey> root;
    if (checks && !command.detach) root = TRY(cluster::root_key_for_check(apps, own_certs(context)));
    const std::string id = TRY(cluster::request_backup(apps, app, checks ? DataJobKind::kCheck : DataJobKind::kBackup));
    apps.reporter.say((checks ? "Checking the backups of " : "Backing up ") + app);
    return command.await_job(apps, {app, id}, [&](const DataJobReport& job) {
      return checks ? conclude_check(apps, job, root) : conclude_backup(apps, job);
    });
  });
}

int apps_backups_command(Context& context, const Arguments& arguments) {
  std::string from;
  Flags flags(
      "apps backups [options] NAME",
      "Lists the backups of an application, and says when a restore last worked. The list needs only their bucket.");
  AppsCommand command(context, flags);
  flags.text("from", &from, "BUCKET", "List those in the backup bucket of another cluster.");
  flags.boolean("json", &command.json, "Print the list as JSON.");
  if (auto code = command.parse(arguments)) return *code;
  const std::string& app = command.rest[0];
  return command.run(false, [&](Apps& apps) -> Status<> {
    const std::vector<AppBackup> backups = TRY(cluster::list_backups(apps, cluster::backup_bucket(apps, from), app));
    const std::optional<DataReport> data = from.empty() ? apps.report().value_or(AppsReport()).data : std::nullopt;
    nlohmann::json list = nlohmann::json::array();
    std::vector<std::vector<std::string>> rows = {{"BACKUP", "TAKEN", "KIND", "VERSION", "SIZE", "PAUSE", "DATA"}};
    for (const AppBackup& each : backups) {
      list.push_back(json_of(each));
      if (data && data->restores.contains(app) && data->restores.at(app).backup == each.id)
        list.back()["restored"] = json_of(data->restores.at(app));
      rows.push_back({each.id, ago(context, each.time), to_string(each.kind), each.version,
                      cluster::size_text(each.bytes()), fmt::format("{} s", each.pause()), cluster::contents_of(each)});
    }
    const std::string text = backups.empty() ? app + " has no backups.\n" : table_text(rows, context.terminal.color());
    context.print(command.json ? json_text(list, 2) + "\n" : text);
    if (backups.empty() || command.json) return {};
    if (data) cluster::report_restores(apps, *data, app);
    if (!data) apps.reporter.say("Only the running cluster knows when a restore last worked.");
    for (const std::string& warning : backups.back().warnings) apps.reporter.caution(warning);
    if (!backups.back().gaps.empty())
      apps.reporter.caution(
          "A gap is a bind mount that no backup has. Keep its files in a volume, or in a folder such as /opt/data/" +
          app + ", of a service that is not global.");
    return {};
  });
}

int apps_restore_command(Context& context, const Arguments& arguments) {
  cluster::RestoreOptions options;
  options.certs.ask_passphrase = [&] { return ask_passphrase(context, false, options.certs.path + "/.."); };
  std::vector<std::string> nodes, volumes;
  bool database = false;
  Flags flags(
      "apps restore [options] NAME [BACKUP]",
      "Replaces an application's volumes and database by those of a backup, by default the newest whole one. The "
      "application is stopped and backed up first, and runs its migrations afterwards. One that is not deployed also "
      "gets the "
      "backup's version and secrets. After an interruption, run the same command again.");
  AppsCommand command(context, flags);
  flags.list("volume", &volumes, "VOLUME", "Restore only this volume. Can be repeated, and combined with -database.");
  flags.boolean("database", &database, "Restore only the database.");
  flags.boolean("lost", &options.scope.is_for_lost, "Restore only the volumes that are lost.");
  flags.boolean_or_names("secrets", &options.takes_secrets, &options.secret_keys,
                         "Also restore the secrets that differ from the backup's. -secrets=KEY,KEY takes only those.");
  flags.text("into", &options.into, "OTHER", "Restore into this application, such as a copy for staging.");
  flags.text("from", &options.from, "BUCKET", "Take the backup from the backup bucket of another cluster.");
  flags.list("node", &nodes, "INSTANCE", "If the backup has several copies of a volume, restore this node's.");
  flags.text("certs", &options.certs.path, "DIR",
             "The folder certs/ of the cluster that took the backup, if it is another one.");
  add_restore_flags(flags, &options.skips_backup, options.consent);
  command.add_wait_flags(kDataJobTimeout);
  if (auto code = command.parse(arguments)) return *code;
  options.app = command.rest[0];
  if (command.rest.size() == 2) options.backup = command.rest[1];
  options.scope.only = {volumes.begin(), volumes.end()};
  if (database) options.scope.only.insert(kDatabasePart);
  return command.run(true, [&](Apps& apps) -> Result<int> {
    options.node = TRY(one_node(nodes));
    TRY(check_restore_options(options, command));
    cluster::RequestedRestore restore = TRY(cluster::request_restore(apps, options));
    const auto conclude = [&](const DataJobReport& job) -> Status<> {
      if (restore.deploy && job.state == DataJobState::kSucceeded)
        TRY(await_secrets(apps, *restore.deploy, command.timeout));
      return conclude_restore(apps, job, undo_advice(job, restore.undo, secrets_flag(options)));
    };
    bool is_starting = false;
    const int code = command.await_job(apps, {options.target(), restore.job}, conclude, [&](const DataJobReport& job) {
      if (const std::string undo = undo_advice(job, restore.undo, secrets_flag(options));
          job.is_starting && !std::exchange(is_starting, true))
        apps.reporter.say("  The data is in place." + undo);
      return cluster::set_restored_secrets(apps, job, restore);
    });
    if (!restore.secrets.empty())
      apps.reporter.caution("The secrets are not restored. That takes the same command again.");
    return code;
  });
}

int apps_volumes_command(Context& context, const Arguments& arguments) {
  if (has_no_subcommand(arguments)) return list_volumes_command(context, arguments);
  return run_subcommand(context, "apps volumes", "The applications' local volumes.", kVolumeCommands, arguments);
}

}  // namespace terrace::cli
