// terrace upgrade (cluster/run/platform_upgrade.h).
#include <fmt/format.h>
#include "cli/commands/cluster/new_command.h"
#include "cli/commands/cluster/upgrade_report.h"
#include "cli/commands/commands.h"
#include "cli/run/aws_access.h"
#include "cli/run/cluster_directory.h"
#include "cluster/consent.h"

namespace terrace::cli {

int upgrade_command(Context& context, const Arguments& arguments) {
  bool dry_run = false;
  cluster::Consent consent;
  Flags flags("upgrade [options]",
              "Updates the files of a cluster directory to this version of terrace. Lists the consequences and the "
              "files, then asks. Your edits are kept. If you and the new version changed the same lines, the file gets "
              "conflict markers, as in git. "
              "Nothing in AWS changes before the next apply.");
  flags.boolean("dry-run", &dry_run, "Show the differences line by line, and write nothing.");
  consent.add_auto_approve(flags);
  if (auto code = context.parse(flags, arguments)) return *code;
  if (!is_cluster_directory(context.files)) return context.fail(cluster::not_a_cluster());
  AwsAccess access(context);
  const Result<cluster::UpgradePlan> upgrade = cluster::plan_upgrade(access.host, agent_archives(context.files));
  if (!context.check(upgrade)) return 1;
  if (upgrade->is_up_to_date) {
    context.print("The files of this directory are up to date.\n");
    return 0;
  }
  print_upgrade_summary(context, upgrade->notes, upgrade->changes);
  if (dry_run) {
    print_upgrade_differences(context, upgrade->changes);
    return 0;
  }
  const cluster::Question question{
      "Upgrade", "Do you want to write these changes?",
      "Only files in this directory change. \"terrace upgrade -dry-run\" shows each line."};
  if (!context.check(consent.ask(access.reporter, question))) return 1;
  if (!context.check(cluster::write_upgrade(context.files, *upgrade))) return 1;
  std::string listed;
  for (const FileChange& change : upgrade->changes) listed += change.conflicts > 0 ? "  " + change.path + "\n" : "";
  if (listed.empty()) {
    context.print(
        "\nUpgraded the directory. Next:\n"
        "  terrace permissions all    # print the operator's IAM policy, which may need new actions\n"
        "  terrace plan existing      # show the changes in AWS\n");
    return 0;
  }
  return context.fail(
      "Some files have conflicts",
      fmt::format("You and the new version changed the same lines of:\n{}\nAll other files are upgraded. Resolve the "
                  "conflicts between <<<<<<< and >>>>>>>, and remove the markers.",
                  listed));
}

}  // namespace terrace::cli
