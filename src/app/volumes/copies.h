// Queries and small changes of the ledger's copies. Pointers are valid until a copy is added or removed.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "app/volumes/users.h"
#include "records/data/backups.h"
#include "records/data/volumes.h"

namespace terrace::inline app {

// Returns the application's copies of a volume in the order of their numbers, also the lost ones.
std::vector<const VolumeCopy*> copies_of(const VolumeLedger& ledger, const std::string& app, const std::string& name);

// Returns the application's copy in a place, or null.
auto* own_copy(auto& ledger, const std::string& app, const std::string& name, const Place& place) {
  const auto found = std::ranges::find_if(ledger.copies, [&](const VolumeCopy& copy) {
    return copy.name == name && copy.place == place && copy.belongs_to(app);
  });
  return found == ledger.copies.end() ? nullptr : &*found;
}

// Returns any entry for a volume in a place, or null. There are several only if applications share the volume.
auto* copy_on(auto& ledger, const std::string& name, const Place& place) {
  const auto found = std::ranges::find_if(
      ledger.copies, [&](const VolumeCopy& copy) { return copy.name == name && copy.place == place; });
  return found == ledger.copies.end() ? nullptr : &*found;
}

// Returns the places that have all volumes of a user for it. The first place comes first.
std::vector<Place> places_of(const VolumeUser& user, const VolumeLedger& ledger);
// Returns the place that a user shares with its group, and that its runs get. It has the user's first copy of each
// named volume. There is none while those copies are apart.
std::optional<Place> first_place(const VolumeUser& user, const VolumeLedger& ledger);
// Returns whether each of those copies is in one of `places`.
bool has_first_copies(const VolumeUser& user, const VolumeLedger& ledger, const std::vector<Place>& places);

std::set<std::string> services_of(const VolumeCopy& copy);
// Returns whether no copy of a volume has all of its services. Only agents before 0.4.0 placed them so.
bool is_split(const std::vector<std::set<std::string>>& services_by_copy);
bool is_split(const VolumeLedger& ledger, const std::string& app, const std::string& name);

// Returns an ID for a copy. Without `born`, it is the one that a copy or a backup from before 0.4.0 gets.
std::string copy_id(const std::string& name, const std::string& instance, int64_t born = 0);

using AppBackups = std::map<std::string, std::vector<AppBackup>>;  // by application, the oldest first

struct BackedUpCopy : SavedCopy {
  const BackupPart* part = nullptr;
};
// Returns the copies of a volume in a backup, in the order of their numbers.
std::vector<BackedUpCopy> copies_in(const AppBackup& backup, const std::string& name);

// Adds a copy. It replaces the entries for that volume in its place, except those of other applications.
VolumeCopy& put_copy(VolumeLedger& ledger, VolumeCopy copy);
// Returns the application's copy in a place, and adds it if the ledger lacks it.
VolumeCopy& adopt_copy(VolumeLedger& ledger, const std::string& app, const std::string& name, const Place& place);
void make_obsolete(VolumeCopy& copy, int64_t now);
// Takes a copy from its application, and lets its services ask for another node. The caller removes or marks it.
void unplace(VolumeLedger& ledger, const VolumeCopy& copy);
// Numbers the copies of a volume from 1. Those with more services come first.
void renumber(VolumeLedger& ledger, const std::string& app, const std::string& name);

}  // namespace terrace::inline app
