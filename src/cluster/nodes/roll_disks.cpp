#include "cluster/nodes/roll_disks.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "cluster/edits/node_volumes.h"
#include "cluster/kept_disks.h"

namespace terrace::cluster {

namespace {

constexpr int64_t kClockDoubtSeconds = 2;  // AWS tells its time in whole seconds

RollStep disk_wait(std::string why, bool has_own_timeout = false) {
  return {RollStep::Kind::kWait, {}, std::move(why), 0, has_own_timeout};
}

// The subnet of an old node may be one that the group no longer uses.
bool has_other_subnets(const std::string& subnets, const std::string& one) {
  return subnets != one && ("," + subnets + ",").find("," + one + ",") != std::string::npos;
}

const DataJobReport* active_job_on(const AppsReport* report, const std::string& id) {
  if (report == nullptr || !report->data) return nullptr;
  const auto found = std::ranges::find_if(report->data->jobs, [&](const DataJobReport& job) {
    return job.state == DataJobState::kActive && job.instances.contains(id);
  });
  return found == report->data->jobs.end() ? nullptr : &*found;
}

}  // namespace

const Node& RollDisks::node_of(const std::string& id) const {
  return *std::ranges::find(parts_.view.group.nodes, id, &Node::id);
}

const AppsReport* RollDisks::recent_report() const {
  return parts_.apps && is_recent_report(parts_.apps->time, parts_.cluster.aws_time()) ? &*parts_.apps : nullptr;
}

void RollDisks::resume(bool rolls_back) {
  if (!parts_.record.handover) return;
  is_resumed_ = true;
  skips_tasks_ = rolls_back;
  parts_.view.to_go.push_back(parts_.record.handover->from);
}

Status<> RollDisks::make_plan(NodeVolumes& lost, NodeVolumes& moved) {
  for (const NodeVolumes* volumes : {&lost, &moved}) {
    for (const auto& [id, names] : *volumes) had_volumes_.insert(id);
  }
  plan_ = plan_disks(parts_.view, parts_.book, parts_.apps, now(), lost, moved);
  const Group& group = parts_.view.group;
  const auto narrows = [&](const auto& each) {
    return has_other_subnets(group.subnets, node_of(each.first).subnet_id);
  };
  if (std::ranges::count(group.suspended, "AZRebalance") > 0 || std::ranges::none_of(plan_.handed, narrows)) return {};
  return refuse("The nodes of " + group.role + " cannot be rolled",
                fmt::format("The new node must start in the zone of a data disk. AWS would then terminate nodes in "
                            "other zones, because the process AZRebalance of {} is not suspended. To suspend it, run "
                            "\"terrace up {}\".",
                            group.name, group.role));
}

bool RollDisks::hands_over(const std::string& id) const {
  return plan_.handed.contains(id) && parts_.book.disk_of(Place(id)) != nullptr && !follows(id);
}

bool RollDisks::has_handovers() const {
  return std::ranges::any_of(outdated_nodes(parts_.view), [&](const Node& node) { return hands_over(node.id); });
}

bool RollDisks::follows(const std::string& id) const {
  if (plan_.handed.contains(id)) return is_down(parts_.view, node_of(id));
  // The swarm leader may give a disk to an old node that had no volumes.
  const bool has_got_one =
      !plan_.following.empty() && !had_volumes_.contains(id) && parts_.book.disk_of(Place(id)) != nullptr;
  return plan_.following.contains(id) || has_got_one;
}

bool RollDisks::is_involved(const std::string& id) const {
  const std::optional<RollHandover>& handover = parts_.record.handover;
  return (handover && (handover->from == id || handover->to == id)) || parts_.book.is_in_handover(id) ||
         parts_.book.disk_of(Place(id)) != nullptr;
}

std::string RollDisks::spare_node() const {
  const std::vector<std::string> ready = new_nodes(parts_.view, true);
  const auto involved = [&](const std::string& id) { return is_involved(id); };
  const auto spare = std::find_if_not(ready.rbegin(), ready.rend(), involved);
  return spare == ready.rend() || std::ranges::none_of(ready, involved) ? "" : *spare;
}

std::string RollDisks::narrow() {
  const std::vector<Node> outdated = outdated_nodes(parts_.view);
  if (outdated.empty() || !hands_over(outdated.front().id)) return {};
  std::optional<NarrowedSubnets>& subnets = parts_.record.subnets;
  const std::string usual = subnets ? subnets->usual : parts_.view.group.subnets;
  if (!has_other_subnets(usual, outdated.front().subnet_id)) return {};
  subnets = NarrowedSubnets{usual, outdated.front().subnet_id};
  narrowed_ = now();
  return subnets->only;
}

Status<> RollDisks::widen_when_due() {
  if (!parts_.record.subnets) return {};
  const RollView& view = parts_.view;
  // The group may not show this run's change yet.
  const int64_t wanted = narrowed_ && parts_.record.grown ? parts_.record.grown->desired : view.group.desired;
  if (std::ranges::count_if(view.group.nodes, [&](const Node& node) { return is_staying(view, node.id); }) >= wanted)
    return widen();
  // A node in another zone is of no use to volumes that can't be copied.
  const std::vector<Node> outdated = outdated_nodes(view);
  if (!outdated.empty() && hands_over(outdated.front().id) && !plan_.copyable.contains(outdated.front().id)) return {};
  for (const ScalingActivity& failure : parts_.effects.failed_launches(view.group)) {
    if (failure.started_s < narrowed_.value_or(0) - kClockDoubtSeconds) continue;
    parts_.reporter.event({{"type", "any_zone"}, {"reason", failure.message}},
                          "trying all zones, because a launch in the disk's zone failed: " + failure.message);
    return widen();
  }
  return {};
}

Status<> RollDisks::widen() {
  if (!parts_.record.subnets) return {};
  const NarrowedSubnets subnets = *parts_.record.subnets;
  // An apply may have set others since an interruption.
  if (narrowed_ || parts_.view.group.subnets == subnets.only) {
    TRY(parts_.effects.use_subnets(parts_.view.group, subnets.usual));
    parts_.view.group.subnets = subnets.usual;
  }
  parts_.record.subnets.reset();
  narrowed_.reset();
  return parts_.save_record();
}

void RollDisks::widen_or_warn() {
  const Status<> widened = widen();
  if (widened.ok() || !parts_.record.subnets) return;
  parts_.reporter.warn(parts_.view.group.name + " may launch nodes in one zone only",
                       sentences_of(widened.error()) + " The same command restores its subnets.");
}

Result<RollStep> RollDisks::before(RollStep step, Losses& losses) {
  if (step.kind != RollStep::Kind::kReplace) return step;
  for (const std::string& id : step.instances) {
    const Node& node = node_of(id);
    const AppsReport* report = recent_report();
    if (losses.moved.contains(id) && report != nullptr && report->data && !report->data->has_backups)
      return refuse("The volumes of " + id + " can no longer be copied",
                    "Backups were turned off after the roll began. The node was not terminated. To let its disk "
                    "follow, run the same command with -max-surge=0.");
    // A job on a dead node would wait for this command.
    if (hands_over(id) || (follows(id) && !is_down(parts_.view, node))) {
      if (const DataJobReport* job = active_job_on(report, id)) return disk_wait(job->doing, true);
    }
    if (!hands_over(id)) continue;
    if (const Node* successor = successor_of(parts_.view, parts_.book, node)) return begin_handover(node, *successor);
    TRY(copy_instead(id, fmt::format("No new node is in its zone, {}.", node.zone), losses));
  }
  return step;
}

Result<RollStep> RollDisks::begin_handover(const Node& old, const Node& successor) {
  const AppsReport* report = recent_report();
  if (report == nullptr) return disk_wait("the swarm leader does not report the volumes");
  const KeptDisk& disk = *parts_.book.disk_of(Place(old.id));
  if (const uint64_t gib = parts_.view.group.data_gib; disk.gib < gib) {
    const Status<> grown = parts_.effects.grow_disk({disk.volume, old.id, disk.gib, gib});
    if (!grown.ok() && grown.error().code == Error::kInterrupted) return Failure{grown.error()};
    if (!grown.ok()) parts_.reporter.warn(grown.error().message, grown.error().detail);
  }
  TRY(request({.request = "", .from = old.id, .to = successor.id, .tasks = tasks_to_restart(*report, old.id)}));
  parts_.reporter.event(
      {{"type", "hand_over"}, {"instance", old.id}, {"successor", successor.id}, {"volume", disk.volume}},
      fmt::format("handing the data disk of {} to {}", old.id, successor.id));
  return disk_wait("the swarm leader has not begun to hand over the disk of " + old.id);
}

Status<> RollDisks::request(RollHandover handover) {
  TRY(parts_.reporter.check_interrupt());
  handover.request = parts_.cluster.random.uuid().substr(0, 8);
  parts_.record.handover = std::move(handover);
  is_resumed_ = skips_tasks_ = lacks_tasks_ = false;
  TRY(parts_.save_record());
  return send();
}

Status<> RollDisks::send() {
  const RollHandover& handover = parts_.record.handover.value();
  is_sent_ = true;
  return parts_.effects.send(
      {.id = handover.request, .kind = DiskRequest::kHandOver, .instance = handover.from, .successor = handover.to});
}

Status<> RollDisks::hand_back() {
  const RollHandover there = parts_.record.handover.value();
  return request({.request = "", .from = there.to, .to = there.from, .is_back = true});
}

Status<> RollDisks::end_handover() {
  parts_.record.handover.reset();
  return parts_.save_record();
}

Result<std::optional<RollStep>> RollDisks::follow_handover(Losses& losses) {
  using enum HandoverState::Kind;
  const std::optional<RollStep> ended;
  if (!parts_.record.handover) return ended;
  const RollHandover handover = *parts_.record.handover;
  HandoverState state = handover_state(handover, parts_.view, parts_.book, recent_report());
  if (state.kind == kStarting && skips_tasks_) state.kind = kDone;
  lacks_tasks_ = state.kind == kStarting;
  if (state.kind == kUnseen && !is_sent_) TRY(send());
  if (state.kind != kDone && state.kind != kFailed && state.kind != kVoid)
    return std::optional(disk_wait(state.why, state.kind == kWorking));
  if (state.kind == kDone && handover.is_back) return ended;
  TRY(end_handover());
  if (state.kind == kDone)
    parts_.reporter.event({{"type", "handed_over"}, {"instance", handover.from}, {"successor", handover.to}},
                          fmt::format("{} has the data disk of {}", handover.to, handover.from));
  if (state.kind != kFailed) return ended;
  if (handover.is_back)
    return fail_with(Error::kOther, "The tasks did not start on the new node, and the disk could not go back",
                     fmt::format("{} No node was terminated. Run \"terrace status\".", state.why));
  // The cause of an earlier run's failure may have passed.
  if (!is_resumed_) TRY(copy_instead(handover.from, state.why, losses));
  return ended;
}

Status<> RollDisks::copy_instead(const std::string& id, const std::string& cause, Losses& losses) {
  const std::string summary = "The data disk of " + id + " was not handed over";
  if (!plan_.copyable.contains(id))
    return fail_with(Error::kOther, summary,
                     fmt::format("{} Its volumes can't be copied, and the node was not terminated.\n\nTo terminate it "
                                 "first, and let the disk follow, run the same command with -max-surge=0.",
                                 cause));
  parts_.reporter.warn(summary, cause + " Its volumes are copied instead, which stops their services for longer.");
  losses.moved.insert(plan_.handed.extract(id));
  return {};
}

Status<> RollDisks::prepare_termination(const std::string& id, Losses approved) {
  const Cluster& cluster = parts_.cluster;
  // The ledger has a disk's copies before the book ends its handover, so the book is read first.
  const DiskBook book = TRY(read_disk_book(cluster));
  if (book.is_in_handover(id))
    return refuse(id + " gives or takes a data disk",
                  "The node was not terminated. Run the same command again, which waits for that disk.");
  const bool gives_up = approved.volumes.contains(id) && !follows(id);
  if (follows(id)) {
    NodeVolumes volumes = TRY(cluster.loop.run(read_latest_volumes(*cluster.bucket)));
    approved.volumes[id].merge(surviving(book, id, volumes[id], now()));
  }
  TRY(check_termination(cluster, approved, {id}));
  const KeptDisk* disk = book.disk_of(Place(id));
  if (!gives_up || disk == nullptr || !disk->has_copies()) return {};
  return parts_.effects.send({.id = "", .kind = DiskRequest::kGiveUp, .instance = id});
}

}  // namespace terrace::cluster
