#include "app/volumes/copies.h"

#include <map>
#include <ranges>

#include <fmt/format.h>

#include "compose/files.h"

namespace terrace::inline app {

std::vector<const VolumeCopy*> copies_of(const VolumeLedger& ledger, const std::string& app, const std::string& name) {
  std::vector<const VolumeCopy*> found;
  for (const VolumeCopy& copy : ledger.copies) {
    if (copy.name == name && copy.belongs_to(app)) found.push_back(&copy);
  }
  std::ranges::sort(found, {}, &VolumeCopy::number);
  return found;
}

std::vector<Place> places_of(const VolumeUser& user, const VolumeLedger& ledger) {
  std::vector<Place> places;
  for (const VolumeCopy* copy : copies_of(ledger, user.app, *user.volumes.rbegin())) {
    const auto is_there = [&](const std::string& volume) {
      const VolumeCopy* other = own_copy(ledger, user.app, volume, copy->place);
      return other != nullptr && other->services.contains(user.name);
    };
    if (std::ranges::all_of(user.volumes, is_there)) places.push_back(copy->place);
  }
  std::ranges::stable_partition(places, [&](const Place& each) { return has_first_copies(user, ledger, {each}); });
  return places;
}

std::optional<Place> first_place(const VolumeUser& user, const VolumeLedger& ledger) {
  const std::vector<Place> places = places_of(user, ledger);
  if (places.empty() || !has_first_copies(user, ledger, {places.front()})) return std::nullopt;
  return places.front();
}

bool has_first_copies(const VolumeUser& user, const VolumeLedger& ledger, const std::vector<Place>& places) {
  return std::ranges::all_of(user.volumes | std::views::filter(is_named_volume), [&](const std::string& volume) {
    // Each service of a split volume has a first copy of its own.
    for (const VolumeCopy* copy : copies_of(ledger, user.app, volume)) {
      if (copy->services.contains(user.name)) return std::ranges::count(places, copy->place) > 0;
    }
    return false;
  });
}

std::set<std::string> services_of(const VolumeCopy& copy) {
  std::set<std::string> names;
  for (const auto& [name, nodes] : copy.services) names.insert(name);
  return names;
}

bool is_split(const std::vector<std::set<std::string>>& services_by_copy) {
  std::set<std::string> all;
  for (const std::set<std::string>& each : services_by_copy) all.insert(each.begin(), each.end());
  return !all.empty() && std::ranges::count(services_by_copy, all) == 0;
}

bool is_split(const VolumeLedger& ledger, const std::string& app, const std::string& name) {
  std::vector<std::set<std::string>> services;
  for (const VolumeCopy* copy : copies_of(ledger, app, name)) services.push_back(services_of(*copy));
  return is_named_volume(name) && is_split(services);
}

std::string copy_id(const std::string& name, const std::string& instance, int64_t born) {
  return short_hash(fmt::format("{} {} {}", name, instance, born));
}

std::vector<BackedUpCopy> copies_in(const AppBackup& backup, const std::string& name) {
  std::vector<BackedUpCopy> copies;
  for (const BackupPart& part : backup.parts) {
    if (part.copies.contains(name)) {
      copies.push_back({part.copies.at(name), &part});
    } else if (part.volumes.contains(name)) {
      copies.push_back({{copy_id(name, part.instance), copies.size() + 1}, &part});
    }
  }
  std::ranges::sort(copies, {}, &BackedUpCopy::number);
  return copies;
}

VolumeCopy& put_copy(VolumeLedger& ledger, VolumeCopy copy) {
  std::erase_if(ledger.copies, [&](const VolumeCopy& each) {
    return each.name == copy.name && each.place == copy.place && (each.app == copy.app || !each.belongs_to(each.app));
  });
  return ledger.copies.emplace_back(std::move(copy));
}

VolumeCopy& adopt_copy(VolumeLedger& ledger, const std::string& app, const std::string& name, const Place& place) {
  if (VolumeCopy* known = own_copy(ledger, app, name, place)) return *known;
  const std::vector<const VolumeCopy*> others = copies_of(ledger, app, name);
  const uint64_t number = others.empty() ? 1 : others.back()->number + 1;
  std::string id = copy_id(name, place.name);
  // An earlier copy may have taken that ID along to another node.
  while (std::ranges::count(others, id, &VolumeCopy::id) > 0) id = short_hash(id);
  return put_copy(ledger, {app, name, place, CopyState::kUnused, id, number});
}

void make_obsolete(VolumeCopy& copy, int64_t now) {
  copy = {.app = copy.app,
          .name = copy.name,
          .place = copy.place,
          .state = CopyState::kObsolete,
          .id = copy.id,
          .is_empty = copy.is_empty,
          .since = now};
}

void unplace(VolumeLedger& ledger, const VolumeCopy& copy) {
  for (VolumeCopy& other : ledger.copies) {
    for (auto& [service, nodes] : other.services) {
      if (other.app == copy.app && copy.services.contains(service)) nodes = 0;
    }
  }
}

void renumber(VolumeLedger& ledger, const std::string& app, const std::string& name) {
  std::multimap<std::pair<int64_t, uint64_t>, VolumeCopy*> order;
  for (VolumeCopy& copy : ledger.copies) {
    if (copy.name == name && copy.belongs_to(app))
      order.emplace(std::pair(-std::ssize(copy.services), copy.number), &copy);
  }
  uint64_t number = 0;
  for (const auto& [rank, copy] : order) copy->number = ++number;
}

}  // namespace terrace::inline app
