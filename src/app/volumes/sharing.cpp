#include "app/volumes/sharing.h"

#include <algorithm>

#include <fmt/format.h>

#include "compose/syntax.h"

namespace terrace::inline app {

namespace {

const char* what_to_change(const Storage& storage) {
  if (storage.kind == Storage::kVolume) return "name";
  return storage.kind == Storage::kDatabase ? "database" : "path";
}

}  // namespace

bool SharedUse::is_same_service() const {
  if (own.service != other.service || own.storage.kind == Storage::kDatabase) return false;
  if (own.storage.kind == Storage::kVolume) return true;
  // Different programs have such folders as /var/log in common.
  const bool is_same_program = compose::repository_of(own.image) == compose::repository_of(other.image);
  return own.storage == other.storage && own.target == other.target && (!own.volume.empty() || is_same_program);
}

AppProblem SharedUse::problem() const {
  const std::string summary = fmt::format("{} would share {} with {}", own.service, own.text(), other.app);
  if (own.storage.kind == Storage::kVolume)
    return {summary, "Give the volume another name. If both are to have the same files, declare it external."};
  return {summary,
          fmt::format("Each can change the other's data. Give {} another {}.{}", own.app, what_to_change(own.storage),
                      is_same_service() ? " If both are to have the same files, rename the service." : "")};
}

std::vector<SharedUse> shared_uses(const StorageUses& own, const StorageUses& others) {
  std::vector<SharedUse> shared;
  for (const StorageUse& use : own) {
    if (!use.is_written && !use.is_restored) continue;
    for (const StorageUse& other : others) {
      if (other.app != use.app && reaches(use.storage, other.storage, other.is_written || other.is_restored))
        shared.push_back({use, other});
    }
  }
  return shared;
}

StorageUses reported_uses(const std::vector<VolumeReport>& copies) {
  StorageUses uses;
  for (const VolumeReport& copy : copies) {
    if (!copy.is_used) continue;
    const Storage storage{copy.name.starts_with('/') ? Storage::kFolder : Storage::kVolume, copy.name};
    for (const std::string& service : copy.services)
      uses.push_back({.storage = storage, .app = copy.app, .service = service, .is_written = true});
  }
  return uses;
}

Result<std::vector<std::string>> check_copy(const StorageUses& source, const StorageUses& copy, bool is_deployed) {
  std::vector<std::string> warnings;
  for (const auto& [own, other] : shared_uses(copy, source)) {
    if (is_deployed && !own.is_restored) {
      const std::string warning =
          fmt::format("{} shares {} with {}, and can change its data.", own.app, own.text(), other.app);
      if (std::ranges::count(warnings, warning) == 0) warnings.push_back(warning);
      continue;
    }
    const std::string remedy =
        own.secret.empty()
            ? fmt::format("Deploy {} from files that give it another {}", own.app, what_to_change(own.storage))
        : is_deployed ? std::string("Leave out -secrets")
                      : fmt::format("Give {0} its own with \"terrace apps secret set {0} {1}\"", own.app, own.secret);
    return fail_with(Error::kRefused, fmt::format("{} would share {} with {}", own.app, own.text(), other.app),
                     fmt::format("Both applications could write to it. {}, and run this command again.", remedy));
  }
  return warnings;
}

}  // namespace terrace::inline app
