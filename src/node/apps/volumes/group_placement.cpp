#include "node/apps/volumes/group_placement.h"

#include <algorithm>
#include <optional>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "app/volumes/copies.h"
#include "base/try.h"
#include "docker/placement.h"
#include "node/apps/volumes/known_data.h"

namespace terrace::node {

namespace {

using Places = std::vector<Place>;
using Copies = std::vector<const VolumeCopy*>;

// A node that has yet to join a new swarm keeps its services.
bool may_run_on(const VolumeView& view, const VolumeUser& user, const Place& place) {
  const SwarmNode* node = view.reach(place).node;
  return node == nullptr || satisfies(*node, user.constraints);
}

bool is_placed_on(const VolumeUser& user, const VolumeCopy& copy) {
  return copy.app == user.app && copy.services.contains(user.name) && user.volumes.contains(copy.name);
}

// Returns whether the user has a first place, and all of its volumes on each node where it has any, and may run there.
bool has_allowed_places(const VolumeView& view, const VolumeLedger& ledger, const VolumeUser& user) {
  const Places places = places_of(user, ledger);
  return first_place(user, ledger) && std::ranges::all_of(ledger.copies, [&](const VolumeCopy& copy) {
           return !is_placed_on(user, copy) ||
                  (std::ranges::count(places, copy.place) > 0 && may_run_on(view, user, copy.place));
         });
}

bool lacks_nodes(const VolumeUser& user, size_t nodes) {
  return nodes < user.wanted_nodes() && nodes * std::min(user.per_node, user.replicas) < user.replicas;
}

bool is_placed(const VolumeView& view, const VolumeLedger& ledger, const VolumeUser& user) {
  const size_t nodes = places_of(user, ledger).size();
  return has_allowed_places(view, ledger, user) && nodes <= user.wanted_nodes() && !lacks_nodes(user, nodes) &&
         std::ranges::none_of(ledger.copies, [&](const VolumeCopy& copy) {
           return is_placed_on(user, copy) && (copy.is_lost() || copy.services.at(user.name) != user.wanted_nodes());
         });
}

void note_paths(const VolumeUser& user, VolumeLedger& ledger) {
  for (VolumeCopy& copy : ledger.copies) {
    if (copy.app != user.app || !copy.services.contains(user.name)) continue;
    for (const auto& [path, volume] : user.mounts) {
      if (volume == copy.name) copy.paths.insert(user.name + ":" + path);
    }
  }
}

Failure<Obstacle> conflict(std::string why, std::string command) {
  return {{Obstacle::kConflict, std::move(why), {}, std::move(command)}};
}

// Returns the command that takes a copy away from its node.
std::string command_for(const VolumeCopy& copy, const Place& target) {
  if (copy.is_found) return fmt::format("terrace apps volumes delete -node={} {}", copy.place.name, copy.name);
  return fmt::format("terrace apps volumes move -node={} {} {}", copy.place.name, copy.name, target.name);
}

// Works on its own ledger, so that an obstacle changes nothing.
class GroupPlacement {
 public:
  GroupPlacement(const VolumeView& view, const PlacementRequest& request, const VolumeUsers& group, VolumeLedger ledger)
      : view_(view), request_(request), app_(request.app), group_(group), ledger_(std::move(ledger)) {}

  Result<VolumeLedger, Obstacle> run() {
    give_up_lost_copies();
    Result<Place, Obstacle> node = group_node();
    // The services of a split volume stay where they are, until an operator chooses.
    const bool stays = !node.ok() && std::ranges::all_of(group_, [&](const VolumeUser& user) {
      return has_allowed_places(view_, ledger_, user);
    });
    if (!node.ok() && !stays && give_up_empty_copies()) node = group_node();
    if (!node.ok() && !stays) return Failure{node.error()};
    std::map<std::string, Places> places;
    for (const VolumeUser& user : group_) {
      const Place first = stays ? first_place(user, ledger_).value() : *node;
      TRY(check_first_copies(user, first));
      places[user.name] = TRY(places_from(user, first));
    }
    for (const VolumeUser& user : group_) TRY(assign(user, places[user.name]));
    if (missing_) return Failure{*missing_};
    for (const std::string& volume : volumes_) {
      if (stays) continue;
      VolumeCopy& first = *own_copy(ledger_, app_, volume, *node);
      if (without_first_.contains(volume)) first.born = view_.now;
      first.number = 0;
      renumber(ledger_, app_, volume);
    }
    return std::move(ledger_);
  }

 private:
  bool is_own(const VolumeCopy& copy) const { return copy.belongs_to(app_) && volumes_.contains(copy.name); }

  bool has_global_user(const std::string& volume) const {
    return std::ranges::any_of(view_.docker.services, [&](const Service& each) {
      return each.is_global() && each.task.volumes.contains(volume);
    });
  }

  bool allows_group(const Place& place) const {
    return std::ranges::all_of(group_, [&](const VolumeUser& user) { return may_run_on(view_, user, place); });
  }

  void give_up_lost_copies() {
    for (const VolumeCopy& copy : std::vector(ledger_.copies)) {
      if (!is_own(copy) || !copy.is_lost()) continue;
      const bool is_approved = request_.empty_volumes.contains(copy.name) || request_.restored.contains(copy.name);
      if (!is_approved && awaited_data(view_, copy)) continue;
      if (!is_approved) given_up_.push_back(copy);
      if (copy.number == 1) without_first_.insert(copy.name);
      may_create_.insert(copy.name);
      unplace(ledger_, copy);
      std::erase_if(ledger_.copies, [&](const VolumeCopy& each) { return is_own(each) && each.id == copy.id; });
    }
  }

  // Returns whether there were any. Only a node that is ready has told of all its tasks.
  bool give_up_empty_copies() {
    bool has_any = false;
    for (VolumeCopy& copy : ledger_.copies) {
      if (!is_own(copy) || !copy.is_empty || !view_.reach(copy.place).is_ready()) continue;
      has_any = true;
      may_create_.insert(copy.name);
      unplace(ledger_, copy);
      make_obsolete(copy, 0);
    }
    return has_any;
  }

  // Returns the copy that another application has, or that somebody has put on a node, or null.
  Result<const VolumeCopy*, Obstacle> foreign_copy(const std::string& volume) const {
    Copies shared, found;
    for (const VolumeCopy& copy : ledger_.copies) {
      if (copy.name != volume || !copy.is_live() || request_.restored.contains(volume)) continue;
      if (copy.is_found || copy.number == 1) (copy.is_found ? found : shared).push_back(&copy);
    }
    if (!shared.empty()) return shared.front();
    if (found.empty() || has_global_user(volume)) return nullptr;
    const auto is_excluded = [&](const VolumeCopy* copy) { return !allows_group(copy->place); };
    if (!std::ranges::all_of(found, is_excluded)) std::erase_if(found, is_excluded);
    if (found.size() > 1) return several_copies(found);
    return found.front();
  }

  static Failure<Obstacle> several_copies(const Copies& copies) {
    return conflict(fmt::format("the volume {} has different copies on {} and {}, and one of them must be deleted",
                                copies[0]->name, copies[0]->place.name, copies[1]->place.name),
                    "terrace apps volumes delete -node=NODE " + copies[0]->name);
  }

  // Returns the copy that all services of the volume have, or null for a new volume.
  Result<const VolumeCopy*, Obstacle> first_copy(const std::string& volume) const {
    const Copies all = copies_of(ledger_, app_, volume);
    if (all.empty()) return foreign_copy(volume);
    std::set<std::string> services, present;
    for (const VolumeCopy* copy : all) services.merge(services_of(*copy));
    for (const VolumeUser& user : group_) {
      if (user.volumes.contains(volume) && services.contains(user.name)) present.insert(user.name);
    }
    for (const VolumeCopy* copy : all) {
      if (without_first_.contains(volume) ||
          std::ranges::includes(services_of(*copy), present.empty() ? services : present))
        return copy;
    }
    return several_copies(all);
  }

  Result<Place, Obstacle> group_node() const {
    const VolumeCopy* anchor = nullptr;
    const VolumeCopy* survivor = nullptr;  // a further replica's copy
    for (const std::string& volume : volumes_) {
      const VolumeCopy* first = is_named_volume(volume) ? TRY(first_copy(volume)) : nullptr;
      if (first == nullptr || !view_.policy.group_services) continue;
      if (without_first_.contains(volume) && (first->belongs_to(app_) || first->is_found)) {
        if ((first->is_found || !first->services.empty()) && allows_group(first->place)) survivor = first;
        continue;
      }
      if (anchor == nullptr) anchor = first;
      if (anchor->place != first->place) return apart(*anchor, *first);
    }
    if (anchor == nullptr) anchor = survivor;
    if (anchor != nullptr && (anchor->is_lost() || allows_group(anchor->place))) return anchor->place;
    if (anchor != nullptr) return excluded(*anchor, group_);
    if (const std::optional<Place> node = node_with_folders()) return *node;
    return new_node(group_, {});
  }

  Failure<Obstacle> apart(const VolumeCopy& a, const VolumeCopy& b) const {
    // All lost volumes are named at once, so that one command goes on.
    std::optional<Obstacle> missing;
    for (const VolumeCopy& copy : ledger_.copies) {
      const std::optional<Obstacle> awaited = is_own(copy) && copy.is_lost() ? awaited_data(view_, copy) : std::nullopt;
      if (awaited && (a.is_lost() || b.is_lost())) add_missing_data(missing, *awaited);
    }
    if (missing) return {std::move(*missing)};
    const auto weight = [&](const VolumeCopy& copy) {
      return std::tuple(allows_group(copy.place), copy.is_found, view_.bytes_of(copy.name, copy.place));
    };
    return conflict(fmt::format("the volumes {} on {} and {} on {} must be on one node, for {}", a.name, a.place.name,
                                b.name, b.place.name, fmt::join(names_of(group_), ", ")),
                    weight(a) < weight(b) ? command_for(a, b.place) : command_for(b, a.place));
  }

  Failure<Obstacle> excluded(const VolumeCopy& copy, const VolumeUsers& users) const {
    Places taken;  // a move does not replace another replica's copy
    for (const VolumeCopy* each : copies_of(ledger_, app_, copy.name)) {
      if (each->is_live() && each->place != copy.place) taken.push_back(each->place);
    }
    const Result<Place, Obstacle> other = new_node(users, taken);
    const std::string why = fmt::format("the constraints of {} exclude {}, which has {}",
                                        fmt::join(names_of(users), ", "), copy.place.name, copy.name);
    if (other.ok()) return conflict(why, command_for(copy, *other));
    return conflict(why + ", and " + other.error().why, "");
  }

  // Returns a node on which the group had its bind mounts, or else one on which other services have them.
  std::optional<Place> node_with_folders() const {
    std::set<std::tuple<bool, uint64_t, Place>> choices;
    for (const VolumeCopy& copy : ledger_.copies) {
      if (is_own(copy) && !is_named_volume(copy.name) && allows_group(copy.place))
        choices.emplace(!overlap(services_of(copy), names_of(group_)), copy.number, copy.place);
    }
    return choices.empty() ? std::nullopt : std::optional(std::get<Place>(*choices.begin()));
  }

  // A restore erases an obsolete copy itself, but must not replace one that its question has not listed.
  bool is_in_the_way(const VolumeCopy& copy) const {
    if (request_.restored.contains(copy.name)) return copy.is_live() && !copy.belongs_to(app_);
    return copy.state == CopyState::kFilling || (copy.state == CopyState::kObsolete && !copy.is_empty);
  }

  Result<Place, Obstacle> new_node(VolumeUsers users, const Places& taken) const {
    const std::set<std::string> volumes = volumes_of(users);
    for (VolumeUser& user : users) user.replicas = user.is_colocated ? user.replicas : 1;
    NodeNeed need{.users = users, .neighbors = request_.users};
    for (const auto& [volume, bytes] : request_.restored) need.bytes += volumes.contains(volume) ? bytes : 0;
    bool has_leftovers = false;
    for (const VolumeCopy& copy : ledger_.copies) {
      if (!volumes.contains(copy.name) || !is_in_the_way(copy)) continue;
      need.forbidden[copy.place] = "has another copy of " + copy.name;
      has_leftovers = has_leftovers || copy.is_leftover();
    }
    for (const Place& place : taken) need.forbidden[place] = "has no room for another replica";
    const Result<Place, NoNode> node = choose_node(view_, ledger_, need);
    if (node.ok()) return *node;
    return Failure{Obstacle{.kind = Obstacle::kNoNode,
                            .why = fmt::format("no node fits {} with {}: {}", fmt::join(names_of(users), ", "),
                                               fmt::join(volumes, ", "), node.error().why),
                            .may_pass = node.error().may_pass || has_leftovers,
                            .fits_new_worker = node.error().fits_new_worker}};
  }

  // Returns the nodes of all replicas. Only a service that grows, or that lacks room, gets further ones.
  Result<Places, Obstacle> places_from(const VolumeUser& user, const Place& first) const {
    std::multimap<std::pair<bool, uint64_t>, const VolumeCopy*> known;
    uint64_t before = 0;
    for (const VolumeCopy& copy : ledger_.copies) {
      if (!is_own(copy) || !user.volumes.contains(copy.name)) continue;
      known.emplace(std::pair(!copy.services.contains(user.name), copy.number), &copy);
      if (copy.services.contains(user.name)) before = std::max(before, copy.services.at(user.name));
    }
    Places places = {first};
    const auto wants_more = [&] {
      return places.size() < user.wanted_nodes() && (before < user.wanted_nodes() || lacks_nodes(user, places.size()));
    };
    const bool has_named = std::ranges::any_of(user.volumes, is_named_volume);
    for (const auto& [rank, copy] : known) {
      const bool had_it = copy->services.contains(user.name);
      if (places.size() == user.wanted_nodes() || std::ranges::count(places, copy->place) > 0) continue;
      if (is_named_volume(copy->name) != has_named || (!had_it && !wants_more())) continue;
      if (may_run_on(view_, user, copy->place)) {
        places.push_back(copy->place);
      } else if (had_it && has_named) {
        return excluded(*copy, {user});
      }
    }
    while (wants_more()) {
      const Result<Place, Obstacle> node = new_node({user}, places);
      if (!node.ok()) return has_room(user, places) ? Result<Places, Obstacle>(places) : Failure{node.error()};
      places.push_back(*node);
    }
    return places;
  }

  bool has_room(const VolumeUser& user, const Places& places) const {
    uint64_t room = 0;
    for (const Place& place : places) room += room_for(view_, user, place);
    return room >= user.replicas;
  }

  Status<Obstacle> note(const std::optional<Obstacle>& obstacle) {
    if (obstacle && obstacle->kind != Obstacle::kMissingData) return Failure{*obstacle};
    if (obstacle) add_missing_data(missing_, *obstacle);
    return {};
  }

  Status<Obstacle> check_first_copies(const VolumeUser& user, const Place& place) {
    for (const std::string& volume : user.volumes) {
      const VolumeCopy* there = copy_on(ledger_, volume, place);
      const bool is_new = there == nullptr || there->is_leftover();
      if (is_new && !may_create_.contains(volume) && !request_.restored.contains(volume))
        TRY(note(known_data(view_, request_, ledger_, user, volume)));
    }
    return {};
  }

  Status<Obstacle> create_copy(const std::string& volume, const Place& place) {
    const VolumeCopy* there = copy_on(ledger_, volume, place);
    if (there != nullptr && is_in_the_way(*there))
      return Failure{Obstacle{.kind = Obstacle::kNoNode,
                              .why = fmt::format("{} still has another copy of {}", place.name, volume),
                              .may_pass = there->is_leftover()}};
    const bool is_empty = there == nullptr || there->is_empty || !there->is_live();
    VolumeCopy& copy = adopt_copy(ledger_, app_, volume, place);
    copy.is_empty = is_empty;
    copy.born = copy.since = view_.now;
    copy.id = copy_id(volume, place.name, view_.now);
    return {};
  }

  // A further replica usually starts empty.
  void warn_of_found_copy(VolumeCopy& copy, const VolumeUser& user) const {
    if (has_global_user(copy.name)) return;
    copy.loss = fmt::format("A replica of {} in {} has an earlier copy of {}, which was still on {}.", user.name, app_,
                            copy.name, copy.place.name);
    copy.loss_request = view_.request_of(app_);
  }

  Status<Obstacle> assign(const VolumeUser& user, const Places& places) {
    for (const std::string& volume : user.volumes) {
      std::string fate;  // of data that the user no longer has
      for (const VolumeCopy& copy : given_up_) {
        if (copy.name == volume)
          fate = (copy.is_missing ? "was removed from " : "was on the terminated node ") + copy.place.name;
      }
      Place entered = places.front();
      for (const Place& place : places) {
        if (own_copy(ledger_, app_, volume, place) != nullptr) continue;
        const Copies others = copies_of(ledger_, app_, volume);
        if (place == places.front() && !request_.is_change && !others.empty() && !others.front()->is_empty &&
            !is_named_volume(volume))
          fate = "is still on " + others.front()->place.name;
        const VolumeCopy* there = copy_on(ledger_, volume, place);
        const bool is_found = there != nullptr && there->is_found;
        if (is_found && !fate.empty()) fate += ". It now has an earlier copy, which was on its new node";
        TRY(create_copy(volume, entered = place));
        if (is_found && place != places.front()) warn_of_found_copy(*own_copy(ledger_, app_, volume, place), user);
      }
      for (VolumeCopy& copy : ledger_.copies) {
        if (!is_own(copy) || copy.name != volume) continue;
        copy.services.erase(user.name);
        if (std::ranges::count(places, copy.place) > 0) TRY(use(copy, user, copy.place == entered ? fate : ""));
      }
    }
    return {};
  }

  Status<Obstacle> use(VolumeCopy& copy, const VolumeUser& user, const std::string& fate) {
    copy.services[user.name] = user.wanted_nodes();
    if (copy.is_lost()) return note(awaited_data(view_, copy));
    if (user.replicas > 0 || user.is_idle) copy.state = CopyState::kInUse;
    if (fate.empty()) return {};
    copy.loss = fmt::format("{} of {} runs on {} without the data that it had in {}. That data {}.", user.name, app_,
                            copy.place.name, copy.name, fate);
    copy.loss_request = view_.request_of(app_);
    return {};
  }

  const VolumeView& view_;
  const PlacementRequest& request_;
  const std::string& app_;
  const VolumeUsers& group_;
  VolumeLedger ledger_;
  std::set<std::string> volumes_ = volumes_of(group_);
  std::set<std::string> may_create_ = request_.empty_volumes;
  std::vector<VolumeCopy> given_up_;     // without an operator's word
  std::set<std::string> without_first_;  // the volumes whose first copies are given up
  std::optional<Obstacle> missing_;
};

}  // namespace

std::vector<Obstacle> place_groups(const VolumeView& view, const PlacementRequest& request, VolumeLedger& ledger) {
  std::vector<VolumeUsers> groups = groups_of(request.users);
  if (!view.policy.group_services) {
    groups.clear();
    for (const VolumeUser& user : request.users) groups.push_back({user});
  }
  std::vector<Obstacle> obstacles;
  for (const VolumeUsers& group : groups) {
    if (std::ranges::all_of(group, [&](const VolumeUser& user) { return is_placed(view, ledger, user); })) continue;
    Result<VolumeLedger, Obstacle> placed = GroupPlacement(view, request, group, ledger).run();
    if (placed.ok()) {
      ledger = std::move(*placed);
    } else {
      obstacles.emplace_back(placed.error()).services = names_of(group);
    }
  }
  for (const VolumeUser& user : request.users) note_paths(user, ledger);
  return obstacles;
}

}  // namespace terrace::node
