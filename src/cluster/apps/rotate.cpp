#include "cluster/apps/rotate.h"

#include <fmt/format.h>
#include <utility>
#include "app/pending_requests.h"
#include "cluster/wait.h"
#include "node/database/database_url.h"

namespace terrace::cluster {

namespace {

Result<DatabaseRecord> read_database_record(const Apps& apps, const std::string& app) {
  DatabaseBook book = TRY(apps.run("Reading the state of the databases", kDatabaseBook.read(apps.store())))
                          .value.value_or(DatabaseBook());
  return book[app];
}

struct DatabaseSecret {
  DatabaseRecord record;
  bool is_listed = false;  // the application has `database = true`
  bool is_set_by_hand = false;
  bool is_stored = false;
};

Result<DatabaseSecret> read_database_secret(Apps& apps, const std::string& app) {
  const std::optional<app::SecretValue> value = TRY(apps.read_parameter(apps.parameter_of(app, app::kDatabaseSecret)));
  // After the secret, because a password is recorded before it is stored.
  const DatabaseRecord record = TRY(read_database_record(apps, app));
  TRY(apps.read_settings());
  const ListedApp* listed = apps.listed(app);
  // The deployment user of a directory that was not upgraded may not read the settings.
  const bool is_listed = apps.settings() ? listed != nullptr && listed->database : record != DatabaseRecord();
  return DatabaseSecret{record, is_listed,
                        value && node::describe_url(app, value->version, value->value).is_set_by_hand(record),
                        value.has_value()};
}

// Returns whether the old password is gone.
Result<bool> is_rotated(const std::string& name, const DatabaseRecord& record, bool is_stored,
                        const AppsReport& report) {
  if (!record.error.empty())
    return refuse("Failed to rotate the database password of " + name,
                  record.error + ". The old password stays valid, and the cluster tries again.");
  const bool has_old = !record.old_login().empty();
  const AppReport* app = find_app(report, name);
  // A failed application is not deployed again by itself.
  if (app != nullptr && app->state == AppState::kFailed && !app->services.empty() && (is_stored || has_old))
    return refuse(
        name + " does not run with the new password",
        fmt::format("Version {} failed: {}. The old password stays valid while a task has it. Deploy {} again.",
                    app->failed, app->why, name));
  return is_stored && !has_old;
}

}  // namespace

Result<bool> has_managed_database(Apps& apps, const std::string& app) {
  const DatabaseSecret secret = TRY(read_database_secret(apps, app));
  return secret.is_stored && !secret.is_set_by_hand;
}

Status<> check_unmanaged(Apps& apps, const std::string& app, const std::string& key) {
  if (key != app::kDatabaseSecret) return {};
  const DatabaseSecret secret = TRY(read_database_secret(apps, app));
  if (!secret.is_listed || secret.is_set_by_hand) return {};
  return refuse(
      fmt::format("terrace manages {} of {}", key, app),
      fmt::format("{0} has \"database = true\". For a new password, run \"terrace apps secret rotate {0} {1}\".", app,
                  key));
}

Result<Rotation> request_rotation(Apps& apps, const std::string& app, std::optional<bool> verified) {
  const DatabaseSecret secret = TRY(read_database_secret(apps, app));
  if (!secret.is_listed)
    return refuse(fmt::format("terrace manages no database for {}", app),
                  fmt::format("Give {} \"database = true\" under applications in cluster.tfvars, and run "
                              "\"terrace up applications\".",
                              app));
  if (secret.is_set_by_hand)
    return refuse(fmt::format("{} of {} was set by hand", app::kDatabaseSecret, app),
                  fmt::format("To replace it with a managed one, run \"terrace apps secret remove {} {}\".", app,
                              app::kDatabaseSecret));
  if (secret.record.current.serial == 0)
    return refuse(fmt::format("The database of {} does not exist yet", app), "To see why, run \"terrace apps\".");
  const AppsReport report = TRY(apps.report());
  TRY(apps.require_recent(report));
  const RotationRequest request{apps.cluster.random.uuid(), secret.record.current.serial, verified,
                                apps.cluster.origin()};
  TRY(apps.send(kRotationRequest.of(app), request));
  return Rotation{app, request.id, secret.record};
}

Result<std::string> await_rotation(Apps& apps, const Rotation& rotation, Duration timeout) {
  const char* continues = "It continues in the cluster. To see its problems, run \"terrace apps\".";
  const WaitOptions options{.timeout = timeout, .timed_out = {Error::kTimeout, "The rotation is not done yet"}};
  apps.reporter.say(fmt::format("Rotating the database password of {}.", rotation.app));
  std::string login;
  TRY(await_leader(apps.cluster, apps.reporter, options, continues, [&]() -> Result<Poll> {
    const DatabaseRecord record = TRY(read_database_record(apps, rotation.app));
    const AppsReport report = TRY(apps.report());
    // Another operator's request for the same password counts, too.
    if (record.request != rotation.before.request) {
      const bool is_stored = record.current.serial != rotation.before.current.serial;
      if (is_stored && std::exchange(login, record.current.login).empty())
        apps.reporter.say(fmt::format("  {} has the new password", login));
      if (TRY(is_rotated(rotation.app, record, is_stored, report))) return Poll::kDone;
    }
    TRY(apps.require_recent(report));
    std::string awaited = login.empty() ? "the new password" : "the tasks that still have the old password";
    for (const PendingRequest& each : report.requests) {
      if (each.app == rotation.app && !login.empty())
        awaited = each.title() + (ending_command(each).empty() ? "" : ". " + cancel_advice(each.app, each.id));
    }
    apps.reporter.progress("Waiting for " + awaited);
    return Poll::kWaiting;
  }));
  return login;
}

}  // namespace terrace::cluster
