// terrace roll: a rolling replacement of a role's nodes through their Auto Scaling group. A node is terminated when its
// successor is ready, or within the limit of -max-unavailable. If the first new node fails, the role is rolled back.
#include <algorithm>
#include <limits>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "aws/provider/advice.h"
#include "base/age.h"
#include "base/json_fields.h"
#include "cli/commands/cluster/roll_architecture.h"
#include "cli/commands/cluster/roll_observer.h"
#include "cli/commands/commands.h"
#include "cli/run/cluster_access.h"
#include "cli/run/node_volumes.h"
#include "cli/run/nodes.h"
#include "cli/run/roll_lock.h"
#include "cli/run/signals.h"
#include "cli/views/table.h"
#include "cluster/activities.h"
#include "cluster/etcd/etcd_versions.h"
#include "cluster/nodes/launches.h"
#include "cluster/nodes/roll.h"

namespace terrace::cli {

namespace {

using Json = nlohmann::ordered_json;
using Kind = cluster::RollStep::Kind;

constexpr Duration kMinPollInterval = std::chrono::seconds(1);
constexpr Duration kMaxPollInterval = std::chrono::seconds(10);
constexpr Duration kProgressTimeout = std::chrono::minutes(30);
constexpr Duration kFirstNodeTimeout = std::chrono::minutes(10);  // until the first new node is ready

struct RollOptions {
  bool json = false;
  bool dry_run = false;
  bool approved = false;
  bool is_planned = false;  // approved with a plan, which did not name volumes
  bool allow_data_loss = false;
  bool all = false;
  bool back = false;
  std::optional<int64_t> max_unavailable;
  std::optional<int64_t> max_surge;
  std::optional<Duration> timeout;
};

std::string time_text(Duration duration) {
  const int64_t seconds = whole_seconds(duration);
  if (seconds < 120) return fmt::format("{} second{}", seconds, seconds == 1 ? "" : "s");
  return fmt::format("{} minutes", seconds / 60);
}

class Roll {
 public:
  Roll(Context& context, std::string role, RollOptions options)
      : context_(context),
        access_(context),
        role_(std::move(role)),
        options_(options),
        observer_(context, access_, role_),
        lock_(context, access_, role_) {}

  int run() {
    if (options_.max_unavailable && *options_.max_unavailable < 1)
      return context_.fail("Invalid value for -max-unavailable", "-max-unavailable must be 1 or more.");
    if (options_.max_surge && *options_.max_surge < 0)
      return context_.fail("Invalid value for -max-surge", "-max-surge must be 0 or more.");
    // -max-unavailable alone turns the surge off.
    view_.max_surge = options_.max_surge.value_or(options_.max_unavailable ? 0 : 1);
    view_.max_unavailable = options_.max_unavailable.value_or(view_.max_surge > 0 ? 0 : 1);
    if (!access_.connect()) return 1;
    if (!options_.dry_run && (!access_.may_change() || !take_lock())) return 1;
    const int code = roll();
    lock_.release();
    return code;
  }

 private:
  int roll() {
    if (!refresh() || !succeeded(observer_.read_record(record_))) return 1;
    read_size();
    // Select nodes by ID, not by launch time: clocks differ, and a node may have launched in this second.
    for (const cluster::Node& node : view_.group.nodes) {
      if (options_.all || options_.back) view_.to_go.push_back(node.id);
    }
    if (options_.back && (!record_.before || *record_.before == observer_.launch(view_))) return nothing_to_roll_back();
    if (options_.back && !can_restore(*record_.before)) return refuse_other_architecture();
    const std::vector<cluster::Node> outdated = cluster::outdated_nodes(view_);
    const cluster::RollStep step = cluster::next_roll_step(view_);
    if (step.kind == Kind::kRefuse) return reject(step);
    if (!check_architecture_change(context_, access_, view_.group)) return 1;
    const std::optional<node::NodeVolumes> volumes =
        role_ == "etcd" ? node::NodeVolumes() : volumes_on(context_, access_, outdated);
    if (!volumes) return 1;
    print_plan(outdated, *volumes);
    if (options_.dry_run) return 0;
    if (outdated.empty() && step.kind == Kind::kDone) return done();
    if (!volumes->empty() && options_.approved && !options_.allow_data_loss && access_.values().flag("protect_data"))
      return context_.fail("This roll deletes data, which needs -allow-data-loss",
                           fmt::format("{}\nThe cluster {} has protect_data = true. No node was replaced.\n\nBack the "
                                       "data up, and run the command again with -allow-data-loss.",
                                       volume_lines(*volumes), access_.values().name));
    if (!outdated.empty() && !options_.approved && !is_approved(outdated.size(), !volumes->empty())) {
      context_.print("Roll cancelled. Nothing was changed.\n");
      return 1;
    }
    // The question may have been open for long.
    if (!lock_.renew() || (!options_.approved && !refresh())) return 1;
    if (options_.back ? !restore_launch(*record_.before) : !record_old_launch(outdated)) return 1;
    return replace_nodes(cluster::next_roll_step(view_));
  }

  // Prints the diagnostics, and returns false if there is an error among them.
  bool succeeded(const Diagnostics& diagnostics) const {
    context_.show(diagnostics);
    return !diagnostics.has_errors();
  }

  // Updates view_. Prints the error and returns false if AWS cannot be read or the role has no group.
  bool refresh() {
    if (!succeeded(observer_.refresh(view_))) return false;
    if (view_.group.name.empty()) no_nodes(context_, access_, role_);
    return !view_.group.name.empty();
  }

  bool save_record() { return succeeded(observer_.write_record(record_)); }

  bool take_lock() {
    if (!lock_.lock_directory()) return false;
    // A role without a group may have no bucket for the lock.
    const std::optional<std::vector<cluster::Group>> groups = groups_of(context_, access_, role_);
    if (groups && groups->empty()) no_nodes(context_, access_, role_);
    return groups && !groups->empty() && lock_.acquire();
  }

  // Determines the group's size after the roll. An interrupted roll may have left it larger than that.
  void read_size() {
    const cluster::Group& group = view_.group;
    const bool is_grown = record_.usual && record_.grown && group.max == record_.grown->max &&
                          group.desired >= record_.usual->desired && group.desired <= record_.grown->desired;
    if (!is_grown) record_.usual = record_.grown = std::nullopt;
    view_.size = is_grown ? record_.usual->desired : group.desired;
  }

  bool is_approved(std::size_t count, bool deletes_volumes) {
    const std::string& cluster = access_.values().name;
    if (deletes_volumes)
      return approve(context_, "Do you really want to replace these nodes, and delete their volumes?",
                     fmt::format("  Enter the cluster's name, {}, to confirm.", cluster), cluster);
    if (options_.is_planned) return true;
    return approve(
        context_,
        fmt::format("Do you want to replace {} of {} nodes of {}?", count, view_.group.nodes.size(), view_.group.name),
        fmt::format("  {} Only 'yes' will be accepted to approve.", pace_text()));
  }

  const char* pace_text() const {
    if (!view_.without_data.empty()) return "Nodes without data are replaced at once, and the others one at a time.";
    return cluster::surge_of(view_) > 0
               ? "A new node is started first. An old one is terminated when the new one is ready."
               : "One at a time, each after the previous replacement is ready.";
  }

  int reject(const cluster::RollStep& step) {
    return context_.fail("The nodes of " + role_ + " cannot be rolled", step.why + ".");
  }

  int nothing_to_roll_back() {
    return context_.fail("There is nothing to roll back to",
                         fmt::format("The last roll of {} replaced no nodes, or was already rolled back. To choose an "
                                     "image, set os_version or image_id in cluster.tfvars.",
                                     role_));
  }

  // The bucket has only the agent of the group's present architecture.
  bool can_restore(const cluster::Launch& launch) const { return launch.architecture == view_.group.architecture(); }

  int refuse_other_architecture() {
    return context_.fail("Cannot roll back a change of CPU architecture",
                         fmt::format("The previous nodes of {0} were {1}, and their agent is no longer in the bucket. "
                                     "Set {0}_instance_type back in cluster.tfvars, and run \"terrace up -roll {0}\".",
                                     role_, node::to_string(record_.before->architecture)));
  }

  void print_event(const Json& event, const std::string& text) {
    context_.print(options_.json ? json_text(event) + "\n" : text + "\n");
  }

  void print_plan(const std::vector<cluster::Node>& outdated, const node::NodeVolumes& volumes) {
    Json ids = Json::array();
    for (const cluster::Node& node : outdated) ids.push_back(node.id);
    Json event = {{"type", "plan"},
                  {"group", view_.group.name},
                  {"nodes", view_.group.nodes.size()},
                  {"desired", view_.group.desired},
                  {"outdated", ids}};
    if (!volumes.empty()) event["volumes"] = volumes;
    if (options_.json || outdated.empty()) {
      if (options_.json || options_.dry_run)
        print_event(event, fmt::format("All nodes of {} are up to date.", view_.group.name));
      return;
    }
    std::vector<std::vector<std::string>> rows = {{"ID", "ADDRESS", "ZONE", "AGE", "WHY"}};
    const int64_t now = whole_seconds(context_.clock.wall());
    for (const cluster::Node& node : outdated)
      rows.push_back({node.id, node.private_address, node.zone, age_text(node.launched_s, now),
                      options_.back ? "-back"
                      : node.template_version != view_.group.template_version
                          ? fmt::format("launch template {} -> {}", node.template_version, view_.group.template_version)
                      : node.launched_s < view_.config_changed_s && !view_.configured.contains(node.id)
                          ? "older configuration"
                          : "-all"});
    context_.print(fmt::format("{} of {} nodes of {} {}:\n\n{}\n", outdated.size(), view_.group.nodes.size(),
                               view_.group.name, options_.back ? "will be rolled back" : "are out of date",
                               table_text(rows, context_.terminal.color())));
    if (!volumes.empty())
      context_.print("These volumes are deleted with their nodes, and their tasks start with empty ones:\n" +
                     volume_lines(volumes) + "\n");
  }

  // Records the launch settings of the old nodes for a rollback. Must run before the first node is terminated.
  bool record_old_launch(const std::vector<cluster::Node>& outdated) {
    if (outdated.empty()) return true;
    const cluster::Launch before = cluster::launch_of(outdated.back(), observer_.configurations());
    if (before == observer_.launch(view_)) return true;
    // A failed roll does not return by itself to settings with which no node worked.
    if (can_restore(before) && !cluster::is_down(view_, outdated.back())) before_ = before;
    if (record_.before == before) return true;
    record_.before = before;
    return save_record();
  }

  // Sets `kept` if this version of the configuration is from before an upgrade of etcd. Returns false after an error.
  bool check_etcd_version(const std::string& version_id, std::string& kept) {
    if (role_ != "etcd" || version_id.empty()) return true;
    std::vector<std::string> images;
    for (const nlohmann::json& which : {nlohmann::json::object(), nlohmann::json{{"VersionId", version_id}}}) {
      const auto object =
          context_.loop.run(aws::read_object(access_.aws(), observer_.bucket(), cluster::kEtcdConfiguration, which));
      if (!object) return access_.refuse("Reading the configuration of etcd", object.error());
      images.push_back(cluster::etcd_image_in(object->has_value() ? (*object)->body : ""));
    }
    if (cluster::changes_minor_version(images[0], images[1]))
      kept = fmt::format("the previous configuration has {}, and etcd cannot be downgraded", images[1]);
    return true;
  }

  // Restores the earlier launch template, and the earlier configuration if it still exists.
  bool restore_launch(const cluster::Launch& before) {
    const cluster::Launch now = observer_.launch(view_);
    std::string version = before.template_version;
    if (version != now.template_version) {
      std::string group = view_.group.name;
      const Status<aws::ApiError> done = context_.loop.run(cluster::use_template(access_.aws(), group, version));
      if (!done.ok()) return access_.refuse("Changing the group " + group, done.error());
    }
    std::string kept;
    std::string configuration = before.configuration;
    if (configuration != now.configuration && !check_etcd_version(configuration, kept)) return false;
    if (configuration != now.configuration && kept.empty()) {
      std::string bucket = observer_.bucket();
      std::string role = role_;
      const Result<std::string, aws::ApiError> done =
          context_.loop.run(cluster::use_configuration(access_.aws(), bucket, role, configuration));
      if (!done) return access_.refuse("Changing the configuration of " + role_, done.error());
      kept = *done;
    }
    print_event({{"type", "back"}, {"template", version}, {"configuration_kept", kept}},
                fmt::format("rolling back to launch template {}{}", version,
                            kept.empty() ? " and the previous configuration" : "; the configuration stays: " + kept));
    record_.before.reset();
    return save_record() && refresh();
  }

  // Restores the group's size if this roll increased it.
  bool restore_size() {
    if (!record_.usual) return true;
    if (view_.group.max != record_.usual->max && !resize({*view_.size, record_.usual->max})) return false;
    record_.usual = record_.grown = std::nullopt;
    return save_record();
  }

  bool resize(cluster::GroupSize size) {
    std::string group = view_.group.name;
    const Status<aws::ApiError> done = context_.loop.run(cluster::resize_group(access_.aws(), group, size));
    return done.ok() || access_.refuse("Changing the size of " + group, done.error());
  }

  // Records an increase before making it, so that the next roll knows the original size after an interruption.
  bool grow_or_shrink(int64_t desired) {
    const cluster::Group& group = view_.group;
    const int64_t more = desired - group.desired;
    if (more < 0) return resize({desired, group.max});
    if (!record_.usual) record_.usual = cluster::GroupSize{*view_.size, group.max};
    record_.grown = cluster::GroupSize{desired, std::max(group.max, desired)};
    if (!save_record() || !resize(*record_.grown)) return false;
    print_event({{"type", "add"}, {"nodes", more}}, fmt::format("starting {} new node{}", more, more == 1 ? "" : "s"));
    return true;
  }

  int done() {
    if (!restore_size()) return 1;
    if (!failed_.empty())
      return context_.fail(
          "The first new node did not become ready",
          fmt::format(
              "{} was terminated, and the old nodes keep running.{}", fmt::join(failed_, ", "),
              before_ ? fmt::format(" The image and configuration for new nodes were rolled back. The files still have "
                                    "the new ones, as \"terrace plan {}\" shows. Fix them, apply, and roll again.",
                                    role_)
                      : ""));
    if (!view_.expects_reports) {
      print_event({{"type", "done"}, {"replaced", replaced_}, {"verified", false}},
                  fmt::format("{} Their health is unknown: no node has reported, and the instances of an emulator "
                              "usually don't boot.",
                              replaced_ == 0 ? fmt::format("All nodes of {} are up to date.", view_.group.name)
                                             : fmt::format("Done: {} node{} of {} replaced.", replaced_,
                                                           replaced_ == 1 ? "" : "s", view_.group.name)));
      return 0;
    }
    print_event({{"type", "done"}, {"replaced", replaced_}},
                replaced_ == 0 ? fmt::format("All nodes of {} are up to date and ready.", view_.group.name)
                               : fmt::format("Done: {} node{} of {} replaced, all are ready.", replaced_,
                                             replaced_ == 1 ? "" : "s", view_.group.name));
    return 0;
  }

  // Prints each new reason why the group cannot launch the nodes that it lacks.
  void show_failed_launches() {
    launch_failure_.clear();
    const auto staying =
        std::count_if(view_.group.nodes.begin(), view_.group.nodes.end(),
                      [](const cluster::Node& node) { return !node.lifecycle.starts_with("Terminat"); });
    if (staying >= view_.group.desired) return;
    const Result<std::vector<cluster::ScalingActivity>, aws::ApiError> activities =
        context_.loop.run(cluster::read_activities(access_.aws(), view_.group.name));
    if (!activities) return;  // the activities only explain the wait
    for (const cluster::ScalingActivity& each : cluster::failed_launches(*activities)) {
      if (launch_failure_.empty()) launch_failure_ = each.message;
      if (shown_failures_.insert(each.message).second)
        print_event({{"type", "launch_failed"}, {"reason", each.message}},
                    "  a launch failed: " + visible(each.message));
    }
  }

  // Fails because no new node was launched. Restores the size of a grown group, which terminates no node.
  int fail_to_launch(Duration waited) {
    const bool was_grown = record_.usual && std::ssize(view_.group.nodes) <= *view_.size;
    if (was_grown) {
      if (!resize({*view_.size, record_.usual->max})) return 1;
      record_.usual = record_.grown = std::nullopt;
      if (!save_record()) return 1;
    }
    const std::string advice = aws::launch_advice(launch_failure_);
    std::string next = "The group keeps trying. Run the same command again when it has its nodes.";
    if (was_grown && view_.voters)
      next =
          "The group has its usual size again. The only member needs a second node to copy its data to. Run the same "
          "command again when the account has room for one.";
    else if (was_grown)
      next = fmt::format(
          "The group has its usual size again. If the account has no room for an extra node, terminate each old node "
          "first: terrace roll -max-surge=0 {}{}",
          options_.all ? "-all " : "", role_);
    return context_.fail(fmt::format("{} could not launch a new node within {}", view_.group.name, time_text(waited)),
                         fmt::format("{}\n\n{}{}", launch_failure_, advice.empty() ? "" : advice + "\n\n", next));
  }

  // Returns whether these new nodes are known to have failed, and to have no data that the cluster needs.
  bool may_discard(const std::vector<std::string>& ids) {
    if (!view_.unknown.empty() || !cluster::keeps_quorum_without(view_, ids)) return false;
    if (view_.voters) return true;
    std::vector<cluster::Node> nodes = view_.group.nodes;
    std::erase_if(nodes, [&](const cluster::Node& node) { return std::ranges::count(ids, node.id) == 0; });
    const auto is_unreported = [&](const cluster::Node& node) {
      return view_.stages.at(node.id) == cluster::NodeStage::kUnreported;
    };
    if (std::ranges::any_of(nodes, is_unreported)) return false;
    const std::optional<node::NodeVolumes> volumes = volumes_on(context_, access_, nodes);
    return volumes && volumes->empty();
  }

  // Handles a timeout. Returns nullopt if the roll continues as a rollback, otherwise the exit code.
  std::optional<int> handle_timeout(const std::string& why, Duration waited) {
    const std::vector<std::string> waiting = cluster::new_nodes(view_, false);
    if (waiting.empty() && !launch_failure_.empty()) return fail_to_launch(waited);
    const bool none_works = !waiting.empty() && cluster::new_nodes(view_, true).empty();
    if (!none_works || !failed_.empty() || (!before_ && !record_.grown) || !may_discard(waiting))
      return context_.fail(
          "The nodes did not become ready",
          fmt::format(
              "{}, and nothing has changed for {}. No more nodes are replaced. Check them with \"terrace nodes {}\", "
              "and run the same command again when they are ready.{}",
              why, time_text(waited), role_,
              record_.before && can_restore(*record_.before)
                  ? fmt::format(" To restore the previous image and configuration, run \"terrace roll -back {}\".",
                                role_)
                  : ""));
    print_event({{"type", "failed"}, {"instances", waiting}},
                fmt::format("{} did not become ready within {}", fmt::join(waiting, ", "), time_text(waited)));
    if (before_ && !restore_launch(*before_)) return 1;
    view_.to_go.clear();
    failed_ = waiting;
    for (const std::string& id : waiting) {
      const bool is_extra = view_.group.desired > *view_.size;
      if (!terminate(id, is_extra)) return 1;
      if (is_extra) --view_.group.desired;
    }
    return std::nullopt;
  }

  bool hold_auto_repair() {
    const Duration now = context_.clock.monotonic();
    if (announced_ && now - *announced_ < cluster::kRollNoticeInterval) return true;
    announced_ = now;
    const Status<aws::ApiError> done = context_.loop.run(cluster::announce_roll(access_.aws(), observer_.bucket()));
    return done.ok() || access_.refuse("Pausing auto-repair for the roll", done.error());
  }

  int replace_nodes(cluster::RollStep step) {
    Signals signals(context_);
    signals.is_changing = true;
    Duration progress = context_.clock.monotonic();
    Duration interval = kMinPollInterval;
    std::string last_reason;
    while (true) {
      if (!lock_.renew()) return 1;
      if (step.kind == Kind::kDone) return done();
      if (step.kind == Kind::kRefuse) return reject(step);
      if (!hold_auto_repair()) return 1;
      if (step.kind == Kind::kWait) {
        const std::string& why = step.why;
        if (why != last_reason) {
          print_event({{"type", "wait"}, {"why", why}}, "  waiting: " + why);
          last_reason = why;
          progress = context_.clock.monotonic();
          interval = kMinPollInterval;
        }
        if (step.awaits_run) progress = context_.clock.monotonic();
        show_failed_launches();
        const bool is_first = cluster::new_nodes(view_, true).empty();
        const Duration timeout = options_.timeout.value_or(is_first ? kFirstNodeTimeout : kProgressTimeout);
        if (context_.clock.monotonic() - progress > timeout) {
          if (const std::optional<int> code = handle_timeout(why, timeout)) return *code;
          progress = context_.clock.monotonic();
        }
      } else {
        if (step.kind == Kind::kResize ? !grow_or_shrink(step.desired) : !replace(step)) return 1;
        progress = context_.clock.monotonic();
        interval = kMinPollInterval;
        last_reason.clear();
      }
      context_.sleep(interval);
      interval = std::min(interval + interval / 2, kMaxPollInterval);
      if (signals.interrupt.requested) {
        context_.print("Interrupted. To continue, run the same command again.\n");
        return 1;
      }
      if (!refresh()) return 1;
      step = cluster::next_roll_step(view_);
    }
  }

  bool replace(const cluster::RollStep& step) {
    int64_t desired = view_.group.desired;
    for (const std::string& id : step.instances) {
      const bool is_extra = desired > step.desired;
      if (!terminate(id, is_extra)) return false;
      if (is_extra) --desired;
      ++replaced_;
      print_event({{"type", "replace"}, {"instance", id}}, "replacing " + id);
    }
    return true;
  }

  // Terminates an instance. The group launches no replacement for an extra one.
  bool terminate(const std::string& id, bool is_extra) {
    nlohmann::json params = {{"InstanceId", id}, {"ShouldDecrementDesiredCapacity", is_extra}};
    const aws::ApiResult ended = context_.loop.run(
        access_.aws().client().call("autoscaling", "TerminateInstanceInAutoScalingGroup", std::move(params)));
    if (!ended) return access_.refuse("Replacing " + id, ended.error());
    view_.asked.push_back(id);
    return true;
  }

  Context& context_;
  ClusterAccess access_;
  std::string role_;
  RollOptions options_;
  RollObserver observer_;
  RollLock lock_;
  cluster::RollView view_;
  cluster::RollRecord record_;
  std::optional<cluster::Launch> before_;  // of the old nodes, if it differs from the new
  std::size_t replaced_ = 0;
  std::optional<Duration> announced_;  // when auto-repair was last told of this roll
  std::string launch_failure_;         // the newest, while the group lacks nodes
  std::set<std::string> shown_failures_;
  std::vector<std::string> failed_;  // the new nodes that caused a rollback
};

}  // namespace

int roll_after_apply(Context& context, const std::string& role, bool auto_approve, bool allow_data_loss) {
  RollOptions options;
  options.is_planned = true;
  options.approved = auto_approve;
  options.allow_data_loss = allow_data_loss;
  return Roll(context, role, options).run();
}

int roll_command(Context& context, const Arguments& arguments) {
  RollOptions options;
  constexpr int kNotGiven = std::numeric_limits<int>::min();
  int max_unavailable = kNotGiven, max_surge = kNotGiven;
  Duration timeout{-1};
  Flags flags("roll [options] ROLE",
              "Replaces the nodes of a role that have an old launch template or configuration. A new node is started "
              "first, and an old one is terminated when the new one is ready. Nodes that don't work are replaced "
              "first. etcd's members are replaced one at a time, never below the quorum. If the first new node does "
              "not become ready, the role is rolled back to the previous image and configuration. After an "
              "interruption, run the same command again to continue.");
  flags.boolean("json", &options.json, "Print each step as a line of JSON.");
  flags.boolean("dry-run", &options.dry_run, "Show which nodes would be replaced, and do nothing.");
  flags.boolean("all", &options.all,
                "Also replace nodes that are up to date. After an interruption, this starts over.");
  flags.boolean("back", &options.back,
                "Roll all nodes back to the image and configuration from before the last roll. The files are not "
                "changed, so the next apply restores the new ones.");
  flags.boolean("auto-approve", &options.approved, "Don't ask for confirmation.");
  flags.boolean("allow-data-loss", &options.allow_data_loss,
                "In a cluster with protect_data, let -auto-approve replace nodes with volumes of applications.");
  flags.integer("max-surge", &max_surge, "N",
                "The number of extra nodes allowed. Defaults to 1, or to 0 with -max-unavailable. For etcd, always 1 "
                "with a single member and otherwise 0.");
  flags.integer("max-unavailable", &max_unavailable, "N",
                "The number of nodes that may be missing at a time. Defaults to 0, or to 1 with -max-surge=0. Has no "
                "effect for etcd.");
  flags.duration("timeout", &timeout, "DURATION",
                 "How long to wait while nothing changes. Defaults to 10m for the first new node, then to 30m.");
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (rest.size() != 1) return context.fail("Role missing", "Give one role, for example: terrace roll worker.");
  if (max_unavailable != kNotGiven) options.max_unavailable = max_unavailable;
  if (max_surge != kNotGiven) options.max_surge = max_surge;
  if (timeout >= Duration(0)) options.timeout = timeout;
  return Roll(context, rest[0], options).run();
}

}  // namespace terrace::cli
