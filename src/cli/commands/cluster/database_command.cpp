// terrace database: restores a server of the stack rds, or adopts one that was restored by hand.
#include <fmt/format.h>

#include "cli/commands/apps/apps_commands.h"
#include "cli/commands/commands.h"
#include "cluster/account/listed_applications.h"
#include "cluster/apps/data/database_restore.h"
#include "cluster/may_change.h"

namespace terrace::cli {

namespace {

struct DatabaseFlags {
  std::string time;
  bool restores = false;
  cluster::Consent consent = {};
};

// The restored server has the settings and the passwords of its time. Returns the exit code.
int renew_restored_server(Context& context, const std::vector<std::string>& apps, cluster::Consent consent) {
  Arguments up = {"-only", "rds"};
  if (consent.auto_approve) up.insert(up.begin(), "-auto-approve");
  if (const int code = up_command(context, up); code != 0) return code;
  int worst = 0;
  for (const std::string& app : apps)
    worst = std::max(worst, apps_secret_command(context, {"rotate", app, app::kDatabaseSecret}));
  return worst;
}

int run_database_command(Context& context, const DatabaseFlags& flags, const Arguments& rest) {
  std::string engine, region;
  std::optional<std::string> old;
  std::vector<std::string> apps;
  const int adopted = run_change(context, false, [&](cluster::Directory& directory) -> Status<> {
    TRY(cluster::may_change(directory));
    engine = TRY(cluster::choose_engine(directory.values(), rest.empty() ? "" : rest[0]));
    region = directory.values().region;
    if (flags.restores) TRY(cluster::restore_server(directory, engine, flags.time, flags.consent));
    context.has_changed = flags.restores;
    old = TRY(cluster::adopt_server(directory, engine));
    context.has_changed = true;
    for (const cluster::ListedEntry& each : cluster::listed_entries(directory.values())) {
      if (each.has_database && engine == "postgres") apps.push_back(each.name);
    }
    directory.reporter.say(
        fmt::format("If the next steps are interrupted, run \"terrace database adopt {}\".\n", engine));
    return {};
  });
  if (adopted != 0) return adopted;
  const int renewed = renew_restored_server(context, apps, flags.consent);
  if (!apps.empty())
    context.print(
        "\nNo migration has run. If one ran after that time, repeat it with \"terrace apps run NAME SERVICE\".\n");
  if (old)
    context.print(
        fmt::format("\nThe earlier server stays as {1}, and AWS charges for it. A restore to an earlier time needs it. "
                    "To delete it:\n"
                    "  aws rds modify-db-instance --region {0} --db-instance-identifier {1} --no-deletion-protection "
                    "--apply-immediately\n"
                    "  aws rds delete-db-instance --region {0} --db-instance-identifier {1} --skip-final-snapshot "
                    "--no-delete-automated-backups\n",
                    region, *old));
  if (renewed == 0) return 0;
  return context.fail("The restored server is not ready",
                      fmt::format("Fix the error above, and run \"terrace database adopt {}\".", engine));
}

int restore_database_command(Context& context, const Arguments& arguments) {
  DatabaseFlags chosen{.time = "", .restores = true};
  Flags flags(
      "database restore [options] [ENGINE]",
      "Takes a whole RDS server back to a point in time. RDS creates a new server, which takes the name of the "
      "present one, and is then adopted. The present server stays until you delete it. After an interruption, run "
      "the same command again.");
  flags.text("time", &chosen.time, "TIME", "Such as 2026-12-24T03:00:00Z. Defaults to the latest restorable time.");
  chosen.consent.add_auto_approve(flags);
  Arguments rest;
  if (auto code = context.parse_by_usage(flags, arguments, &rest)) return *code;
  return run_database_command(context, chosen, rest);
}

int adopt_database_command(Context& context, const Arguments& arguments) {
  DatabaseFlags chosen;
  Flags flags("database adopt [options] [ENGINE]",
              "Puts the server that is now called CLUSTER-ENGINE into the state, applies the stack rds, and renews the "
              "applications' passwords. Use it after you have restored a server by hand.");
  chosen.consent.add_auto_approve(flags);
  Arguments rest;
  if (auto code = context.parse_by_usage(flags, arguments, &rest)) return *code;
  return run_database_command(context, chosen, rest);
}

constexpr Command kDatabaseSubcommands[] = {
    {"restore", "Take a server back to a point in time", restore_database_command},
    {"adopt", "Use a server that was restored by hand", adopt_database_command},
};

}  // namespace

int database_command(Context& context, const Arguments& arguments) {
  return run_subcommand(context, "database", "This command has subcommands for the servers of the stack rds.",
                        kDatabaseSubcommands, arguments);
}

}  // namespace terrace::cli
