#include "cluster/kept_disks.h"

#include <algorithm>

#include <fmt/format.h>

#include "aws/provider/tags.h"
#include "aws/timestamp.h"
#include "base/age.h"
#include "base/json_fields.h"
#include "cluster/aws_cli.h"
#include "cluster/leader_requests.h"
#include "cluster/running_versions.h"

namespace terrace::cluster {

namespace {

constexpr int64_t kDiskRequestSeconds = int64_t{24} * 3600;

nlohmann::json tagged_filters(const std::string& cluster) {
  return {{"Filters",
           nlohmann::json::array({{{"Name", "tag:Cluster"}, {"Values", nlohmann::json::array({cluster})}},
                                  {{"Name", "tag:Role"}, {"Values", nlohmann::json::array({"worker", "admiral"})}}})}};
}

TaggedVolume tagged_volume_of(const nlohmann::json& described) {
  TaggedVolume volume{.id = text_at(described, "VolumeId"),
                      .role = text_at(aws::tag_map(list_at(described, "Tags")), "Role"),
                      .zone = text_at(described, "AvailabilityZone"),
                      .state = text_at(described, "State"),
                      .type = text_at(described, "VolumeType"),
                      .gib = number_at(described, "Size"),
                      .created = whole_seconds(aws::timestamp_at(described, "CreateTime")),
                      .snapshot = text_at(described, "SnapshotId")};
  volume.is_marked = text_at(aws::tag_map(list_at(described, "Tags")), kOwnDiskTag) == volume.id;
  for (const nlohmann::json& attachment : list_at(described, "Attachments")) {
    if (text_at(attachment, "State") == "detached") continue;
    const std::string device = text_at(attachment, "Device");
    volume.instance = text_at(attachment, "InstanceId");
    volume.device = device.substr(device.rfind('/') + 1);
    volume.is_deleted_on_termination = flag_at(attachment, "DeleteOnTermination");
  }
  return volume;
}

TaggedSnapshot tagged_snapshot_of(const nlohmann::json& described) {
  const nlohmann::json tags = aws::tag_map(list_at(described, "Tags"));
  return {.id = text_at(described, "SnapshotId"),
          .role = text_at(tags, "Role"),
          .volume = text_at(described, "VolumeId"),
          .state = text_at(described, "State"),
          .gib = number_at(described, "VolumeSize"),
          .time = whole_seconds(aws::timestamp_at(described, "StartTime")),
          .is_leaders = tags.contains(kSnapshotTag)};
}

}  // namespace

Result<DiskBook> read_disk_book(const Cluster& cluster) {
  return TRY(read_for_guard(cluster, kDiskBook, "which disks are kept")).value_or(DiskBook());
}

Result<std::string> send_disk_request(const Cluster& cluster, Reporter& reporter, DiskRequest request) {
  if (request.id.empty()) request.id = cluster.random.uuid().substr(0, 8);
  request.time = whole_seconds(cluster.aws_time());
  const auto add = [&](DiskRequests& all) {
    std::erase_if(all.requests,
                  [&](const DiskRequest& each) { return each.time < request.time - kDiskRequestSeconds; });
    if (std::ranges::count(all.requests, request.id, &DiskRequest::id) == 0) all.requests.push_back(request);
  };
  if (const Result<DiskRequests> written = cluster.update(kDiskRequests, add); !written.ok())
    return Failure{with_doubt(written.error(), "The operation may be stored. The command is safe to repeat.")};
  notify_swarm_leader(cluster, reporter);
  return request.id;
}

std::optional<DiskOutcome> disk_outcome(const DiskBook& book, const std::string& id) {
  const auto found = book.outcomes.find(id);
  return found == book.outcomes.end() ? std::nullopt : std::optional(found->second);
}

Status<> give_up_disks(const Cluster& cluster, Reporter& reporter, const std::set<std::string>& instances) {
  if (instances.empty()) return {};
  const DiskBook book = TRY(read_disk_book(cluster));
  for (const std::string& instance : instances) {
    if (book.disk_of(Place(instance)) != nullptr)
      TRY(send_disk_request(cluster, reporter, {.id = "", .kind = DiskRequest::kGiveUp, .instance = instance}));
  }
  return {};
}

const KeptDisk* disk_with_volume(const DiskBook& book, const std::string& volume) {
  auto found = std::ranges::find(book.disks, volume, &KeptDisk::volume);
  if (found == book.disks.end())
    found = std::ranges::find_if(book.disks, [&](const KeptDisk& each) {
      return each.spare == volume || each.move.own == volume || each.move.copy == volume;
    });
  return found == book.disks.end() ? nullptr : &*found;
}

bool is_on_disk(const KeptDisk& disk, const std::string& name) {
  const KeptDisk intact{.volume = disk.volume,
                        .place = disk.place,
                        .role = "",
                        .zone = "",
                        .is_protected = true,
                        .outside = disk.outside};
  return DiskBook{.disks = {intact}}.at_risk(disk.place.name, {name}).empty();
}

std::string disk_state_text(const KeptDisk& disk) {
  if (disk.state == DiskState::kMoving)
    return fmt::format("moving to {} ({})", disk.move.successor, to_string(disk.move.step));
  return disk.state == DiskState::kWaiting ? "waiting for a node" : to_string(disk.state);
}

std::string deletion_command(const std::string& region, const std::string& profile, const std::string& id) {
  const std::string kind = id.starts_with("snap-") ? "snapshot" : "volume";
  return aws_command("ec2 delete-" + kind, region, profile) + aws_option(kind + "-id", id);
}

Task<Result<std::vector<TaggedVolume>, aws::ApiError>> read_tagged_volumes(aws::Backend& backend, std::string cluster) {
  nlohmann::json params = tagged_filters(cluster);
  const aws::ApiResult answer = co_await backend.client().call_all("ec2", "DescribeVolumes", std::move(params));
  if (!answer) co_return Failure<aws::ApiError>{answer.error()};
  std::vector<TaggedVolume> volumes;
  for (const nlohmann::json& each : list_at(*answer, "Volumes")) {
    if (!text_at(each, "State").starts_with("delet")) volumes.push_back(tagged_volume_of(each));
  }
  co_return volumes;
}

Task<Result<std::vector<TaggedSnapshot>, aws::ApiError>> read_tagged_snapshots(aws::Backend& backend,
                                                                               std::string cluster) {
  nlohmann::json params = tagged_filters(cluster);
  params["OwnerIds"].push_back("self");
  const aws::ApiResult answer = co_await backend.client().call_all("ec2", "DescribeSnapshots", std::move(params));
  if (!answer) co_return Failure<aws::ApiError>{answer.error()};
  std::vector<TaggedSnapshot> snapshots;
  for (const nlohmann::json& each : list_at(*answer, "Snapshots")) snapshots.push_back(tagged_snapshot_of(each));
  co_return snapshots;
}

Result<std::vector<TaggedVolume>> list_tagged_volumes(const Cluster& cluster) {
  return cluster.call("Listing the cluster's disks", read_tagged_volumes(cluster.aws(), cluster.values.name));
}

Result<std::vector<TaggedSnapshot>> list_tagged_snapshots(const Cluster& cluster) {
  return cluster.call("Listing the cluster's snapshots", read_tagged_snapshots(cluster.aws(), cluster.values.name));
}

}  // namespace terrace::cluster
