#include "lab/disks.h"

#include <algorithm>
#include <filesystem>

#include <fmt/format.h>

#include "base/json_fields.h"
#include "node/runtime/supervisor.h"

namespace terrace::lab {

namespace {

constexpr Duration kCopyPatience = std::chrono::hours(1);
constexpr const char* kHeldMarker = ".held";

// Copies $1 to $2, between the commands $3 and $4. While a plain node has mounted a folder, its "volumes" is a link,
// and the lock keeps that in place (folder_disk.cpp). The read-only mount keeps the files' times of access, as a
// snapshot does.
constexpr const char* kCopyDisk = R"(
set -e
exec 9< "$1"
flock 9
rm -rf "$2.new"
trap "$4" EXIT
eval "$3"
if [ -d "$1" ]; then
  mkdir "$2.new"
  [ ! -e "$1/volumes" ] ||
    unshare --mount sh -ec 'mount -o bind,ro "$0" "$0"; cp -aH "$0" "$1"' "$1/volumes" "$2.new"
else
  cp --sparse=always "$1" "$2.new"
fi
mv -T "$2.new" "$2"
)";

}  // namespace

Disks::Disks(const node::ProgramEffects& effects, std::string folder, NodeKind kind, ManagedNodes& nodes,
             EventLog& events, node::WarnOnce& warnings)
    : effects_(effects),
      folder_(std::move(folder)),
      has_folders_(kind == NodeKind::kPlain),
      nodes_(nodes),
      events_(events),
      warnings_(warnings) {}

Volume Disks::volume_of(const std::string& id) const {
  const Listed& listed = listed_.at(id);
  return Volume{id, listed.device.substr(listed.device.rfind('/') + 1), path_of(id), listed.gib};
}

Machine* Disks::holder_of(const std::string& id) const {
  for (const auto& [instance, node] : nodes_) {
    if (node.machine->volumes().contains(id)) return node.machine.get();
  }
  return nullptr;
}

// Also counts a copy that has yet to begin, or to be tried again.
bool Disks::is_being_read(const std::string& id) const {
  return std::ranges::any_of(copies_, [&](const auto& each) { return each.second == id; }) ||
         std::ranges::any_of(
             listed_, [&](const auto& each) { return each.second.source == id && !sizes_.contains(each.first); });
}

bool Disks::knows(const std::string& instance) const {
  return std::ranges::any_of(listed_, [&](const auto& each) { return each.second.instance == instance; });
}

void Disks::follow(const nlohmann::json& listed, const Groups& groups) {
  listed_.clear();
  for (const nlohmann::json& each : list_at(listed, "Volumes")) {
    listed_[text_at(each, "VolumeId")] = Listed{text_at(each, "SnapshotId"), number_at(each, "Size"),
                                                text_at(each, "InstanceId"), text_at(each, "Device")};
  }
  for (const nlohmann::json& each : list_at(listed, "Snapshots"))
    listed_[text_at(each, "SnapshotId")] = Listed{text_at(each, "VolumeId")};

  for (const auto& [id, each] : listed_) warnings_.check("making " + id, make(id, each));
  for (auto& [instance, node] : nodes_) follow_detachments(*node.machine, !group_with(groups, instance));
  for (const auto& [id, each] : listed_) {
    const auto node = nodes_.find(each.instance);
    if (node == nodes_.end() || node->second.has_ended) continue;
    warnings_.check("attaching " + id, attach(*node->second.machine, id));
  }
  std::erase_if(sizes_, [&](const auto& each) {
    const bool is_deleted = !listed_.contains(each.first) && !holder_of(each.first) && !is_being_read(each.first);
    if (is_deleted) effects_.loop.spawn(remove(each.first));
    return is_deleted;
  });
}

// Gives it its data and its size. A source that the lab has never seen, such as an AMI's snapshot, is blank.
Status<> Disks::make(const std::string& id, const Listed& listed) {
  const auto size = sizes_.find(id);
  if (size != sizes_.end() && size->second == listed.gib) return {};
  if (size == sizes_.end() && (sizes_.contains(listed.source) || listed_.contains(listed.source))) {
    if (sizes_.contains(listed.source) && copies_.emplace(id, listed.source).second)
      effects_.loop.spawn(copy(listed.source, id));
    return {};
  }
  std::error_code error;
  std::filesystem::create_directories(has_folders_ ? path_of(id) : folder_, error);
  if (!error && !has_folders_) {
    open_file(path_of(id), O_WRONLY | O_CREAT, 0600);
    std::filesystem::resize_file(path_of(id), listed.gib << 30, error);
  }
  if (error) return Failure{path_of(id) + ": " + error.message()};
  sizes_[id] = listed.gib;
  return {};
}

Task<void> Disks::copy(std::string source, std::string id) {
  Machine* holder = holder_of(source);
  const Pause pause = holder && holder->up() ? holder->pause() : Pause{":", ":"};
  std::vector<std::string> command = {"sh",        "-c",        kCopyDisk, "sh", path_of(source),
                                      path_of(id), pause.begin, pause.end};
  const Result<std::string> done = co_await node::output_of_program(effects_.loop, std::move(command), kCopyPatience);
  warnings_.check("copying " + source + " to " + id, done);
  copies_.erase(id);
  if (!done.ok()) co_return;
  sizes_[id] = 0;
  events_.add(fmt::format("{} is copied to {}", source, id));
}

Task<void> Disks::remove(std::string id) {
  std::vector<std::string> command = {"rm", "-rf", path_of(id)};
  const Result<std::string> done = co_await node::output_of_program(effects_.loop, std::move(command), kCopyPatience);
  warnings_.check("deleting " + id, done);
}

Status<> Disks::equip(Machine& machine) {
  for (const auto& [id, each] : listed_) {
    if (each.instance != machine.instance().id) continue;
    const Status<> attached = attach(machine, id);
    if (!attached.ok()) return attached;
  }
  return {};
}

// Does nothing until the volume is complete, and another machine has let go of it.
Status<> Disks::attach(Machine& machine, const std::string& id) {
  const Volume volume = volume_of(id);
  const auto size = sizes_.find(id);
  if (size == sizes_.end() || size->second != volume.gib) return {};
  const auto had = machine.volumes().find(id);
  const bool is_new = had == machine.volumes().end();
  if (is_new ? holder_of(id) || is_being_read(id) : had->second.gib == volume.gib) return {};
  const Status<> attached = machine.attach(volume);
  if (!attached.ok() || !is_new) return attached;
  if (machine.boots() > 0) events_.add(fmt::format("{} is attached to {}", id, machine.name()));
  const Status<FileError> marked = effects_.files.write_atomic(volume.path + kHeldMarker, machine.instance().id);
  if (!marked.ok()) return Failure{marked.error().message};
  return {};
}

Result<bool> Disks::detach(Machine& machine, const std::string& id) {
  Result<bool> detached = machine.detach(id);
  warnings_.check("detaching " + id, detached);
  if (detached.ok() && *detached) (void)effects_.files.remove(path_of(id) + kHeldMarker);
  return detached;
}

// A volume in use stays attached, as on EC2. That is the fault of whoever has asked, unless the node is ending.
void Disks::follow_detachments(Machine& machine, bool is_ending) {
  const Volumes volumes = machine.volumes();
  for (const auto& [id, volume] : volumes) {
    const auto listed = listed_.find(id);
    if ((listed != listed_.end() && listed->second.instance == machine.instance().id) || is_being_read(id)) continue;
    const Result<bool> detached = detach(machine, id);
    if (!detached.ok()) continue;
    if (*detached) {
      events_.add(fmt::format("{} is detached from {}", id, machine.name()));
      continue;
    }
    const std::string fault = fmt::format("FAULT: {} was detached while {} uses it", id, machine.name());
    if (is_ending || !faults_.insert(fault).second) continue;
    events_.add(fault);
    const std::string text = fmt::format("{}\n", fmt::join(faults_, "\n"));
    const Status<FileError> written = effects_.files.write_atomic(path_of("faults"), text);
    if (!written.ok()) warnings_.warn("recording a fault", written.error().message);
  }
}

bool Disks::take_back(Machine& machine) {
  const Volumes volumes = machine.volumes();
  for (const auto& [id, volume] : volumes) {
    if (!is_being_read(id)) (void)detach(machine, id);
  }
  return machine.volumes().empty();
}

}  // namespace terrace::lab
