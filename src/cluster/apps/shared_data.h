// Asks the cluster which data its applications use, by their real identity.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "app/volumes/sharing.h"
#include "cluster/apps/apps.h"

namespace terrace::cluster {

struct NextVersion {
  const std::string& app;
  const app::Composition& composition;
  const app::Composition* running = nullptr;
  std::map<std::string, std::string> secrets = {};  // the values that come with it, by key
};

// Returns what the present and the waiting versions of the other applications use. It looks for databases in the
// secrets with these keys, or with nullopt in all. It then also takes the removed applications, which may come back.
Result<app::StorageUses> uses_of_others(Apps& apps, const AppsReport& report, const std::string& own,
                                        const std::optional<std::set<std::string>>& secret_keys);

// Returns the data of other applications that a version would begin to use. An external volume is shared on purpose.
Result<std::vector<app::SharedUse>> find_shared_data(Apps& apps, const AppsReport& report, const NextVersion& next);

// Returns a volume as the newest stored version of the application that mounts it has it, or nullopt if none does.
Result<std::optional<app::StorageUse>> find_stored_volume(const Apps& apps, const std::string& app,
                                                          const std::string& volume);

}  // namespace terrace::cluster
