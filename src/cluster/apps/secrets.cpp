#include "cluster/apps/secrets.h"

#include <fmt/format.h>
#include <algorithm>
#include "app/registry/logins.h"
#include "base/encoding.h"
#include "base/json_fields.h"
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

bool uses_secret(const Apps& apps, const std::string& app, const AppVersion& version, const std::string& key) {
  const Result<app::Composition, AppProblem> composition =
      app::read_composition(app, version.files, apps.variables(app));
  return !composition.ok() ||
         std::ranges::any_of(composition->secrets, [&](const auto& each) { return each.second.parameter == key; });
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

// `stored` is the parameter's new version. Any version that waits may be the one that runs in the end.
Result<std::optional<AppRequest>> deploy_secret(Apps& apps, const std::string& app, const std::string& key,
                                                const std::string& stored) {
  const AppChanges read = TRY(apps.read_changes(app));
  const AppsReport report = TRY(apps.report());
  const AppReport* running = find_app(report, app);
  const AppChanges changes = as_reported(read, running);
  std::set<std::string> versions = changes.versions();
  if (running != nullptr && running->state != AppState::kRemoving) versions.insert(running->version);
  if (running == nullptr && changes.expected().is_removed) versions.clear();
  bool is_used = false;
  for (const std::string& name : versions) {
    const std::optional<app::StoredVersion> version = TRY(apps.read_version(app, name));
    is_used = is_used || (version && uses_secret(apps, app, version->version, key));
  }
  if (!is_used) {
    notify_swarm_leader(apps.cluster, apps.reporter);
    return std::optional<AppRequest>();
  }
  TRY(check_not_half_restored(report, app));
  const SecretVersions values = {{key, stored}};
  const std::string id =
      TRY(apps.send_change(app, apps.new_change("secret", key), [&](const DesiredApp& expected) -> Result<AppChange> {
        std::string holder = TRY(apps.run("Sending the application",
                                          app::add_holder(apps.store(), app, expected.version, values, apps.cluster.who,
                                                          rfc3339(apps.cluster.loop.clock().wall()))));
        return AppChange{.secrets = NewSecrets{values, expected.version, std::move(holder)}};
      }));
  return std::optional(
      AppRequest{app, id, fmt::format("{} of {} is set. Deploying it to the services that use it", key, app), key});
}

}  // namespace

Result<std::optional<AppRequest>> set_secret(Apps& apps, const std::string& app, const std::string& key,
                                             const std::string& value) {
  const std::string stored =
      TRY(store_parameter(apps, apps.parameter_of(app, key), value, "Secret of the application " + app));
  Result<std::optional<AppRequest>> request = deploy_secret(apps, app, key, stored);
  if (request.ok()) return request;
  const Error& error = request.error();
  return fail_with(error.code == Error::kOther ? Error::kTimeout : error.code, error.message,
                   fmt::format("{}\n\nThe new value of {} is stored, but may not be deployed.", error.detail, key));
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
