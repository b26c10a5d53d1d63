#include "node/apps/volumes/homes.h"

#include <algorithm>
#include <map>
#include <tuple>

#include "app/volumes/copies.h"

namespace terrace::node {

namespace {

std::map<std::string, std::vector<VolumeHome>> homes_by_app(const std::vector<VolumeHome>& homes) {
  std::map<std::string, std::vector<VolumeHome>> found;
  for (const VolumeHome& home : homes) found[home.app].push_back(home);
  return found;
}

void take_over_home(VolumeLedger& ledger, const VolumeHome& home) {
  for (const std::string& volume : home.volumes) {
    for (const std::set<std::string>* instances : {&home.instances, &home.gone}) {
      for (const std::string& instance : *instances) {
        VolumeCopy& copy = adopt_copy(ledger, home.app, volume, Place(instance));
        copy.state = instances == &home.gone ? CopyState::kLost : CopyState::kInUse;
        copy.is_missing = copy.is_missing && copy.is_lost();
        copy.is_empty = false;
        copy.since = std::max(copy.since, home.moved);
        if (!home.service.empty()) copy.services[home.service] = home.tasks;
        if (!home.loss.empty()) std::tie(copy.loss, copy.loss_request) = std::tie(home.loss, home.loss_request);
      }
    }
  }
}

}  // namespace

std::vector<VolumeHome> homes_of(const VolumeLedger& ledger) {
  std::map<std::tuple<std::string, std::string, std::string>, VolumeHome> single;  // by application, service and volume
  for (const VolumeCopy& copy : ledger.copies) {
    if (copy.is_found || !(copy.may_have_data() || copy.is_lost())) continue;
    std::map<std::string, uint64_t> services = copy.services;
    if (services.empty()) services[""] = 0;
    for (const auto& [service, nodes] : services) {
      VolumeHome& home =
          single.try_emplace({copy.app, service, copy.name}, VolumeHome{copy.app, service, {copy.name}}).first->second;
      (copy.is_lost() ? home.gone : home.instances).insert(copy.place.name);
      home.tasks = std::max(home.tasks, nodes);
      home.awaits_restore = !home.gone.empty();
      home.moved = std::max(home.moved, copy.since);
      if (!copy.loss.empty()) std::tie(home.loss, home.loss_request) = std::tie(copy.loss, copy.loss_request);
    }
  }
  std::vector<VolumeHome> homes;
  const auto place = [](const VolumeHome& home) { return std::tie(home.app, home.service, home.instances, home.gone); };
  for (auto& [key, home] : single) {
    if (!homes.empty() && place(homes.back()) == place(home)) {
      homes.back().volumes.merge(home.volumes);
    } else {
      homes.push_back(std::move(home));
    }
  }
  return homes;
}

VolumeLedger take_over_homes(VolumeLedger ledger) {
  auto stored = homes_by_app(ledger.homes), own = homes_by_app(homes_of(ledger));
  for (const auto& [app, homes] : own) stored.try_emplace(app);
  for (const auto& [app, homes] : stored) {
    if (homes == own[app]) continue;
    for (VolumeCopy& copy : ledger.copies) {
      if (copy.app == app) copy.services.clear();
    }
    for (const VolumeHome& home : homes) take_over_home(ledger, home);
    for (const VolumeCopy& copy : ledger.copies) {
      if (copy.app == app) renumber(ledger, app, copy.name);
    }
  }
  ledger.homes = homes_of(ledger);
  return ledger;
}

void take_over_obsolete(VolumeLedger& ledger, const NodeVolumes& obsolete, int64_t now) {
  for (const auto& [instance, names] : obsolete) {
    const Place place(instance);
    for (const std::string& name : names) {
      const VolumeCopy* there = copy_on(ledger, name, place);
      if (there != nullptr && (there->is_leftover() || !there->services.empty())) continue;
      // Without a successor it was deleted, and is empty. If it is not, its node reports it.
      VolumeCopy copy{.app = there == nullptr ? "" : there->app, .name = name, .place = place, .is_empty = true};
      for (const VolumeCopy& other : ledger.copies) {
        if (other.name == name && !other.services.empty()) copy = {other.app, name, place, other.state, other.id};
      }
      make_obsolete(put_copy(ledger, std::move(copy)), now);
    }
  }
}

}  // namespace terrace::node
