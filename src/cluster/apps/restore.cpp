#include "cluster/apps/restore.h"

#include <algorithm>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/age.h"
#include "base/encoding.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "cluster/apps/backups.h"
#include "cluster/data_requests.h"
#include "compose/files.h"
#include "node/apps/data/backup_bucket.h"
#include "node/apps/data/backup_keys.h"
#include "node/apps/data/data_plans.h"
#include "node/apps/deploy/admission.h"
#include "node/apps/deploy/render.h"
#include "node/apps/tasks/public_services.h"
#include "pki/encryption.h"

namespace terrace::cluster {

namespace {

Result<AppBackup> choose_backup(std::vector<AppBackup> backups, const RestoreOptions& options) {
  const std::string advice = fmt::format("To list the backups, run \"terrace apps backups {}{}\".",
                                         options.from.empty() ? "" : "-from=" + options.from + " ", options.app);
  // So that a repeated command does not undo the first.
  std::erase_if(backups, [&](const AppBackup& each) {
    return options.backup.empty() ? each.kind == BackupKind::kBeforeRestore : !each.id.starts_with(options.backup);
  });
  if (backups.empty())
    return refuse(fmt::format("{} has no backup{}{}", options.app, options.backup.empty() ? "" : " ", options.backup),
                  advice);
  if (backups.size() > 1 && !options.backup.empty())
    return refuse(fmt::format("{} backups of {} begin with {}", backups.size(), options.app, options.backup), advice);
  return backups.back();
}

class Restore {
 public:
  Restore(Apps& apps, const RestoreOptions& options)
      : apps_(apps),
        cluster_(apps.cluster),
        options_(options),
        target_(options.target()),
        source_(cluster_.aws().client(), backup_bucket(apps, options.from), advised) {}

  Result<std::string> run() {
    TRY(checked(node::check_app_name(target_)));
    backup_ = TRY(choose_backup(TRY(list_backups(apps_, source_.bucket(), options_.app)), options_));
    report_ = TRY(data_report(apps_, true));
    for (const DataJobReport& job : report_.data.value().jobs) {
      if (job.app != target_ || job.kind != DataJobKind::kRestore || job.state != DataJobState::kActive) continue;
      if (job.source != backup_.id)
        return refuse(fmt::format("{} is being restored from {}", target_, job.source), "Wait until that has ended.");
      apps_.reporter.say(fmt::format("{} is already being restored from {}.", target_, job.source));
      return job.id;
    }
    TRY(apps_.read_settings());
    TRY(check_target());
    TRY(find_password());
    if (deployed() == nullptr) TRY(read_application());
    TRY(approve());
    TRY(copy_backup());
    if (is_unsealed_) TRY(import_password());
    DataRequest request{
        .kind = DataJobKind::kRestore, .app = target_, .source = backup_, .skips_backup = options_.skips_backup};
    if (deployed() == nullptr) TRY(store_application(request));
    return request_data_job(cluster_, std::move(request), job_id());
  }

 private:
  const AppReport* deployed() const {
    const AppReport* app = find_app(report_, target_);
    return app == nullptr || app->state == "removing" ? nullptr : app;
  }

  // A command that is repeated before the leader has reported its job gets the same ID, and so no second restore.
  std::string job_id() const {
    std::string previous;
    for (const DataJobReport& job : report_.data.value().jobs) {
      if (job.app == target_ && job.kind == DataJobKind::kRestore) previous = job.id;
    }
    // The leader forgets a job after two hours, and its ID must not come again.
    const auto hour = std::chrono::floor<std::chrono::hours>(cluster_.aws_time()).count();
    return short_hash(fmt::format("{} {} {} {}", target_, backup_.id, previous, hour)).substr(0, 8);
  }

  Status<> check_target() const {
    for (const std::string& volume : backup_.volumes()) {
      if (node::renamed_volume(volume, backup_.app, target_).empty())
        return refuse(fmt::format("The volume {} can't be copied into {}", volume, target_),
                      "It has a name of its own, so both applications would use the same volume.");
    }
    const ListedApp* listed = apps_.listed(target_);
    if (!backup_.database || (listed != nullptr && listed->database)) return {};
    return refuse(
        target_ + " has no database",
        fmt::format("The backup has one. Give {} \"database = true\" under applications in cluster.tfvars, and "
                    "run \"terrace up applications\".",
                    target_));
  }

  Result<pki::PrivateKey> open_root_key() const {
    const std::string path = join_path(options_.certs, "rootCA-key.pem");
    const Result<std::string, FileError> pem = cluster_.files.read(path);
    if (!pem.ok())
      return refuse(
          "This cluster does not have the backup's password",
          fmt::format("The root CA of the cluster {} opens it, but its key can't be read: {}. Name the folder "
                      "with -certs=DIR.",
                      backup_.cluster, pem.error().message));
    Result<pki::PrivateKey, std::string> key = pki::read_key(*pem, TRY(options_.ask_passphrase()));
    if (!key.ok()) return refuse("Wrong passphrase", fmt::format("It does not open {}. Nothing was changed.", path));
    return std::move(*key);
  }

  Status<> find_password() {
    const std::optional<std::string> known = TRY(
        apps_.run("Reading the key of the backups",
                  node::find_backup_password(cluster_.aws().client(), cluster_.values.name, backup_.app, backup_.key)));
    if (known) {
      password_ = *known;
      return {};
    }
    const std::string folder = kSealedPassword.of(backup_.app).of(backup_.key).prefix();
    const std::vector<std::string> keys = TRY(apps_.run("Listing the sealed passwords", source_.list_keys(folder)));
    if (keys.empty())
      return refuse("The backup's password is not in its bucket",
                    fmt::format("The cluster {} had no root CA. Only its parameter {} opens the backup.",
                                backup_.cluster, node::backup_key_parameter(backup_.cluster)));
    const pki::PrivateKey root = TRY(open_root_key());
    for (const std::string& key : keys) {
      const std::optional<StoredObject> sealed =
          TRY(apps_.run("Reading " + key, source_.get(key, kSealedPassword.max_bytes)));
      const Result<std::string, std::string> opened = pki::unseal(sealed.value_or(StoredObject()).body, root);
      if (!opened.ok()) continue;
      password_ = *opened;
      is_unsealed_ = true;
      return {};
    }
    return refuse(
        fmt::format("The root CA in {} does not open the backup", options_.certs),
        fmt::format("Name the folder certs/ of the cluster {} with -certs=DIR. Nothing was changed.", backup_.cluster));
  }

  Status<> import_password() const {
    const std::string name = node::imported_password_parameter(cluster_.values.name, backup_.app, backup_.key);
    TRY(apps_.write_parameter(name, password_, "Password of restored backups", false));
    return {};
  }

  // The images of another cluster are in this one's repository, if the operator has brought them.
  void use_own_images() {
    const ListedApp* listed = apps_.listed(target_);
    if (listed == nullptr || backup_.images.empty() || backup_.images == listed->repository) return;
    AppVersion& version = application_.version;
    const RE2 repository(RE2::QuoteMeta(backup_.images) + R"(([^\w./-]))");
    for (auto& [path, text] : version.files) RE2::GlobalReplace(&text, repository, listed->repository + "\\1");
    version.images.reset();
    version.architectures.reset();
  }

  Status<> read_application() {
    application_ =
        TRY(apps_.run("Reading the backup's version", node::read_backed_up_app(source_, backup_, password_)));
    use_own_images();
    composition_ = TRY(checked(node::read_composition(target_, application_.version.files, apps_.variables(target_))));
    Status<AppProblem> fits = node::check_hosts_are_free(target_, composition_, owners_of_hosts(report_));
    if (fits.ok() && apps_.settings()) fits = node::check_certificate(composition_, apps_.settings()->https);
    if (fits.ok()) fits = node::check_listed(target_, composition_, apps_.listed(target_));
    if (fits.ok()) return {};
    return refuse(
        fmt::format("The backup's version can't be deployed as {}", target_),
        fmt::format("{}. Deploy {} from files that fit, and run this command again. It then restores only the data.",
                    fits.error().summary, target_));
  }

  Status<> approve() {
    Reporter& reporter = apps_.reporter;
    reporter.say(fmt::format("The backup {} of {} was taken {} ago, from version {}. It has {} ({}).", backup_.id,
                             backup_.app, age_text(backup_.time, whole_seconds(cluster_.aws_time())), backup_.version,
                             contents_of(backup_), size_text(backup_.bytes())));
    std::vector<std::string> replaced;
    for (const std::string& each : backup_.volumes())
      TRY(show_volume(node::renamed_volume(each, backup_.app, target_), replaced));
    if (backup_.database) replaced.push_back("the database " + target_);
    if (deployed() == nullptr) {
      reporter.say(fmt::format(
          "{} is not deployed. It gets that version with its schedules, and those of its secrets that it lacks.",
          target_));
    } else if (replaced.empty()) {
      return refuse("The backup has no data that " + target_ + " uses",
                    "To deploy an earlier version, run \"terrace apps rollback\".");
    } else {
      reporter.say(fmt::format(
          "{} keeps version {} and its secrets. It is stopped during the restore, and then runs its migrations.",
          target_, deployed()->version));
    }
    if (!replaced.empty())
      reporter.say(
          fmt::format("This replaces:\n  {}\n{}", joined(replaced, "\n  "),
                      options_.skips_backup ? "The present data is lost." : "The present data is backed up first."));
    if (!options_.is_approved)
      TRY(reporter.confirm({"Restore", fmt::format("Do you really want to restore {}?", target_), "",
                            options_.skips_backup ? cluster_.values.name : ""}));
    return {};
  }

  // Adds a line for each copy of the volume that the restore replaces.
  Status<> show_volume(const std::string& name, std::vector<std::string>& lines) {
    const size_t before = lines.size();
    for (const VolumeReport& each : report_.data.value().volumes) {
      if (each.name != name) continue;
      if (each.app != target_)
        return refuse(fmt::format("The application {} also has {}", each.app, name),
                      "A restore touches only one application.");
      lines.push_back(fmt::format("{} {} {}{}", name, each.is_lost ? "that was on" : "on", each.instance,
                                  each.bytes ? " (" + size_text(*each.bytes) + ")" : ""));
    }
    if (lines.size() > before || deployed() == nullptr) return {};
    const std::optional<node::StoredVersion> stored = TRY(apps_.read_version(target_, deployed()->version));
    const node::Composition running = TRY(checked(node::read_composition(
        target_, stored.value_or(node::StoredVersion()).version.files, apps_.variables(target_))));
    for (const nlohmann::json& service : object_at(running.document, "services")) {
      if (lines.size() == before && node::data_mounts_in(target_, running.document, service).contains(name))
        lines.push_back(name + ", which is new");
    }
    if (lines.size() == before)
      apps_.reporter.caution(name + " is left out, because no service of this version mounts it.");
    return {};
  }

  // Nodes read only their own cluster's bucket. The backup appears there when all else has been copied.
  Status<> copy_backup() {
    BucketStore own(cluster_.aws().client(), backup_bucket(apps_), advised);
    if (own.bucket() == source_.bucket()) return {};
    const std::string repository = restic_folder(backup_.app, backup_.key) + "/";
    std::vector<std::string> keys;
    for (const std::string& prefix :
         {repository, kSealedPassword.of(backup_.app).of(backup_.key).prefix(),
          kBackedUpApp.of(backup_.app).of(backup_.id).key, kAppBackup.of(backup_.app).of(backup_.id).key}) {
      const std::vector<std::string> wanted = TRY(apps_.run("Listing " + source_.bucket(), source_.list_keys(prefix)));
      const std::vector<std::string> present = TRY(apps_.run("Listing " + own.bucket(), own.list_keys(prefix)));
      std::ranges::set_difference(wanted, present, std::back_inserter(keys));
    }
    std::erase_if(keys, [&](const std::string& key) { return key.starts_with(repository + "locks/"); });
    for (size_t i = 0; i < keys.size(); ++i) {
      TRY(apps_.reporter.check_interrupt());
      apps_.reporter.progress(fmt::format("Copying the repository: {} of {} objects", i, keys.size()));
      const nlohmann::json params{{"Bucket", own.bucket()},
                                  {"Key", keys[i]},
                                  {"CopySource", source_.bucket() + "/" + percent_encode(keys[i], true)}};
      TRY(cluster_.call("Copying " + keys[i], "s3", "CopyObject", params));
    }
    apps_.reporter.progress("");
    return {};
  }

  Status<> store_application(DataRequest& request) {
    AppVersion& version = application_.version;
    const ListedApp* listed = apps_.listed(target_);
    if (listed != nullptr && listed->database) application_.secrets.erase(node::kDatabaseSecret);
    for (const auto& [key, value] : application_.secrets) {
      const std::string parameter = apps_.parameter_of(target_, key);
      const std::optional<node::SecretValue> present = TRY(apps_.read_parameter(parameter));
      const std::string stored =
          present ? present->version
                  : TRY(apps_.write_parameter(parameter, value, "Secret of the application " + target_, false));
      if (version.secrets.contains(key)) version.secrets[key] = stored;
    }
    request.first.version = TRY(apps_.add_version(target_, version_of(version.files), version));
    request.scales = application_.scales;
    for (const auto& [name, service] : object_at(composition_.document, "services").items()) {
      if (!node::is_idle(service) && !text_at(object_at(service, "deploy"), "mode").starts_with("global"))
        request.first.scales[name] = 0;
    }
    return {};
  }

  Apps& apps_;
  const Cluster& cluster_;
  const RestoreOptions& options_;
  const std::string& target_;
  BucketStore source_;
  AppBackup backup_;
  AppsReport report_;
  std::string password_;
  bool is_unsealed_ = false;
  // These two only for an application that is not deployed.
  BackedUpApp application_;
  node::Composition composition_;
};

}  // namespace

Result<std::string> request_restore(Apps& apps, const RestoreOptions& options) {
  return Restore(apps, options).run();
}

}  // namespace terrace::cluster
