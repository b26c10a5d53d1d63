#include "app/backups/restored_copies.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "app/volumes/copies.h"
#include "app/volumes/folders.h"
#include "base/try.h"

namespace terrace::inline app {

namespace {

// Returns whether the numbers of a volume's saved copies say which one its services share.
bool has_order(const std::vector<BackedUpCopy>& saved, const std::string& source, const std::string& name,
               const VolumeUsers& users) {
  std::vector<std::set<std::string>> services;
  services.reserve(saved.size());
  for (const BackedUpCopy& copy : saved) services.push_back(copy.services);
  if (saved.front().part->copies.contains(source)) return !is_split(services);
  // An older backup does not tell. But any order will do if each user has a replica for each copy.
  return std::ranges::all_of(users, [&](const VolumeUser& user) {
    return !user.volumes.contains(name) || user.wanted_nodes() >= saved.size();
  });
}

Failure<Error> needs_choice(const std::vector<BackedUpCopy>& saved, const std::string& source) {
  std::vector<std::string> places;
  places.reserve(saved.size());
  for (const BackedUpCopy& copy : saved) {
    places.push_back(copy.part->instance +
                     (copy.services.empty() ? "" : fmt::format(" ({})", fmt::join(copy.services, ", "))));
  }
  return fail_with(Error::kRefused, "The backup has different copies of " + source,
                   fmt::format("They were on {}. Choose one with -node=INSTANCE.", fmt::join(places, " and ")));
}

Status<> match_volume(const AppBackup& backup, const RestoreTarget& target, const std::string& source,
                      const std::string& name, bool follows_ids, std::vector<RestoredCopy>& matched) {
  std::vector<BackedUpCopy> saved = copies_in(backup, source);
  const bool is_ordered = has_order(saved, source, name, target.users);
  const auto is_other = [&](const BackedUpCopy& copy) { return copy.part->instance != target.node; };
  const bool is_chosen = !std::ranges::all_of(saved, is_other);
  if (is_chosen) std::erase_if(saved, is_other);
  std::vector<VolumeReport> present = target.volumes;
  std::erase_if(present,
                [&](const VolumeReport& each) { return each.app != target.app || each.name != name || each.is_found; });
  std::ranges::stable_sort(present, {}, &VolumeReport::number);
  if (!follows_ids) std::ranges::sort(present, {}, &VolumeReport::instance);
  const bool is_new = present.empty();
  const auto add = [&](const BackedUpCopy& copy, const VolumeReport& replaced) {
    matched.push_back({source, copy.part->snapshot, name, replaced.id, replaced.number});
  };
  // Whichever copy is the first now, it gets the data that all services shared, and no other.
  if (is_ordered && !is_chosen && saved.front().part->copies.contains(source) &&
      (is_new || !present.front().is_split)) {
    const bool has_first = saved.front().number == 1;
    if (is_new && !has_first) return {};
    // A first copy that no task has had yet is not reported.
    const bool is_first_present = std::ranges::count(present, 1U, &VolumeReport::number) > 0;
    if (!is_new && has_first) {
      const std::string& snapshot = saved.front().part->snapshot;
      matched.push_back({source, snapshot, name, is_first_present ? present.front().id : copy_id(name, snapshot), 1,
                         !is_first_present});
      saved.erase(saved.begin());
    }
    if (is_first_present) present.erase(present.begin());
  }
  std::erase_if(saved, [&](const BackedUpCopy& copy) {
    const auto same = std::ranges::find(present, copy.id, &VolumeReport::id);
    if (same == present.end() || !follows_ids || (is_chosen && !same->is_split)) return false;
    add(copy, *same);
    present.erase(same);
    return true;
  });
  if (saved.empty() || (present.empty() && !is_new)) return {};
  if (present.size() > 1 && present.front().is_split)
    return fail_with(Error::kRefused, fmt::format("The services of {} have different copies of {}", target.app, name),
                     "The backup does not tell which is which. Delete one first, as \"terrace status\" shows.");
  if (saved.size() > 1 && !is_ordered) return needs_choice(saved, source);
  uint64_t wanted = 0;
  for (const VolumeUser& user : target.users)
    wanted = std::max(wanted, user.volumes.contains(name) ? user.wanted_nodes() : 0);
  for (size_t i = 0; i < saved.size(); ++i) {
    if (i < present.size()) add(saved[i], present[i]);
    if (is_new && i < wanted) matched.push_back({source, saved[i].part->snapshot, name, saved[i].id, i + 1, true});
  }
  return {};
}

}  // namespace

VolumeNames names_in_copy(const std::string& from, const Composition& source, const std::string& to,
                          const Composition& target) {
  VolumeNames names;
  const std::map<std::string, AppVolume> own = read_volumes(to, target);
  for (const auto& [key, volume] : read_volumes(from, source))
    names[volume.name] = own.contains(key) ? own.at(key).name : docker_name(to, key, nullptr);
  return names;
}

std::string renamed_volume(const std::string& volume, const std::string& from, const std::string& to) {
  return volume.starts_with(from + "_") ? to + volume.substr(from.size()) : volume;
}

Result<std::vector<RestoredCopy>> match_copies(const AppBackup& backup, const RestoreTarget& target, bool follows_ids) {
  if (!target.node.empty() && std::ranges::count(backup.parts, target.node, &BackupPart::instance) == 0)
    return fail_with(Error::kRefused, "The backup has nothing from " + target.node,
                     fmt::format("\"terrace apps backups -json {}\" lists its parts.", backup.app));
  const std::set<std::string> mounted = volumes_of(target.users);
  std::set<std::string> of_source = backup.volumes();
  for (const VolumeReport& each : target.volumes) {
    if (each.app == backup.app && each.is_supported) of_source.insert(each.name);
  }
  for (const std::string& volume : mounted) {
    if (backup.app != target.app && of_source.contains(volume) && is_named_volume(volume))
      return fail_with(Error::kRefused, fmt::format("{} would share {} with {}", target.app, volume, backup.app),
                       fmt::format("Deploy {} from files that give it another name.", target.app));
  }
  std::vector<RestoredCopy> matched;
  for (const std::string& source : backup.volumes()) {
    const std::string name = target.names.contains(source) ? target.names.at(source) : source;
    if (mounted.contains(name)) TRY(match_volume(backup, target, source, name, follows_ids, matched));
  }
  return matched;
}

std::string why_folder_stays(const RestoredCopy& copy, const DataRequest& request,
                             const std::vector<VolumeReport>& present) {
  if (!is_saved_folder(copy.name)) return "";
  const AppBackup& backup = request.source.value();
  std::string instance;
  for (const VolumeReport& each : present) {
    if (each.app == request.app || (each.services.empty() && each.app != backup.app)) continue;
    if (is_within(each.name, copy.name) || is_within(copy.name, each.name))
      return fmt::format("the application {} has {}", each.app, each.name);
  }
  for (const VolumeReport& each : present) {
    if (each.app != request.app || each.name != copy.name) continue;
    if (each.is_tied) return "another application, a global service or a volume mounts it";
    if (each.id == copy.id && !each.is_lost) instance = each.instance;
  }
  for (const VolumeReport& inner : present) {
    if (inner.app != request.app || inner.instance != instance || inner.services.empty()) continue;
    const auto is_restored = [&](const RestoredCopy& each) {
      return each.name == inner.name && each.snapshot == copy.snapshot;
    };
    // A gap in it was there when it was saved.
    if (is_within(inner.name, copy.name) && !backup.gaps.contains(inner.name) &&
        std::ranges::none_of(request.copies.value(), is_restored))
      return fmt::format("it contains {}, which this restore does not have", inner.name);
  }
  return "";
}

}  // namespace terrace::inline app
