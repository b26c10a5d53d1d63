// What the stacks tell the cluster through the objects under etcd/settings/. Nodes and deployers cannot write those.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "records/catalog.h"

namespace terrace::inline app {

// The secret that the swarm leader writes for an application with a database.
inline constexpr const char* kDatabaseSecret = "database_url";

// Returns a hash of what a listed application's rendering depends on.
std::string revision_of(const ListedApp& app);

struct StackSettings {
  HttpsSettings https;
  std::map<std::string, ListedApp> applications = {};
  std::optional<BackupSettings> backups = {};
  DiskSettings disks = {};
  std::optional<WebhookSettings> webhook = {};

  // Returns null if the application is not listed.
  const ListedApp* find(const std::string& app) const;
};

// A damaged object is an error, so that it turns nothing off.
Task<Result<StackSettings>> read_stack_settings(DurableStore& store);

}  // namespace terrace::inline app
