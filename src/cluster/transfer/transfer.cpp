#include "cluster/transfer/transfer.h"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "app/backups/backup_keys.h"
#include "app/volumes/users.h"
#include "base/age.h"
#include "base/text.h"
#include "cluster/apps/data/backups.h"
#include "cluster/apps/data/own_images.h"
#include "cluster/apps/data/volumes.h"
#include "cluster/apps/project/folder.h"
#include "cluster/data_requests.h"
#include "cluster/transfer/dump_file.h"
#include "cluster/transfer/restic.h"
#include "compose/files.h"

namespace terrace::cluster {

namespace {

namespace fs = std::filesystem;

Result<VolumeReport> find_copy(const DataReport& data, const std::string& app, const std::string& volume,
                               const std::string& node) {
  std::vector<VolumeReport> copies;
  std::set<std::string> names, nodes;
  for (const VolumeReport& each : data.volumes) {
    if (each.app == app && each.is_supported && !each.is_found && app::is_named_volume(each.name))
      names.insert(each.name);
  }
  const std::string name = whole_volume_name(app, app + ":" + volume, names);
  if (!names.contains(name))
    return refuse(fmt::format("{} has no local volume {}", app, volume),
                  names.empty() ? "It has none. First deploy a version that mounts it."
                                : fmt::format("It has {}.", fmt::join(names, ", ")));
  for (const VolumeReport& each : data.volumes) {
    if (each.app != app || each.name != name || each.is_found) continue;
    nodes.insert(each.instance);
    if (node.empty() || each.instance == node) copies.push_back(each);
  }
  if (copies.size() == 1) return copies.front();
  return refuse(copies.empty() ? fmt::format("{} has no copy on {}", name, node) : name + " has several copies",
                fmt::format("Choose one with -node: {}.", fmt::join(nodes, ", ")));
}

// What tells a file or a folder from another, and from itself after a change.
struct LocalData {
  bool is_folder = false;
  std::string owner;
  uint64_t entries = 0;
  uint64_t bytes = 0;
  std::string mark;
};

Result<LocalData> survey(const std::string& path) {
  struct stat info {};
  const auto unreadable = [&](const std::string& cause) { return refuse("Cannot read " + path, cause + "."); };
  if (::stat(path.c_str(), &info) != 0) return unreadable(std::strerror(errno));
  TRY(check_upload(path));
  LocalData data{S_ISDIR(info.st_mode), fmt::format("{}:{}", info.st_uid, info.st_gid), 0, 0, ""};
  std::pair newest(info.st_ctim.tv_sec, info.st_ctim.tv_nsec);
  if (!data.is_folder) data.bytes = static_cast<uint64_t>(info.st_size);
  std::error_code error;
  const fs::recursive_directory_iterator end;
  for (auto each = data.is_folder ? fs::recursive_directory_iterator(path, error) : end; !error && each != end;
       each.increment(error)) {
    if (::lstat(each->path().c_str(), &info) != 0 ||
        ((S_ISDIR(info.st_mode) || S_ISREG(info.st_mode)) && ::access(each->path().c_str(), R_OK) != 0))
      return refuse("Cannot read " + each->path().string(), std::string(std::strerror(errno)) + ".");
    if (S_ISREG(info.st_mode)) TRY(check_upload(each->path()));
    ++data.entries;
    if (S_ISREG(info.st_mode)) data.bytes += static_cast<uint64_t>(info.st_size);
    newest = std::max(newest, std::pair(info.st_ctim.tv_sec, info.st_ctim.tv_nsec));
  }
  if (error) return unreadable(error.message());
  data.mark =
      fmt::format("{} {} {} {}.{}", fs::absolute(path).string(), data.entries, data.bytes, newest.first, newest.second);
  return data;
}

class Import {
 public:
  Import(const Host& host, Apps& apps, const ImportOptions& options) : host_(host), apps_(apps), options_(options) {}

  Result<std::string> run() {
    local_ = TRY(survey(options_.path));
    TRY(options_.volume.empty() ? open_dump() : check_folder());
    const AppsReport report = TRY(data_report(apps_, true));
    const DataReport& data = report.data.value();
    TRY(apps_.read_settings());
    TRY(require_restic(host_, apps_));
    TRY(check_target(report));
    const ImportedData& files = options_.files;
    const std::string mark = fmt::format("{} {} {} {} {} {}", local_.mark, files.owner, files.keeps_owners,
                                         files.file_mode, files.folder_mode, options_.node);
    const RestoreIdentity identity{
        options_.app, "import-" + short_hash(mark).substr(0, 8), {{copy_ ? copy_->name : kDatabasePart}}};
    if (std::string running = TRY(running_restore(apps_.reporter, report, identity)); !running.empty()) return running;
    warn_of_repetition(apps_, data, identity);
    TRY(require_running_images(apps_, TRY(apps_.report_of(report, options_.app))));
    TRY(approve());
    DataRequest request = TRY(upload(identity));
    TRY(require_no_session_lock(host_, apps_.cluster));  // an upload can take long
    if (!apps_.reporter.check_interrupt().ok()) return transfer_interrupted();
    return request_data_job(apps_.cluster, apps_.reporter, std::move(request),
                            restore_job_id(apps_.cluster, data, identity));
  }

 private:
  Status<> open_dump() {
    if (!local_.is_folder) dump_.emplace(TRY(DumpFile::open(options_.path)));
    if (dump_) return {};
    if (host_.files.exists(join_path(options_.path, "toc.dat"))) return check_dump_folder(options_.path);
    return refuse("The dump can't be loaded",
                  options_.path + " is a folder without pg_dump's toc.dat. For files, use \"terrace apps copy\".");
  }

  Status<> check_folder() const {
    if (!local_.is_folder)
      return refuse(options_.path + " is not a folder", "A copy replaces all files of the volume. Name a folder.");
    if (local_.entries == 0)
      return refuse(options_.path + " is empty", "The copy would only erase the volume. Nothing was changed.");
    return {};
  }

  Status<> check_target(const AppsReport& report) {
    const std::string& app = options_.app;
    if (TRY(apps_.report_of(report, app)).services.empty())
      return refuse(app + " has no services", "Deploy a version whose migrations succeed, and run this command again.");
    if (options_.volume.empty()) {
      if (const ListedApp* listed = apps_.listed(app); listed != nullptr && listed->database) return {};
      return refuse(
          app + " has no database",
          "Give it \"database = true\" under applications in cluster.tfvars, and run \"terrace up rds applications\".");
    }
    const DataReport& data = report.data.value();
    copy_ = TRY(find_copy(data, app, options_.volume, options_.node));
    if (copy_->services.empty() && !copy_->is_used && !copy_->is_lost)
      return refuse(fmt::format("No service of {} mounts {}", app, copy_->name), "First deploy a version that does.");
    return check_stoppable(data.volumes, app, copy_->name);
  }

  std::string owner_sentence() const {
    const ImportedData& files = options_.files;
    if (files.keeps_owners)
      return fmt::format("The files keep their owners, and the volume's folder goes to {}.", local_.owner);
    if (files.owner.empty()) return "The files get the owner of the volume's folder. -owner chooses another.";
    return fmt::format("The files and the volume's folder go to {}.", files.owner);
  }

  Status<> approve() const {
    const std::string replaced = !copy_ ? "all tables of the database " + options_.app
                                        : fmt::format("all files of {} on {}{}", copy_->name, copy_->instance,
                                                      copy_->bytes ? " (" + size_text(*copy_->bytes) + ")" : "");
    apps_.reporter.say(fmt::format("This replaces {} by {} ({}).", replaced, options_.path, size_text(local_.bytes)));
    if (copy_) apps_.reporter.say(owner_sentence());
    apps_.reporter.say(
        fmt::format("After the upload, {} is stopped for the restore, and then runs its migrations. {}", options_.app,
                    options_.skips_backup ? "The present data is lost." : "Its present data is backed up first."));
    return confirm_restore(
        apps_, {copy_ ? "Copy" : "Import", fmt::format("Do you really want to replace that data of {}?", options_.app)},
        options_.consent, options_.skips_backup, true);
  }

  Result<DataRequest> upload(const RestoreIdentity& identity) {
    const Cluster& cluster = apps_.cluster;
    const app::BackupKey key =
        TRY(apps_.run("Reading the key of the backups",
                      app::ensure_backup_key(cluster.aws().client(), cluster.random, cluster.values.name)));
    const Restic restic = TRY(Restic::open(host_, apps_, options_.app, key.id(), key.password_of(options_.app)));
    TRY(restic.create_if_missing());
    BackupPart part = TRY(dump_ ? restic.save_stream(dump_->name(), [this] { return dump_->read(); })
                                : restic.save_folder(options_.path));
    apps_.reporter.say(fmt::format("  Uploaded {}", size_text(part.bytes)));
    if (dump_ && !dump_->left_out().empty())
      apps_.reporter.caution("These parts of the dump are left out: " + joined(dump_->left_out()) + ".");

    AppBackup source;
    source.id = identity.source;
    source.app = options_.app;
    source.time = whole_seconds(cluster.aws_time());
    source.key = key.id();
    std::vector<RestoredCopy> copies;
    if (copy_) {
      part.volumes = {copy_->name};
      copies.push_back({copy_->name, part.snapshot, copy_->name, copy_->id, copy_->number});
      source.parts.push_back(std::move(part));
    } else {
      source.database = std::move(part);
    }
    ImportedData files = options_.files;
    if (files.keeps_owners) files.owner = local_.owner;
    return DataRequest{.kind = DataJobKind::kRestore,
                       .app = options_.app,
                       .source = std::move(source),
                       .skips_backup = options_.skips_backup,
                       .copies = std::move(copies),
                       .scope = identity.scope,
                       .imported = std::move(files)};
  }

  const Host& host_;
  Apps& apps_;
  const ImportOptions& options_;
  LocalData local_;
  std::optional<DumpFile> dump_;      // unless it is a folder
  std::optional<VolumeReport> copy_;  // unless it is for the database
};

// The files of a volume may be in folders that even their owner can't write to.
void remove_download(const fs::path& folder) {
  std::error_code error;
  for (fs::recursive_directory_iterator each(folder, error), end; !error && each != end; each.increment(error)) {
    if (fs::is_directory(each->symlink_status(error)))
      fs::permissions(*each, fs::perms::owner_all, fs::perm_options::add, error);
  }
  fs::remove_all(folder, error);
}

}  // namespace

Result<std::string> request_import(const Host& host, Apps& apps, const ImportOptions& options) {
  return Import(host, apps, options).run();
}

Result<Export> prepare_export(const Host& host, Apps& apps, const std::string& app, const std::string& volume,
                              const std::string& node, const std::string& folder) {
  std::error_code error;
  const fs::path target = fs::weakly_canonical(fs::absolute(clean_path(folder)), error);
  if (fs::exists(target, error) && (!fs::is_directory(target, error) || !fs::is_empty(target, error)))
    return refuse(folder + " exists, and is not an empty folder", "The copy overwrites nothing. Name a new folder.");
  if (::access(target.parent_path().c_str(), W_OK) != 0)
    return refuse("Cannot write to " + target.parent_path().string(), std::string(std::strerror(errno)) + ".");
  const VolumeReport copy = TRY(find_copy(TRY(data_report(apps, true)).data.value(), app, volume, node));
  if (copy.is_lost)
    return refuse(copy.name + " is lost", fmt::format("First run \"terrace apps restore -lost {}\".", app));
  TRY(apps.read_settings());
  TRY(require_restic(host, apps));
  return Export{copy, target};
}

Status<> finish_export(const Host& host, Apps& apps, const Export& wanted, const DataJobReport& job) {
  const VolumeReport& volume = wanted.volume;
  const std::vector<AppBackup> backups = TRY(list_backups(apps, backup_bucket(apps), job.app));
  const auto backup = std::ranges::find(backups, job.backup, &AppBackup::id);
  const std::vector<BackupPart> parts = backup == backups.end() ? std::vector<BackupPart>() : backup->parts;
  const auto part = std::ranges::find_if(parts, [&](const BackupPart& each) {
    return each.instance == volume.instance && each.volumes.contains(volume.name);
  });
  if (part == parts.end())
    return fail_with(
        Error::kOther, "Failed to back up " + volume.name,
        job.error.empty() ? "It has moved, or no task has had it yet. Run the same command again." : job.error);
  const Cluster& cluster = apps.cluster;
  const std::optional<std::string> password =
      TRY(apps.run("Reading the key of the backups",
                   app::find_backup_password(cluster.aws().client(), cluster.values.name, job.app, backup->key)));
  const Restic restic = TRY(Restic::open(host, apps, job.app, backup->key, password.value_or("")));
  const std::string download = wanted.folder + ".terrace-download";
  remove_download(download);
  TRY(on_disk("Cannot create a folder", cluster.files.make_directories(download, 0700)));
  Status<> done = restic.fetch(part->snapshot, "/volumes/" + volume.name, download);
  if (done.ok())
    done = on_disk("Cannot create " + wanted.folder,
                   cluster.files.rename(download + "/volumes/" + volume.name, wanted.folder));
  remove_download(download);
  return done;
}

}  // namespace terrace::cluster
