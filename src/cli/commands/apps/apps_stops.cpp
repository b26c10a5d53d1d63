// terrace apps stop, start and remove.
#include <fmt/format.h>

#include "cli/commands/apps/apps_commands.h"
#include "cluster/apps/data/purge.h"
#include "cluster/apps/request_wait.h"
#include "cluster/apps/secrets.h"

namespace terrace::cli {

namespace {

int stop_or_start(Context& context, Flags& flags, const Arguments& arguments, bool stops) {
  AppsCommand command(context, flags);
  command.add_wait_flags();
  if (auto code = command.parse(arguments)) return *code;
  const StopOrStart change{stops, {command.rest.begin() + 1, command.rest.end()}};
  if (change.services.contains(""))
    return context.fail("A service's name is empty", "Nothing was changed. Check the variables in the command.");
  return command.run(true, [&](Apps& apps) -> Result<int> {
    return command.await(apps, TRY(cluster::stop_or_start(apps, command.rest[0], change)));
  });
}

Status<> conclude_purge(const DataJobReport& job) {
  if (job.state == DataJobState::kSucceeded) return {};
  if (job.backup.empty())
    return fail_with(
        Error::kOther, fmt::format("{} is removed, but nothing was deleted", job.app),
        fmt::format("{} Fix that, and run the same command again. To get it back, run \"terrace apps rollback {}\".",
                    job.error, job.app));
  return fail_with(Error::kOther, fmt::format("Only a part of the data of {} is deleted", job.app),
                   fmt::format("{} The backup {} has all of it. Run the same command again.", job.error, job.backup));
}

// Returns the ID of the last backup, or an empty string if none is taken.
Result<std::string> remove_and_delete(Apps& apps, const cluster::Purge& purge, Duration timeout) {
  if (purge.is_deployed) {
    const cluster::AppRequest removal = TRY(cluster::remove_app(apps, purge.app, {.auto_approve = true}));
    apps.reporter.say("Removing " + purge.app);
    TRY(cluster::await_request(apps, removal, timeout, false));
  }
  DataJobReport job;
  if (purge.takes_backup) {
    job = TRY(cluster::await_data_job(apps, TRY(cluster::request_purge(apps, purge)), timeout, {}));
    for (const std::string& warning : job.warnings) apps.reporter.caution(warning);
    TRY(conclude_purge(job));
  }
  TRY(cluster::delete_secrets(apps, purge.app, purge.secrets));
  return job.backup;
}

Result<int> remove_with_data(Context& context, const AppsCommand& command, Apps& apps, cluster::Consent consent) {
  const cluster::Purge purge = TRY(cluster::plan_purge(apps, command.rest[0], consent));
  const Signals signals(context);
  const Result<std::string> backup = remove_and_delete(apps, purge, command.timeout);
  if (!backup.ok()) {
    Error error = backup.error();
    if (error.code == Error::kTimeout || error.code == Error::kInterrupted)
      error.detail += "\n\nTo delete the rest of the data, run the same command again.";
    return command.end_wait(error);
  }
  if (command.json)
    context.print_json(
        {{"name", purge.app},
         {"state", "removed"},
         {"backup", *backup},
         {"deleted", {{"volumes", purge.volumes}, {"database", purge.has_database}, {"secrets", purge.secrets}}},
         {"kept", purge.kept}});
  apps.reporter.say(fmt::format("{} is removed, and its data is deleted.{}", purge.app,
                                backup->empty() ? "" : fmt::format(" Its last backup is {}.", *backup)));
  apps.reporter.say(cluster::backups_advice(apps, purge.app));
  return 0;
}

}  // namespace

int apps_stop_command(Context& context, const Arguments& arguments) {
  Flags flags(
      "apps stop [options] NAME [SERVICE...]",
      "Stops an application or some of its services, waits for their tasks, and pauses their schedules. They stay "
      "stopped until \"terrace apps start\", also after a deploy or a reboot. Volumes, scales and backups stay.");
  return stop_or_start(context, flags, arguments, true);
}

int apps_start_command(Context& context, const Arguments& arguments) {
  Flags flags(
      "apps start [options] NAME [SERVICE...]",
      "Starts a stopped application or some of its services, with the same scales. If it was deployed while it was "
      "stopped, its migrations run first.");
  return stop_or_start(context, flags, arguments, false);
}

int apps_remove_command(Context& context, const Arguments& arguments) {
  cluster::Consent consent;
  bool deletes_data = false;
  Flags flags("apps remove [options] NAME",
              "Stops an application and removes its services, configs and secrets from the nodes. Its volumes and "
              "versions are kept, and its scales are forgotten. To restore it, run \"terrace apps rollback NAME\".");
  AppsCommand command(context, flags);
  flags.boolean(
      "delete-data", &deletes_data,
      "Then take a last backup, and delete its volumes, its database and its secrets. External and shared volumes, the "
      "bucket, and all that another application uses stay.");
  consent.add_auto_approve(flags);
  consent.add_allow_data_loss(flags, "With -auto-approve and -delete-data, delete the data without a question.");
  command.add_wait_flags();
  if (auto code = command.parse(arguments)) return *code;
  if (deletes_data && command.detach)
    return context.fail("-delete-data must wait for the backup",
                        "It deletes the secrets after that. Leave out -detach.");
  return command.run(true, [&](Apps& apps) -> Result<int> {
    if (deletes_data) return remove_with_data(context, command, apps, consent);
    return command.await(apps, TRY(cluster::remove_app(apps, command.rest[0], consent)));
  });
}

}  // namespace terrace::cli
