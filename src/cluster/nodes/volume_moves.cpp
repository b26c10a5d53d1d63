#include "cluster/nodes/volume_moves.h"

#include <algorithm>

#include <fmt/format.h>

#include "app/pending_requests.h"
#include "base/text.h"
#include "cluster/data_requests.h"
#include "cluster/edits/node_volumes.h"
#include "cluster/health/health_facts.h"
#include "cluster/nodes/roll_effects.h"
#include "cluster/wait.h"

namespace terrace::cluster {

namespace {

constexpr Duration kMoveWaitTimeout = std::chrono::minutes(10);  // while the swarm leader works on nothing

}  // namespace

Result<std::string> VolumeMoves::follow(const AppsReport& all) {
  if (const PendingRequest* own = find_request(all, request_.app, job_); own != nullptr && !own->awaited.empty()) {
    awaits_job_ = true;
    return fmt::format("the move of {} is queued. {}", request_.app, joined(wait_causes(all, *own), " "));
  }
  const DataReport& report = all.data.value();
  const DataJobReport* job = find_data_job(report, job_);
  if (job == nullptr) return fmt::format("the move of {} has not begun", request_.app);
  awaits_job_ = job->state == DataJobState::kActive;
  if (awaits_job_) return job->doing;
  job_.clear();
  if (job->state == DataJobState::kSucceeded) {
    reporter_.event({{"type", "moved"}, {"application", request_.app}, {"instance", request_.instance}},
                    fmt::format("the volumes of {} have left {}", request_.app, request_.instance));
    return std::string();
  }
  const std::string summary = fmt::format("Failed to move the volumes of {} from {}", request_.app, request_.instance);
  std::set<std::string> left;
  for (const VolumeReport& each : report.volumes) {
    if (each.app == request_.app && each.instance == request_.instance && !each.is_lost) left.insert(each.name);
  }
  const auto is_approved = [&](const std::string& name) {
    return lists(losses_.volumes, request_.instance, name) ||
           (may_lose_ && lists(losses_.stuck, request_.instance, name));
  };
  if (!job->cancelled_by.empty())
    return fail_with(Error::kOther, summary, job->error + " The node was not terminated.");
  if (left.empty() || !std::ranges::all_of(left, is_approved))
    return fail_with(
        Error::kOther, summary,
        fmt::format("{} The node was not terminated.\n\nFix the cause, and run the same command again. To give "
                    "up the volumes if they fail again, run it with -allow-data-loss.",
                    job->error));
  reporter_.warn(summary, job->error + " They are deleted with their node, as listed above.");
  losses_.volumes[request_.instance].merge(left);
  given_up_.emplace(request_.instance, request_.app);
  return std::string();
}

Result<std::string> VolumeMoves::step(const std::optional<AppsReport>& report,
                                      const std::vector<std::string>& instances, DataRequest where) {
  awaits_job_ = false;
  if (job_.empty() && instances.empty()) return std::string();
  const bool expects_moves = !losses_.moved.empty();
  if (!expects_moves && job_.empty() && !(report && report->data && report->data->has_backups)) return std::string();
  if (!report || !report->data || !is_recent_report(report->time, cluster_.aws_time()))
    return std::string(expects_moves || !job_.empty() ? "the swarm leader does not report the volumes" : "");
  const DataReport& data = *report->data;
  if (!job_.empty()) {
    if (std::string doing = TRY(follow(*report)); !doing.empty()) return doing;
  }
  const auto is_leaving = [&](const std::string& instance) { return std::ranges::count(instances, instance) > 0; };
  for (const DataJobReport& job : data.jobs) {
    awaits_job_ = job.state == DataJobState::kActive && std::ranges::any_of(job.instances, is_leaving);
    // A job that waits for a dead node would wait for this command.
    if (awaits_job_ &&
        !std::ranges::any_of(job.instances, [&](const std::string& each) { return losses_.volumes.contains(each); }))
      return job.doing;
  }
  awaits_job_ = false;
  for (const VolumeReport& volume : data.volumes) {
    if (!is_leaving(volume.instance) || volume.is_lost || given_up_.contains({volume.instance, volume.app})) continue;
    if (!volume.is_movable) {
      // check_termination() refuses one that was not listed at all.
      if (!lists(losses_.moved, volume.instance, volume.name)) continue;
      return fmt::format("{} can't move from {} now", volume.name, volume.instance);
    }
    TRY(reporter_.check_interrupt());
    request_ = std::move(where);
    request_.kind = DataJobKind::kMove;
    request_.app = volume.app;
    request_.instance = volume.instance;
    job_ = TRY(request_data_job(cluster_, reporter_, request_));
    return fmt::format("moving the volumes of {} from {}", volume.app, volume.instance);
  }
  return std::string();
}

Status<> move_volumes_off(const Cluster& cluster, Reporter& reporter, ClusterLock* lock, Losses& losses,
                          const std::vector<std::string>& instances, bool may_lose) {
  if (losses.moved.empty() && check_termination(cluster, losses, instances).ok()) return {};
  VolumeMoves moves(cluster, reporter, losses, may_lose);
  const DataRequest where{.app = "", .forbidden = {instances.begin(), instances.end()}};
  WaitOptions options{.timeout = kMoveWaitTimeout};
  std::string reason;
  return wait_until(cluster.loop, reporter, options, [&]() -> Result<Poll> {
    if (lock != nullptr) TRY(lock->renew());
    const std::string why = TRY(moves.step(TRY(cluster.read(kAppsReport)).value, instances, where));
    if (why.empty()) return Poll::kDone;
    options.timed_out = {Error::kTimeout, "The volumes have not moved",
                         fmt::format("For ten minutes, {}. No node was terminated. Run \"terrace status\".", why)};
    if (std::exchange(reason, why) == why) return moves.awaits_job() ? Poll::kProgress : Poll::kWaiting;
    reporter.event({{"type", "wait"}, {"why", why}}, "  waiting: " + why);
    return Poll::kProgress;
  });
}

Status<> shrink_groups(const Cluster& cluster, Reporter& reporter, ClusterLock* lock, Losses& losses, bool may_lose) {
  std::vector<std::string> leaving;
  for (const SmallerGroup& each : losses.smaller)
    leaving.insert(leaving.end(), each.leaving.begin(), each.leaving.end());
  if (leaving.empty()) return {};
  TRY(move_volumes_off(cluster, reporter, lock, losses, leaving, may_lose));
  TRY(reporter.check_interrupt());
  for (const SmallerGroup& each : losses.smaller) {
    const nlohmann::json params{{"AutoScalingGroupName", each.group.name}, {"MinSize", each.size}};
    if (each.size < each.group.min)
      TRY(cluster.call("Changing the size of " + each.group.name, "autoscaling", "UpdateAutoScalingGroup", params));
    for (const std::string& instance : each.leaving) {
      TRY(check_termination(cluster, losses, {instance}));
      if (losses.volumes.contains(instance)) TRY(give_up_disks(cluster, reporter, {instance}));
      TRY(terminate_node(cluster, instance, true));
      reporter.event({{"type", "terminate"}, {"instance", instance}}, "terminating " + instance);
    }
  }
  return {};
}

}  // namespace terrace::cluster
