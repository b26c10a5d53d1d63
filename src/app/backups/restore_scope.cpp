#include "app/backups/restore_scope.h"

#include <algorithm>
#include <tuple>

namespace terrace::inline app {

std::set<std::string> parts_of(const AppBackup& backup) {
  std::set<std::string> parts = backup.volumes();
  if (backup.database) parts.insert(kDatabasePart);
  return parts;
}

const AppBackup* default_backup(const std::vector<AppBackup>& backups, const std::set<std::string>& wanted,
                                bool is_for_lost) {
  const auto rank = [&](const AppBackup& backup) {
    // A volume is also missing if only one of its copies is.
    const auto is_wanted = [&](const std::string& part) { return wanted.contains(part); };
    const auto gaps = wanted.empty() ? std::ssize(backup.missing) : std::ranges::count_if(backup.missing, is_wanted);
    return std::tuple(std::ranges::count_if(parts_of(backup), is_wanted), -gaps, backup.time);
  };
  const AppBackup* best = nullptr;
  for (const AppBackup& backup : backups) {
    const auto was_replaced = [&](const std::string& part) { return backup.was_replaced(part); };
    const bool counts = backup.kind != BackupKind::kBeforeRestore ||
                        (is_for_lost && !wanted.empty() && std::ranges::none_of(wanted, was_replaced));
    if (counts && (best == nullptr || rank(*best) <= rank(backup))) best = &backup;
  }
  return best;
}

LaterRestores later_restores(const AppBackup& chosen, const std::vector<AppBackup>& backups,
                             const std::vector<DataJobReport>& jobs, const std::string& app,
                             const std::set<std::string>& lost) {
  const auto is_lost = [&](const std::string& part) { return lost.contains(part); };
  LaterRestores later;
  for (const AppBackup& each : backups) {
    if (each.time <= chosen.time) continue;
    const bool precedes_one =
        std::ranges::any_of(lost, [&](const std::string& part) { return each.was_replaced(part); });
    later.is_unclear = later.is_unclear || precedes_one;  // the report has only the jobs of a day
    if (std::ranges::any_of(each.volumes(), is_lost)) later.newer.emplace_back(&each, precedes_one);
  }
  const DataJobReport* last = nullptr;
  for (const DataJobReport& job : jobs) {
    const bool has_lost = job.scope.only.empty() || std::ranges::any_of(job.scope.only, is_lost);
    if (job.app == app && job.has_replaced && job.ended > chosen.time && has_lost) last = &job;
  }
  if (last == nullptr) return later;
  later.is_unclear = last->source != chosen.id;
  const auto source = std::ranges::find(backups, last->source, &AppBackup::id);
  if (!later.is_unclear || source == backups.end()) return later;
  later.source = &*source;
  const bool has_all = last->state == DataJobState::kSucceeded && !last->scope.is_for_lost &&
                       std::ranges::includes(last->scope.is_whole() ? source->volumes() : last->scope.only, lost);
  return has_all ? LaterRestores{.source = later.source, .has_all = true} : later;
}

void narrow_restore(DataRequest& request, const std::vector<VolumeReport>& present) {
  const RestoreScope& scope = request.scope;
  if (scope.is_whole()) return;
  AppBackup& source = request.source.value();
  std::vector<RestoredCopy>& copies = request.copies.value();
  if (!scope.only.contains(kDatabasePart)) source.database.reset();
  std::erase_if(copies, [&](const RestoredCopy& copy) {
    const auto is_alive = [&](const VolumeReport& each) {
      return each.app == request.app && each.name == copy.name && each.id == copy.id && !each.is_lost;
    };
    return scope.is_for_lost ? std::ranges::any_of(present, is_alive) : !scope.only.contains(copy.source);
  });
  // The request's source keeps only what is restored.
  for (BackupPart& part : source.parts) {
    const uint64_t share = part.bytes / std::max<size_t>(part.volumes.size(), 1);
    std::erase_if(part.volumes, [&](const std::string& volume) {
      return std::ranges::none_of(
          copies, [&](const RestoredCopy& copy) { return copy.source == volume && copy.snapshot == part.snapshot; });
    });
    part.bytes = share * part.volumes.size();
  }
  std::erase_if(source.parts, [](const BackupPart& part) { return part.volumes.empty(); });
}

std::string scope_options(const RestoreScope& scope) {
  std::string options = scope.is_for_lost ? " -lost" : "";
  for (const std::string& part : scope.only) options += part == kDatabasePart ? " -database" : " -volume=" + part;
  return options;
}

const DataJobReport* first_of_same_restores(const std::vector<DataJobReport>& jobs, const std::string& app,
                                            const std::string& source, const RestoreScope& scope) {
  const DataJobReport* first = nullptr;
  for (const DataJobReport& each : jobs) {
    if (each.app != app || each.kind != DataJobKind::kRestore || !each.has_replaced) continue;
    if (each.source != source || each.scope != scope) {
      first = nullptr;
    } else if (first == nullptr) {
      first = &each;
    }
  }
  return first;
}

std::string undo_backup(const DataJobReport& restore) {
  return restore.first_backup.empty() ? restore.backup : restore.first_backup;
}

}  // namespace terrace::inline app
