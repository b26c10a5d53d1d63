// terrace apps secret, login and logout. Secrets and registry passwords are read from standard input, and never
// printed.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <ranges>
#include <system_error>
#include "app/names.h"
#include "app/stack_settings.h"
#include "aws/timestamp.h"
#include "base/age.h"
#include "cli/commands/apps/apps_commands.h"
#include "cli/commands/commands.h"
#include "cli/views/table.h"
#include "cluster/apps/rotate.h"
#include "cluster/apps/secret_file.h"
#include "cluster/apps/secrets.h"
#include "compose/secret_references.h"

namespace terrace::cli {

namespace {

// The error does not repeat the path, because a value may be in its place.
Result<cluster::SecretValues> read_secret_file(Context& context, const std::string& path) {
  if (path == "-" && context.terminal.input_is_terminal())
    return cluster::refuse("No secret was given", "Name an env file, or send its lines to standard input.");
  if (path == "-") return cluster::parse_secret_file(context.terminal.read_all());
  Result<std::string, FileError> text = context.files.read(Flags::placed_path(path));
  if (text.ok()) return cluster::parse_secret_file(std::move(*text));
  return cluster::refuse("Cannot read the env file", std::generic_category().message(text.error().code) +
                                                         ". Check the path after the application's name.");
}

Status<> check_settable(Apps& apps, const std::string& app, const std::string& key) {
  if (app::database_part(key).empty()) return cluster::check_unmanaged(apps, app, key);
  return cluster::refuse(key + " can't be set",
                         fmt::format("It is always a part of the secret {}.", app::kDatabaseSecret));
}

Result<int> store_and_deploy(Context& context, const AppsCommand& command, Apps& apps,
                             const cluster::SecretValues& values) {
  const std::string& app = command.rest[0];
  compose::Warnings warnings;
  for (const auto& [key, value] : values) {
    if (compose::has_reference(value))
      warnings.add(compose::kUnfilledReference, {values.size() == 1 ? "The value" : key});
  }
  for (const std::string& each : warnings.texts()) apps.reporter.caution(each);
  if (const auto request = TRY(cluster::set_secrets(apps, app, values))) return command.await(apps, *request);
  if (command.json) context.print_json({{"name", app}, {"state", "stored"}});
  apps.reporter.say(fmt::format("{} of {} {} set.", fmt::join(std::views::keys(values), ", "), app,
                                values.size() == 1 ? "is" : "are"));
  return 0;
}

constexpr const char* kValueAdvice =
    "A secret's value is never an argument: \"terrace apps secret set NAME KEY\" asks for it, or reads it from "
    "standard input.";
constexpr const char* kPasswordAdvice =
    "The password is never an argument: the command asks for it, or reads it from standard input.";

// Parses, and checks the arguments NAME and KEY. The errors repeat neither, because a value may be in their place.
std::optional<int> parse_names(Context& context, Flags& flags, AppsCommand& command, const Arguments& arguments,
                               bool has_key = true) {
  flags.reads_secret(kValueAdvice);
  if (auto code = command.parse(arguments)) return code;
  if (const Status<AppProblem> name = app::check_app_name(command.rest[0]); !name.ok())
    return context.fail("Invalid name of an application", name.error().detail + " " + kValueAdvice);
  if (command.rest.size() == 1 || !has_key) return std::nullopt;
  if (const Status<AppProblem> key = app::check_secret_key(command.rest[1]); !key.ok())
    return context.fail("Invalid key", key.error().detail + " " + kValueAdvice);
  return std::nullopt;
}

int set_secret_command(Context& context, const Arguments& arguments) {
  Flags flags(
      "apps secret set [options] NAME KEY",
      "Stores the value of a secret, which is asked for or read from standard input. If the application uses it, "
      "the command deploys it and waits. If that fails, the tasks get the earlier value back.");
  AppsCommand command(context, flags);
  command.add_wait_flags();
  if (auto code = parse_names(context, flags, command, arguments)) return *code;
  const std::string &app = command.rest[0], &key = command.rest[1];
  return command.run(true, [&](Apps& apps) -> Result<int> {
    TRY(check_settable(apps, app, key));
    const std::string value = TRY(read_secret_value(context, fmt::format("Value of {}: ", key)));
    return store_and_deploy(context, command, apps, {{key, value}});
  });
}

int import_secrets_command(Context& context, const Arguments& arguments) {
  Flags flags(
      "apps secret import [options] NAME [FILE]",
      "Stores the secrets of an env file or of standard input, with a line KEY=VALUE for each. If the application uses "
      "any, one deploy follows. Either all new values take effect, or none. Put a value that has a $ or a # in single "
      "quotes.");
  AppsCommand command(context, flags);
  command.add_wait_flags();
  if (auto code = parse_names(context, flags, command, arguments, false)) return *code;
  const Result<cluster::SecretValues> values =
      read_secret_file(context, command.rest.size() == 2 ? command.rest[1] : "-");
  if (!context.check(values)) return 1;
  return command.run(true, [&](Apps& apps) -> Result<int> {
    TRY(cluster::require_feature(TRY(apps.report()), kStopFeature, "change several secrets together"));
    for (const auto& [key, value] : *values) TRY(check_settable(apps, command.rest[0], key));
    return store_and_deploy(context, command, apps, *values);
  });
}

int list_secrets_command(Context& context, const Arguments& arguments) {
  Flags flags("apps secret list [options] NAME", "Lists the keys of an application's secrets. Values are never shown.");
  AppsCommand command(context, flags);
  flags.boolean("json", &command.json, "Print the list as JSON.");
  if (auto code = parse_names(context, flags, command, arguments)) return *code;
  return command.run(false, [&](Apps& apps) -> Status<> {
    const std::vector<cluster::ListedSecret> secrets = TRY(cluster::list_secrets(apps, command.rest[0]));
    nlohmann::ordered_json list = nlohmann::ordered_json::array();
    std::vector<std::vector<std::string>> rows = {{"KEY", "CHANGED"}};
    for (const auto& [key, changed] : secrets) {
      list.push_back({{"changed", changed}, {"key", key}});
      const Duration when = aws::parse_timestamp(changed).value_or(Duration{0});
      rows.push_back({key, age_text(whole_seconds(when), whole_seconds(context.clock.wall())) + " ago"});
    }
    if (command.json)
      context.print_json(list);
    else
      context.print(secrets.empty() ? command.rest[0] + " has no secrets.\n"
                                    : table_text(rows, context.terminal.color()));
    const Result<DesiredApp> desired = apps.read_desired(command.rest[0]);
    SecretVersions staged = desired.ok() ? desired->staged.earlier : SecretVersions();
    std::erase_if(staged, [&](const auto& each) {
      return std::ranges::count(secrets, each.first, &cluster::ListedSecret::key) == 0;
    });
    if (!staged.empty())
      apps.reporter.caution(fmt::format(
          "An import of {} has not ended, so the earlier values are in effect. If it was cut off, run it again.",
          fmt::join(std::views::keys(staged), ", ")));
    return {};
  });
}

int remove_secret_command(Context& context, const Arguments& arguments) {
  Flags flags(
      "apps secret remove [options] NAME KEY",
      "Deletes the stored value of a secret. Running tasks keep the value, but a later deploy that needs it fails.");
  AppsCommand command(context, flags);
  if (auto code = parse_names(context, flags, command, arguments)) return *code;
  return command.run(true, [&](Apps& apps) -> Status<> {
    TRY(cluster::remove_secret(apps, command.rest[0], command.rest[1]));
    context.print(fmt::format("{} of {} is removed.\n", command.rest[1], command.rest[0]));
    return {};
  });
}

int rotate_secret_command(Context& context, const Arguments& arguments) {
  Flags flags("apps secret rotate [options] NAME database_url",
              "Gives the database of an application a new password, deploys it, and waits until the old one no longer "
              "works.");
  std::string form;
  flags.text("url", &form, "FORM", "Change the form of the URL: verified, or plain as older agents wrote it.");
  AppsCommand command(context, flags);
  command.add_wait_flags();
  if (auto code = parse_names(context, flags, command, arguments)) return *code;
  const std::string& app = command.rest[0];
  if (command.rest[1] != app::kDatabaseSecret)
    return context.fail(fmt::format("Only {} can be rotated", app::kDatabaseSecret),
                        fmt::format("To change another secret, run \"terrace apps secret set {} KEY\".", app));
  if (!form.empty() && form != "verified" && form != "plain")
    return context.fail("Invalid value for -url", "The forms are verified and plain.");
  return command.run(true, [&](Apps& apps) -> Result<int> {
    const std::optional<bool> verified = form.empty() ? std::nullopt : std::optional(form == "verified");
    const cluster::Rotation rotation = TRY(cluster::request_rotation(apps, app, verified));
    if (command.detach) {
      if (command.json) context.print_json({{"name", app}, {"request", rotation.request}});
      apps.reporter.say("Requested. If the rotation fails, \"terrace apps\" says why.");
      return 0;
    }
    const Signals signals(context);
    const Result<std::string> login = cluster::await_rotation(apps, rotation, command.timeout);
    if (!login.ok()) return command.end_wait(login.error());
    if (command.json) context.print_json({{"login", *login}, {"name", app}, {"state", "rotated"}});
    apps.reporter.say(fmt::format("{} of {} is rotated. The old password no longer works.", app::kDatabaseSecret, app));
    return 0;
  });
}

constexpr Command kSecretCommands[] = {
    {"set", "Store a value from standard input", set_secret_command},
    {"import", "Store the values of an env file, with one deploy", import_secrets_command},
    {"list", "List the keys", list_secrets_command},
    {"remove", "Delete a value", remove_secret_command},
    {"rotate", "Give a database a new password", rotate_secret_command},
};

}  // namespace

Result<std::string> read_secret_value(Context& context, const std::string& prompt) {
  const bool is_typed = context.terminal.input_is_terminal();
  std::string value = is_typed ? context.terminal.read_secret(prompt).value_or("") : context.terminal.read_all();
  if (!is_typed && !value.empty() && value.find('\n') == value.size() - 1) {
    value.pop_back();
    if (value.ends_with('\r')) value.pop_back();
  }
  if (value.empty()) return cluster::refuse("No value was given", "Type it, or send it to standard input.");
  TRY(cluster::check_secret_value("The value", value));
  return value;
}

int apps_secret_command(Context& context, const Arguments& arguments) {
  return run_subcommand(context, "apps secret", "Secrets of an application, kept encrypted in SSM's Parameter Store.",
                        kSecretCommands, arguments);
}

int apps_login_command(Context& context, const Arguments& arguments) {
  Flags flags("apps login [options] HOST USER",
              "Stores the password of a private registry, which is asked for or read from standard input. Running "
              "services get it within seconds.");
  AppsCommand command(context, flags);
  flags.reads_secret(kPasswordAdvice);
  if (auto code = command.parse(arguments)) return *code;
  const std::string &host = command.rest[0], &user = command.rest[1];
  if (host.find_first_of("@ \t") != std::string::npos || user.find(':') != std::string::npos)
    return context.fail("Invalid host or user",
                        std::string("A host has no @ or space, and a user no colon. ") + kPasswordAdvice);
  return command.run(true, [&](Apps& apps) -> Status<> {
    const std::string password = TRY(read_secret_value(context, fmt::format("Password of {}: ", user)));
    TRY(cluster::add_login(apps, host, user + ":" + password));
    apps.reporter.say(fmt::format("The password of {} at {} is stored.", user, host));
    return {};
  });
}

int apps_logout_command(Context& context, const Arguments& arguments) {
  Flags flags("apps logout [options] HOST", "Removes the stored password of a private registry.");
  AppsCommand command(context, flags);
  if (auto code = command.parse(arguments)) return *code;
  return command.run(true, [&](Apps& apps) -> Status<> {
    TRY(cluster::remove_login(apps, command.rest[0]));
    apps.reporter.say(fmt::format("The password for {} is removed.", command.rest[0]));
    return {};
  });
}

}  // namespace terrace::cli
