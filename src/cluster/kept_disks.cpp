#include "cluster/kept_disks.h"

#include <algorithm>

#include "aws/provider/tags.h"
#include "aws/timestamp.h"
#include "base/age.h"
#include "base/json_fields.h"
#include "cluster/leader_requests.h"
#include "cluster/running_versions.h"

namespace terrace::cluster {

namespace {

constexpr int64_t kDiskRequestSeconds = int64_t{24} * 3600;

Result<nlohmann::json> describe_tagged(const Cluster& cluster, const std::string& action, const std::string& operation,
                                       nlohmann::json params) {
  params["Filters"] =
      nlohmann::json::array({{{"Name", "tag:Cluster"}, {"Values", nlohmann::json::array({cluster.values.name})}},
                             {{"Name", "tag:Role"}, {"Values", nlohmann::json::array({"worker", "admiral"})}}});
  return cluster.call(action, cluster.aws().client().call_all("ec2", operation, std::move(params)));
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
  for (const nlohmann::json& attachment : list_at(described, "Attachments")) {
    if (text_at(attachment, "State") == "detached") continue;
    const std::string device = text_at(attachment, "Device");
    volume.instance = text_at(attachment, "InstanceId");
    volume.device = device.substr(device.rfind('/') + 1);
    volume.is_deleted_on_termination = flag_at(attachment, "DeleteOnTermination");
  }
  return volume;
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
    return Failure{with_doubt(written.error(), "The request may be stored. The command is safe to repeat.")};
  notify_swarm_leader(cluster, reporter);
  return request.id;
}

std::optional<DiskOutcome> disk_outcome(const DiskBook& book, const std::string& id) {
  const auto found = book.outcomes.find(id);
  return found == book.outcomes.end() ? std::nullopt : std::optional(found->second);
}

Result<std::vector<TaggedVolume>> list_tagged_volumes(const Cluster& cluster) {
  const nlohmann::json answer =
      TRY(describe_tagged(cluster, "Listing the cluster's disks", "DescribeVolumes", nlohmann::json::object()));
  std::vector<TaggedVolume> volumes;
  for (const nlohmann::json& each : list_at(answer, "Volumes")) {
    if (!text_at(each, "State").starts_with("delet")) volumes.push_back(tagged_volume_of(each));
  }
  return volumes;
}

Result<std::vector<TaggedSnapshot>> list_tagged_snapshots(const Cluster& cluster) {
  const nlohmann::json answer = TRY(describe_tagged(cluster, "Listing the cluster's snapshots", "DescribeSnapshots",
                                                    {{"OwnerIds", nlohmann::json::array({"self"})}}));
  std::vector<TaggedSnapshot> snapshots;
  for (const nlohmann::json& each : list_at(answer, "Snapshots")) {
    const nlohmann::json tags = aws::tag_map(list_at(each, "Tags"));
    snapshots.push_back({.id = text_at(each, "SnapshotId"),
                         .role = text_at(tags, "Role"),
                         .volume = text_at(each, "VolumeId"),
                         .state = text_at(each, "State"),
                         .gib = number_at(each, "VolumeSize"),
                         .time = whole_seconds(aws::timestamp_at(each, "StartTime")),
                         .is_leaders = tags.contains(kSnapshotTag)});
  }
  return snapshots;
}

}  // namespace terrace::cluster
