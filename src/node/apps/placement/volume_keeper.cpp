#include "node/apps/placement/volume_keeper.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/age.h"
#include "node/apps/tasks/service_update.h"
#include "node/apps/volumes/disk_places.h"
#include "node/apps/volumes/holds.h"
#include "node/apps/volumes/homes.h"
#include "node/apps/volumes/volume_warnings.h"
#include "node/runtime/background_task.h"

namespace terrace::node {

namespace {

// The ended tasks of a node that had an order may have used another data disk, so they say nothing of its present one.
NodeVolumes present_volumes(const VolumeLedger& ledger, const VolumeView& view) {
  if (view.disks == nullptr || view.disks->orders.empty()) return volumes_by_instance(ledger, view.docker);
  std::set<std::string> ordered;
  for (const SwarmNode& node : view.docker.nodes)
    if (view.disks->orders.contains(node.instance)) ordered.insert(node.id);
  DockerView docker = view.docker;
  for (SwarmTask& task : docker.tasks) {
    if (task.should_run() || !ordered.contains(task.node_id)) continue;
    std::erase_if(task.spec.volumes,
                  [](const std::string& each) { return !each.starts_with('/') || is_on_data_disk(each); });
  }
  return volumes_by_instance(ledger, docker);
}

}  // namespace

VolumeView VolumeKeeper::view() const {
  const ObservedState& observed = parts_.observed;
  return {whole_seconds(parts_.clock.wall()),
          observed.docker(),
          observed.records(),
          observed.reports(),
          gone_,
          parts_.backups(),
          {},
          parts_.disks == nullptr ? nullptr : &parts_.disks->book()};
}

// Without a listing no further instance counts as gone.
Task<void> VolumeKeeper::find_gone_instances(VolumeLedger ledger) {
  if (ledger.copies.empty()) co_return;
  const ClusterGroups::Listed listing = co_await parts_.groups.list(kIdleListingAge);
  if (!listing.ok()) co_return;
  const std::set<std::string> unlisted = GoneInstances::unlisted(ledger, parts_.observed.docker(), **listing);
  std::set<std::string> terminated = co_await parts_.groups.terminated(unlisted);
  gone_ = watch_.observe(VolumePolicy(), **listing, unlisted, std::move(terminated));
}

Task<Status<>> VolumeKeeper::observe(const DataBook* book) {
  is_current_ = false;
  if (is_writing_) co_return Status<>();
  const Status<> loaded = co_await stored_.load();
  if (!loaded.ok() && loaded.error().code == Error::kDamaged) is_loaded_ = false;
  if (!loaded.ok()) co_return loaded;
  if (parts_.disks != nullptr) CO_TRY(co_await parts_.disks->load());
  const auto known = [this] {
    return take_over_homes(has_stored_ledger() ? ledger() : ledger_from_holds(parts_.observed.docker()));
  };
  co_await find_gone_instances(known());
  if (is_writing_) co_return Status<>();
  VolumeLedger next = known();
  obstacles_ = update_ledger(view(), book, next);
  for (const auto& [app, obstacles] : obstacles_) needs_backups_ = needs_backups_ || !obstacles.empty();
  std::erase_if(awaiting_workers_, [&](const auto& each) { return view().is_settled(each.first); });
  CO_TRY(co_await store(std::move(next)));
  is_loaded_ = true;
  is_current_ = book != nullptr;
  co_return Status<>();
}

Task<Status<>> VolumeKeeper::store(VolumeLedger next) {
  if (is_writing_ || !stored_.is_loaded())
    co_return fail_with(Error::kConflict, "the list of volumes is being changed");
  next.homes = homes_of(next);
  if (next == ledger()) co_return Status<>();
  is_writing_ = true;
  Status<> written;
  if (parts_.disks != nullptr) written = co_await catch_exceptions(parts_.disks->keep_for(next));
  if (written.ok()) written = co_await catch_exceptions(stored_.update(std::move(next)));
  is_writing_ = false;
  co_return written;
}

Task<NodeSupply> VolumeKeeper::node_supply() {
  const ClusterGroups::Listed listing = co_await parts_.groups.list(kBusyListingAge);
  NodeSupply supply{.is_joining = !listing.ok()};
  if (!listing.ok()) co_return supply;
  for (const auto& [role, group] : (*listing)->groups) {
    const auto has_joined = [&](const Instance& each) { return !each.leaving() && view().node_of(each.id) != nullptr; };
    if (role != "etcd" && std::ranges::count_if(group.instances, has_joined) < group.desired) supply.is_joining = true;
    if (role == "worker") supply.can_grow = group.is_automatic && group.desired < group.max;
  }
  co_return supply;
}

Task<Status<RolloutRefusal>> VolumeKeeper::place(PlacementRequest request) {
  if (request.users.empty()) co_return Status<RolloutRefusal>();
  needs_backups_ = true;
  const NodeSupply supply = co_await node_supply();
  Result<VolumeLedger, RolloutRefusal> placed = place_rollout(view(), ledger(), request, supply);
  awaiting_workers_.erase(request.app);
  if (!placed.ok() && placed.error().needs_worker) awaiting_workers_[request.app] = placed.error().why;
  if (!placed.ok()) co_return Failure{placed.error()};
  Status<> done = co_await store(std::move(*placed));
  if (done.ok()) done = co_await label_nodes(request.users, false);
  if (!done.ok()) co_return Failure{RolloutRefusal{done.error().message, true}};
  co_return Status<RolloutRefusal>();
}

Task<Status<>> VolumeKeeper::label_nodes(VolumeUsers users, bool prunes) {
  std::map<std::string, nlohmann::json> specs;  // by path; a pass may replace the nodes meanwhile
  for (const auto& [node, labels] : hold_labels(parts_.observed.docker(), ledger(), users, prunes))
    (specs[fmt::format("/nodes/{}/update?version={}", node->id, node->version)] = node->spec)["Labels"] = labels;
  for (const auto& each : specs) {
    const DockerEngine::Response updated = co_await parts_.docker.post(each.first, each.second);
    if (!updated.ok()) co_return Failure{updated.error().message};
  }
  co_return Status<>();
}

// An update does no harm to a service whose task waits for a node. A rollout would wait in vain for the node that its
// disk has left.
std::vector<const Service*> VolumeKeeper::services_to_hold(const std::set<std::string>& held) const {
  const DockerView& docker = parts_.observed.docker();
  std::set<std::string> ids, waiting;
  for (const Service* service : parts_.observed.updatable_services()) ids.insert(service->id);
  for (const SwarmTask& task : docker.tasks) {
    if (task.state == TaskState::kPending && task.should_run()) waiting.insert(task.service_id);
  }
  std::vector<const Service*> services;
  for (const Service& service : docker.services) {
    const AppRecord* record = parts_.observed.record(service.app);
    if (record == nullptr || held.contains(service.app)) continue;
    const bool waits = waiting.contains(service.id);
    const bool is_settled = has_ended(record->phase) && obstacles_.contains(service.app);
    if (is_settled ? waits || ids.contains(service.id) : waits && is_on_moved_disk(view(), ledger(), service))
      services.push_back(&service);
  }
  return services;
}

Task<Status<>> VolumeKeeper::reconcile(std::set<std::string> held) {
  if (!is_current_ || !stored_.is_loaded()) co_return Status<>();
  const DockerView& docker = parts_.observed.docker();
  VolumeUsers users;
  for (const auto& [app, record] : parts_.observed.records())
    std::ranges::move(users_in(docker.services, app), std::back_inserter(users));
  CO_TRY(co_await label_nodes(std::move(users), true));
  const std::vector<const Service*> services = services_to_hold(held);
  for (const Service* service : services) {
    std::optional<nlohmann::json> spec = held_spec(docker, ledger(), *service);
    if (!spec) continue;
    parts_.log.write(LogLevel::kInfo, service->full_name + " follows its volumes");
    CO_TRY(co_await update_service(parts_.docker, *service, std::move(*spec)));
  }
  co_return Status<>();
}

void VolumeKeeper::add_to(AppsReport& report) const {
  if (!is_loaded_) return;  // a reader then assumes that each volume may be on any node
  report.volumes = present_volumes(ledger(), view());
  for (const std::string& instance : gone_) report.volumes->erase(instance);  // Docker still lists their tasks
  for (AppReport& app : report.applications) {
    explain_volumes(app, view(), ledger(),
                    obstacles_.contains(app.name) ? obstacles_.at(app.name) : std::vector<Obstacle>());
    for (const ServiceView& service : app.services) {
      if (!service.volume_loss.empty() &&
          std::ranges::count(report.problems, service.volume_loss, &SwarmProblem::message) == 0)
        report.problems.push_back({service.volume_loss, SwarmProblem::kVolumeLoss});
    }
  }
}

WorkerShortage VolumeKeeper::shortage() const {
  if (parts_.disks != nullptr && !parts_.disks->shortage().empty()) return {1, parts_.disks->shortage()};
  for (const auto& [app, obstacles] : obstacles_) {
    for (const Obstacle& each : obstacles) {
      if (each.fits_new_worker && !each.may_pass) return {1, each.why};
    }
  }
  return awaiting_workers_.empty() ? WorkerShortage() : WorkerShortage{1, awaiting_workers_.begin()->second};
}

Task<Result<NodeVolumes>> VolumeKeeper::read_all_volumes() {
  const Result<Stored<RepairRecord>> repairs = co_await kRepairs.read(parts_.store);
  if (!repairs.ok()) co_return Failure{repairs.error()};
  const Result<Stored<VolumeLedger>> stored = co_await kVolumeLedger.read(parts_.store);
  if (!stored.ok()) co_return Failure{stored.error()};
  NodeVolumes volumes = present_volumes(stored->value.value_or(ledger()), view());
  RepairRecord record = repairs->value.value_or(RepairRecord());
  for (auto& [instance, names] : record.volumes) volumes[instance].merge(names);
  for (const SwarmNode& node : parts_.observed.docker().nodes) {
    if (awaits_disk(view(), node, false)) volumes.try_emplace(node.instance);
  }
  co_return volumes;
}

}  // namespace terrace::node
