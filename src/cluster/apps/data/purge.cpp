#include "cluster/apps/data/purge.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <ranges>

#include "app/missing_secrets.h"
#include "app/names.h"
#include "app/volumes/users.h"
#include "cluster/apps/deploy_plan.h"
#include "cluster/apps/rotate.h"
#include "cluster/apps/secrets.h"
#include "cluster/apps/shared_data.h"
#include "cluster/data_requests.h"
#include "node/database/database_url.h"

namespace terrace::cluster {

namespace {

class PurgePlanner {
 public:
  PurgePlanner(Apps& apps, const std::string& app) : apps_(apps), purge_{app} {}

  Result<Purge> plan() {
    const std::string& app = purge_.app;
    TRY(checked(app::check_app_name(app)));
    for (const ListedSecret& each : TRY(list_secrets(apps_, app))) purge_.secrets.insert(each.key);
    report_ = TRY(data_report(apps_, true));
    TRY(require_feature(report_, kStopFeature, "delete an application's data"));
    TRY(apps_.read_settings());
    const DesiredApp desired = TRY(apps_.read_desired(app));
    if (desired.version.empty()) return unknown_app(app);
    purge_.is_deployed = !desired.is_removed || find_app(report_, app) != nullptr;
    others_ = TRY(uses_of_others(apps_, report_, app, std::nullopt));
    const std::optional<DeployedVersion> last = TRY(read_deployed(apps_, app, desired.version));
    TRY(add_volumes(last));
    TRY(add_database());
    const std::set<std::string> used = last ? app::parameters_of(last->composition) : std::set<std::string>();
    std::ranges::set_difference(purge_.secrets, used, std::inserter(purge_.unsaved, purge_.unsaved.end()));
    if (const ListedApp* listed = apps_.listed(app); listed != nullptr && !listed->bucket.empty())
      purge_.kept["the bucket " + listed->bucket] = "cluster.tfvars lists it";
    // After a deletion that was cut off, a backup without data would become the one that a restore takes.
    purge_.takes_backup =
        !purge_.volumes.empty() || purge_.has_database ||
        (!purge_.secrets.empty() && (purge_.is_deployed || !report_.data.value().last_backups.contains(app)));
    return purge_;
  }

 private:
  // Returns an empty string if no other application uses it.
  std::string other_user(app::Storage::Kind kind, const std::string& name) const {
    for (const app::StorageUse& use : others_) {
      if (use.storage.kind == kind && use.storage.path == name) return use.app;
    }
    for (const VolumeReport& each : report_.data.value().volumes) {
      if (kind == app::Storage::kVolume && each.name == name && each.app != purge_.app && !each.app.empty())
        return each.app;
    }
    return "";
  }

  // A program may get the URL's parts one by one. Whatever their names are, it needs the password.
  Result<std::string> holder_of_password() const {
    const std::optional<app::SecretValue> url =
        TRY(apps_.read_parameter(apps_.parameter_of(purge_.app, app::kDatabaseSecret)));
    const std::string password = TRY(node::libpq_variables(url.value_or(app::SecretValue()).value))["PGPASSWORD"];
    const auto has_it = [&](const std::string& text) { return text.find(password) != std::string::npos; };
    for (const AppReport& other : report_.applications) {
      if (other.name == purge_.app) continue;
      const std::optional<app::StoredVersion> version = TRY(apps_.read_version(other.name, other.version));
      if (version && std::ranges::any_of(std::views::values(version->version.files), has_it)) return other.name;
      for (const ListedSecret& each : TRY(list_secrets(apps_, other.name))) {
        const std::optional<app::SecretValue> secret =
            TRY(apps_.read_parameter(apps_.parameter_of(other.name, each.key)));
        if (secret && has_it(secret->value)) return other.name;
      }
    }
    return std::string();
  }

  Result<std::string> why_kept(const VolumeReport& copy) const {
    if (!app::is_named_volume(copy.name)) return std::string("it is a bind mount");
    if (const std::string user = other_user(app::Storage::kVolume, copy.name); !user.empty()) return user + " uses it";
    const std::optional<app::StorageUse> use = TRY(find_stored_volume(apps_, purge_.app, copy.name));
    if (use && use->is_external) return std::string("it is external");
    if (use && use->has_driver) return std::string("its files are outside of Docker's folder");
    if (copy.is_found) return std::string("terrace has not placed it, and no backup has it");
    return std::string(copy.is_tied ? "another application, a global service or another mount uses its files" : "");
  }

  Status<> add_volumes(const std::optional<DeployedVersion>& last) {
    for (const VolumeReport& copy : report_.data.value().volumes) {
      if (copy.app != purge_.app) continue;
      const std::string why = TRY(why_kept(copy));
      if (why.empty()) purge_.volumes.insert(copy.name);
      if (!why.empty()) purge_.kept[copy.name] = why;
    }
    if (last) {
      for (const auto& [key, volume] : app::read_volumes(purge_.app, last->composition)) {
        if (volume.is_shared || volume.is_external)
          purge_.kept[volume.name] = volume.is_shared ? "it is shared" : "it is external";
      }
    }
    std::erase_if(purge_.volumes, [&](const std::string& name) { return purge_.kept.contains(name); });
    return {};
  }

  Status<> add_database() {
    const std::string& app = purge_.app;
    if (!purge_.secrets.contains(app::kDatabaseSecret)) return {};
    if (!TRY(has_managed_database(apps_, app))) {
      purge_.kept[fmt::format("the database in {}", app::kDatabaseSecret)] = "terrace has not created it";
      return {};
    }
    purge_.secrets.erase(app::kDatabaseSecret);  // it goes or stays with the database
    const ListedApp* listed = apps_.listed(app);
    std::string user = other_user(app::Storage::kDatabase, app);
    if (user.empty()) user = TRY(holder_of_password());
    purge_.has_database = listed != nullptr && listed->database && user.empty();
    if (!purge_.has_database)
      purge_.kept["the database " + app] =
          user.empty() ? "no backup can have it without \"database = true\"" : user + " uses it";
    return {};
  }

  Apps& apps_;
  Purge purge_;
  AppsReport report_;
  app::StorageUses others_;
};

std::string purge_text(const Purge& purge) {
  std::string text;
  for (const std::string& volume : purge.volumes) text += fmt::format("  the volume {}\n", volume);
  if (purge.has_database) text += fmt::format("  the database {} on RDS, with its logins\n", purge.app);
  if (!purge.secrets.empty())
    text += fmt::format("  the secret{} {}\n", purge.secrets.size() > 1 ? "s" : "", fmt::join(purge.secrets, ", "));
  text = text.empty() ? fmt::format("{} has no data to delete.\n", purge.app)
                      : fmt::format("This deletes{}:\n{}", purge.takes_backup ? ", after a last backup" : "", text);
  if (!purge.unsaved.empty())
    text += fmt::format("The backup will not have {}, which the last version does not use.\n",
                        fmt::join(purge.unsaved, ", "));
  if (!purge.kept.empty()) text += "These stay:\n";
  for (const auto& [name, why] : purge.kept) text += fmt::format("  {}: {}\n", name, why);
  return text;
}

}  // namespace

Result<Purge> plan_purge(Apps& apps, const std::string& app, Consent consent) {
  Purge purge = TRY(PurgePlanner(apps, app).plan());
  const std::string text = purge_text(purge);
  TRY(consent.allow(apps.cluster.values, {.summary = fmt::format("Deleting the data of {} needs -allow-data-loss", app),
                                          .cause = text,
                                          .is_always_protected = true}));
  TRY(consent.ask(apps.reporter, {"Removal", fmt::format("Do you really want to remove {}, and delete its data?", app),
                                  text, apps.cluster.values.name}));
  if (consent.auto_approve) apps.reporter.say(text);
  return purge;
}

Result<JobName> request_purge(Apps& apps, const Purge& purge) {
  DataRequest request{.kind = DataJobKind::kPurge, .app = purge.app};
  request.scope.only = purge.volumes;
  if (purge.has_database) request.scope.only.insert(kDatabasePart);
  std::string id = TRY(request_data_job(apps.cluster, apps.reporter, request));
  return JobName{purge.app, std::move(id)};
}

std::string backups_advice(const Apps& apps, const std::string& app) {
  return fmt::format(
      "Its backups stay. To get it back with its data, run \"terrace apps restore {0}\". To delete them, run:\n"
      "  aws s3 rm s3://{1} --recursive --exclude '*' --include 'backups/{0}/*' --include 'restic/{0}/*' "
      "--include 'applications/{0}/*' --include 'passwords/{0}/*'",
      app, backup_bucket(apps));
}

}  // namespace terrace::cluster
