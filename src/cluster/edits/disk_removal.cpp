#include "cluster/edits/disk_removal.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/age.h"
#include "cluster/running_versions.h"
#include "cluster/wait.h"

namespace terrace::cluster {

namespace {

constexpr Duration kDetachTimeout = std::chrono::minutes(15);
constexpr const char* kCopiedSnapshotsVolume = "vol-ffffffff";  // EC2 gives it to each copy of a snapshot
constexpr const char* kRemovalContinues =
    "AWS charges for the disks and snapshots that are left. To delete them, run the same \"terrace down\" again.";

Result<DiskRemains> list_remains(const Cluster& cluster, const DiskBook& book, std::set<std::string> roles) {
  DiskRemains remains{std::move(roles)};
  for (const TaggedVolume& each : TRY(list_tagged_volumes(cluster))) {
    if (!remains.roles.contains(each.role)) continue;
    if (each.is_marked || disk_with_volume(book, each.id) != nullptr) {
      remains.volumes.push_back(each);
    } else if (!each.is_deleted_on_termination) {
      remains.staying += fmt::format("  the disk {} ({} GiB). To delete it:\n    {}\n", each.id, each.gib,
                                     deletion_command(cluster.values.region, cluster.values.profile, each.id));
    }
  }
  for (const TaggedSnapshot& each : TRY(list_tagged_snapshots(cluster))) {
    if (!remains.roles.contains(each.role)) continue;
    if (each.is_leaders && each.volume != kCopiedSnapshotsVolume) {
      remains.snapshots.push_back(each);
    } else {
      remains.staying += fmt::format("  the snapshot {}. To delete it:\n    {}\n", each.id,
                                     deletion_command(cluster.values.region, cluster.values.profile, each.id));
    }
  }
  return remains;
}

Result<DiskRemains> read_remains(const Cluster& cluster, const DiskBook& book, const std::set<std::string>& roles) {
  Result<DiskRemains> remains = list_remains(cluster, book, roles);
  if (remains.ok() || remains.error().code != Error::kDenied ||
      std::ranges::any_of(book.disks, [&](const KeptDisk& each) { return roles.contains(each.role); }))
    return remains;
  return DiskRemains{.roles = roles,
                     .staying =
                         "  perhaps disks and snapshots, which IAM does not let you list. Attach the policies "
                         "of \"terrace permissions\", and run this command again.\n"};
}

// The swarm leader may delete the object, or use it, at the same time. The next list shows what is left.
Status<> delete_in_ec2(const Cluster& cluster, Reporter& reporter, const char* kind, const std::string& id,
                       Task<aws::ApiResult> request) {
  const aws::ApiResult answer = cluster.loop.run(std::move(request));
  if (answer.ok()) {
    reporter.event({{"type", "deleted"}, {kind, id}}, fmt::format("Deleted the {} {}.", kind, id));
    return reporter.check_interrupt();
  }
  const std::string& code = answer.error().code;
  if (code.ends_with(".NotFound") || code == "VolumeInUse" || code == "IncorrectState") return {};
  return Failure{request_failed("Deleting " + id, answer.error())};
}

}  // namespace

Result<DiskRemains> find_disk_remains(const Cluster& cluster, const std::set<std::string>& roles) {
  const DiskBook book = TRY(read_disk_book(cluster));
  DiskRemains remains = TRY(read_remains(cluster, book, roles));
  for (const KeptDisk& each : book.disks) {
    if (roles.contains(each.role)) remains.places.insert(each.place.name);
  }
  if (remains.volumes.empty()) return remains;
  const std::optional<VolumeLedger> ledger = TRY(read_for_guard(cluster, kVolumeLedger, "which disks have volumes"));
  NodeVolumes names = ledger.value_or(VolumeLedger()).guarded();
  for (const TaggedVolume& each : remains.volumes) {
    const KeptDisk* disk = disk_with_volume(book, each.id);
    if (disk == nullptr) continue;
    std::string& note = remains.notes[each.id] = fmt::format(", {}, of {}", to_string(disk->state), disk->place.name);
    if (disk->has_copies() && !names[disk->place.name].empty())
      note += fmt::format(", with {}", fmt::join(names[disk->place.name], ", "));
  }
  return remains;
}

std::string remains_lines(const DiskRemains& remains) {
  if (remains.empty()) return {};
  std::string text = "  These data disks and snapshots are deleted:\n";
  for (const TaggedVolume& each : remains.volumes)
    text += fmt::format("  {} ({} GiB{})\n", each.id, each.gib,
                        remains.notes.contains(each.id) ? remains.notes.at(each.id) : "");
  std::map<std::string, size_t> counts;
  for (const TaggedSnapshot& each : remains.snapshots) ++counts[each.volume];
  for (const auto& [volume, count] : counts) text += fmt::format("  {} of {}\n", count_text(count, "snapshot"), volume);
  return text;
}

Status<> mark_disk_remains(const Cluster& cluster, const DiskRemains& remains) {
  for (const TaggedVolume& each : remains.volumes) {
    if (each.is_marked) continue;
    const nlohmann::json params{{"Resources", nlohmann::json::array({each.id})},
                                {"Tags", nlohmann::json::array({{{"Key", kOwnDiskTag}, {"Value", each.id}}})}};
    const aws::ApiResult answer = cluster.loop.run(cluster.aws().client().call("ec2", "CreateTags", params));
    if (!answer.ok() && !answer.error().code.ends_with(".NotFound"))
      return Failure{request_failed("Tagging " + each.id, answer.error())};
  }
  return {};
}

Status<> delete_disk_remains(const Cluster& cluster, Reporter& reporter, const DiskRemains& approved) {
  if (approved.roles.empty()) return {};
  WaitOptions options{.max_interval = std::chrono::seconds(5), .timeout = kDetachTimeout};
  DiskRemains left;
  const Status<> deleted = wait_until(cluster.loop, reporter, options, [&]() -> Result<Poll> {
    // The snapshots are listed last: once a volume is gone, the leader can begin no snapshot of it.
    const DiskBook book = TRY(read_disk_book(cluster));
    left = TRY(approved.empty() ? read_remains(cluster, book, approved.roles)
                                : list_remains(cluster, book, approved.roles));
    if (left.empty()) return Poll::kDone;
    if (approved.empty()) return refuse("The cluster has kept a disk since the question", remains_lines(left));
    options.timed_out = {Error::kTimeout, "EC2 has not deleted all disks and snapshots", "It still lists some."};
    TRY(reporter.check_interrupt());
    aws::Client& client = cluster.aws().client();
    for (const TaggedVolume& each : left.volumes) {
      if (each.instance.empty()) {
        TRY(delete_in_ec2(cluster, reporter, "disk", each.id,
                          client.call("ec2", "DeleteVolume", {{"VolumeId", each.id}})));
      } else {
        options.timed_out.detail = fmt::format("{} is still attached to {}.", each.id, each.instance);
        reporter.progress(fmt::format("Waiting until {} is detached from {}", each.id, each.instance));
      }
    }
    for (const TaggedSnapshot& each : left.snapshots)
      TRY(delete_in_ec2(cluster, reporter, "snapshot", each.id,
                        client.call("ec2", "DeleteSnapshot", {{"SnapshotId", each.id}})));
    return Poll::kWaiting;
  });
  if (!deleted.ok()) {
    Error error = deleted.error();
    error.detail += (error.detail.empty() ? "" : "\n\n") + std::string(kRemovalContinues);
    return Failure{error};
  }
  if (!left.staying.empty())
    reporter.caution("These have the cluster's tags, but may be your own. They stay, and AWS charges for them:\n" +
                     left.staying.substr(0, left.staying.size() - 1));
  return {};
}

}  // namespace terrace::cluster
