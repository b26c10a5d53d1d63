#include "node/apps/versions/stack_settings.h"

#include <fmt/format.h>

#include "compose/files.h"

namespace terrace::node {

namespace {

constexpr Duration kStackSettingsInterval = std::chrono::minutes(1);

}  // namespace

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
  co_return StackSettings{https->value.value_or(HttpsSettings()), apps->value.value_or(ListedApps()), backups->value};
}

Task<Status<>> StackSettingsCache::refresh(bool has_request) {
  if (has_request) is_current_ = false;
  const bool is_due = clock_.monotonic() - read_ >= kStackSettingsInterval;
  // A cluster without these stacks pays for no request.
  if (is_current_ && (!is_due || (etags_.empty() && !watch_.may_have(kStackSettingsFolder)))) co_return Status<>();
  read_ = clock_.monotonic();
  const Result<std::vector<ListedObject>> listed = co_await store_.list(kStackSettingsFolder);
  if (!listed.ok()) co_return Failure{error_.emplace(listed.error())};
  std::map<std::string, std::string> etags;
  for (const ListedObject& each : *listed) etags[each.key] = each.etag;
  if (etags != etags_) {
    Result<StackSettings> parsed = co_await read_stack_settings(store_);
    if (!parsed.ok()) co_return Failure{error_.emplace(parsed.error())};
    settings_ = std::move(*parsed);
    etags_ = std::move(etags);
  }
  error_.reset();
  is_current_ = was_read_ = true;
  co_return Status<>();
}

}  // namespace terrace::node
