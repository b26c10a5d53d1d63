#include "node/repair/repairer.h"

#include <algorithm>

#include "node/runtime/background_task.h"

namespace terrace::node {

namespace {

constexpr Duration kRepairInterval = std::chrono::seconds(15);
constexpr Duration kRecordRetry = std::chrono::minutes(2);
constexpr Duration kDeniedRetry = std::chrono::minutes(30);
// A node that stood still for longer between its poll and its request may no longer be the leader.
constexpr Duration kDecisionLifetime = std::chrono::seconds(60);

bool is_unsettled(const RepairRecord& record) {
  return !record.failed.empty() ||
         std::ranges::any_of(record.replacements, [](const NodeReplacement& each) { return !each.peers.empty(); });
}

bool has_failed_with_disk(const RepairNode& node) {
  return node.role != "etcd" && node.is_in_service() && node.has_failed();
}

}  // namespace

Task<void> Repairer::run() {
  while (true) {
    const Status<> done = co_await catch_exceptions(pass());
    warnings_.check("auto-repair", done);
    co_await parts_.loop.sleep(kRepairInterval);
  }
}

Task<Status<>> Repairer::pass() {
  Result<std::optional<RepairStep>> polled = co_await poll(kIdleListingAge);
  if (!polled.ok()) co_return Failure{polled.error()};
  if (!*polled || (*polled)->record == stored_->record || now() < next_write_) co_return Status<>();
  const Duration start = now();
  if (!(*polled)->replace.empty()) {
    // A volume can be on a node that no task has shown, as after a move.
    const Result<Stored<VolumeLedger>> ledger = co_await kVolumeLedger.read(parts_.store);
    if (!ledger.ok()) co_return Failure{ledger.error()};
    watch_.remember(ledger->value.value_or(VolumeLedger()).guarded(), now());
    polled = co_await poll(Duration{0});
    if (!polled.ok()) co_return Failure{polled.error()};
    if (!*polled) co_return Status<>();
  }
  const RepairStep step = std::move(**polled);
  const Status<> written = co_await write_record(step.record);
  if (!written.ok() && written.error().code == Error::kConflict) co_return Status<>();
  warnings_.check("auto-repair is off while " + kRepairs.key + " cannot be written", written);
  const bool may_replace = written.ok() && now() - start < kDecisionLifetime;
  if (step.replace.empty() || !may_replace) co_return Status<>();
  co_return co_await replace(step.replace, step.record.replacements.back().reason);
}

RepairView Repairer::view_of(const GroupListing& listing, const std::optional<SwarmSurvey>& survey) const {
  RepairView view;
  view.me = instance_;
  view.is_denied = now() < denied_until_;
  view.swarm_responds = survey.has_value();
  view.managers = survey ? survey->managers : 0;
  for (const auto& [role, group] : listing.groups) {
    view.groups[role] = {group.desired, group.suspended};
    for (const Instance& each : group.instances) {
      RepairNode& node = view.nodes.emplace_back();
      static_cast<Instance&>(node) = each;
      node.role = role;
      node.is_ready_in_swarm = survey && survey->ready.contains(each.id);
      node.is_reachable_manager = survey && survey->reachable_managers.contains(each.id);
      node.is_watched = watch_.has_watched(each.id);
    }
  }
  return view;
}

Task<Result<std::optional<RepairStep>>> Repairer::poll(Duration listing_age) {
  const ClusterGroups::Listed listed = co_await parts_.groups.list(listing_age);
  if (!listed.ok()) co_return Failure{listed.error()};
  const Duration start = now();
  std::optional<SwarmSurvey> survey = co_await parts_.effects.survey(*listed);
  if (survey) survey->time = start;
  watch_.observe(policy_, now(), **listed, survey ? &*survey : nullptr);
  if (!parts_.effects.leads()) {
    timers_ = RepairTimers();
    stored_.reset();
    co_return std::optional<RepairStep>();
  }
  RepairView view = view_of(**listed, survey);
  const Status<> observed = co_await parts_.effects.observe(&view);
  if (!observed.ok()) co_return Failure{observed.error()};
  watch_.remember(view.volumes, now());
  // A steady cluster costs no requests. If the copy is outdated, the conditional write fails.
  if (!stored_ || is_unsettled(stored_->record)) {
    const Status<> read = co_await read_record();
    if (!read.ok()) co_return Failure{read.error()};
  }
  if (std::ranges::any_of(view.nodes, has_failed_with_disk)) {
    Result<Stored<DiskBook>> book = co_await kDiskBook.read(parts_.store);
    view.disks.reset();
    if (book.ok()) view.disks = std::move(book->value).value_or(DiskBook());
  }
  view.volumes = watch_.volumes();
  timers_.observe(policy_, stored_->record, now(), &view);
  co_return std::optional(decide(policy_, view, stored_->record));
}

Task<Status<>> Repairer::read_record() {
  stored_.reset();
  Result<Stored<RepairRecord>> stored = co_await kRepairs.read(parts_.store);
  if (!stored.ok()) co_return Failure{stored.error()};
  stored_ = StoredRecord{stored->value.value_or(RepairRecord()), std::move(stored->object)};
  watch_.remember(stored_->record.volumes, now());
  co_return Status<>();
}

Task<Status<>> Repairer::write_record(RepairRecord record) {
  Task<Status<>> request = kRepairs.update(parts_.store, stored_->object, std::move(record));
  stored_.reset();
  const Status<> written = co_await request;
  if (!written.ok() && written.error().code != Error::kConflict) next_write_ = now() + kRecordRetry;
  co_return written;
}

Task<Status<>> Repairer::replace(std::string instance, std::string reason) {
  const Result<bool> marked = co_await parts_.effects.mark_unhealthy(instance);
  if (!marked.ok()) co_return Failure{"marking " + instance + " unhealthy: " + marked.error().message};
  if (*marked) {
    parts_.log.write(LogLevel::kWarn, "marked " + instance + " unhealthy, so that its group replaces it. " + reason);
    co_return Status<>();
  }
  denied_until_ = now() + kDeniedRetry;
  warnings_.warn(
      "auto-repair is off",
      "this node's role lacks autoscaling:SetInstanceHealth. Run \"terrace upgrade\" and \"terrace up iam\"");
  co_return co_await withdraw(std::move(instance));
}

// Removes a replacement that certainly has not begun. If this fails, it is abandoned after its timeout.
Task<Status<>> Repairer::withdraw(std::string instance) {
  const Status<> read = co_await read_record();
  if (!read.ok()) co_return read;
  RepairRecord record = stored_->record;
  std::erase_if(record.replacements, [&](const NodeReplacement& each) { return each.instance == instance; });
  co_return co_await write_record(std::move(record));
}

}  // namespace terrace::node
