#include "node/apps/desired_state.h"

#include "node/apps/parameters.h"

namespace terrace::node {

namespace {

constexpr Duration kNotificationInterval = std::chrono::seconds(3);
constexpr Duration kReloadInterval = std::chrono::minutes(1);

// Returns "shop" for "etcd/apps/wanted/shop.json".
std::string app_name_in(const std::string& key) {
  const size_t start = key.rfind('/') + 1;
  return key.substr(start, key.rfind('.') - start);
}

}  // namespace

void DesiredState::reset() {
  polled_.reset();
  loaded_.reset();
  apps_.clear();
  secret_versions_.clear();
}

Task<Result<bool, std::string>> DesiredState::refresh(std::map<std::string, AppRecord> records) {
  const Duration now = clock_.monotonic();
  if (polled_ && now - *polled_ < kNotificationInterval) co_return false;
  polled_ = now;
  const std::string key = kAppsNotification;
  const Result<std::optional<StoredObject>, std::string> object = co_await store_.get(key);
  if (!object.ok()) co_return Failure{object.error()};
  const std::string notification = *object ? (*object)->body : "";
  if (loaded_ && notification == notification_ && now - *loaded_ < kReloadInterval) co_return false;
  const Status<std::string> apps = co_await load_apps();
  if (!apps.ok()) co_return Failure{apps.error()};
  const Status<std::string> secrets = co_await load_secret_versions(std::move(records));
  if (!secrets.ok()) co_return Failure{secrets.error()};
  notification_ = notification;
  loaded_ = now;
  co_return true;
}

Task<Status<std::string>> DesiredState::load_apps() {
  const std::string prefix = kDesiredApps;
  const Result<std::vector<std::string>, std::string> keys = co_await store_.list_keys(prefix);
  if (!keys.ok()) co_return Failure{keys.error()};
  std::map<std::string, DesiredApp> apps;
  for (const std::string& key : *keys) {
    const Result<std::optional<StoredObject>, std::string> object = co_await store_.get(key);
    if (!object.ok()) co_return Failure{object.error()};
    const std::string name = app_name_in(key);
    if (!*object || !check_app_name(name).ok()) continue;
    const Result<DesiredApp, std::string> app = parse_desired_app((*object)->body);
    warnings_.check(key, app);
    if (app.ok()) apps[name] = *app;
  }
  apps_ = std::move(apps);
  co_return Status<std::string>();
}

Task<Status<std::string>> DesiredState::load_secret_versions(std::map<std::string, AppRecord> records) {
  std::map<std::string, SecretVersions> versions;
  for (const auto& [app, record] : records) {
    std::set<std::string> keys;
    for (const auto& [key, version] : record.secrets) keys.insert(key);
    if (keys.empty()) continue;
    Result<SecretVersions, std::string> read = co_await read_secret_versions(client_, cluster_, app, std::move(keys));
    if (!read.ok()) co_return Failure{read.error()};
    versions[app] = std::move(*read);
  }
  secret_versions_ = std::move(versions);
  co_return Status<std::string>();
}

Task<Status<std::string>> DesiredState::write(std::string app, DesiredApp desired) {
  const std::string key = desired_app_key(app);
  const std::string text = to_text(desired);
  const Status<std::string> written = co_await store_.put(key, text);
  if (written.ok()) apps_[app] = std::move(desired);
  co_return written;
}

const SecretVersions* DesiredState::secret_versions(const std::string& app) const {
  const auto found = secret_versions_.find(app);
  return found == secret_versions_.end() ? nullptr : &found->second;
}

}  // namespace terrace::node
