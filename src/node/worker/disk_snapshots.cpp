#include "node/worker/disk_snapshots.h"

#include <algorithm>
#include <map>

#include "base/json_fields.h"
#include "base/text.h"
#include "base/try.h"
#include "docker/volume.h"
#include "node/boot/disks.h"

namespace terrace::node {

namespace {

constexpr const char* kSnapshotFolder = "disk";  // of scripts/restic.sh
constexpr uint64_t kSnapshotReserveBytes = uint64_t{2} << 30U;
constexpr int kAnswerAttempts = 5;

// A snapshot has the data of all applications. The names of a confined application's volumes have an underscore.
bool is_snapshot_volume(const std::string& name) {
  return name.starts_with(kDumpVolumePrefix) && name.ends_with(kSnapshotVolumeSuffix) &&
         name.find('_') == std::string::npos;
}

// Returns an empty string if the container has no such volume.
std::string snapshot_volume_of(const nlohmann::json& container) {
  for (const nlohmann::json& mount : list_at(container, "Mounts")) {
    if (is_snapshot_volume(text_at(mount, "Name"))) return text_at(mount, "Source");
  }
  return {};
}

// A snapshot keeps what is overwritten or deleted. The reserve lasts until btrfs has freed that.
bool has_room_for_snapshot(const std::string& folder) {
  const std::optional<DiskUsage> disk = disk_usage(folder);
  return disk && disk->available_bytes > std::clamp(kSnapshotReserveBytes, disk->size_bytes / 20, disk->size_bytes / 4);
}

}  // namespace

Task<Status<>> DiskSnapshots::btrfs(std::vector<std::string> arguments) {
  Command command{std::move(arguments), "", {}};
  command.arguments.insert(command.arguments.begin(), "btrfs");
  std::string output;
  const std::function<void(std::string_view)> append = [&output](std::string_view bytes) { output += bytes; };
  const Status<std::string> ran = co_await processes_.run(std::move(command), append);
  if (!ran.ok()) co_return Failure{"btrfs: " + (output.empty() ? ran.error() : std::string(trim(output)))};
  co_return Status<>();
}

Task<Status<>> DiskSnapshots::signal(std::string container, std::string name) {
  const std::string path = "/containers/" + container + "/kill?signal=" + name;
  const DockerEngine::Response sent = co_await docker_.post(path, nlohmann::json());
  if (!sent.ok()) co_return Failure{sent.error().message};
  co_return Status<>();
}

Task<Status<>> DiskSnapshots::delete_snapshot(std::string folder) {
  const std::string snapshot = join_path(folder, kSnapshotFolder);
  if (!files_.exists(snapshot)) co_return Status<>();
  std::vector<std::string> arguments = {"subvolume", "delete", snapshot};
  CO_TRY(co_await btrfs(arguments));
  arguments = {"filesystem", "sync", folder};  // or else btrfs begins to free the room half a minute later
  co_return co_await btrfs(arguments);
}

Task<Status<>> DiskSnapshots::replace_snapshot(std::string folder) {
  if (folder.empty()) co_return Failure{std::string("the container has no volume for it")};
  CO_TRY(co_await delete_snapshot(folder));
  if (!has_room_for_snapshot(folder)) co_return Failure{std::string("the disk has too little room")};
  const std::string volumes = directory_of(directory_of(folder));  // VOLUMES/NAME/_data
  const std::vector<std::string> arguments = {"subvolume", "snapshot", volumes, join_path(folder, kSnapshotFolder)};
  co_return co_await btrfs(arguments);
}

Task<void> DiskSnapshots::create(std::string container, std::string folder) {
  const Status<> taken = co_await replace_snapshot(folder);
  warnings_.check("taking a snapshot for a backup", taken);
  answered_.insert(container);
  const std::string answer = taken.ok() ? "USR2" : "HUP";
  // The writers stay paused until the backup has its answer. A second snapshot could replace one that it already reads.
  Status<> sent = co_await signal(container, answer);
  for (int attempt = 1; attempt < kAnswerAttempts && !sent.ok(); ++attempt) {
    co_await loop_.sleep(std::chrono::seconds(1));
    sent = co_await signal(container, answer);
  }
  warnings_.check("telling a backup of its snapshot", sent);
  busy_.erase(folder);
}

Task<void> DiskSnapshots::drop(std::string container, std::string folder) {
  // The backup must know first. It would take files that vanish for deleted ones.
  Status<> done;
  if (!container.empty()) done = co_await signal(container, "HUP");
  if (done.ok()) done = co_await delete_snapshot(folder);
  warnings_.check("deleting the snapshot of a backup", done);
  if (done.ok()) folders_.erase(folder);
  busy_.erase(folder);
}

void DiskSnapshots::take(const nlohmann::json& backup) {
  const std::string container = text_at(backup, "Id"), folder = snapshot_volume_of(backup);
  if (has_answered(container) || !busy_.insert(folder).second) return;
  if (!folder.empty()) folders_.insert(folder);
  loop_.spawn(create(container, folder));
}

Task<Status<>> DiskSnapshots::find_leftovers() {
  const DockerEngine::Response listed = co_await docker_.get("/volumes");
  if (!listed.ok()) co_return Failure{listed.error().message};
  for (const Volume& volume : parse_volumes(*listed)) {
    if (is_snapshot_volume(volume.name) && !volume.folder.empty() &&
        files_.exists(join_path(volume.folder, kSnapshotFolder)))
      folders_.insert(volume.folder);
  }
  knows_leftovers_ = true;
  co_return Status<>();
}

Task<Status<>> DiskSnapshots::release(nlohmann::json backups) {
  if (!knows_leftovers_) CO_TRY(co_await find_leftovers());
  std::set<std::string> running;
  std::map<std::string, std::string> readers;  // by folder
  for (const nlohmann::json& backup : backups) {
    running.insert(text_at(backup, "Id"));
    readers[snapshot_volume_of(backup)] = text_at(backup, "Id");
  }
  std::erase_if(answered_, [&](const std::string& container) { return !running.contains(container); });
  for (const std::string& folder : std::set(folders_)) {
    if (readers.contains(folder) && has_room_for_snapshot(folder)) continue;
    if (busy_.insert(folder).second) loop_.spawn(drop(readers[folder], folder));
  }
  co_return Status<>();
}

}  // namespace terrace::node
