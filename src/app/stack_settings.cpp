#include "app/stack_settings.h"

#include <fmt/format.h>

#include "compose/files.h"

namespace terrace::inline app {

std::string revision_of(const ListedApp& app) {
  return short_hash(
      fmt::format("{} {} {} {} {}", app.role, app.repository, app.log_group, app.bucket, app.host_access));
}

const ListedApp* StackSettings::find(const std::string& app) const {
  const auto found = applications.find(app);
  return found == applications.end() ? nullptr : &found->second;
}

Task<Result<StackSettings>> read_stack_settings(DurableStore& store) {
  const Result<Stored<HttpsSettings>> https = co_await kHttpsSettings.read(store);
  if (!https.ok()) co_return Failure{https.error()};
  const Result<Stored<ListedApps>> apps = co_await kListedApps.read(store);
  if (!apps.ok()) co_return Failure{apps.error()};
  const Result<Stored<BackupSettings>> backups = co_await kBackupSettings.read(store);
  if (!backups.ok()) co_return Failure{backups.error()};
  const Result<Stored<DiskSettings>> disks = co_await kDiskSettings.read(store);
  if (!disks.ok()) co_return Failure{disks.error()};
  const Result<Stored<WebhookSettings>> webhook = co_await kWebhookSettings.read(store);
  if (!webhook.ok()) co_return Failure{webhook.error()};
  co_return StackSettings{https->value.value_or(HttpsSettings()), apps->value.value_or(ListedApps()), backups->value,
                          disks->value.value_or(DiskSettings()), webhook->value};
}

}  // namespace terrace::inline app
