#include "cluster/nodes/roll.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <algorithm>
#include "aws/provider/advice.h"
#include "base/age.h"
#include "cluster/cluster_lock.h"
#include "cluster/data_requests.h"
#include "cluster/edits/data_loss.h"
#include "cluster/edits/node_volumes.h"
#include "cluster/nodes/roll_disks.h"
#include "cluster/nodes/roll_observer.h"
#include "cluster/nodes/volume_moves.h"
#include "cluster/wait.h"

namespace terrace::cluster {

namespace {

constexpr Duration kMaxRollPollInterval = std::chrono::seconds(10);
constexpr Duration kProgressTimeout = std::chrono::minutes(30);
constexpr Duration kFirstNodeTimeout = std::chrono::minutes(10);   // until the first new node is ready
constexpr Duration kRollNoticeInterval = std::chrono::minutes(5);  // each notice holds auto-repair for twice as long

std::string timeout_text(Duration duration) {
  const int64_t seconds = whole_seconds(duration);
  return seconds < 120 ? count_text(seconds, "second") : count_text(seconds / 60, "minute");
}

class Roll {
 public:
  Roll(const Cluster& cluster, Reporter& reporter, RollEffects& effects, const RollOptions& options)
      : cluster_(cluster),
        reporter_(reporter),
        effects_(effects),
        options_(options),
        role_(options.role),
        lock_(cluster, reporter),
        disks_({cluster, reporter, effects, view_, book_, apps_, record_, [this] { return save_record(); }}) {
    // -max-unavailable alone turns the surge off.
    view_.max_surge = options.max_surge.value_or(options.max_unavailable ? 0 : 1);
    view_.max_unavailable = options.max_unavailable.value_or(view_.max_surge > 0 ? 0 : 1);
  }

  Status<> run() {
    if (!options_.dry_run) TRY(lock_.acquire("roll " + role_));
    return roll();
  }

 private:
  using Kind = RollStep::Kind;

  Status<> roll() {
    TRY(refresh());
    TRY(read_record());
    // Select nodes by ID, not by launch time: clocks differ, and a node may have launched in this second.
    for (const Node& node : view_.group.nodes) {
      if (options_.all || options_.back) view_.to_go.push_back(node.id);
    }
    if (options_.back) TRY(check_way_back());
    disks_.resume(options_.back);
    const std::vector<Node> outdated = outdated_nodes(view_);
    const RollStep step = next_roll_step(view_);
    if (step.kind == Kind::kRefuse) return refusal(step);
    TRY(effects_.check_architecture(view_.group));
    NodeVolumes volumes;
    if (role_ != "etcd") volumes = TRY(effects_.volumes_on(outdated));
    const bool has_target = surge_of(view_) > 0 || view_.group.nodes.size() > 1;
    NodeVolumes moved = has_target ? take_movable(volumes, apps_) : NodeVolumes();
    TRY(disks_.make_plan(volumes, moved));
    losses_ = {.volumes = volumes, .moved = moved, .stuck = failed_moves(moved, apps_)};
    if (has_target) moves_.emplace(cluster_, reporter_, losses_, options_.consent.allow_data_loss);
    report_plan(outdated, volumes, moved);
    if (options_.dry_run) return {};
    if (outdated.empty() && step.kind == Kind::kDone) return finish();
    if (!outdated.empty()) TRY(get_approval(outdated.size(), volumes));
    // The question may have been open for long.
    TRY(reporter_.check_interrupt());
    TRY(options_.consent.auto_approve ? lock_.renew() : lock_.renew_now());
    if (!options_.consent.auto_approve) TRY(refresh());
    TRY(options_.back ? restore_launch(*record_.before) : record_old_launch(outdated));
    Status<> replaced = replace_nodes();
    if (record_.subnets && lock_.renew().ok()) disks_.widen_or_warn();
    lock_.record("roll", role_, count_text(std::ssize(outdated), "node") + " to replace.", replaced.ok());
    return replaced;
  }

  Status<> refresh() {
    RollFacts facts = TRY(effects_.observe());
    if (facts.group.name.empty())
      return fail_with(Error::kNotFound, "There is no node group " + role_,
                       "To list all nodes, run \"terrace nodes\".");
    observer_.update(view_, facts);
    configurations_ = std::move(facts.configurations);
    apps_ = std::move(facts.apps);
    book_ = std::move(facts.disks);
    return {};
  }

  Record<RollRecord> stored_record() const { return role_ == "etcd" ? kEtcdRoll : kRoleRoll.of(role_); }

  // Also determines the group's size after the roll. An interrupted roll may have left it larger than that.
  Status<> read_record() {
    Stored<RollRecord> stored = TRY(unless_no_bucket(cluster_.read(stored_record())));
    // Earlier releases have etcd's record where the notice is now.
    if (!stored.value && role_ == "etcd") stored = TRY(unless_no_bucket(cluster_.read(kRoleRoll.of(role_))));
    record_ = stored.value.value_or(RollRecord());
    const Group& group = view_.group;
    const bool is_grown = record_.usual && record_.grown && group.max == record_.grown->max &&
                          group.desired >= record_.usual->desired && group.desired <= record_.grown->desired;
    if (!is_grown) record_.usual = record_.grown = std::nullopt;
    view_.size = is_grown ? record_.usual->desired : group.desired;
    return {};
  }

  Status<> save_record() {
    TRY(cluster_.update(stored_record(), [&](RollRecord& stored) { stored = record_; }));
    return {};
  }

  // Returns the launch settings of the group's next node.
  Launch next_launch() const {
    return {view_.group.template_version, configurations_.empty() ? std::string() : configurations_[0].version_id,
            view_.group.architecture()};
  }

  // The bucket has only the agent of the group's present architecture.
  bool can_restore(const Launch& launch) const { return launch.architecture == view_.group.architecture(); }

  Status<> check_way_back() const {
    if (!record_.before || *record_.before == next_launch())
      return refuse("There is nothing to roll back to",
                    fmt::format("The last roll of {} replaced no nodes, or was already rolled back. To choose an "
                                "image, set os_version or image_id in cluster.tfvars.",
                                role_));
    if (can_restore(*record_.before)) return {};
    return refuse("Cannot roll back a change of CPU architecture",
                  fmt::format("The previous nodes of {0} were {1}, and their agent is no longer in the bucket. Set "
                              "{0}_instance_type back in cluster.tfvars, and run \"terrace up -roll {0}\".",
                              role_, to_string(record_.before->architecture)));
  }

  Failure<Error> refusal(const RollStep& step) const {
    return refuse("The nodes of " + role_ + " cannot be rolled", step.why + ".");
  }

  std::string why_outdated(const Node& node) const {
    if (options_.back) return "-back";
    if (view_.without_disk.contains(node.id)) return "no data disk";
    if (view_.group.is_outdated(node))
      return fmt::format("launch template {} -> {}", node.template_version, view_.group.template_version);
    const bool is_older = node.launched_s < view_.config_changed_s && !view_.configured.contains(node.id);
    return is_older ? "older configuration" : "-all";
  }

  void report_plan(const std::vector<Node>& outdated, const NodeVolumes& volumes, const NodeVolumes& moved) {
    const Group& group = view_.group;
    std::vector<std::string> ids;
    std::vector<std::vector<std::string>> rows = {{"ID", "ADDRESS", "ZONE", "AGE", "WHY"}};
    const int64_t now = whole_seconds(cluster_.loop.clock().wall());
    for (const Node& node : outdated) {
      ids.push_back(node.id);
      rows.push_back({node.id, node.private_address, node.zone, age_text(node.launched_s, now), why_outdated(node)});
    }
    nlohmann::ordered_json event = {{"type", "plan"},
                                    {"group", group.name},
                                    {"nodes", group.nodes.size()},
                                    {"desired", group.desired},
                                    {"outdated", ids}};
    if (!volumes.empty()) event["volumes"] = volumes;
    if (!moved.empty()) event["moved_volumes"] = moved;
    if (!losses_.stuck.empty()) event["stuck_volumes"] = losses_.stuck;
    add_disk_plan(event, disks_.plan());
    if (outdated.empty())
      return reporter_.event(event, options_.dry_run ? fmt::format("All nodes of {} are up to date.", group.name) : "");
    reporter_.event(event, fmt::format("{} of {} nodes of {} {}:\n", outdated.size(), group.nodes.size(), group.name,
                                       options_.back ? "will be rolled back" : "are out of date"));
    reporter_.table(std::move(rows));
    if (!moved.empty()) reporter_.say(move_list(losses_));
    if (const std::string text = disk_plan_text(disks_.plan()); !text.empty()) reporter_.say(text);
    if (volumes.empty()) return;
    const char* after = wants_backups(cluster_.values)
                            ? "Their tasks then wait for a restore, or for \"terrace apps volumes create\"."
                            : "Their tasks then wait for \"terrace apps volumes create\". To move the volumes instead, "
                              "set backups in cluster.tfvars.";
    const char* again = outdated.size() > 1 ? " A task that goes to another old node loses its volume again." : "";
    reporter_.say(fmt::format("This roll deletes data. {}{}\n{}", after, again, loss_list({.volumes = volumes})));
  }

  Status<> get_approval(std::size_t count, const NodeVolumes& volumes) {
    const std::string& name = cluster_.values.name;
    TRY(require_consent(cluster_.values, {.volumes = volumes}, options_.consent, "roll"));
    if (options_.consent.auto_approve) return {};
    if (!volumes.empty())
      return reporter_.confirm(
          {"Roll", "Do you really want to replace these nodes, and delete their volumes?", "", name});
    if (options_.is_planned && disks_.plan().handed.empty() && disks_.plan().following.empty()) return {};
    const char* pace = "One at a time, each after the previous replacement is ready.";
    if (surge_of(view_) > 0) pace = "A new node is started first. An old one is terminated when the new one is ready.";
    if (!view_.without_data.empty()) pace = "Nodes without data are replaced at once, and the others one at a time.";
    return reporter_.confirm(
        {"Roll",
         fmt::format("Do you want to replace {} of {} nodes of {}?", count, view_.group.nodes.size(), view_.group.name),
         pace});
  }

  // Records the launch settings of the old nodes for a rollback. Must run before the first node is terminated.
  Status<> record_old_launch(const std::vector<Node>& outdated) {
    if (outdated.empty()) return {};
    const Launch before = launch_of(outdated.back(), configurations_);
    if (before == next_launch()) return {};
    // A failed roll does not return by itself to settings with which no node worked.
    if (can_restore(before) && !is_down(view_, outdated.back())) before_ = before;
    if (record_.before == before) return {};
    record_.before = before;
    return save_record();
  }

  // Restores the earlier launch template, and the earlier configuration if it still exists.
  Status<> restore_launch(const Launch& before) {
    const Launch now = next_launch();
    const std::string version = before.template_version;
    std::string kept;
    if (before.configuration != now.configuration) kept = TRY(effects_.use_configuration(before.configuration));
    if (version != now.template_version) TRY(effects_.use_template(view_.group, version));
    reporter_.event(
        {{"type", "back"}, {"template", version}, {"configuration_kept", kept}},
        fmt::format("rolling back to launch template {}{}", version,
                    kept.empty() ? " and the previous configuration" : "; the configuration stays: " + kept));
    record_.before.reset();
    TRY(save_record());
    return refresh();
  }

  // Restores the group's size if a roll has increased it.
  Status<> restore_size() {
    if (!record_.usual) return disks_.widen();
    if (view_.group.max != record_.usual->max || view_.group.desired != *view_.size)
      TRY(effects_.resize(view_.group, {*view_.size, record_.usual->max}, ""));
    TRY(disks_.widen());  // not before, or the group might launch a node, and then choose which one to terminate
    record_.usual = record_.grown = std::nullopt;
    return save_record();
  }

  // Records an increase before making it, so that the next roll knows the original size after an interruption.
  Status<> grow_or_shrink(int64_t desired) {
    const Group& group = view_.group;
    const int64_t more = desired - group.desired;
    if (more < 0) {
      const std::string spare = disks_.spare_node();
      return spare.empty() ? effects_.resize(group, {desired, group.max}, "") : terminate(spare, true);
    }
    if (!record_.usual) record_.usual = GroupSize{*view_.size, group.max};
    record_.grown = GroupSize{desired, std::max(group.max, desired)};
    const std::string subnet = disks_.narrow();
    TRY(save_record());
    TRY(effects_.resize(group, *record_.grown, subnet));
    reporter_.event({{"type", "add"}, {"nodes", more}}, "starting " + count_text(more, "new node"));
    return {};
  }

  Status<> terminate(const std::string& id, bool is_extra) {
    if (role_ != "etcd") TRY(disks_.prepare_termination(id, losses_));
    TRY(effects_.terminate(id, is_extra));
    if (losses_.volumes.contains(id)) losses_.restarted.merge(std::set(losses_.volumes.at(id)));
    view_.asked.push_back(id);
    if (is_extra) --view_.group.desired;
    return {};
  }

  Status<> replace(const RollStep& step) {
    for (const std::string& id : step.instances) {
      TRY(terminate(id, view_.group.desired > step.desired));
      ++replaced_;
      reporter_.event({{"type", "replace"}, {"instance", id}}, "replacing " + id);
    }
    return {};
  }

  Status<> hold_auto_repair() {
    if (announced_ && cluster_.now() - *announced_ < kRollNoticeInterval) return {};
    announced_ = cluster_.now();
    const RollNotice notice{whole_seconds(cluster_.aws_time() + 2 * kRollNoticeInterval)};
    return in_step("Pausing auto-repair for the roll", cluster_.loop.run(kRollNotice.write(*cluster_.bucket, notice)));
  }

  Status<> replace_nodes() {
    while (true) {
      const Status<> waited = wait_until(cluster_.loop, reporter_, wait_, [this] { return take_step(); });
      if (waited.ok()) return finish();
      if (waited.error().code != Error::kTimeout) return waited;
      TRY(disks_.lacks_tasks() ? hand_back() : roll_back_after_timeout());
    }
  }

  // Returns a wait in place of the step while volumes move, or have yet to leave its nodes.
  Result<RollStep> after_moves(RollStep step) {
    if (!moves_) return step;
    DataRequest where;
    for (const Node& node : outdated_nodes(view_)) where.avoided.insert(node.id);
    std::vector<std::string> copied = step.instances;
    std::erase_if(copied, [&](const std::string& id) { return disks_.follows(id); });
    std::string why = TRY(moves_->step(apps_, copied, std::move(where)));
    return why.empty() ? step : RollStep{Kind::kWait, {}, std::move(why), 0, moves_->awaits_job()};
  }

  Result<RollStep> next_step() {
    TRY(disks_.widen_when_due());
    if (std::optional<RollStep> wait = wait_for_stopping_task(view_)) return *wait;
    if (std::optional<RollStep> wait = TRY(disks_.follow_handover(losses_))) return *wait;
    if (record_.handover) return fail_after_hand_back();
    view_.has_handovers = disks_.has_handovers();
    return after_moves(TRY(disks_.before(next_roll_step(view_), losses_)));
  }

  Status<> hand_back() {
    const RollHandover& handover = record_.handover.value();
    reporter_.event(
        {{"type", "hand_back"}, {"instance", handover.to}, {"successor", handover.from}},
        fmt::format("{} within {}: handing the disk back to {}", reason_, timeout_text(wait_.timeout), handover.from));
    return disks_.hand_back();
  }

  // Ends the roll once the old node has its disk again.
  Result<RollStep> fail_after_hand_back() {
    const RollHandover back = record_.handover.value();
    view_.to_go.clear();
    const bool rolls_back = before_ && new_nodes(view_, true).empty();
    if (rolls_back) TRY(restore_launch(*before_));
    TRY(terminate(back.from, view_.group.desired > *view_.size));
    record_.handover.reset();
    TRY(save_record());
    TRY(restore_size());
    return fail_with(Error::kOther, "The tasks did not start on the new node",
                     fmt::format("{} has its data disk again, and {} was terminated. \"terrace events\" may have the "
                                 "cause.{}",
                                 back.to, back.from, rolls_back ? rollback_text() : ""));
  }

  std::string rollback_text() const {
    return fmt::format(
        " The image and configuration for new nodes were rolled back. The files still have the new ones, as "
        "\"terrace plan {}\" shows. Fix them, apply, and roll again.",
        role_);
  }

  Result<Poll> take_step() {
    if (std::exchange(has_stepped_, true)) TRY(refresh());
    TRY(lock_.renew());
    const RollStep step = TRY(next_step());
    if (step.kind == Kind::kDone) return Poll::kDone;
    if (step.kind == Kind::kRefuse) return refusal(step);
    TRY(hold_auto_repair());
    if (step.kind != Kind::kWait) {
      TRY(reporter_.check_interrupt());
      TRY(step.kind == Kind::kResize ? grow_or_shrink(step.desired) : replace(step));
      reason_.clear();
      return Poll::kProgress;
    }
    const bool is_new = std::exchange(reason_, step.why) != step.why;
    if (is_new) reporter_.event({{"type", "wait"}, {"why", reason_}}, "  waiting: " + reason_);
    report_failed_launches();
    wait_.timeout = options_.timeout.value_or(new_nodes(view_, true).empty() ? kFirstNodeTimeout : kProgressTimeout);
    if (step.awaits_run) wait_.timeout = Duration::max();  // a run and a stop have timeouts of their own
    return is_new ? Poll::kProgress : Poll::kWaiting;
  }

  // Reports each new reason why the group cannot launch the nodes that it lacks.
  void report_failed_launches() {
    launch_failure_.clear();
    const auto stays = [](const Node& node) { return !node.lifecycle.starts_with("Terminat"); };
    if (std::ranges::count_if(view_.group.nodes, stays) >= view_.group.desired) return;
    for (const ScalingActivity& each : effects_.failed_launches(view_.group)) {
      if (launch_failure_.empty()) launch_failure_ = each.message;
      if (reported_failures_.insert(each.message).second)
        reporter_.event({{"type", "launch_failed"}, {"reason", each.message}}, "  a launch failed: " + each.message);
    }
  }

  // Fails unless the roll continues as a rollback.
  Status<> roll_back_after_timeout() {
    const std::vector<std::string> waiting = new_nodes(view_, false);
    if (waiting.empty() && !launch_failure_.empty()) return fail_to_launch();
    const bool none_works = !waiting.empty() && new_nodes(view_, true).empty();
    if (!none_works || !failed_.empty() || (!before_ && !record_.grown) || !may_discard(waiting))
      return fail_to_start();
    reporter_.event(
        {{"type", "failed"}, {"instances", waiting}},
        fmt::format("{} did not become ready within {}", fmt::join(waiting, ", "), timeout_text(wait_.timeout)));
    if (before_) TRY(restore_launch(*before_));
    view_.to_go.clear();
    failed_ = waiting;
    for (const std::string& id : waiting) TRY(terminate(id, view_.group.desired > *view_.size));
    return {};
  }

  // Returns whether these new nodes are known to have failed, and to have no data that the cluster needs.
  bool may_discard(const std::vector<std::string>& ids) {
    if (!view_.unknown.empty() || !keeps_quorum_without(view_, ids)) return false;
    if (view_.voters) return true;
    if (std::ranges::any_of(ids, [&](const std::string& id) { return disks_.is_involved(id); })) return false;
    std::vector<Node> nodes = view_.group.nodes;
    std::erase_if(nodes, [&](const Node& node) { return std::ranges::count(ids, node.id) == 0; });
    const auto is_unreported = [&](const Node& node) { return view_.stages.at(node.id) == NodeStage::kUnreported; };
    if (std::ranges::any_of(nodes, is_unreported)) return false;
    const Result<NodeVolumes> volumes = effects_.volumes_on(nodes);
    if (!volumes.ok()) reporter_.warn(volumes.error().message, volumes.error().detail);
    return volumes.ok() && volumes->empty();
  }

  Failure<Error> fail_to_start() const {
    const bool can_go_back = record_.before && can_restore(*record_.before);
    return fail_with(
        Error::kTimeout, "The nodes did not become ready",
        fmt::format("{}, and nothing has changed for {}. No more nodes are replaced. Check them with \"terrace nodes "
                    "{}\", and run the same command again when they are ready.{}",
                    reason_, timeout_text(wait_.timeout), role_,
                    can_go_back ? fmt::format(" To restore the previous image and configuration, run \"terrace roll "
                                              "-back {}\".",
                                              role_)
                                : ""));
  }

  // Fails because no new node was launched. Restores the size of a grown group, which terminates no node.
  Status<> fail_to_launch() {
    const bool was_grown = record_.usual && std::ssize(view_.group.nodes) <= *view_.size;
    if (was_grown) TRY(restore_size());
    const std::string advice = aws::launch_advice(launch_failure_);
    std::string next = "The group keeps trying. Run the same command again when it has its nodes.";
    if (was_grown && view_.voters) {
      next =
          "The group has its usual size again. The only member needs a second node to copy its data to. Run the same "
          "command again when the account has room for one.";
    } else if (was_grown) {
      next = fmt::format(
          "The group has its usual size again. If the account has no room for an extra node, terminate each old node "
          "first: terrace roll -max-surge=0 {}{}",
          options_.all ? "-all " : "", role_);
    }
    return fail_with(
        Error::kTimeout,
        fmt::format("{} could not launch a new node within {}", view_.group.name, timeout_text(wait_.timeout)),
        fmt::format("{}\n\n{}{}", launch_failure_, advice.empty() ? "" : advice + "\n\n", next));
  }

  Status<> finish() {
    if (std::exchange(record_.handover, std::nullopt)) TRY(save_record());
    TRY(restore_size());
    if (!failed_.empty())
      return fail_with(Error::kOther, "The first new node did not become ready",
                       fmt::format("{} was terminated, and the old nodes keep running.{}", fmt::join(failed_, ", "),
                                   before_ ? rollback_text() : ""));
    nlohmann::ordered_json event = {{"type", "done"}, {"replaced", replaced_}};
    std::string text = replaced_ == 0
                           ? fmt::format("All nodes of {} are up to date", view_.group.name)
                           : fmt::format("Done: {} of {} replaced", count_text(replaced_, "node"), view_.group.name);
    if (view_.expects_reports) {
      text += replaced_ == 0 ? " and ready." : ", all are ready.";
    } else {
      event["verified"] = false;
      text += ". Their health is unknown: no node has reported, and the instances of an emulator usually don't boot.";
    }
    reporter_.event(event, text);
    return {};
  }

  const Cluster& cluster_;
  Reporter& reporter_;
  RollEffects& effects_;
  const RollOptions& options_;
  std::string role_;
  ClusterLock lock_;
  RollObserver observer_;
  RollView view_;
  std::vector<Configuration> configurations_;
  std::optional<AppsReport> apps_;
  DiskBook book_;
  Losses losses_;  // that the operator has approved
  std::optional<VolumeMoves> moves_;
  RollRecord record_;
  std::optional<Launch> before_;  // of the old nodes, if it differs from the new
  WaitOptions wait_{.max_interval = kMaxRollPollInterval};
  bool has_stepped_ = false;
  std::string reason_;  // of the present wait
  int64_t replaced_ = 0;
  std::optional<Duration> announced_;  // when auto-repair was last told of this roll
  std::string launch_failure_;         // the newest, while the group lacks nodes
  std::set<std::string> reported_failures_;
  std::vector<std::string> failed_;  // the new nodes that caused a rollback
  RollDisks disks_;
};

}  // namespace

Status<> roll(const Cluster& cluster, Reporter& reporter, RollEffects& effects, const RollOptions& options) {
  return Roll(cluster, reporter, effects, options).run();
}

}  // namespace terrace::cluster
