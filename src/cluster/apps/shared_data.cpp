#include "cluster/apps/shared_data.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "cluster/apps/deploy_plan.h"
#include "cluster/apps/secrets.h"

namespace terrace::cluster {

namespace {

using app::Storage;
using app::StorageUse;
using app::StorageUses;
using Secrets = std::map<std::string, std::string>;

// A version that is missing or damaged has none.
Result<StorageUses> stored_uses(const Apps& apps, const std::string& app, const std::string& version,
                                const Secrets& secrets = {}) {
  const std::optional<DeployedVersion> stored = TRY(read_deployed(apps, app, version));
  return stored ? app::storage_uses(app, stored->composition, secrets) : StorageUses();
}

StorageUses new_uses(const NextVersion& next, const std::vector<VolumeReport>& copies) {
  const StorageUses running =
      next.running == nullptr ? StorageUses() : app::storage_uses(next.app, *next.running, next.secrets);
  StorageUses uses = app::storage_uses(next.app, next.composition, next.secrets);
  std::erase_if(uses, [&](const StorageUse& use) {
    const auto is_known = [&](const StorageUse& each) {
      return each.storage == use.storage && (each.is_written || !use.is_written);
    };
    const auto is_own_copy = [&](const VolumeReport& copy) {
      return copy.app == next.app && copy.name == use.volume && !copy.services.empty() && !use.has_driver;
    };
    return use.is_external || (!use.is_written && !use.is_restored) || std::ranges::any_of(running, is_known) ||
           std::ranges::any_of(copies, is_own_copy);
  });
  return uses;
}

}  // namespace

Result<StorageUses> uses_of_others(Apps& apps, const AppsReport& report, const std::string& own,
                                   const std::optional<std::set<std::string>>& secret_keys) {
  StorageUses uses;
  for (const std::string& key :
       TRY(apps.run("Listing the applications", apps.store().list_keys(kDesiredApp.prefix())))) {
    const std::string name = kDesiredApp.names_in(key).value_or(std::vector{own}).front();
    if (name == own) continue;
    const Stored<AppChanges> stored = TRY(
        apps.run("Reading the desired state of " + name, kDesiredApp.of(name).read(apps.store(), IfDamaged::kNoValue)));
    std::set<std::string> versions = stored.value.value_or(AppChanges()).versions();
    if (const AppReport* running = find_app(report, name)) versions.insert(running->version);
    if (!secret_keys && stored.value) versions.insert(stored.value->accepted.version);
    Secrets secrets;
    std::set<std::string> keys = secret_keys.value_or(std::set<std::string>());
    if (!secret_keys && !versions.empty()) {
      for (const ListedSecret& each : TRY(list_secrets(apps, name))) keys.insert(each.key);
    }
    for (const std::string& each : keys) {
      if (const auto secret = TRY(apps.read_parameter(apps.parameter_of(name, each)))) secrets[each] = secret->value;
    }
    for (const std::string& version : versions)
      std::ranges::move(TRY(stored_uses(apps, name, version, secrets)), std::back_inserter(uses));
  }
  return uses;
}

Result<std::vector<app::SharedUse>> find_shared_data(Apps& apps, const AppsReport& report, const NextVersion& next) {
  const std::vector<VolumeReport> copies = report.data.value_or(DataReport()).volumes;
  const StorageUses own = new_uses(next, copies);
  StorageUses others = app::reported_uses(copies);
  const auto unreported =
      std::ranges::find_if(own, [](const StorageUse& use) { return use.storage.kind != Storage::kVolume; });
  if (unreported == own.end()) return app::shared_uses(own, others);
  std::set<std::string> secret_keys;
  for (const StorageUse& use : own) {
    if (!use.secret.empty()) secret_keys.insert(use.secret);
  }
  Result<StorageUses> stored = uses_of_others(apps, report, next.app, secret_keys);
  if (!stored.ok() && stored.error().code == Error::kDenied) {
    apps.reporter.note_once(
        fmt::format("These credentials can't tell whether another application uses {}.", unreported->text()));
  } else {
    // The swarm leader reports who has Docker's own volumes.
    std::ranges::copy_if(TRY(std::move(stored)), std::back_inserter(others),
                         [](const StorageUse& use) { return use.storage.kind != Storage::kVolume; });
  }
  return app::shared_uses(own, others);
}

Result<std::optional<StorageUse>> find_stored_volume(const Apps& apps, const std::string& app,
                                                     const std::string& volume) {
  for (const Apps::Version& version : TRY(apps.versions(app))) {
    const StorageUses uses = TRY(stored_uses(apps, app, version.name));
    const auto found = std::ranges::find(uses, volume, &StorageUse::volume);
    if (found != uses.end()) return std::optional(*found);
  }
  return std::optional<StorageUse>();
}

}  // namespace terrace::cluster
