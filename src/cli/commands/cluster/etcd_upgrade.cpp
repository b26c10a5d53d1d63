// terrace etcd upgrade (cluster/etcd/upgrade.h), and the plans and applies that it needs.
#include <fmt/format.h>

#include "aws/objects.h"
#include "base/own_process.h"
#include "cli/commands/cluster/etcd_command.h"
#include "cli/commands/stack_commands.h"
#include "cli/run/cluster/cluster_access.h"
#include "cli/run/signals.h"
#include "cli/run/stacks/cluster_run.h"
#include "cluster/etcd/upgrade.h"
#include "cluster/may_change.h"
#include "cluster/nodes/role_config.h"
#include "lang/members.h"

namespace terrace::cli {

namespace {

// Returns false after printing an error.
bool are_files_applied(Context& context, ClusterAccess& access, const std::string& file_image) {
  const auto stored =
      context.loop.run(aws::read_object(access.aws(), access.bucket("cloudinit"), cluster::kEtcdConfiguration));
  if (!stored) return context.check(cluster::as_step("Reading the configuration of etcd", stored));
  RunFlags flags;
  flags.lock = false;
  ClusterAccess planning(context);
  ClusterRun run(context, planning, flags);
  if (!run.find({"etcd"}, false)) return false;
  run.plan("OperationTypePlan");
  Diagnostics errors;
  bool is_applied = false, has_iam_changes = false;
  for (const std::string& stack : run.selected()) {
    if (run.plan_errors(stack).has_errors() && !errors.has_errors()) errors = run.plan_errors(stack);
    const plan::Plan* plan = run.plan_of(stack);
    if (plan == nullptr) continue;
    if (stack == "iam") has_iam_changes = plan::has_changes(*plan);
    for (const plan::ResourceChange& change : plan->changes) {
      if (stack != "etcd" || plan->address_of(change) != cluster::kNodeConfigAddress || !stored->has_value()) continue;
      is_applied = cluster::differ_only_in_etcd_image((*stored)->body, lang::text_of(change.after, "content"));
    }
  }
  if (run.plan_of("etcd") == nullptr && !errors.has_errors()) errors = run.refusal();
  context.show(errors);
  run.close();
  if (errors.has_errors() || context.signals->interrupt.requested) return false;
  if (is_applied && !has_iam_changes) return true;
  const std::string stored_image = cluster::etcd_image_in(stored->has_value() ? (*stored)->body : "");
  return context.refuse(
      "The cluster has changes that are not applied",
      fmt::format("The files differ from the {}. Nothing was changed. {} \"terrace up etcd\", then this command.",
                  is_applied ? "nodes' permissions" : "configuration of etcd's nodes, and not only in etcd's image",
                  cluster::changes_minor_version(file_image, stored_image)
                      ? fmt::format("Restore ETCD_IMAGE={} in {}, run", stored_image, cluster::kEtcdImageFile)
                      : "Run"));
}

class UpgradeOnAws final : public cluster::UpgradeEffects {
 public:
  UpgradeOnAws(Context& context, ClusterAccess& access, bool json) : context_(context), access_(access), json_(json) {}

  cluster::HealthFacts read_health() override {
    return context_.loop.run(cluster::read_health_facts(access_.aws(), access_.values(), access_.bucket("cloudinit"),
                                                        cluster::HealthDepth::kEtcd));
  }

  Result<cluster::SessionLock> take_session_lock(const cluster::SessionLock& wanted) override {
    return cluster::take_session_lock(access_.cluster(), wanted);
  }

  Status<> remove_session_lock(const std::string& id) override {
    return cluster::remove_session_lock(access_.cluster(), id);
  }

  Status<> require_applied_files(const std::string& file_image) override {
    return cluster::shown_unless(are_files_applied(context_, access_, file_image));
  }

  // Unlike apply_stacks(), this does not advise a roll.
  Status<> apply_configuration(const std::string& image) override {
    RunFlags flags;
    flags.only = true;
    flags.targets = {cluster::kNodeConfigAddress};
    flags.warns_of_targets = false;
    flags.consent.auto_approve = true;
    flags.has_cluster_lock = true;
    flags.json = json_;
    flags.unchanged = fmt::format("The configuration already names {}.\n", image);
    context_.has_changed = true;  // etcd.env has the new image
    Signals& signals = *context_.signals;
    ClusterAccess access(context_);
    ClusterRun run(context_, access, flags);
    TRY(cluster::shown_unless(choose_stacks(context_, access, run, flags, {"etcd"}) &&
                              run.open_gate("etcd upgrade", {"etcd"})));
    run.plan("OperationTypeApply");
    int code = run.show_plans(Listing::kCompact);
    if (code == 0 && run.has_changes()) code = run.pass_gate([&] { return run.apply(signals, run.gate()); });
    run.close();
    signals.is_changing = false;
    return cluster::shown_unless(code == 0 && !signals.interrupt.requested);
  }

 private:
  Context& context_;
  ClusterAccess& access_;
  bool json_;
};

}  // namespace

int etcd_upgrade_command(Context& context, const Arguments& arguments) {
  cluster::UpgradeOptions options;
  bool json = false;
  std::string to;
  Flags flags("etcd upgrade [options]",
              "Upgrades etcd, by default to the version that new clusters run. Takes a snapshot, changes the image in "
              "etcd.env, applies the configuration on the members, and restarts them one at a time, and only while all "
              "are healthy. After an interruption, run the same command again to continue.");
  flags.text("to", &to, "VERSION",
             "The version to upgrade to: a later release of the same minor version, or of the next one.");
  flags.boolean("dry-run", &options.dry_run, "Run the checks, show which members would restart, and change nothing.");
  flags.boolean("json", &json, "Print each step as a line of JSON.");
  options.consent.add_auto_approve(flags);
  flags.duration("timeout", &options.timeout, "DURATION", "How long to wait for each member. Defaults to 10m.");
  if (auto code = context.parse(flags, arguments)) return *code;
  options.to = node::parse_etcd_version(to);
  if (!to.empty() && !options.to)
    return context.fail("Invalid value for -to", fmt::format("\"{}\" is not a release of etcd, such as {}.",
                                                             visible(to), cluster::platform_etcd_version().text()));
  return run_change(context, json, [&](ClusterAccess& access) -> Status<> {
    TRY(options.dry_run ? access.connect() : cluster::may_change(access));
    if (!access.was_created("etcd")) return Failure{access.never_created("etcd")};
    options.directory = working_directory();
    options.folder = access.folder_of("etcd");
    UpgradeOnAws effects(context, access, json);
    return cluster::upgrade_etcd(access.cluster(), access.reporter, effects, options);
  });
}

}  // namespace terrace::cli
