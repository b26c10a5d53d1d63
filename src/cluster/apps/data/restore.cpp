#include "cluster/apps/data/restore.h"

#include <algorithm>
#include <ranges>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <re2/re2.h>

#include "app/admission/admission.h"
#include "app/backups/backup_bucket.h"
#include "app/backups/backup_keys.h"
#include "app/backups/restore_scope.h"
#include "app/backups/restored_copies.h"
#include "app/public_hosts.h"
#include "app/volumes/copies.h"
#include "base/age.h"
#include "base/encoding.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "cluster/apps/data/backups.h"
#include "cluster/apps/data/own_images.h"
#include "cluster/apps/data/volumes.h"
#include "cluster/apps/secrets.h"
#include "cluster/apps/shared_data.h"
#include "cluster/data_requests.h"
#include "compose/files.h"

namespace terrace::cluster {

namespace {

// Returns the parts that the default backup should have, or none for all.
std::set<std::string> wanted_parts(const RestoreOptions& options, const AppsReport& report) {
  if (!options.scope.is_for_lost) return options.scope.only;
  const AppReport* app = find_app(report, options.app);
  if (app != nullptr && !app->awaited_volumes.empty()) return app->awaited_volumes;
  std::set<std::string> lost;
  for (const VolumeReport& each : report.data.value().volumes) {
    if (each.app == options.app && each.is_lost) lost.insert(each.name);
  }
  return lost;
}

std::string listing_advice(const RestoreOptions& options) {
  return fmt::format("To list the backups, run \"terrace apps backups {}{}\".",
                     options.from.empty() ? "" : "-from=" + options.from + " ", options.app);
}

// Returns the backups that the options may mean. There is at least one.
Result<std::vector<AppBackup>> named_backups(std::vector<AppBackup> backups, const RestoreOptions& options) {
  const std::string advice = listing_advice(options);
  std::erase_if(backups, [&](const AppBackup& each) { return !each.id.starts_with(options.backup); });
  if (backups.empty())
    return refuse(fmt::format("{} has no backup{}{}", options.app, options.backup.empty() ? "" : " ", options.backup),
                  advice);
  if (backups.size() > 1 && !options.backup.empty())
    return refuse(fmt::format("{} backups of {} begin with {}", backups.size(), options.app, options.backup), advice);
  return backups;
}

// Returns the parts that the options name, as the backups name them.
std::set<std::string> whole_names(const RestoreOptions& options, const std::vector<AppBackup>& backups) {
  std::set<std::string> known, parts;
  for (const AppBackup& each : backups) known.merge(each.volumes());
  for (const std::string& part : options.scope.only) parts.insert(whole_volume_name(options.app, part, known));
  return parts;
}

class Restore {
 public:
  Restore(Apps& apps, const RestoreOptions& options)
      : apps_(apps),
        cluster_(apps.cluster),
        options_(options),
        target_(options_.target()),
        source_(cluster_.aws().client(), backup_bucket(apps, options.from), advised) {}

  Result<RequestedRestore> run() {
    TRY(checked(app::check_app_name(target_)));
    const std::vector<AppBackup> backups =
        TRY(named_backups(TRY(list_backups(apps_, source_.bucket(), options_.app)), options_));
    report_ = TRY(data_report(apps_, true));
    options_.scope.only = whole_names(options_, backups);
    TRY(choose_backup(backups));
    const RestoreIdentity identity{target_, backup_.id, options_.scope};
    const std::string running = TRY(running_restore(apps_.reporter, report_, identity));
    if (running.empty()) warn_of_repetition(apps_, report_.data.value(), identity);
    RequestedRestore requested{running};
    if (options_.scope.is_whole() || target_ == options_.app) requested.undo = options_.scope;
    if (!running.empty() && !options_.takes_secrets) return requested;
    TRY(apps_.read_settings());
    TRY(check_target());
    password_ = TRY(find_password(apps_, source_, backup_, options_.certs));
    TRY(read_application());
    TRY(deployed() == nullptr ? check_application() : read_running_version());
    TRY(compare_secrets());
    TRY(check_database_secret());
    if (target_ != backup_.app) TRY(check_shared_data());
    requested.secrets = taken_secrets_;
    if (!running.empty()) return requested;
    TRY(deployed() == nullptr ? check_backups_images() : require_running_images(apps_, *deployed()));
    TRY(match_copies());
    // With -lost, no data is replaced.
    DataRequest request{.kind = DataJobKind::kRestore,
                        .app = target_,
                        .source = backup_,
                        .skips_backup = options_.skips_backup || options_.scope.is_for_lost,
                        .copies = copies_,
                        .scope = options_.scope};
    app::narrow_restore(request, present_.volumes);
    TRY(leave_out_folders(request));
    copies_ = request.copies.value();
    if (!options_.scope.is_whole()) requested.undo = overwritten_parts();
    TRY(check_copies());
    TRY(approve());
    TRY(copy_backup());
    if (password_.is_unsealed) TRY(import_password());
    if (deployed() == nullptr) TRY(store_application(request));
    requested.job = TRY(request_data_job(cluster_, apps_.reporter, std::move(request),
                                         restore_job_id(cluster_, report_.data.value(), identity)));
    return requested;
  }

 private:
  const AppReport* deployed() const {
    const AppReport* app = find_app(report_, target_);
    if (app == nullptr || app->state == AppState::kRemoving) return nullptr;
    return app->state == AppState::kFailed && app->services.empty() ? nullptr : app;
  }

  bool loads_database() const {
    return backup_.database && (options_.scope.is_whole() || options_.scope.only.contains(kDatabasePart));
  }

  Status<> choose_backup(const std::vector<AppBackup>& backups) {
    const std::set<std::string> wanted = wanted_parts(options_, report_);
    const AppBackup* chosen =
        options_.backup.empty() ? app::default_backup(backups, wanted, options_.scope.is_for_lost) : &backups.front();
    if (chosen == nullptr)
      return refuse(options_.app + " has no backup, except from before a restore",
                    "Name one. " + listing_advice(options_));
    app::LaterRestores later;
    if (options_.scope.is_for_lost && options_.backup.empty() && !wanted.empty())
      later = app::later_restores(*chosen, backups, report_.data.value().jobs, target_, wanted);
    explain_later_restores(*chosen, later);
    backup_ = later.has_all ? *later.source : *chosen;
    for (const std::string& part : options_.scope.only) {
      if (!app::parts_of(backup_).contains(part))
        return refuse(fmt::format("The backup {} does not have {}", backup_.id, part),
                      "It has " + contents_of(backup_) + ".");
    }
    apps_.reporter.say(fmt::format("The backup {} of {} was taken {} ago, from version {}. It has {} ({}).", backup_.id,
                                   backup_.app, age_text(backup_.time, whole_seconds(cluster_.aws_time())),
                                   backup_.version, contents_of(backup_), size_text(backup_.bytes())));
    const AppBackup& newest = *std::ranges::max_element(
        backups, {}, [](const AppBackup& each) { return std::pair(each.is_partial(), each.time); });
    if (newest.is_partial() && newest.time > backup_.time && options_.scope.is_whole())
      apps_.reporter.caution(fmt::format("The backup {} is newer. It has {}.", newest.id, contents_of(newest)));
    for (const auto& [newer, was_replaced] : later.newer)
      apps_.reporter.caution(
          fmt::format("The backup {} is newer, but {}. To restore it instead, name it.", newer->id,
                      was_replaced ? "may have data that a restore has replaced" : "lacks a lost volume"));
    for (const std::string& warning : backup_.warnings) apps_.reporter.caution(warning);
    const DataReport& data = report_.data.value();
    const auto is_failed_check = [&](const DataProblem& each) {
      return each.app == options_.app && each.code == data_code::kDamaged;
    };
    if (options_.from.empty() && std::ranges::any_of(data.problems, is_failed_check))
      report_restores(apps_, data, options_.app);
    return {};
  }

  void explain_later_restores(const AppBackup& chosen, const app::LaterRestores& later) const {
    if (later.has_all)
      apps_.reporter.note(
          fmt::format("The lost data came from the backup {}, which was restored later than {} was taken.",
                      later.source->id, chosen.id));
    if (!later.is_unclear) return;
    apps_.reporter.caution(fmt::format(
        "A restore or a copy came after the backup {}, so that may bring back data that you have replaced. "
        "To get the result of that command again, {}.",
        chosen.id,
        later.source == nullptr ? "repeat it for the lost volumes only"
                                : fmt::format("run \"terrace apps restore {} {} -lost\"", target_, later.source->id)));
  }

  Status<> check_target() const {
    if (!loads_database() || has_database(target_)) return {};
    return refuse(
        target_ + " has no database",
        fmt::format("The backup has one. Give {} \"database = true\" under applications in cluster.tfvars, and "
                    "run \"terrace up applications\".",
                    target_));
  }

  Status<> import_password() const {
    const std::string name = app::imported_password_parameter(cluster_.values.name, backup_.app, backup_.key);
    TRY(apps_.write_parameter(name, password_.text, "Password of restored backups", false));
    return {};
  }

  Status<> read_application() {
    Result<BackedUpApp> read =
        apps_.run("Reading the backup's version", app::read_backed_up_app(source_, backup_, password_.text));
    if (!read.ok() && deployed() != nullptr && target_ == backup_.app && !options_.takes_secrets) {
      apps_.reporter.caution("It is unknown whether the backup has other secrets. " + sentences_of(read.error()));
      return {};
    }
    application_ = TRY(std::move(read));
    const bool was_managed = backup_.database || backup_.missing.contains(kDatabasePart);
    if (was_managed || has_database(target_) || (options_.from.empty() && has_database(backup_.app)))
      withheld_.insert(application_.secrets.extract(app::kDatabaseSecret));
    return {};
  }

  bool has_database(const std::string& app) const {
    const ListedApp* listed = apps_.listed(app);
    return listed != nullptr && listed->database;
  }

  // A secret that terrace manages belongs to one database, and is never restored.
  Status<> check_database_secret() const {
    if (withheld_.empty() || deployed() != nullptr || has_database(target_) ||
        TRY(apps_.read_parameter(apps_.parameter_of(target_, app::kDatabaseSecret))))
      return {};
    return refuse(target_ + " has no database",
                  fmt::format("The backup's version needs {0}, and that of {1} is never copied. Give {2} \"database = "
                              "true\" under applications in cluster.tfvars, and run \"terrace up applications\". For a "
                              "database elsewhere, run \"terrace apps secret set {2} {0}\".",
                              app::kDatabaseSecret, backup_.app, target_));
  }

  // Returns what the copy has afterwards. Only what this restore writes counts as restored.
  Result<app::StorageUses> uses_of_copy() const {
    std::map<std::string, std::string> secrets = copied_secrets_;
    for (const auto& [name, secret] : composition_.secrets) {
      if (const auto present = TRY(apps_.read_parameter(apps_.parameter_of(target_, secret.parameter))))
        secrets.emplace(secret.parameter, present->value);
    }
    std::set<std::string> restored;
    for (const auto& [source, name] : present_.names) {
      if (options_.scope.is_whole() || options_.scope.only.contains(source)) restored.insert(name);
    }
    app::StorageUses uses = app::storage_uses(target_, composition_, secrets);
    for (app::StorageUse& use : uses)
      use.is_restored = use.is_restored && (restored.contains(use.volume) || copied_secrets_.contains(use.secret));
    return uses;
  }

  Status<> check_shared_data() {
    const app::Composition source =
        TRY(checked(app::read_composition(backup_.app, application_.version.files, apps_.variables(backup_.app))));
    present_.names = app::names_in_copy(backup_.app, source, target_, composition_);
    copied_secrets_.insert(taken_secrets_.begin(), taken_secrets_.end());
    const app::StorageUses copy = TRY(uses_of_copy());
    for (const auto& [own, other] : app::shared_uses(copy, app::storage_uses(backup_.app, source, withheld_))) {
      if (other.secret.empty()) continue;
      return refuse(fmt::format("{} has the login of the database of {}", target_, backup_.app),
                    fmt::format("Its migrations would run on {}. Give {} a database of its own.", own.text(), target_));
    }
    const app::StorageUses of_source = app::storage_uses(backup_.app, source, application_.secrets);
    for (const std::string& warning : TRY(app::check_copy(of_source, copy, deployed() != nullptr)))
      apps_.reporter.caution(warning);
    return {};
  }

  // Finds the backup's secrets that the restored application would have with other values.
  Status<> compare_secrets() {
    std::set<std::string> known;
    for (const auto& [name, secret] : composition_.secrets) {
      const std::string& key = secret.parameter;
      if (!application_.secrets.contains(key)) continue;
      known.insert(key);
      const std::optional<app::SecretValue> present = TRY(
          apps_.run("Reading the secret " + key,
                    app::read_secret(cluster_.aws().client(), apps_.parameter_of(target_, key), held_secrets_[key])));
      // After a value was rejected, the tasks have an earlier one.
      const bool is_unknown =
          deployed() != nullptr && (!present || std::ranges::count(deployed()->rejected_secrets, key) > 0);
      if (is_unknown || (present && present->value != application_.secrets.at(key)))
        (options_.takes_secret(key) ? taken_secrets_ : other_secrets_)[key] = application_.secrets.at(key);
      if (deployed() == nullptr && !present) copied_secrets_[key] = application_.secrets.at(key);
    }
    // A value may stand in a key's place, so the error repeats none.
    if (!std::ranges::includes(known, options_.secret_keys))
      return refuse("-secrets names a secret that can't be restored",
                    known.empty()
                        ? fmt::format("The backup has none that {} uses. Leave out -secrets.", target_)
                        : fmt::format("Of the backup's secrets, {} uses these: {}.", target_, fmt::join(known, ", ")));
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

  Status<> check_application() {
    use_own_images();
    composition_ = TRY(checked(app::read_composition(target_, application_.version.files, apps_.variables(target_))));
    composition_.sharing = application_.version.sharing;
    app::AdmissionFacts facts = apps_.admission_facts(report_);
    facts.shared = TRY(find_shared_data(apps_, report_, {target_, composition_}));
    // check_shared_data() has the stricter rule for the source.
    std::erase_if(facts.shared, [&](const app::SharedUse& each) { return each.other.app == backup_.app; });
    const Status<AppProblem> fits = app::admit(target_, composition_, facts);
    if (fits.ok()) return {};
    return refuse(
        fmt::format("The backup's version can't be deployed as {}", target_),
        fmt::format("{}. Deploy {} from files that fit, and run this command again. It then restores only the data.",
                    fits.error().summary, target_));
  }

  Status<> check_backups_images() const {
    std::set<std::string> images;
    for (const auto& [name, service] : app::read_services(composition_)) images.insert(service.image);
    const std::string missing = TRY(missing_own_image(apps_, images));
    if (missing.empty()) return {};
    const std::string secrets = copied_secrets_.empty()
                                    ? ""
                                    : fmt::format(
                                          " First give these secrets any value with \"terrace apps secret set {} "
                                          "KEY\": {}. The restore sets the backup's.",
                                          target_, fmt::join(std::views::keys(copied_secrets_), ", "));
    return refuse(
        "The backup's version needs an image that is gone",
        fmt::format("ECR does not have {}. Nothing was changed.\n\nDeploy {} from its source with \"terrace apps "
                    "deploy\".{} Then run this command again, with -secrets and the backup {}.",
                    missing, target_, secrets, backup_.id));
  }

  Status<> approve() {
    Reporter& reporter = apps_.reporter;
    std::vector<std::string> replaced;
    replaced.reserve(copies_.size() + 1);
    for (const RestoredCopy& each : copies_) replaced.push_back(replaced_text(each));
    if (loads_database()) replaced.push_back("the database " + target_);
    TRY(check_scope());
    if (options_.scope.is_whole()) show_what_stays();
    if (replaced.empty() && !left_folders_.empty())
      return refuse(fmt::format("The backup has only {}, which can't be restored", fmt::join(left_folders_, ", ")),
                    "Nothing was changed. Remove the other mount for the time of the restore.");
    if (deployed() == nullptr) {
      reporter.say(fmt::format(
          "{} is not deployed. It gets that version with its schedules, and those of its secrets that it lacks.",
          target_));
    } else if (replaced.empty() && (taken_secrets_.empty() || backup_.has_data())) {
      return refuse("The backup has no data that " + target_ + " uses",
                    "To deploy an earlier version, run \"terrace apps rollback\".");
    } else {
      reporter.say(fmt::format("{} keeps version {}. It is stopped during the restore, and then runs its migrations.",
                               target_, deployed()->version));
    }
    if (!replaced.empty()) reporter.say("This restores:\n  " + joined(replaced, "\n  "));
    const bool overwrites = overwritten_parts().has_value();
    if (overwrites)
      reporter.say(options_.skips_backup ? "Their present data is lost." : "Their present data is backed up first.");
    if (!options_.scope.is_whole()) reporter.say("All other data stays as it is, and may be newer.");
    show_secrets();
    if (target_ != backup_.app) warn_of_open_hosts();
    Question question{"Restore", fmt::format("Do you really want to restore {}?", target_)};
    if (target_ != backup_.app && !copied_secrets_.empty()) {
      const std::string copied =
          fmt::format("{0} gets these secrets of {1}, which may lead to the services and data of {1}: {2}.", target_,
                      backup_.app, fmt::join(std::views::keys(copied_secrets_), ", "));
      if (options_.consent.auto_approve) reporter.caution(copied);
      question.detail = copied;
    }
    return confirm_restore(apps_, question, options_.consent, options_.skips_backup, overwrites);
  }

  // Returns the present data that the restore replaces, if there is any.
  std::optional<RestoreScope> overwritten_parts() const {
    RestoreScope scope;
    if (loads_database()) scope.only.insert(kDatabasePart);
    for (const VolumeReport& each : present_.volumes) {
      if (each.app == target_ && !each.is_lost && std::ranges::count(copies_, each.id, &RestoredCopy::id) > 0)
        scope.only.insert(each.name);
    }
    return scope.only.empty() ? std::nullopt : std::optional(scope);
  }

  Status<> check_scope() const {
    if (options_.scope.is_for_lost && copies_.empty())
      return refuse(fmt::format("{} has lost no volume of this backup", target_),
                    "To list the volumes, run \"terrace apps volumes\".");
    for (const std::string& part : options_.scope.only) {
      if (part != kDatabasePart && std::ranges::count(copies_, part, &RestoredCopy::source) == 0)
        return refuse(fmt::format("No service of {} mounts {}", target_, part), "First deploy a version that does.");
    }
    return {};
  }

  void warn_of_open_hosts() const {
    for (const auto& [host, name] : app::routes_in(composition_, true)) {
      apps_.reporter.caution(fmt::format(
          "{} will be open to everybody, with the data of {}. To make it private, first deploy {} with the label {}: "
          "\"secret://KEY\" or {} on {}.",
          host, backup_.app, target_, compose::kPasswordLabel, compose::kAllowLabel, name));
    }
  }

  void show_secrets() const {
    if (!taken_secrets_.empty())
      apps_.reporter.say(
          fmt::format("These secrets get the backup's values: {}.", fmt::join(std::views::keys(taken_secrets_), ", ")));
    if (other_secrets_.empty()) return;
    const std::string keys = fmt::format("{}", fmt::join(std::views::keys(other_secrets_), ", "));
    if (options_.takes_secrets) return apps_.reporter.say("These secrets keep their values: " + keys + ".");
    apps_.reporter.caution(fmt::format(
        "These secrets differ from the backup's: {}. The restored data may need the backup's, such as a database's "
        "password. {}",
        keys,
        target_ == backup_.app
            ? "To restore them, too, add -secrets, or -secrets=KEY for one."
            : fmt::format("Take only those with -secrets=KEY. With others, {} may send the emails or make the "
                          "payments of {}.",
                          target_, backup_.app)));
  }

  Status<> read_running_version() {
    const std::optional<app::StoredVersion> stored = TRY(apps_.read_version(target_, deployed()->version));
    if (!stored)
      return Failure{action_failed("Reading version " + deployed()->version, "it is missing or damaged in the bucket")};
    held_secrets_ = stored->version.secrets;
    composition_ = TRY(checked(app::read_composition(target_, stored->version.files, apps_.variables(target_))));
    composition_.sharing = stored->version.sharing;
    return {};
  }

  Status<> match_copies() {
    const Scales& scales = deployed() == nullptr ? application_.scales : deployed()->scales;
    present_ = {target_, app::users_in(composition_, target_, scales), report_.data.value().volumes, present_.names,
                options_.node};
    for (VolumeReport& each : present_.volumes) {
      if (each.id.empty()) each.id = app::copy_id(each.name, each.instance);
    }
    copies_ = TRY(app::match_copies(backup_, present_));
    return {};
  }

  // The rest is restored without them, unless the operator has named one, or the tasks wait for it.
  Status<> leave_out_folders(DataRequest& request) {
    for (const RestoredCopy& copy : request.copies.value()) {
      const std::string why = app::why_folder_stays(copy, request, present_.volumes);
      if (why.empty()) continue;
      const bool is_lost = std::ranges::any_of(present_.volumes, [&](const VolumeReport& each) {
        return each.app == target_ && each.id == copy.id && each.is_lost;
      });
      if (is_lost || options_.scope.only.contains(copy.source))
        return refuse(fmt::format("{} can't be restored, because {}", copy.name, why),
                      "Nothing was changed. Remove that mount for the time of the restore.");
      if (left_folders_.insert(copy.name).second)
        apps_.reporter.caution(fmt::format("{} is left out, because {}.", copy.name, why));
    }
    std::erase_if(request.copies.value(), [&](const RestoredCopy& copy) { return left_folders_.contains(copy.name); });
    return {};
  }

  Status<> check_copies() const {
    for (const RestoredCopy& copy : copies_) TRY(check_stoppable(present_.volumes, target_, copy.name));
    return {};
  }

  std::string replaced_text(const RestoredCopy& copy) const {
    std::string text = copy.name + ", which is new";
    for (const VolumeReport& each : present_.volumes) {
      if (copy.is_new || each.app != target_ || each.id != copy.id) continue;
      text = fmt::format("{} {} {}{}", copy.name, each.is_lost ? "that was on" : "on", each.instance,
                         each.bytes ? " (" + size_text(*each.bytes) + ")" : "");
      if (!each.services.empty()) text += fmt::format(", for {}", fmt::join(each.services, ", "));
    }
    if (app::copies_in(backup_, copy.source).size() == 1) return text;
    return text + ", by the copy from " +
           std::ranges::find(backup_.parts, copy.snapshot, &BackupPart::snapshot)->instance;
  }

  void show_what_stays() const {
    for (const BackupPart& part : backup_.parts) {
      for (const std::string& volume : part.volumes) {
        const auto is_it = [&](const RestoredCopy& copy) {
          return copy.source == volume && copy.snapshot == part.snapshot;
        };
        const std::string name = present_.names.contains(volume) ? present_.names.at(volume) : volume;
        if (!app::volumes_of(present_.users).contains(name)) {
          apps_.reporter.caution(volume + " is left out, because no service of this version mounts it.");
        } else if (std::ranges::none_of(copies_, is_it) && !left_folders_.contains(name)) {
          apps_.reporter.caution(fmt::format(
              "The copy of {0} from {1} is left out. To restore it instead, add -node={1}.", volume, part.instance));
        }
      }
    }
    for (const VolumeReport& each : present_.volumes) {
      if (each.app == target_ && !each.services.empty() && !each.is_lost &&
          std::ranges::count(copies_, each.id, &RestoredCopy::id) == 0)
        apps_.reporter.caution(fmt::format("{} on {} is not restored, and keeps its data.", each.name, each.instance));
    }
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
    for (const auto& [key, value] : application_.secrets) {
      const std::string parameter = apps_.parameter_of(target_, key);
      const std::optional<app::SecretValue> present = TRY(apps_.read_parameter(parameter));
      const std::string stored =
          present ? present->version
                  : TRY(apps_.write_parameter(parameter, value, "Secret of the application " + target_, false));
      if (version.secrets.contains(key)) version.secrets[key] = stored;
    }
    request.first.version = TRY(apps_.add_version(target_, version_of(version.files), version));
    request.scales = application_.scales;
    for (const auto& [name, service] : app::read_services(composition_)) {
      if (!service.is_idle() && !service.is_global()) request.first.scales[name] = 0;
    }
    return {};
  }

  Apps& apps_;
  const Cluster& cluster_;
  RestoreOptions options_;
  const std::string& target_;
  BucketStore source_;
  AppBackup backup_;
  AppsReport report_;
  BackupPassword password_;
  BackedUpApp application_;
  SecretVersions held_secrets_;                        // by the running version
  std::map<std::string, std::string> taken_secrets_;   // the backup's values that differ and are restored, by key
  std::map<std::string, std::string> other_secrets_;   // those that differ and are not
  std::map<std::string, std::string> copied_secrets_;  // those that the target gets
  std::map<std::string, std::string> withheld_;        // the backup's managed database_url
  app::Composition composition_;                       // that it runs afterwards
  app::RestoreTarget present_;
  std::vector<RestoredCopy> copies_;
  std::set<std::string> left_folders_;  // of the backup; they are not among `copies_`
};

}  // namespace

Result<RequestedRestore> request_restore(Apps& apps, const RestoreOptions& options) {
  return Restore(apps, options).run();
}

Status<> set_restored_secrets(Apps& apps, const DataJobReport& job, RequestedRestore& restore) {
  if (job.state == DataJobState::kActive ? !job.is_starting : !job.has_replaced) return {};
  if (job.state == DataJobState::kFailed && !restore.secrets.empty() &&
      !check_not_half_restored(TRY(apps.report()), job.app).ok()) {
    restore.secrets.clear();
    apps.reporter.caution("The secrets were not restored.");
  }
  for (const auto& [key, value] : std::exchange(restore.secrets, {})) {
    Result<std::optional<AppRequest>> set = set_secrets(apps, job.app, {{key, value}});
    if (!set.ok())
      return fail_with(Error::kOther, "The data is restored, but not the secret " + key,
                       sentences_of(set.error()) + " Run the same command again.");
    if (*set) restore.deploy = *set;
    apps.reporter.say("  Restored the secret " + key);
  }
  return {};
}

}  // namespace terrace::cluster
