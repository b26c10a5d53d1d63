#include "node/apps/state/desired_state.h"

#include "app/compat/compose.h"
#include "app/parameters.h"
#include "base/try.h"

namespace terrace::node {

namespace {

constexpr Duration kNotificationInterval = std::chrono::seconds(3);  // after activity, it is read in each pass
constexpr Duration kReloadInterval = std::chrono::minutes(1);
// While the node sleeps. A released `terrace apps logs`, which cannot wake it, waits for two minutes.
constexpr Duration kIdleNotificationInterval = std::chrono::seconds(100);
constexpr Duration kIdleReloadInterval = std::chrono::hours(1);
constexpr Duration kIdleSecretsInterval = std::chrono::minutes(3);  // for each request that reading them takes

}  // namespace

Task<Result<bool>> DesiredState::refresh(std::map<std::string, AppRecord> records) {
  const Duration now = clock_.monotonic();
  const Duration interval = activity_.may_sleep() && loaded_ ? kIdleNotificationInterval : kNotificationInterval;
  if (polled_ && now - *polled_ < interval && !activity_.is_recent()) co_return false;
  polled_ = now;
  const Result<bool> reloaded = co_await poll(std::move(records), now);
  error_ = reloaded.ok() ? std::nullopt : std::optional(reloaded.error());
  co_return reloaded;
}

Task<Result<bool>> DesiredState::poll(std::map<std::string, AppRecord> records, Duration now) {
  // Any change counts, whatever the content.
  const Result<Stored<Notification>> stored = co_await kAppsNotification.read(store_, IfDamaged::kNoValue);
  if (!stored.ok()) co_return Failure{stored.error()};
  const std::string notification = stored->object.body;
  const bool is_notified = !loaded_ || notification_ != notification;
  if (is_notified) activity_.note();
  const bool reloads = is_notified || now - *loaded_ >= (activity_.is_recent() ? kReloadInterval : kIdleReloadInterval);
  if (reloads) {
    const Status<> apps = co_await load_apps();
    if (!apps.ok()) co_return Failure{apps.error()};
  }
  if (is_notified || (reloads && activity_.is_recent()) || now >= secrets_due_) {
    const Status<> secrets = co_await load_secret_versions(std::move(records));
    if (!secrets.ok()) co_return Failure{secrets.error()};
  }
  notification_ = notification;
  if (reloads) loaded_ = now;
  co_return reloads;
}

Task<Status<>> DesiredState::load_apps() {
  const Result<std::vector<ListedObject>> listed = co_await store_.list(kDesiredApp.prefix());
  if (!listed.ok()) co_return Failure{listed.error()};
  std::map<std::string, Stored<AppChanges>> all;
  std::map<std::string, Error> unreadable;
  for (const ListedObject& each : *listed) {
    const std::optional<std::vector<std::string>> names = kDesiredApp.names_in(each.key);
    if (!names || !check_app_name(names->front()).ok()) continue;
    const std::string& name = names->front();
    const auto known = stored_.find(name);
    if (known != stored_.end() && known->second.object.etag == each.etag) {
      all.insert(*known);
      continue;
    }
    Result<Stored<AppChanges>> stored = co_await kDesiredApp.of(name).read(store_);
    if (!stored.ok() && !needs_operator(stored.error())) co_return Failure{stored.error()};
    warnings_.check("the request of " + name, stored);
    if (!stored.ok()) unreadable[name] = stored.error();
    if (stored.ok() && stored->value) all[name] = std::move(*stored);
  }
  stored_ = std::move(all);
  unreadable_ = std::move(unreadable);
  apps_.clear();
  for (const auto& [name, stored] : stored_) apps_[name] = caught_up(*stored.value, std::nullopt);
  co_return Status<>();
}

Task<Status<>> DesiredState::load_secret_versions(std::map<std::string, AppRecord> records) {
  std::set<std::string> names;
  for (const auto& [app, record] : records) {
    for (const auto& [key, version] : record.secrets) names.insert(secret_parameter(cluster_, app, key));
  }
  const auto requests = static_cast<int>((names.size() + kMaxParameterNames - 1) / kMaxParameterNames);
  secrets_due_ = clock_.monotonic() + kIdleSecretsInterval * requests;
  const Result<SecretVersions> read = co_await read_parameter_versions(client_, std::move(names));
  if (!read.ok()) co_return Failure{read.error()};
  secret_versions_.clear();
  for (const auto& [app, record] : records) {
    for (const auto& [key, version] : record.secrets) {
      SecretVersions& versions = secret_versions_[app];
      const auto found = read->find(secret_parameter(cluster_, app, key));
      if (found != read->end()) versions[key] = found->second;
    }
  }
  co_return Status<>();
}

void DesiredState::catch_up(const ObservedState& observed) {
  for (const auto& [app, stored] : stored_) {
    std::optional<LastRollout> last;
    if (const AppRecord* record = observed.record(app)) last = last_rollout(*record);
    if (!last && !observed.services_by_app().contains(app)) last.emplace();  // or else its record is lost
    apps_[app] = caught_up(stored.value.value_or(AppChanges()), last);
  }
}

Task<Status<>> DesiredState::write(std::string app, AppChanges changes) {
  const auto record = kDesiredApp.of(app);
  const std::optional<AppChanges> known = stored_.contains(app) ? stored_.at(app).value : std::nullopt;
  const Result<Stored<AppChanges>> stored = co_await record.read(store_);
  if (!stored.ok()) co_return Failure{stored.error()};
  Status<> written = fail_with(Error::kConflict, "another process has changed " + record.key);
  if (stored->value == known) written = co_await record.update(store_, stored->object, changes);
  if (!written.ok()) {
    notification_.reset();  // so that the next poll reloads
    co_return written;
  }
  stored_[app] = {changes, {}};
  apps_[app] = std::move(changes);
  co_return written;
}

Task<Status<>> DesiredState::set_version(std::string app, std::string request, std::string version) {
  AppChanges changes = changes_of(app);
  if (changes.accepted.request != request) co_return Status<>();
  changes.accepted.version = std::move(version);
  changes.accepted.looks_up = false;
  changes.accepted.secrets.clear();
  changes.accepted.pull.clear();
  changes.accepted.removed_version.clear();
  const Status<> written = co_await write(app, std::move(changes));
  // After a conflict, the next pass finds the new request.
  co_return written.ok() || written.error().code != Error::kConflict ? written : Status<>();
}

const SecretVersions* DesiredState::secret_versions(const std::string& app) const {
  const auto found = secret_versions_.find(app);
  return found == secret_versions_.end() ? nullptr : &found->second;
}

}  // namespace terrace::node
