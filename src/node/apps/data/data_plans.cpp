#include "node/apps/data/data_plans.h"

#include <algorithm>
#include <optional>
#include <tuple>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/try.h"
#include "node/apps/tasks/placement.h"
#include "node/apps/tasks/volume_lock.h"

namespace terrace::node {

namespace {

using Names = std::set<std::string>;
using Services = std::vector<const Service*>;

Status<> require_ready(const DataView& view, const std::string& instance, const Names& volumes) {
  if (view.is_ready(instance)) return {};
  return fail_with(kLacksNode,
                   fmt::format("the node {}, which has {}, is not ready", instance, fmt::join(volumes, ", ")));
}

// Returns a ready node that the services may run on. It prefers a worker, then one with few volumes.
std::optional<std::string> choose_node(const DataView& view, const Services& services, const Names& forbidden,
                                       const Names& avoided) {
  NodeVolumes used = volumes_by_instance(view.ledger, view.docker);
  std::set<std::tuple<bool, bool, size_t, std::string>> choices;
  for (const SwarmNode& node : view.docker.nodes) {
    const std::string& instance = node.instance;
    const auto is_allowed = [&](const Service* each) { return satisfies(node, each->own_constraints()); };
    if (instance.empty() || !node.is_schedulable() || forbidden.contains(instance) ||
        !std::ranges::all_of(services, is_allowed))
      continue;
    choices.emplace(avoided.contains(instance), node.role != "worker", used[instance].size(), instance);
  }
  return choices.empty() ? std::nullopt : std::optional(std::get<std::string>(*choices.begin()));
}

Names instances_with(const NodeVolumes& copies, const Names& volumes) {
  Names found;
  for (const auto& [instance, names] : copies) {
    if (overlap(names, volumes)) found.insert(instance);
  }
  return found;
}

// Splits volumes into groups that must be on one node, because a service mounts several of them.
std::vector<Names> groups_of(const Names& volumes, const Services& services) {
  std::vector<Names> groups;
  for (const Service* service : services) {
    Names group = service->task.volumes;
    for (Names& other : groups) {
      if (!overlap(other, group)) continue;
      group.merge(other);
      other.clear();
    }
    groups.push_back(std::move(group));
  }
  std::erase_if(groups, [&](const Names& group) { return !overlap(group, volumes); });
  return groups;
}

// Returns a step of the kind kFetch for each copy of a volume that the backup has and that a service mounts.
Result<DataSteps> place_volumes(const DataView& view, const std::string& app, const AppBackup& source) {
  const NodeVolumes present = view.volumes_of(app);
  NodeVolumes placed;
  DataSteps steps;
  for (const BackupPart& part : source.parts) {
    Names volumes;
    for (const std::string& each : part.volumes) volumes.insert(renamed_volume(each, source.app, app));
    for (const Names& group : groups_of(volumes, view.services_of(app))) {
      Names own;
      std::ranges::set_intersection(group, volumes, std::inserter(own, own.end()));
      const Names taken = instances_with(placed, own);
      Names homes = instances_with(present, group);
      std::erase_if(homes, [&](const std::string& each) { return taken.contains(each); });
      std::optional<std::string> instance = choose_node(view, view.users_of(app, group), taken, {});
      if (!homes.empty()) instance = homes.contains(part.instance) ? part.instance : *homes.begin();
      if (!instance)
        return fail_with(kLacksNode, fmt::format("no ready node meets the constraints for {}", fmt::join(own, ", ")));
      TRY(require_ready(view, *instance, own));
      placed[*instance].insert(own.begin(), own.end());
      steps.push_back({DataStep::kFetch, *instance, own, part.snapshot});
    }
  }
  return steps;
}

void add_as(DataSteps& steps, const DataSteps& places, DataStep::Kind kind) {
  for (DataStep step : places) {
    step.kind = kind;
    steps.push_back(std::move(step));
  }
}

}  // namespace

std::string renamed_volume(const std::string& volume, const std::string& from, const std::string& to) {
  if (from == to) return volume;
  return volume.starts_with(from + "_") ? to + volume.substr(from.size()) : "";
}

Result<std::string> any_node(const DataView& view) {
  const std::optional<std::string> found = choose_node(view, {}, {}, {});
  if (!found) return fail_with(kLacksNode, "no worker is ready");
  return *found;
}

Result<DataSteps> plan_backup(const DataView& view, const std::string& app) {
  DataSteps steps;
  // First, so that the files exist to which its rows refer.
  if (view.has_database(app)) {
    const std::string instance = TRY(any_node(view));
    steps = {{DataStep::kDump, instance}, {DataStep::kSaveDump, instance}};
  }
  for (const auto& [instance, volumes] : view.volumes_of(app)) steps.push_back({DataStep::kSave, instance, volumes});
  steps.push_back({DataStep::kRecord});
  return steps;
}

Result<DataSteps> plan_restore(const DataView& view, const DataRequest& request) {
  const std::string& app = request.app;
  const AppBackup& source = request.source.value();
  if (!view.is_deployed(app)) return Failure{app + " is not deployed"};
  if (source.database && !view.has_database(app)) return Failure{app + " has no database"};
  const DataSteps fetches = TRY(place_volumes(view, app, source));
  NodeVolumes present = view.volumes_of(app);
  DataSteps steps;
  for (const DataStep& fetch : fetches) {
    Names added;
    for (const std::string& volume : fetch.volumes) {
      if (view.has_other_users(app, volume))
        return Failure{fmt::format("another application, a job or a global service uses {}", volume)};
      if (!present[fetch.instance].contains(volume)) added.insert(volume);
    }
    if (!added.empty()) steps.push_back({DataStep::kClaim, fetch.instance, added});
  }
  const std::string loader = source.database ? TRY(any_node(view)) : "";
  if (source.database) steps.push_back({DataStep::kConnect, loader});
  steps.push_back({DataStep::kStop});
  const bool has_data = !view.volumes_of(app).empty() || view.has_database(app);
  if (has_data && !request.skips_backup) std::ranges::copy(TRY(plan_backup(view, app)), std::back_inserter(steps));
  add_as(steps, fetches, DataStep::kFetch);
  // The database goes first: it can still refuse.
  if (source.database)
    steps.insert(steps.end(),
                 {{DataStep::kFetchDump, loader, {}, source.database->snapshot}, {DataStep::kLoad, loader}});
  add_as(steps, fetches, DataStep::kSwitch);
  add_as(steps, fetches, DataStep::kSwap);
  steps.push_back({DataStep::kRedeploy});
  if (source.database) steps.push_back({DataStep::kDiscard, loader});
  return steps;
}

DataSteps plan_handover(const std::string& from, const std::string& to, const Names& volumes) {
  return {{DataStep::kStop, "", volumes},
          {DataStep::kCopyOut, from, volumes},
          {DataStep::kCopyIn, to, volumes},
          {DataStep::kSwitch, to, volumes},
          {DataStep::kStart, to, volumes}};
}

Result<DataSteps> plan_move(const DataView& view, const DataRequest& request) {
  const std::string& from = request.instance;
  const Names volumes = view.movable_volumes(request.app, from);
  if (volumes.empty()) return Failure{fmt::format("{} has no volume on {} that can move", request.app, from)};
  TRY(require_ready(view, from, volumes));
  const Services users = view.users_of(request.app, volumes);
  Names forbidden = instances_with(view.volumes_of(request.app), volumes);
  forbidden.insert(request.forbidden.begin(), request.forbidden.end());
  const std::optional<std::string> to = choose_node(view, users, forbidden, request.avoided);
  if (!to)
    return Failure{fmt::format("no other ready node meets the constraints for {}, and has no copy of its own",
                               fmt::join(volumes, ", "))};
  DataSteps steps = {{DataStep::kClaim, *to, volumes}};
  Names images;
  for (const Service* service : users) {
    if (wanted_replicas(*service) > 0 && images.insert(service->task.image).second)
      steps.push_back({DataStep::kPull, *to, {}, "", service->name});
  }
  steps.insert(
      steps.end(),
      {{DataStep::kCopyOut, from, volumes}, {DataStep::kCopyIn, *to, volumes}, {DataStep::kHold, "", volumes}});
  std::ranges::copy(plan_handover(from, *to, volumes), std::back_inserter(steps));
  return steps;
}

Result<DataSteps> plan_deletion(const DataView& view, const DataRequest& request) {
  const Names volume = {request.volume};
  const auto is_lost = [&](const VolumeHome& home) {
    return home.app == request.app && home.awaits_restore && home.volumes.contains(request.volume);
  };
  if (std::ranges::any_of(view.ledger, is_lost)) return DataSteps{{DataStep::kRelease}};
  const Services users = view.users_of(request.app, volume);
  if (view.has_other_users(request.app, request.volume) ||
      std::ranges::any_of(users, [](const Service* each) { return wanted_replicas(*each) > 0; }))
    return Failure{"a service uses " + request.volume};
  DataSteps steps = {{DataStep::kStop, "", volume}};
  for (const std::string& instance : instances_with(view.volumes_of(request.app), volume))
    steps.push_back({DataStep::kErase, instance, volume});
  if (steps.size() == 1) return Failure{fmt::format("{} has no volume {}", request.app, request.volume)};
  steps.push_back({DataStep::kRelease, "", volume});
  return steps;
}

VolumeLedger ledger_after_switch(const DataView& view, const std::string& app, const DataStep& step,
                                 const std::string& from) {
  VolumeLedger ledger = view.ledger;
  for (const Service* service : view.users_of(app, step.volumes)) {
    const auto is_own = [&](const VolumeHome& home) {
      return home.app == app && home.service == service->name && overlap(home.volumes, step.volumes);
    };
    if (from.empty() && std::ranges::none_of(ledger, is_own))
      ledger.push_back({app, service->name, service->task.volumes, 0, {}, {}, {}, {}});
  }
  for (VolumeHome& home : ledger) {
    if (home.app != app || !overlap(home.volumes, step.volumes)) continue;
    if (!from.empty() && home.instances.erase(from) + home.gone.erase(from) == 0) continue;
    if (from.empty()) {
      home.gone.clear();
      home.loss.clear();
    }
    home.instances.insert(step.instance);
    home.tasks = std::max<uint64_t>(home.tasks, home.instances.size());
    home.awaits_restore = home.awaits_restore && !home.gone.empty();
    home.moved = view.now;
  }
  return ledger;
}

VolumeLedger ledger_after_release(const DataView& view, const DataRequest& request, const DataStep& step) {
  VolumeLedger ledger = view.ledger;
  for (VolumeHome& home : ledger) {
    if (home.app != request.app || !home.volumes.contains(request.volume)) continue;
    home.moved = view.now;
    if (!step.volumes.empty()) {
      home.volumes.erase(request.volume);
    } else if (home.awaits_restore) {
      home.gone.clear();
      home.awaits_restore = false;
      home.tasks = home.instances.size();  // so that the service may take a new node
    }
  }
  std::erase_if(ledger, [](const VolumeHome& home) { return home.volumes.empty(); });
  return ledger;
}

}  // namespace terrace::node
