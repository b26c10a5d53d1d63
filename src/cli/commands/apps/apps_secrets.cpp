// terrace apps secret, login and logout. Secrets and registry passwords are read from standard input and stored in SSM.
// They are never printed.
#include <algorithm>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "aws/timestamp.h"
#include "base/age.h"
#include "base/encoding.h"
#include "base/json_fields.h"
#include "cli/commands/apps/apps_access.h"
#include "cli/commands/apps/apps_rotate.h"
#include "cli/commands/commands.h"
#include "cli/views/table.h"
#include "cluster/parameters.h"
#include "node/apps/compat/compose.h"
#include "node/apps/registry/logins.h"
#include "node/apps/state/parameters.h"
#include "node/apps/versions/stack_settings.h"

namespace terrace::cli {

namespace {

using Json = nlohmann::json;

constexpr size_t kMaxValueBytes = 4096;        // the limit of SSM
constexpr size_t kMaxSharedLoginBytes = 3000;  // leaves room for the entries of long passwords

// Reads a value. A single line loses its line break; several lines stay as they are. Prints the error and returns
// nullopt if the value is empty, too long or not text.
std::optional<std::string> read_value(Context& context, const std::string& prompt) {
  std::optional<std::string> value;
  if (context.terminal.input_is_terminal()) {
    value = context.terminal.read_secret(prompt);
  } else {
    value = context.terminal.read_all();
    const size_t end = value->find('\n');
    if (end != std::string::npos && end + 1 == value->size()) {
      value->pop_back();
      if (value->ends_with('\r')) value->pop_back();
    }
  }
  if (value && (to_utf8(*value) != *value || value->find('\0') != std::string::npos)) {
    context.fail("The value is not text",
                 "Parameter Store keeps only UTF-8 text. Encode it, for example with base64, and decode it in the "
                 "container.");
    return std::nullopt;
  }
  if (value && !value->empty() && value->size() <= kMaxValueBytes) return value;
  if (value && !value->empty())
    context.fail("The value is too long",
                 fmt::format("The limit is {} bytes, and it has {}.", kMaxValueBytes, value->size()));
  else
    context.fail("No value was given", "Type it, or send it to standard input.");
  return std::nullopt;
}

// Writes a parameter, and returns its new version. Prints the error and returns nullopt on failure.
std::optional<std::string> store(AppsAccess& access, const std::string& parameter, const std::string& value,
                                 const std::string& description) {
  std::optional<node::SecretValue> known;
  if (!access.read_parameter(parameter, &known)) return std::nullopt;
  return access.write_parameter(parameter, value, description, known.has_value());
}

bool uses_secret(AppsAccess& access, const std::string& app, const AppVersion& version, const std::string& key) {
  const Result<node::Composition, AppProblem> composition =
      node::read_composition(app, version.files, access.variables(app));
  return !composition.ok() ||
         std::ranges::any_of(composition->secrets, [&](const auto& each) { return each.second.parameter == key; });
}

// Deploys a secret's new value, if the application uses it. If its version holds the secret, that takes a new version.
// Returns the exit code.
int deploy_secret(AppsAccess& access, const std::string& app, const std::string& value_version,
                  const AppsWaitOptions& options) {
  const std::string& key = options.secret;
  DesiredApp before;
  if (!access.read_desired(app, &before) || !access.follow_report(app, &before)) return 1;
  std::optional<node::StoredVersion> running;
  if (!before.is_removed && !access.read_version(app, before.version, &running)) return 1;
  if (!running || !uses_secret(access, app, running->version, key)) {
    if (!access.notify_leader()) return 1;
    access.context().print(options.json ? json_text({{"name", app}, {"state", "stored"}}, 2) + "\n"
                                        : fmt::format("{} of {} is set.\n", key, app));
    return 0;
  }
  std::optional<std::string> holder;
  if (running->version.secrets.contains(key)) {
    running->version.secrets[key] = value_version;
    holder = access.add_version(app, before.version, running->version);
    if (!holder) return 1;
  }
  const std::optional<std::string> request = access.update_desired(app, [&](DesiredApp& desired) {
    if (desired.is_removed || (holder && desired.request != before.request))
      return access.context().refuse(fmt::format("Somebody else has changed {}", app), "Set the secret again.");
    if (holder) desired.version = *holder;
    return true;
  });
  if (!request) return 1;
  return await_app(access, app, *request, options,
                   fmt::format("{} of {} is set. Deploying it to the services that use it\n", key, app));
}

// Prints the error and returns false if the argument NAME or KEY is invalid.
bool check_names(AppsAccess& access, const Arguments& names) {
  const Status<AppProblem> app = node::check_app_name(names[0]);
  if (!app.ok()) return access.refuse(app.error());
  const Status<AppProblem> key = names.size() < 2 ? Status<AppProblem>() : node::check_secret_key(names[1]);
  return key.ok() || access.refuse(key.error());
}

int set(Context& context, const Arguments& arguments) {
  Flags flags(
      "apps secret set [options] NAME KEY",
      "Stores the value of a secret, which is asked for or read from standard input. If the application uses it, "
      "the command deploys it and waits. If that fails, the tasks get the earlier value back.");
  AppsWaitOptions options;
  options.add_to(flags);
  AppsAccess access(context);
  access.cluster().add_to(flags);
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (rest.size() != 2) return context.fail("Which secret?", "Usage: terrace apps secret set NAME KEY < FILE.");
  if (!check_names(access, rest) || !access.open(true) || !check_unmanaged(access, rest[0], rest[1])) return 1;
  const std::optional<std::string> value = read_value(context, fmt::format("Value of {}: ", rest[1]));
  if (!value) return 1;
  const std::string parameter = node::secret_parameter(access.cluster().values().name, rest[0], rest[1]);
  const std::optional<std::string> version = store(access, parameter, *value, "Secret of the application " + rest[0]);
  options.secret = rest[1];
  return version ? deploy_secret(access, rest[0], *version, options) : 1;
}

int list(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags("apps secret list [options] NAME", "Lists the keys of an application's secrets. Values are never shown.");
  flags.boolean("json", &json, "Print the list as JSON.");
  AppsAccess access(context);
  access.cluster().add_to(flags);
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (rest.size() != 1) return context.fail("Which application?", "For example: terrace apps secret list registry");
  if (!check_names(access, rest) || !access.open(false)) return 1;
  const std::string prefix = node::secret_parameter(access.cluster().values().name, rest[0], "");
  Json params = {
      {"ParameterFilters", Json::array({Json{{"Key", "Name"}, {"Option", "BeginsWith"}, {"Values", {prefix}}}})}};
  const aws::ApiResult found =
      context.loop.run(access.cluster().aws().client().call_all("ssm", "DescribeParameters", std::move(params)));
  if (!found.ok()) return access.cluster().fail("Listing secrets", found.error());
  Json secrets = Json::array();
  std::vector<std::vector<std::string>> rows = {{"KEY", "CHANGED"}};
  for (const Json& each : found->value("Parameters", Json::array())) {
    const std::string key = each.value("Name", "").substr(prefix.size());
    const std::string changed = each.value("LastModifiedDate", "");
    secrets.push_back({{"key", key}, {"changed", changed}});
    const Duration when = aws::timestamp_at(each, "LastModifiedDate");
    rows.push_back({key, age_text(whole_seconds(when), access.now()) + " ago"});
  }
  if (json) {
    context.print(json_text(secrets, 2) + "\n");
  } else {
    context.print(secrets.empty() ? fmt::format("{} has no secrets.\n", rest[0])
                                  : table_text(rows, context.terminal.color()));
  }
  return 0;
}

int remove(Context& context, const Arguments& arguments) {
  Flags flags(
      "apps secret remove [options] NAME KEY",
      "Deletes the stored value of a secret. Running tasks keep the value, but a later deploy that needs it fails.");
  AppsAccess access(context);
  access.cluster().add_to(flags);
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (rest.size() != 2) return context.fail("Which secret?", "Usage: terrace apps secret remove NAME KEY.");
  if (!check_names(access, rest) || !access.open(true) || !check_unmanaged(access, rest[0], rest[1])) return 1;
  const std::string parameter = node::secret_parameter(access.cluster().values().name, rest[0], rest[1]);
  const Result<bool, aws::ApiError> removed =
      context.loop.run(cluster::remove_parameter(access.cluster().aws(), parameter));
  if (!removed.ok()) return access.cluster().fail("Deleting " + parameter, removed.error());
  if (!*removed)
    return context.fail(fmt::format("{} has no secret {}", rest[0], rest[1]),
                        fmt::format("\"terrace apps secret list {}\" lists them.", rest[0]));
  // The swarm leader may now create a managed one.
  if (rest[1] == node::kDatabaseSecret && !access.notify_leader()) return 1;
  context.print(fmt::format("{} of {} is removed.\n", rest[1], rest[0]));
  return 0;
}

// Lets `change` edit the registry passwords, and stores them unless it returns false. Returns the exit code.
int change_logins(AppsAccess& access, const std::function<bool(Json&)>& change) {
  if (!access.open(true)) return 1;
  const std::string parameter = node::logins_parameter(access.cluster().values().name);
  const Result<std::optional<std::string>, aws::ApiError> known =
      access.context().loop.run(cluster::read_parameter(access.cluster().aws(), parameter));
  if (!known.ok()) return access.cluster().fail("Reading " + parameter, known.error());
  Json logins = checked_json(known->value_or("{}"));
  if (!logins.is_object()) logins = Json::object();
  if (!change(logins["auths"])) return 1;
  const std::string text = json_text(logins);
  return access.write_parameter(parameter, text, "Passwords of private registries", known->has_value()) &&
                 access.notify_leader()
             ? 0
             : 1;
}

// Deletes the parameter of a registry's long password, if its entry has one.
bool remove_long_login(AppsAccess& access, const Json& auths, const std::string& registry) {
  if (!flag_at(object_at(auths, registry.c_str()), "long")) return true;
  const std::string parameter = node::long_login_parameter(access.cluster().values().name, registry);
  const Result<bool, aws::ApiError> removed =
      access.context().loop.run(cluster::remove_parameter(access.cluster().aws(), parameter));
  return removed.ok() || access.cluster().refuse("Deleting " + parameter, removed.error());
}

bool add_login(AppsAccess& access, Json& auths, const std::string& registry, const std::string& credentials) {
  const Json before = auths;
  const std::string id = access.context().random.uuid().substr(0, 8);
  auths[registry] = {{"auth", base64_encode(credentials)}, {"id", id}};
  if (json_text(auths).size() <= kMaxSharedLoginBytes) return remove_long_login(access, before, registry);
  auths[registry] = {{"long", true}, {"id", id}};
  if (credentials.size() > kMaxValueBytes)
    return access.context().refuse(
        "The password is too long",
        fmt::format("The user name and password together can have up to {} bytes.", kMaxValueBytes - 1));
  if (json_text(Json{{"auths", auths}}).size() > kMaxValueBytes)
    return access.context().refuse("There are too many logins", "Remove one with \"terrace apps logout HOST\".");
  const std::string parameter = node::long_login_parameter(access.cluster().values().name, registry);
  return store(access, parameter, credentials, "Password of a private registry").has_value();
}

constexpr Command kSecretCommands[] = {
    {"set", "Store a value from standard input", set},
    {"list", "List the keys", list},
    {"remove", "Delete a value", remove},
    {"rotate", "Give a database a new password", apps_rotate_command},
};

}  // namespace

int apps_secret_command(Context& context, const Arguments& arguments) {
  return run_subcommand(context, "apps secret", "Secrets of an application, kept encrypted in SSM's Parameter Store.",
                        kSecretCommands, arguments);
}

int apps_login_command(Context& context, const Arguments& arguments) {
  Flags flags("apps login [options] HOST USER",
              "Stores the password of a private registry, which is asked for or read from standard input. Running "
              "services get it within seconds.");
  AppsAccess access(context);
  access.cluster().add_to(flags);
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (rest.size() != 2) return context.fail("Which registry?", "Usage: terrace apps login HOST USER < FILE.");
  const int code = change_logins(access, [&](Json& auths) {
    const std::optional<std::string> password = read_value(context, fmt::format("Password of {}: ", rest[1]));
    return password && add_login(access, auths, node::registry_key(rest[0]), rest[1] + ":" + *password);
  });
  if (code == 0) context.print(fmt::format("The password of {} at {} is stored.\n", rest[1], rest[0]));
  return code;
}

int apps_logout_command(Context& context, const Arguments& arguments) {
  Flags flags("apps logout [options] HOST", "Removes the stored password of a private registry.");
  AppsAccess access(context);
  access.cluster().add_to(flags);
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (rest.size() != 1) return context.fail("Which registry?", "Usage: terrace apps logout HOST.");
  const int code = change_logins(access, [&](Json& auths) {
    const std::string registry = node::registry_key(rest[0]);
    if (!remove_long_login(access, auths, registry)) return false;
    // Older commands kept a path after the host.
    if (auths.is_object() && auths.erase(registry) + auths.erase(rest[0]) > 0) return true;
    return context.refuse(fmt::format("There is no password for {}", rest[0]), "Nothing was changed.");
  });
  if (code == 0) context.print(fmt::format("The password for {} is removed.\n", rest[0]));
  return code;
}

}  // namespace terrace::cli
