// terrace apps secret rotate: asks the swarm leader for a new database password, and waits until the old one is gone.
#include "cli/commands/apps/apps_rotate.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/json_fields.h"
#include "cli/run/signals.h"
#include "node/apps/compat/compose.h"
#include "node/apps/versions/stack_settings.h"
#include "node/database/database_url.h"

namespace terrace::cli {

namespace {

constexpr Duration kRotationPollInterval = std::chrono::seconds(1);

// Prints the error and returns nullopt on failure.
std::optional<DatabaseRecord> read_database_record(AppsAccess& access, const std::string& app) {
  const Result<Stored<DatabaseBook>> stored = access.context().loop.run(kDatabaseBook.read(access.store()));
  if (stored.ok()) return stored->value.value_or(DatabaseBook())[app];
  access.fail("Reading the state of the databases", stored.error());
  return std::nullopt;
}

struct DatabaseSecret {
  DatabaseRecord record;
  bool is_listed = false;  // the application has `database = true`
  bool is_set_by_hand = false;
};

// Prints the error and returns nullopt on failure.
std::optional<DatabaseSecret> read_database_secret(AppsAccess& access, const std::string& app) {
  std::optional<node::SecretValue> value;
  if (!access.read_parameter(node::secret_parameter(access.cluster().values().name, app, node::kDatabaseSecret),
                             &value))
    return std::nullopt;
  // After the secret, because a password is recorded before it is stored.
  const std::optional<DatabaseRecord> record = read_database_record(access, app);
  if (!record || !access.read_settings()) return std::nullopt;
  const ListedApp* listed = access.listed(app);
  // The deployment user of a directory that was not upgraded may not read the settings.
  const bool is_listed = access.settings() ? listed != nullptr && listed->database : *record != DatabaseRecord();
  return DatabaseSecret{*record, is_listed,
                        value && node::describe_url(app, value->version, value->value).is_set_by_hand(*record)};
}

class RotationWait {
 public:
  RotationWait(AppsAccess& access, std::string app, DatabaseRecord before, const AppsWaitOptions& options)
      : access_(access),
        context_(access.context()),
        app_(std::move(app)),
        before_(std::move(before)),
        options_(options),
        signals_(context_) {}

  int wait() {
    const Duration started = context_.clock.monotonic();
    say(fmt::format("Rotating the database password of {}.\n", app_));
    while (!signals_.interrupt.requested) {
      if (const std::optional<int> code = check()) return *code;
      if (context_.clock.monotonic() - started >= options_.timeout) break;
      context_.sleep(kRotationPollInterval);
    }
    context_.terminal.print_error(
        "The rotation is not done yet, and continues in the cluster. To see its problems, run \"terrace apps\".\n");
    return 2;
  }

 private:
  void say(const std::string& text) {
    if (!options_.json) context_.print(text);
  }

  // Returns the exit code once waiting is over.
  std::optional<int> check() {
    const std::optional<DatabaseRecord> record = read_database_record(access_, app_);
    const std::optional<AppsReport> report = record ? access_.report() : std::nullopt;
    if (!record || !report) return 2;
    // Another operator's request for the same password counts, too.
    if (record->request != before_.request) {
      if (const std::optional<int> code = judge(*record, *report)) return code;
    }
    if (!access_.is_recent(*report)) return access_.fail_unresponsive(*report, 2);
    return std::nullopt;
  }

  std::optional<int> judge(const DatabaseRecord& record, const AppsReport& report) {
    if (!record.error.empty())
      return context_.fail(fmt::format("Failed to rotate the database password of {}", app_),
                           visible(record.error) + ". The old password stays valid, and the cluster tries again.");
    const bool is_stored = record.current.serial != before_.current.serial;
    const bool has_old = !record.old_login().empty();
    if (is_stored && !std::exchange(has_shown_login_, true))
      say(fmt::format("  {} has the new password\n", visible(record.current.login)));
    const auto app = std::ranges::find(report.applications, app_, &AppReport::name);
    // A failed application is not deployed again by itself.
    if (app != report.applications.end() && app->state == "failed" && !app->services.empty() && (is_stored || has_old))
      return context_.fail(fmt::format("{} does not run with the new password", app_),
                           fmt::format("Version {} failed: {}. The old password stays valid while a task has it. "
                                       "Deploy {} again.",
                                       app->failed, visible(app->why), app_));
    if (!is_stored || has_old) return std::nullopt;
    if (options_.json)
      context_.print(json_text({{"name", app_}, {"state", "rotated"}, {"login", record.current.login}}, 2) + "\n");
    say(fmt::format("{} of {} is rotated. The old password no longer works.\n", node::kDatabaseSecret, app_));
    return 0;
  }

  AppsAccess& access_;
  Context& context_;
  std::string app_;
  DatabaseRecord before_;
  const AppsWaitOptions& options_;
  Signals signals_;
  bool has_shown_login_ = false;
};

// Prints the error and returns false if the secret has no password that the swarm leader could replace.
bool check_rotatable(Context& context, const std::string& app, const DatabaseSecret& secret) {
  if (!secret.is_listed)
    return context.refuse(fmt::format("terrace manages no database for {}", app),
                          fmt::format("Give {} \"database = true\" under applications in cluster.tfvars, and run "
                                      "\"terrace up applications\".",
                                      app));
  if (secret.is_set_by_hand)
    return context.refuse(fmt::format("{} of {} was set by hand", node::kDatabaseSecret, app),
                          fmt::format("To replace it with a managed one, run \"terrace apps secret remove {} {}\".",
                                      app, node::kDatabaseSecret));
  return secret.record.current.serial != 0 ||
         context.refuse(fmt::format("The database of {} does not exist yet", app), "To see why, run \"terrace apps\".");
}

}  // namespace

bool check_unmanaged(AppsAccess& access, const std::string& app, const std::string& key) {
  if (key != node::kDatabaseSecret) return true;
  const std::optional<DatabaseSecret> secret = read_database_secret(access, app);
  if (!secret) return false;
  return !secret->is_listed || secret->is_set_by_hand ||
         access.context().refuse(
             fmt::format("terrace manages {} of {}", key, app),
             fmt::format("{0} has \"database = true\". For a new password, run \"terrace apps secret rotate {0} {1}\".",
                         app, key));
}

int apps_rotate_command(Context& context, const Arguments& arguments) {
  AppsWaitOptions options;
  Flags flags("apps secret rotate [options] NAME database_url",
              "Gives the database of an application a new password, deploys it, and waits until the old one no longer "
              "works.");
  options.add_to(flags);
  AppsAccess access(context);
  access.cluster().add_to(flags);
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (rest.size() != 2) return context.fail("Which secret?", "Usage: terrace apps secret rotate NAME database_url.");
  const std::string& app = rest[0];
  if (const Status<AppProblem> name = node::check_app_name(app); !name.ok()) return access.fail(name.error());
  if (rest[1] != node::kDatabaseSecret)
    return context.fail(fmt::format("Only {} can be rotated", node::kDatabaseSecret),
                        fmt::format("To change another secret, run \"terrace apps secret set {} KEY\".", app));
  if (!access.open(true)) return 1;
  const std::optional<DatabaseSecret> secret = read_database_secret(access, app);
  if (!secret || !check_rotatable(context, app, *secret)) return 1;
  const std::optional<AppsReport> report = access.report();
  if (!report) return 1;
  if (!access.is_recent(*report)) return access.fail_unresponsive(*report, 1);
  const RotationRequest request{context.random.uuid(), secret->record.current.serial};
  const Status<> put = context.loop.run(kRotationRequest.of(app).write(access.store(), request));
  if (!put.ok()) return access.fail("Sending the request", put.error());
  if (!access.notify_leader()) return 1;
  if (!options.detach) return RotationWait(access, app, secret->record, options).wait();
  context.print(options.json ? json_text({{"name", app}, {"request", request.id}}, 2) + "\n"
                             : "Requested. If the rotation fails, \"terrace apps\" says why.\n");
  return 0;
}

}  // namespace terrace::cli
