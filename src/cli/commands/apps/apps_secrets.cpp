// terrace apps secret, login and logout. Secrets and registry passwords are read from standard input and stored in SSM.
// They are never printed.
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "aws/timestamp.h"
#include "base/age.h"
#include "base/encoding.h"
#include "base/json_fields.h"
#include "cli/commands/apps/apps_access.h"
#include "cli/commands/commands.h"
#include "cli/views/table.h"
#include "cluster/parameters.h"
#include "node/apps/compose.h"
#include "node/apps/parameters.h"

namespace terrace::cli {

namespace {

using Json = nlohmann::json;

constexpr size_t kMaxValueBytes = 4096;  // the limit of SSM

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

// Writes a parameter and notifies the swarm leader. Returns the exit code.
int store(AppsAccess& access, const std::string& parameter, const std::string& value, const std::string& description) {
  Context& context = access.context();
  aws::Backend& aws = access.cluster().aws();
  const Result<std::optional<std::string>, aws::ApiError> known =
      context.loop.run(cluster::read_parameter(aws, parameter));
  if (!known.ok()) return access.cluster().fail("Reading " + parameter, known.error());
  const Result<bool, aws::ApiError> written = context.loop.run(
      cluster::write_parameter(aws, parameter, value, description, access.cluster().values().name, known->has_value()));
  if (!written.ok()) return access.cluster().fail("Writing " + parameter, written.error());
  return access.notify_leader() ? 0 : 1;
}

// Prints the error and returns false if the argument NAME or KEY is invalid.
bool check_names(AppsAccess& access, const Arguments& names) {
  const Status<node::AppProblem> app = node::check_app_name(names[0]);
  if (!app.ok()) return access.refuse(app.error());
  const Status<node::AppProblem> key = names.size() < 2 ? Status<node::AppProblem>() : node::check_secret_key(names[1]);
  return key.ok() || access.refuse(key.error());
}

int set(Context& context, const Arguments& arguments) {
  Flags flags("apps secret set NAME KEY",
              "Stores the value of a secret, which is asked for or read from standard input. Services that use it are "
              "deployed again at once.");
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (rest.size() != 2) return context.fail("Which secret?", "Usage: terrace apps secret set NAME KEY < FILE.");
  AppsAccess access(context);
  if (!check_names(access, rest) || !access.open(true)) return 1;
  const std::optional<std::string> value = read_value(context, fmt::format("Value of {}: ", rest[1]));
  if (!value) return 1;
  const std::string parameter = node::secret_parameter(access.cluster().values().name, rest[0], rest[1]);
  if (store(access, parameter, *value, "Secret of the application " + rest[0]) != 0) return 1;
  context.print(fmt::format("{} of {} is set.\n", rest[1], rest[0]));
  return 0;
}

int list(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags("apps secret list [options] NAME", "Lists the keys of an application's secrets. Values are never shown.");
  flags.boolean("json", &json, "Print the list as JSON.");
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (rest.size() != 1) return context.fail("Which application?", "For example: terrace apps secret list registry");
  AppsAccess access(context);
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
    const Duration when = aws::parse_timestamp(changed).value_or(Duration{0});
    rows.push_back({key, age_text(whole_seconds(when), access.now()) + " ago"});
  }
  if (json) {
    context.print(secrets.dump(2) + "\n");
  } else {
    context.print(secrets.empty() ? fmt::format("{} has no secrets.\n", rest[0])
                                  : table_text(rows, context.terminal.color()));
  }
  return 0;
}

int remove(Context& context, const Arguments& arguments) {
  Flags flags(
      "apps secret remove NAME KEY",
      "Deletes the stored value of a secret. Tasks that run keep theirs; a later deploy that needs it is refused.");
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (rest.size() != 2) return context.fail("Which secret?", "Usage: terrace apps secret remove NAME KEY.");
  AppsAccess access(context);
  if (!check_names(access, rest) || !access.open(true)) return 1;
  const std::string parameter = node::secret_parameter(access.cluster().values().name, rest[0], rest[1]);
  const Result<bool, aws::ApiError> removed =
      context.loop.run(cluster::remove_parameter(access.cluster().aws(), parameter));
  if (!removed.ok()) return access.cluster().fail("Deleting " + parameter, removed.error());
  if (!*removed)
    return context.fail(fmt::format("{} has no secret {}", rest[0], rest[1]),
                        fmt::format("\"terrace apps secret list {}\" lists them.", rest[0]));
  context.print(fmt::format("{} of {} is removed.\n", rest[1], rest[0]));
  return 0;
}

// Returns the key of a registry in Docker's config.json.
std::string registry_key(std::string host) {
  for (const char* scheme : {"https://", "http://"}) {
    if (host.starts_with(scheme)) host.erase(0, std::string(scheme).size());
  }
  while (host.ends_with('/')) host.pop_back();
  const bool is_hub = host == "docker.io" || host == "index.docker.io" || host == "hub.docker.com";
  return is_hub ? "https://index.docker.io/v1/" : host;
}

// Lets `change` edit the registry passwords, and stores them unless it returns false. Returns the exit code.
int change_logins(Context& context, const std::function<bool(AppsAccess&, Json&)>& change) {
  AppsAccess access(context);
  if (!access.open(true)) return 1;
  const std::string parameter = node::registries_parameter(access.cluster().values().name);
  const Result<std::optional<std::string>, aws::ApiError> known =
      context.loop.run(cluster::read_parameter(access.cluster().aws(), parameter));
  if (!known.ok()) return access.cluster().fail("Reading " + parameter, known.error());
  Json logins = checked_json(known->value_or("{}"));
  if (!logins.is_object()) logins = Json::object();
  if (!change(access, logins["auths"])) return 1;
  return store(access, parameter, logins.dump(), "Passwords of private registries");
}

constexpr Command kSecretCommands[] = {
    {"set", "Store a value from standard input", set, true},
    {"list", "List the keys", list, true},
    {"remove", "Delete a value", remove, true},
};

}  // namespace

int apps_secret_command(Context& context, const Arguments& arguments) {
  return run_subcommand(context, "apps secret", "Secrets of an application, kept encrypted in SSM's Parameter Store.",
                        kSecretCommands, arguments);
}

int apps_login_command(Context& context, const Arguments& arguments) {
  Flags flags("apps login HOST USER",
              "Stores the password of a private registry, which is asked for or read from standard input. Nodes pull "
              "images with it from the next deploy on.");
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (rest.size() != 2) return context.fail("Which registry?", "Usage: terrace apps login HOST USER < FILE.");
  const int code = change_logins(context, [&](AppsAccess&, Json& auths) {
    const std::optional<std::string> password = read_value(context, fmt::format("Password of {}: ", rest[1]));
    if (password) auths[registry_key(rest[0])] = {{"auth", base64_encode(rest[1] + ":" + *password)}};
    return password.has_value();
  });
  if (code == 0) context.print(fmt::format("The password of {} at {} is stored.\n", rest[1], rest[0]));
  return code;
}

int apps_logout_command(Context& context, const Arguments& arguments) {
  Flags flags("apps logout HOST", "Removes the stored password of a private registry.");
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (rest.size() != 1) return context.fail("Which registry?", "Usage: terrace apps logout HOST.");
  const int code = change_logins(context, [&](AppsAccess&, Json& auths) {
    if (auths.is_object() && auths.erase(registry_key(rest[0])) > 0) return true;
    return context.refuse(fmt::format("There is no password for {}", rest[0]), "Nothing was changed.");
  });
  if (code == 0) context.print(fmt::format("The password for {} is removed.\n", rest[0]));
  return code;
}

}  // namespace terrace::cli
