#include "cluster/apps/secrets.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <algorithm>
#include <ranges>
#include "app/missing_secrets.h"
#include "app/registry/logins.h"
#include "base/encoding.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "cluster/apps/rotate.h"
#include "cluster/parameters.h"

namespace terrace::cluster {

namespace {

using Json = nlohmann::json;

constexpr size_t kMaxSharedLoginBytes = 3000;  // leaves room for the entries of long passwords
constexpr const char* kMayBeStored = "The change may be stored. Run the same command again.";

// Returns the parameter's new version.
Result<std::string> store_parameter(const Apps& apps, const std::string& parameter, const std::string& value,
                                    const std::string& description) {
  const bool exists = TRY(apps.read_parameter(parameter)).has_value();
  Result<std::string> written = apps.write_parameter(parameter, value, description, exists);
  if (!written.ok()) return Failure{with_doubt(written.error(), kMayBeStored)};
  return written;
}

// Returns whether there was one.
Result<bool> delete_parameter(const Apps& apps, const std::string& parameter) {
  Result<bool> deleted = apps.run("Deleting " + parameter, remove_parameter(apps.cluster.aws(), parameter));
  if (!deleted.ok()) return Failure{with_doubt(deleted.error(), kMayBeStored)};
  return deleted;
}

bool uses_secret(const Apps& apps, const std::string& app, const AppVersion& version, const SecretVersions& values) {
  const Result<app::Composition, AppProblem> composition =
      app::read_composition(app, version.files, apps.variables(app));
  return !composition.ok() || std::ranges::any_of(app::parameters_of(*composition),
                                                  [&](const std::string& key) { return values.contains(key); });
}

// Lets `change` edit the registry passwords, and stores them.
Status<> change_logins(Apps& apps, const std::function<Status<>(Json&)>& change) {
  const std::string parameter = app::logins_parameter(apps.cluster.values.name);
  const std::optional<std::string> known =
      TRY(apps.run("Reading " + parameter, read_parameter(apps.cluster.aws(), parameter)));
  Json logins = checked_json(known.value_or("{}"));
  if (!logins.is_object()) logins = Json::object();
  TRY(change(logins["auths"]));
  const Result<std::string> written =
      apps.write_parameter(parameter, json_text(logins), "Passwords of private registries", known.has_value());
  if (!written.ok()) return Failure{with_doubt(written.error(), kMayBeStored)};
  notify_swarm_leader(apps.cluster, apps.reporter);
  return {};
}

// Deletes the parameter of a registry's long password, if its entry has one.
Status<> remove_long_login(const Apps& apps, const Json& auths, const std::string& registry) {
  if (flag_at(object_at(auths, registry.c_str()), "long"))
    TRY(delete_parameter(apps, app::long_login_parameter(apps.cluster.values.name, registry)));
  return {};
}

// Stores and deploys new values. Several are staged until the last one is stored: see StagedSecrets.
class SecretChange {
 public:
  SecretChange(Apps& apps, const std::string& app, const SecretValues& values)
      : apps_(apps),
        app_(app),
        values_(values),
        names_(fmt::format("{}", fmt::join(std::views::keys(values), ", "))),
        change_(apps.new_change("secret", names_)) {}

  Result<std::optional<AppRequest>> run() {
    if (values_.size() > 1 || TRY(apps_.read_desired(app_)).staged.earlier.contains(names_)) TRY(stage());
    if (const Status<> stored = store(); !stored.ok()) {
      if (!is_staged_) return Failure{stored.error()};
      const Error& error = stored.error();
      return fail_with(error.code == Error::kTimeout ? Error::kOther : error.code, error.message,
                       error.detail + "\n\nNone of the new values is in effect.");
    }
    Result<std::optional<AppRequest>> request = deploy();
    if (request.ok()) return request;
    const Error& error = request.error();
    return fail_with(error.code == Error::kOther ? Error::kTimeout : error.code, error.message,
                     error.detail + "\n\n" +
                         (is_staged_ ? "Either all new values take effect, or none. Run the same command again."
                                     : fmt::format("The new value of {} is stored, but may not be deployed.", names_)));
  }

 private:
  Status<> stage() {
    const auto keys = std::views::keys(values_);
    const Cluster& cluster = apps_.cluster;
    TRY(apps_.edit_changes(app_, [&](AppChanges& changes, const AppsReport& report) -> Status<> {
      TRY(check_not_half_restored(report, app_));
      SecretVersions current =
          TRY(apps_.run("Reading the secrets", app::read_secret_versions(cluster.aws().client(), cluster.values.name,
                                                                         app_, {keys.begin(), keys.end()})));
      changes.accepted.staged.change = change_.id;
      for (const std::string& key : keys) changes.accepted.staged.earlier.emplace(key, current[key]);
      return {};
    }));
    is_staged_ = true;
    return {};
  }

  Status<> check_own_turn(const DesiredApp& desired) const {
    if (!is_staged_ || desired.staged.change == change_.id) return {};
    return fail_with(Error::kConflict, "Somebody else is changing the secrets of " + app_,
                     "Wait for the end of that command, and run this one again.");
  }

  Status<> store() {
    for (const auto& [key, value] : values_) {
      if (is_staged_) TRY(check_own_turn(TRY(apps_.read_desired(app_))));
      if (is_staged_)
        apps_.reporter.progress(fmt::format("Storing secret {} of {}", stored_.size() + 1, values_.size()));
      std::string version =
          TRY(store_parameter(apps_, apps_.parameter_of(app_, key), value, "Secret of the application " + app_));
      stored_[key] = std::move(version);
    }
    return {};
  }

  // Any version that waits may be the one that runs in the end.
  Result<bool> is_used(const AppsReport& report) {
    const AppReport* running = find_app(report, app_);
    const AppChanges changes = as_reported(TRY(apps_.read_changes(app_)), running);
    if (running == nullptr && changes.expected().is_removed) return false;
    std::set<std::string> versions = changes.versions();
    if (running != nullptr && running->state != AppState::kRemoving) versions.insert(running->version);
    for (const std::string& name : versions) {
      const std::optional<app::StoredVersion> version = TRY(apps_.read_version(app_, name));
      if (version && uses_secret(apps_, app_, version->version, stored_)) return true;
    }
    return false;
  }

  Status<> release() {
    return apps_.edit_changes(app_, [&](AppChanges& changes, const AppsReport&) -> Status<> {
      TRY(check_own_turn(changes.accepted));
      changes.accepted.staged.release(change_.id, stored_);
      return {};
    });
  }

  Result<std::optional<AppRequest>> deploy() {
    const AppsReport report = TRY(apps_.report());
    if (!TRY(is_used(report))) {
      if (is_staged_) TRY(release());
      if (!is_staged_) notify_swarm_leader(apps_.cluster, apps_.reporter);
      return std::optional<AppRequest>();
    }
    TRY(check_not_half_restored(report, app_));
    TRY(apps_.send_change(app_, change_, [&](const DesiredApp& expected) -> Result<AppChange> {
      TRY(check_own_turn(expected));
      std::string holder = TRY(apps_.run(
          "Sending the application", app::add_holder(apps_.store(), app_, expected.version, stored_, apps_.cluster.who,
                                                     rfc3339(apps_.cluster.loop.clock().wall()))));
      return AppChange{.secrets = NewSecrets{stored_, expected.version, std::move(holder)}};
    }));
    const std::string heading =
        values_.size() == 1 ? fmt::format("{} of {} is set. Deploying it to the services that use it", names_, app_)
                            : fmt::format("{} secrets of {} are set. Deploying them to the services that use them",
                                          values_.size(), app_);
    const auto keys = std::views::keys(values_);
    return std::optional(AppRequest{app_, change_.id, heading, {keys.begin(), keys.end()}});
  }

  Apps& apps_;
  const std::string& app_;
  const SecretValues& values_;
  const std::string names_;
  const Change change_;
  bool is_staged_ = false;
  SecretVersions stored_;
};

}  // namespace

Result<std::optional<AppRequest>> set_secrets(Apps& apps, const std::string& app, const SecretValues& values) {
  return SecretChange(apps, app, values).run();
}

Status<> delete_secrets(Apps& apps, const std::string& app, const std::set<std::string>& keys) {
  for (const std::string& key : keys) {
    if (!TRY(apps.read_desired(app)).is_removed)
      return fail_with(Error::kConflict, app + " has been deployed again", "Its other secrets stay.");
    apps.reporter.progress("Deleting the secret " + key);
    TRY(delete_parameter(apps, apps.parameter_of(app, key)));
  }
  return {};
}

Status<> remove_secret(Apps& apps, const std::string& app, const std::string& key) {
  TRY(check_unmanaged(apps, app, key));
  if (!TRY(delete_parameter(apps, apps.parameter_of(app, key))))
    return refuse(fmt::format("{} has no secret {}", app, key),
                  fmt::format("\"terrace apps secret list {}\" lists them.", app));
  // The swarm leader may now create a managed one.
  if (key == app::kDatabaseSecret) notify_swarm_leader(apps.cluster, apps.reporter);
  return {};
}

Result<std::vector<ListedSecret>> list_secrets(const Apps& apps, const std::string& app) {
  const std::string prefix = apps.parameter_of(app, "");
  Json params = {
      {"ParameterFilters", Json::array({Json{{"Key", "Name"}, {"Option", "BeginsWith"}, {"Values", {prefix}}}})}};
  const Json found = TRY(apps.run(
      "Listing secrets", apps.cluster.aws().client().call_all("ssm", "DescribeParameters", std::move(params))));
  std::vector<ListedSecret> secrets;
  for (const Json& each : list_at(found, "Parameters"))
    secrets.push_back({text_at(each, "Name").substr(prefix.size()), text_at(each, "LastModifiedDate")});
  return secrets;
}

Result<bool> has_login(const Apps& apps, const std::string& image, bool if_unknown) {
  const Cluster& cluster = apps.cluster;
  const Result<app::Logins> logins =
      apps.run("Reading the registries' logins",
               app::read_logins(cluster.aws().client(), cluster.values.name, {app::registry_of(image)}));
  if (!logins.ok() && logins.error().code == Error::kDenied) return if_unknown;
  if (!logins.ok()) return Failure{logins.error()};
  return !logins->empty();
}

Status<> add_login(Apps& apps, const std::string& host, const std::string& credentials) {
  const std::string registry = app::registry_key(host);
  return change_logins(apps, [&](Json& auths) -> Status<> {
    const Json before = auths;
    const std::string id = apps.cluster.random.uuid().substr(0, 8);
    auths[registry] = {{"auth", base64_encode(credentials)}, {"id", id}};
    if (json_text(auths).size() <= kMaxSharedLoginBytes) return remove_long_login(apps, before, registry);
    auths[registry] = {{"long", true}, {"id", id}};
    if (credentials.size() > kMaxSecretBytes)
      return refuse("The password is too long",
                    fmt::format("The user name and password together can have up to {} bytes.", kMaxSecretBytes - 1));
    if (json_text(Json{{"auths", auths}}).size() > kMaxSecretBytes)
      return refuse("There are too many logins", "Remove one with \"terrace apps logout HOST\".");
    TRY(store_parameter(apps, app::long_login_parameter(apps.cluster.values.name, registry), credentials,
                        "Password of a private registry"));
    return {};
  });
}

Status<> remove_login(Apps& apps, const std::string& host) {
  const std::string registry = app::registry_key(host);
  return change_logins(apps, [&](Json& auths) -> Status<> {
    TRY(remove_long_login(apps, auths, registry));
    // Commands before 0.4.0 kept a path after the host.
    if (auths.is_object() && auths.erase(registry) + auths.erase(host) > 0) return {};
    // A password may precede an @.
    return refuse("There is no password for " + host.substr(host.rfind('@') + 1), "Nothing was changed.");
  });
}

}  // namespace terrace::cluster
