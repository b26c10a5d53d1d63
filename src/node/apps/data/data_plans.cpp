// restore_plan.cpp has plan_restore().
#include "node/apps/data/data_plans.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "app/volumes/copies.h"
#include "base/try.h"
#include "docker/placement.h"
#include "node/apps/volumes/rollout.h"

namespace terrace::node {

namespace {

using Names = std::set<std::string>;

// The node that a volume has left is usually terminated by then, and must not wait for its cleanup.
constexpr int64_t kObsoleteKeptSeconds = 300;

Result<Place> move_target(const DataView& view, const DataRequest& request, const Names& volumes) {
  const Place from(request.instance);
  NodeNeed need{.users = view.users_on(request.app, from, volumes), .avoided = request.avoided};
  for (const std::string& volume : volumes) need.bytes += view.bytes_of(volume, from).value_or(0);
  need.only = request.target;
  need.forbidden[from] = "is the node to leave";
  for (const std::string& instance : request.forbidden) need.forbidden[Place(instance)] = "is leaving";
  const SwarmNode* target = request.target.empty() ? nullptr : view.node_of(request.target);
  for (const VolumeUser& user : need.users) {
    if (target != nullptr && target->role != "etcd" && !satisfies(*target, user.constraints))
      return Failure{
          fmt::format("the running version of {} excludes {}. First deploy it with constraints that allow both nodes",
                      user.name, request.target)};
  }
  return node_for_copies(view, request.app, volumes, std::move(need));
}

Status<> check_unused(const DataView& view, const VolumeCopy& copy) {
  const auto runs = [](const VolumeUser& user) { return user.replicas > 0; };
  const bool is_used = std::ranges::any_of(view.users_on(copy.app, copy.place, {copy.name}), runs);
  if (!view.is_tied(copy) && !is_used) return {};
  return Failure{fmt::format("a service uses {} on {}", copy.name, copy.place.name)};
}

// A replica's copy would take its place, and the rest of its group could then not be restored next to it.
Status<> check_lost_alone(const DataView& view, const VolumeCopy& lost) {
  if (copies_of(view.ledger, lost.app, lost.name).size() == 1 || is_split(view.ledger, lost.app, lost.name)) return {};
  for (Names group : view.groups_on(lost.app, lost.place)) {
    std::erase_if(group, [&](const std::string& volume) {
      const VolumeCopy* copy = own_copy(view.ledger, lost.app, volume, lost.place);
      return copy == nullptr || !copy->is_lost();
    });
    if (group.contains(lost.name) && group.size() > 1)
      return Failure{fmt::format("the volumes {} were lost together. Restore them, or run \"{}\"",
                                 fmt::join(group, ", "), create_command(lost.app, group))};
  }
  return {};
}

}  // namespace

Status<> require_ready(const DataView& view, const Place& place, const Names& volumes) {
  const Reach reach = view.reach(place);
  if (reach.is_ready()) return {};
  return fail_with(kLacksNode,
                   fmt::format("the node {}, which has {}, is not ready", reach.instance, fmt::join(volumes, ", ")));
}

Result<Place> any_node(const DataView& view) {
  const Result<Place, NoNode> found = choose_node(view, view.ledger, {});
  if (!found.ok()) return fail_with(kLacksNode, "no worker is ready");
  return *found;
}

Result<Place> node_for_copies(const DataView& view, const std::string& app, const Names& volumes, NodeNeed need) {
  need.neighbors = users_in(view.docker.services, app);
  for (const VolumeCopy& copy : view.ledger.copies) {
    if (!volumes.contains(copy.name) || copy.state == CopyState::kObsolete) continue;
    const std::string advice =
        fmt::format(", which \"terrace apps volumes delete -node={} {}\" deletes", copy.place.name, copy.name);
    need.forbidden.emplace(copy.place,
                           "has another volume " + copy.name + (copy.state == CopyState::kUnused ? advice : ""));
  }
  const Result<Place, NoNode> node = choose_node(view, view.ledger, need);
  if (node.ok()) return *node;
  return fail_with(kLacksNode, fmt::format("no node can take {}: {}", fmt::join(volumes, ", "), node.error().why));
}

DataSteps plan_claim(const DataView& view, const Place& place, const Names& volumes) {
  Names obsolete = volumes;
  std::erase_if(obsolete, [&](const std::string& volume) {
    const VolumeCopy* copy = copy_on(view.ledger, volume, place);
    return copy == nullptr || !copy->is_leftover() || copy->is_empty;
  });
  DataSteps steps = {{DataStep::kErase, place, obsolete}, {DataStep::kClaim, place, volumes}};
  std::erase_if(steps, [](const DataStep& step) { return step.volumes.empty(); });
  return steps;
}

Result<DataSteps> plan_backup(const DataView& view, const std::string& app, bool is_running) {
  DataSteps steps;
  // First, so that the files exist to which its rows refer.
  if (view.has_database(app)) {
    const Place place = TRY(any_node(view));
    steps = {{DataStep::kDump, place}, {DataStep::kSaveDump, place}};
  }
  const PlacedVolumes saved = view.saved_volumes(app);
  if (is_running && saved.size() > 1) {
    for (const auto& [place, volumes] : saved) steps.push_back({DataStep::kWarmUp, place, volumes});
  }
  for (const auto& [place, volumes] : saved) steps.push_back({DataStep::kSave, place, volumes});
  steps.push_back({DataStep::kRecord});
  return steps;
}

DataSteps plan_handover(const Place& from, const Place& to, const Names& volumes) {
  return {{DataStep::kStop, {}, volumes},
          {DataStep::kCopyOut, from, volumes},
          {DataStep::kCopyIn, to, volumes},
          {DataStep::kSwitch, to, volumes},
          {DataStep::kStart, to, volumes}};
}

Result<DataSteps> plan_move(const DataView& view, const DataRequest& request) {
  const Place from(request.instance);
  Names volumes = view.movable_volumes(request.app, from);
  std::vector<Names> groups = view.groups_on(request.app, from);
  std::erase_if(groups, [&](const Names& group) {
    return !overlap(group, volumes) || (!request.volume.empty() && !group.contains(request.volume));
  });
  if (groups.empty()) return Failure{fmt::format("{} has no volume on {} that can move", request.app, from.name)};
  TRY(require_ready(view, from, volumes));
  if (!request.volume.empty() || !move_target(view, request, volumes).ok()) volumes = groups.front();
  const Place to = TRY(move_target(view, request, volumes));
  DataSteps steps = plan_claim(view, to, volumes);
  Names images;
  for (const Service* service : view.users_of(request.app, volumes)) {
    if (wanted_replicas(*service) > 0 && images.insert(service->task.image).second)
      steps.push_back({DataStep::kPull, to, {}, "", service->name});
  }
  steps.insert(steps.end(),
               {{DataStep::kCopyOut, from, volumes}, {DataStep::kCopyIn, to, volumes}, {DataStep::kHold, {}, volumes}});
  std::ranges::copy(plan_handover(from, to, volumes), std::back_inserter(steps));
  return steps;
}

Status<> check_move(const DataView& view, const std::string& app, const Place& from, const Place& to,
                    const Names& volumes) {
  const auto is_torn = [&](const Names& group) {
    return overlap(group, volumes) && !std::ranges::includes(volumes, group);
  };
  const auto may_run_there = [&](const VolumeUser& user) { return satisfies(*view.reach(to).node, user.constraints); };
  if (view.reach(to).is_ready() && std::ranges::includes(view.movable_volumes(app, from), volumes) &&
      std::ranges::none_of(view.groups_on(app, from), is_torn) &&
      std::ranges::all_of(view.users_on(app, from, volumes), may_run_there))
    return {};
  return Failure{std::string("the application or its new node has changed during the first copy")};
}

Result<DataSteps> plan_deletion(const DataView& view, const DataRequest& request) {
  const Names volume = {request.volume};
  std::vector<VolumeCopy> copies = view.ledger.copies;
  std::erase_if(copies, [&](const VolumeCopy& copy) {
    if (copy.name != request.volume) return true;
    if (request.instances.empty()) return !copy.belongs_to(request.app);
    return !request.instances.contains(copy.place.name) || (copy.app != request.app && copy.belongs_to(copy.app));
  });
  if (std::ranges::any_of(copies, &VolumeCopy::is_lost) && request.instances.empty())
    std::erase_if(copies, [](const VolumeCopy& copy) { return !copy.is_lost(); });
  if (copies.empty() || copies.size() < request.instances.size())
    return Failure{fmt::format("the volume {} has moved, or is deleted already", request.volume)};
  const bool settles_split = request.kind == DataJobKind::kErase && is_split(view.ledger, request.app, request.volume);
  DataSteps steps;
  if (std::ranges::any_of(copies, [](const VolumeCopy& copy) { return copy.is_live() && !copy.services.empty(); }))
    steps.push_back({DataStep::kStop, {}, volume});
  for (const VolumeCopy& copy : copies) {
    if (copy.is_lost()) {
      TRY(check_lost_alone(view, copy));
    } else {
      if (!settles_split || view.is_tied(copy)) TRY(check_unused(view, copy));
      TRY(require_ready(view, copy.place, volume));
      steps.push_back({DataStep::kErase, copy.place, volume});
    }
    steps.push_back({DataStep::kRelease, copy.place, volume});
  }
  return steps;
}

DataSteps plan_cleanup(const DataView& view, const std::string& app) {
  PlacedVolumes due;
  for (const VolumeCopy& copy : view.ledger.copies) {
    if (copy.app != app || copy.state != CopyState::kObsolete || copy.is_empty) continue;
    // It may be all that is left of its data.
    const auto is_silent_successor = [&](const VolumeCopy* other) {
      return other->id == copy.id && !view.reach(other->place).is_ready();
    };
    if (view.now - copy.since >= kObsoleteKeptSeconds && view.reach(copy.place).is_ready() && !view.is_tied(copy) &&
        std::ranges::none_of(copies_of(view.ledger, app, copy.name), is_silent_successor))
      due[copy.place].insert(copy.name);
  }
  DataSteps steps;
  for (const auto& [place, volumes] : due)
    steps.insert(steps.end(), {{DataStep::kErase, place, volumes}, {DataStep::kRelease, place, volumes}});
  return steps;
}

}  // namespace terrace::node
