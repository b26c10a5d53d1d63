#include "node/apps/volumes/rollout.h"

#include <algorithm>
#include <optional>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/shell.h"
#include "node/apps/volumes/first_starts.h"
#include "node/apps/volumes/known_data.h"

namespace terrace::node {

namespace {

bool asks_for_more(const VolumeUser& next, const VolumeUser* running) {
  return running == nullptr || next.volumes != running->volumes || next.constraints != running->constraints ||
         next.replicas > running->replicas;
}

// The ledger has no copies of a volume while it is disposable. One of them is kept when that ends.
void find_disposable_copies(const VolumeView& view, const PlacementRequest& request, VolumeLedger& ledger) {
  const std::set<std::string> wanted = volumes_of(request.users);
  std::map<std::string, std::string> instances = instances_by_node(view.docker.nodes);
  for (const Service* service : view.services_of(request.app)) {
    for (const Mount& mount : service->task.mounts) {
      const std::string& name = mount.source;
      if (mount.type != Mount::kVolume || mount.holds_data || !wanted.contains(name) ||
          std::ranges::count(ledger.copies, name, &VolumeCopy::name) > 0)
        continue;
      Place place;
      for (const SwarmTask& task : view.docker.tasks) {
        if (task.service_id == service->id && task.is_running()) place = Place(instances[task.node_id]);
      }
      // A node lists only a copy from before the label.
      for (const auto& [node, instance] : instances) {
        const VolumeInventory* inventory = view.inventory_of(Place(instance));
        if (inventory != nullptr && inventory->contains(name) && !inventory->at(name).is_empty) place = Place(instance);
      }
      if (place != Place() && !view.reach(place).is_gone())
        ledger.copies.push_back({.app = request.app, .name = name, .place = place, .is_found = true});
    }
  }
}

// A restore fills only the volumes that the running version mounts.
RolloutRefusal missing_data_refusal(const std::string& app, const Obstacle& missing, bool can_restore) {
  std::string why = missing.why + ".";
  if (!missing.command.empty() && can_restore) why += fmt::format(" To restore the data, run \"{}\".", missing.command);
  why += fmt::format(" To go on without the data, run \"{}\".", create_command(app, missing.volumes));
  if (!missing.command.empty() && !can_restore) why += " You can restore the backup after that.";
  return {.why = why, .missing_volumes = missing.volumes};
}

Result<VolumeLedger, RolloutRefusal> unless_cut_off(const VolumeView& view, const PlacementRequest& request,
                                                    VolumeLedger ledger) {
  for (VolumeCopy& copy : ledger.copies) {
    if (copy.app == request.app && copy.first_start == FirstStart::kCutOff && request.accepted.contains(copy.name))
      copy.first_start = FirstStart::kOver;
  }
  const std::set<std::string> volumes = cut_off_volumes(ledger, request.users);
  if (volumes.empty() || !request.is_change) return ledger;
  return Failure{RolloutRefusal{cut_off_advice(request.app, view.records, volumes)}};
}

}  // namespace

Scales scales_in_effect(const AppRecord& record, const Composition& composition) {
  Scales scales = record.target.scales;
  for (const auto& [name, service] : read_services(composition)) {
    if (record.stopped.contains(name) && !service.is_idle()) scales[name] = 0;
  }
  return scales;
}

PlacementRequest placement_request(const std::string& app, const Composition& composition, const DesiredApp& desired,
                                   const AppRecord& record) {
  PlacementRequest request{app, users_in(composition, app, scales_in_effect(record, composition))};
  if (record.phase != AppPhase::kDeploying) return request;
  // The consent ends with its rollout. A new swarm deploys the same request again.
  if (desired.empty_volumes && desired.empty_volumes->request == record.request && record.is_requested)
    request.empty_volumes = desired.empty_volumes->names;
  if (!record.waits) request.accepted = request.empty_volumes;  // a later part may follow a new first start
  // A restore first deploys an application without tasks, and then brings its volumes.
  const bool awaits_restore = desired.job == record.request && !desired.migrates;
  request.is_change = record.is_requested && !awaits_restore;
  for (const auto& [key, volume] : read_volumes(app, composition)) {
    if (volume.is_external && record.is_requested) request.external.insert(volume.name);
  }
  return request;
}

Result<VolumeLedger, RolloutRefusal> place_rollout(const VolumeView& view, VolumeLedger ledger,
                                                   const PlacementRequest& request, NodeSupply supply) {
  const VolumeUsers running = users_in(view.docker.services, request.app);
  const auto changes = [&](const std::string& name) {
    const VolumeUser& user = *find_user(request.users, name);
    return asks_for_more(user, find_user(running, name)) || overlap(user.volumes, request.empty_volumes);
  };
  find_disposable_copies(view, request, ledger);
  std::optional<Obstacle> missing;
  std::optional<RolloutRefusal> wait;
  for (const Obstacle& each : place_groups(view, request, ledger)) {
    if (std::ranges::none_of(each.services, changes)) continue;
    const bool is_coming = each.may_pass || (each.kind == Obstacle::kNoNode && supply.is_joining);
    if (is_coming || (each.fits_new_worker && supply.can_grow)) {
      wait = RolloutRefusal{each.why, true, !is_coming};
    } else if (request.is_change && each.kind == Obstacle::kMissingData) {
      add_missing_data(missing, each);
    } else if (request.is_change) {
      const std::string advice = each.command.empty() ? "" : fmt::format(" Run \"{}\", and try again.", each.command);
      return Failure{RolloutRefusal{each.why + "." + advice}};
    }
  }
  if (wait) return Failure{*wait};
  if (!missing) return unless_cut_off(view, request, std::move(ledger));
  const bool can_restore =
      view.services_of(request.app).empty() || std::ranges::includes(volumes_of(running), missing->volumes);
  missing->volumes.insert(request.empty_volumes.begin(), request.empty_volumes.end());  // none was created
  return Failure{missing_data_refusal(request.app, *missing, can_restore)};
}

std::string create_command(const std::string& app, const std::set<std::string>& volumes) {
  std::string command = "terrace apps volumes create " + app;
  for (const std::string& volume : volumes) command += " " + shell_argument(volume);
  return command;
}

}  // namespace terrace::node
