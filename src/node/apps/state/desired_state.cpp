#include "node/apps/state/desired_state.h"

#include "node/apps/state/parameters.h"

namespace terrace::node {

namespace {

constexpr Duration kNotificationInterval = std::chrono::seconds(3);  // after activity, it is read in each pass
constexpr Duration kReloadInterval = std::chrono::minutes(1);
// While the node sleeps. A released `terrace apps logs`, which cannot wake it, waits for two minutes.
constexpr Duration kIdleNotificationInterval = std::chrono::seconds(100);
constexpr Duration kIdleReloadInterval = std::chrono::hours(1);
constexpr Duration kIdleSecretsInterval = std::chrono::minutes(3);  // for each request that reading them takes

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
  const Duration interval = activity_.may_sleep() && loaded_ ? kIdleNotificationInterval : kNotificationInterval;
  if (polled_ && now - *polled_ < interval && !activity_.is_recent()) co_return false;
  polled_ = now;
  const std::string key = kAppsNotification;
  const Result<std::optional<StoredObject>, std::string> object = co_await store_.get(key);
  if (!object.ok()) co_return Failure{object.error()};
  const std::string notification = *object ? (*object)->body : "";
  const bool is_notified = !loaded_ || notification != notification_;
  if (is_notified) activity_.note();
  const bool reloads = is_notified || now - *loaded_ >= (activity_.is_recent() ? kReloadInterval : kIdleReloadInterval);
  if (reloads) {
    const Status<std::string> apps = co_await load_apps();
    if (!apps.ok()) co_return Failure{apps.error()};
  }
  if (is_notified || (reloads && activity_.is_recent()) || now >= secrets_due_) {
    const Status<std::string> secrets = co_await load_secret_versions(std::move(records));
    if (!secrets.ok()) co_return Failure{secrets.error()};
  }
  notification_ = notification;
  if (reloads) loaded_ = now;
  co_return reloads;
}

Task<Status<std::string>> DesiredState::load_apps() {
  const std::string prefix = kDesiredApps;
  const Result<std::vector<ListedObject>, std::string> listed = co_await store_.list(prefix);
  if (!listed.ok()) co_return Failure{listed.error()};
  std::map<std::string, StoredObject> objects;
  for (const ListedObject& each : *listed) {
    const auto known = objects_.find(each.key);
    if (known != objects_.end() && known->second.etag == each.etag) {
      objects.insert(*known);
      continue;
    }
    const Result<std::optional<StoredObject>, std::string> object = co_await store_.get(each.key);
    if (!object.ok()) co_return Failure{object.error()};
    if (*object) objects[each.key] = **object;
  }
  objects_ = std::move(objects);
  apps_.clear();
  for (const auto& [key, object] : objects_) {
    const std::string name = app_name_in(key);
    if (!check_app_name(name).ok()) continue;
    const Result<DesiredApp, std::string> app = parse_desired_app(object.body);
    warnings_.check(key, app);
    if (app.ok()) apps_[name] = *app;
  }
  co_return Status<std::string>();
}

Task<Status<std::string>> DesiredState::load_secret_versions(std::map<std::string, AppRecord> records) {
  std::set<std::string> names;
  for (const auto& [app, record] : records) {
    for (const auto& [key, version] : record.secrets) names.insert(secret_parameter(cluster_, app, key));
  }
  const auto requests = static_cast<int>((names.size() + kMaxParameterNames - 1) / kMaxParameterNames);
  secrets_due_ = clock_.monotonic() + kIdleSecretsInterval * requests;
  const Result<SecretVersions, std::string> read = co_await read_parameter_versions(client_, std::move(names));
  if (!read.ok()) co_return Failure{read.error()};
  secret_versions_.clear();
  for (const auto& [app, record] : records) {
    for (const auto& [key, version] : record.secrets) {
      SecretVersions& versions = secret_versions_[app];
      const auto found = read->find(secret_parameter(cluster_, app, key));
      if (found != read->end()) versions[key] = found->second;
    }
  }
  co_return Status<std::string>();
}

Task<Status<std::string>> DesiredState::write(std::string app, DesiredApp desired) {
  const std::string key = desired_app_key(app);
  const std::string text = to_text(desired);
  const Status<std::string> written = co_await store_.put(key, text);
  if (written.ok()) apps_[app] = std::move(desired);
  co_return written;
}

Task<Status<std::string>> DesiredState::set_version(std::string app, std::string request, std::string version) {
  const std::string key = desired_app_key(app);
  const Result<std::optional<StoredObject>, std::string> object = co_await store_.get(key);
  if (!object.ok()) co_return Failure{object.error()};
  Result<DesiredApp, std::string> desired = parse_desired_app(*object ? (*object)->body : "");
  if (!desired.ok()) co_return Failure{desired.error()};
  if (desired->request == request && desired->looks_up) {
    desired->version = std::move(version);
    desired->looks_up = false;
    const std::string text = to_text(*desired);
    const Result<bool, std::string> written = co_await store_.put_if_match(key, text, (*object)->etag);
    if (!written.ok()) co_return Failure{written.error()};
    if (!*written) co_return Status<std::string>();  // the next pass finds the new request
  }
  apps_[app] = std::move(*desired);
  co_return Status<std::string>();
}

const SecretVersions* DesiredState::secret_versions(const std::string& app) const {
  const auto found = secret_versions_.find(app);
  return found == secret_versions_.end() ? nullptr : &found->second;
}

}  // namespace terrace::node
