#include "cli/commands/cluster/etcd_upgrade_checks.h"

#include <algorithm>

#include <fmt/format.h>

#include "aws/objects.h"
#include "cli/activity.h"
#include "cli/run/cluster_run.h"
#include "cli/run/signals.h"
#include "cluster/etcd/etcd_versions.h"
#include "cluster/health/health.h"
#include "lang/members.h"

namespace terrace::cli {

namespace {

// Returns why the upgrade must not begin, or an empty string.
std::string obstacle_to_upgrade(const cluster::HealthFacts& facts) {
  const cluster::Verdict verdict =
      cluster::judge_health(facts).about({cluster::HealthArea::kEtcd, cluster::HealthArea::kNodes});
  if (verdict.state() != cluster::HealthState::kHealthy) return verdict.problems.front().summary;
  if (!facts.etcd || facts.etcd->members.empty()) return "The etcd nodes have not reported yet";
  if (const node::MemberReport* member = first_unhealthy(*facts.etcd))
    return fmt::format("The member at {} is not a healthy voter", member->member.address);
  if (!facts.etcd->alarms.empty()) return "etcd has the alarm " + facts.etcd->alarms.front();
  if (facts.etcd->members.size() == 2) return "etcd has two members, so restarting either one would lose the quorum";
  return {};
}

}  // namespace

const node::MemberReport* first_unhealthy(const node::ClusterReport& report) {
  const auto found = std::ranges::find_if(report.members, [](const node::MemberReport& each) {
    return !each.member.healthy || each.member.learner || !node::parse_etcd_version(each.status.version);
  });
  return found == report.members.end() ? nullptr : &*found;
}

bool require_healthy_etcd(Context& context, ClusterAccess& access, Duration patience, node::ClusterReport& report) {
  const Duration end = context.clock.monotonic() + patience;
  const Doing doing(context, "Checking that etcd is healthy");
  while (true) {
    cluster::HealthFacts facts = context.loop.run(cluster::read_health_facts(
        access.aws(), access.values(), access.bucket("cloudinit"), cluster::HealthDepth::kEtcd));
    const std::string obstacle = obstacle_to_upgrade(facts);
    if (obstacle.empty()) {
      report = std::move(*facts.etcd);
      return true;
    }
    if (context.clock.monotonic() >= end)
      return context.refuse("etcd is not healthy", obstacle +
                                                       ". An upgrade needs all members. Nothing was changed. For the "
                                                       "cause, run \"terrace etcd status\".");
    context.sleep(kUpgradePollInterval);
  }
}

bool require_applied_files(Context& context, ClusterAccess& access, const std::string& file_image) {
  const auto stored =
      context.loop.run(aws::read_object(access.aws(), access.bucket("cloudinit"), cluster::kEtcdConfiguration));
  if (!stored) return access.refuse("Reading the configuration of etcd", stored.error());
  Signals signals(context);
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
      if (stack != "etcd" || plan->address_of(change) != kEtcdConfigurationAddress || !stored->has_value()) continue;
      is_applied = cluster::differ_only_in_etcd_image((*stored)->body, lang::text_of(change.after, "content"));
    }
  }
  if (run.plan_of("etcd") == nullptr && !errors.has_errors()) errors = run.refusal();
  context.show(errors);
  run.close();
  if (errors.has_errors() || signals.interrupt.requested) return false;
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

}  // namespace terrace::cli
