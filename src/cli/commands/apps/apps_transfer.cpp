// terrace apps import and copy.
#include <fmt/format.h>
#include <re2/re2.h>

#include "cli/commands/apps/apps_commands.h"
#include "cluster/transfer/transfer.h"

namespace terrace::cli {

namespace {

Status<> conclude_import(Apps& apps, const DataJobReport& job, const std::string& path) {
  const std::string undo = undo_advice(job, job.scope, "");
  if (job.state == DataJobState::kSucceeded) {
    apps.reporter.say(fmt::format("{} runs with the data of {}.{}", job.app, path, undo));
    return {};
  }
  if (!job.has_replaced)
    return fail_with(Error::kOther, "Failed to import " + path,
                     fmt::format("{} The data of {} is as it was.", job.error, job.app));
  return fail_with(Error::kOther, fmt::format("The import into {} is incomplete", job.app),
                   fmt::format("{} Some or all of its data was replaced.{}", job.error, undo));
}

int run_import(Context& context, const AppsCommand& command, const cluster::ImportOptions& options) {
  return run_query(context, command.json, [&](cluster::Directory& directory) -> Result<int> {
    Apps apps = TRY(Apps::open(directory, command.cluster_name, true));
    const Result<std::string> id = [&] {
      const Signals signals(context);
      return cluster::request_import(directory, apps, options);
    }();
    if (!id.ok()) return request_exit_code(context, Failure{id.error()});
    return command.await_job(apps, {options.app, *id},
                             [&](const DataJobReport& job) { return conclude_import(apps, job, options.path); });
  });
}

int run_export(Context& context, const AppsCommand& command, const cluster::ImportOptions& options) {
  return run_query(context, command.json, [&](cluster::Directory& directory) -> Result<int> {
    Apps apps = TRY(Apps::open(directory, command.cluster_name, true));
    const cluster::Export wanted =
        TRY(cluster::prepare_export(directory, apps, options.app, options.volume, options.node, options.path));
    const Signals signals(context);
    apps.reporter.say("Backing up " + options.app);
    const std::string id = TRY(cluster::request_backup(apps, options.app, DataJobKind::kBackup));
    const Result<DataJobReport> job = cluster::await_data_job(apps, {options.app, id}, command.timeout, {});
    if (!job.ok())
      return fail_with(job.error().code == Error::kInterrupted ? Error::kInterrupted : Error::kOther,
                       job.error().message,
                       "Nothing was copied, and the backup continues in the cluster. Run the same command again.");
    TRY(cluster::finish_export(directory, apps, wanted, *job));
    apps.reporter.event(
        {{"volume", wanted.volume.name}, {"folder", wanted.folder}, {"backup", job->backup}},
        fmt::format("{} has the files of {}, from the backup {}.", options.path, wanted.volume.name, job->backup));
    return 0;
  });
}

Status<> check_file_options(cluster::ImportOptions& options) {
  ImportedData& files = options.files;
  files.keeps_owners = files.owner == "keep";
  if (!files.keeps_owners && !RE2::FullMatch(files.owner, R"((\d{1,9}:\d{1,9})?)"))
    return cluster::refuse(fmt::format("Invalid owner \"{}\"", files.owner),
                           "Write keep, or numbers, such as 1000:1000.");
  for (const std::string& mode : {files.file_mode, files.folder_mode}) {
    if (!RE2::FullMatch(mode, "([0-7]{3,4})?"))
      return cluster::refuse(fmt::format("Invalid mode \"{}\"", mode), "Write an octal one, such as 644.");
  }
  return {};
}

}  // namespace

int apps_import_command(Context& context, const Arguments& arguments) {
  cluster::ImportOptions options;
  Flags flags(
      "apps import [options] NAME DUMP",
      "Replaces the tables of an application's database by those of a dump. It takes each format of pg_dump, also "
      "compressed with gzip, bzip2, xz, zstd or lz4. The application owns all objects, and grants are left out. "
      "After the upload, this is a restore: the application is stopped and backed up first, and runs its "
      "migrations afterwards. It needs restic on this machine. After an interruption, run the same command again.");
  AppsCommand command(context, flags);
  add_restore_flags(flags, &options.skips_backup, options.consent);
  command.add_wait_flags(kDataJobTimeout);
  if (auto code = command.parse(arguments)) return *code;
  options.app = command.rest[0];
  options.path = Flags::placed_path(command.rest[1]);
  return run_import(context, command, options);
}

int apps_copy_command(Context& context, const Arguments& arguments) {
  cluster::ImportOptions options;
  std::vector<std::string> nodes;
  Flags flags(
      "apps copy [options] SOURCE TARGET",
      "Copies a folder into a volume, or out of it. One of the two is a folder, and the other NAME:VOLUME, such as "
      "shop:uploads. It needs restic on this machine.\n\nInto a volume, the folder replaces all files. After the "
      "upload, this is a restore: the application is stopped and backed up first, and runs its migrations "
      "afterwards. Out of a volume, it takes a backup, and writes the files to a new folder. After an "
      "interruption, run the same command again.");
  AppsCommand command(context, flags);
  flags.text("owner", &options.files.owner, "UID:GID",
             "The files' owner, or keep. Defaults to that of the volume's own folder.");
  flags.text("file-mode", &options.files.file_mode, "MODE",
             "The files' mode, such as 644. By default they keep theirs.");
  flags.text("folder-mode", &options.files.folder_mode, "MODE", "The same for folders, such as 755.");
  flags.list("node", &nodes, "INSTANCE", "Take this node's copy, if the volume has several.");
  add_restore_flags(flags, &options.skips_backup, options.consent);
  command.add_wait_flags(kDataJobTimeout);
  if (auto code = command.parse(arguments)) return *code;
  const RE2 volume("([^/.:][^/:]*):([^/:]+)");
  const bool is_out = RE2::FullMatch(command.rest[0], volume, &options.app, &options.volume);
  const bool is_in = RE2::FullMatch(command.rest[1], volume, &options.app, &options.volume);
  options.path = Flags::placed_path(command.rest[is_in ? 0 : 1]);
  if (is_in == is_out || options.path.empty())
    return context.fail(
        "Name one folder and one volume",
        "For example: terrace apps copy ./uploads shop:uploads. Begin a folder with ./ if it has a colon.");
  const Result<std::string> node = one_node(nodes);
  if (!context.check(node)) return 1;
  options.node = *node;
  if (is_in) return context.check(check_file_options(options)) ? run_import(context, command, options) : 1;
  if (options.files != ImportedData() || options.skips_backup || command.detach)
    return context.fail("An option is only for a copy into a volume",
                        "Leave out -owner, -file-mode, -folder-mode, -skip-backup and -detach. The files keep their "
                        "modes, and their owners if you are root.");
  return run_export(context, command, options);
}

}  // namespace terrace::cli
