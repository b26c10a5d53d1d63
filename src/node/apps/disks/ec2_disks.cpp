#include "node/apps/disks/ec2_disks.h"

#include <algorithm>

#include "aws/timestamp.h"
#include "aws/to_error.h"
#include "base/age.h"
#include "base/json_fields.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr size_t kMaxFilterValues = 200;

// The pass waits meanwhile, and the next one tries again.
aws::CallOptions few_attempts() {
  aws::CallOptions options;
  options.max_attempts = 2;
  return options;
}

EbsVolume parse_ebs_volume(const Json& json) {
  static const std::map<std::string, EbsVolume::State> states = {
      {"creating", EbsVolume::kCreating}, {"available", EbsVolume::kAvailable}, {"deleting", EbsVolume::kDeleting},
      {"deleted", EbsVolume::kDeleting},  {"error", EbsVolume::kError},         {"attaching", EbsVolume::kAttaching},
      {"attached", EbsVolume::kAttached}};
  const auto state_of = [](const Json& each) {
    const auto found = states.find(text_at(each, "State"));
    return found == states.end() ? EbsVolume::kDetaching : found->second;
  };
  EbsVolume volume{state_of(json), text_at(json, "AvailabilityZone"), static_cast<uint64_t>(number_at(json, "Size"))};
  for (const Json& each : list_at(json, "Attachments")) {
    if (text_at(each, "State") == "detached") continue;
    if (text_at(json, "State") == "in-use") volume.state = state_of(each);
    volume.instance = text_at(each, "InstanceId");
    volume.device = text_at(each, "Device");
    if (volume.device.starts_with("/dev/")) volume.device.erase(0, std::string_view("/dev/").size());
    volume.is_deleted_on_termination = flag_at(each, "DeleteOnTermination");
  }
  return volume;
}

// Returns nullopt for somebody else's.
std::optional<EbsSnapshot> parse_ebs_snapshot(const Json& json) {
  const std::string state = text_at(json, "State");
  EbsSnapshot snapshot{text_at(json, "SnapshotId"), text_at(json, "VolumeId")};
  if (state != "pending") snapshot.state = state == "completed" ? EbsSnapshot::kComplete : EbsSnapshot::kError;
  snapshot.time = whole_seconds(aws::parse_timestamp(text_at(json, "StartTime")).value_or(Duration{0}));
  for (const Json& tag : list_at(json, "Tags")) {
    if (text_at(tag, "Key") == kSnapshotTag) snapshot.reason = text_at(tag, "Value");
  }
  return snapshot.reason.empty() ? std::nullopt : std::optional(snapshot);
}

// What is created gets the tags of its source. IAM, and an organization's rules, ask for them.
Json tags_for(const DiskCall& call, const Json& source) {
  Json specification{{"ResourceType", call.kind == DiskCall::kSnapshot ? "snapshot" : "volume"}};
  for (const Json& tag : list_at(source, "Tags")) {
    const std::string key = text_at(tag, "Key");
    if (key != kSnapshotTag && !key.starts_with("aws:")) specification["Tags"].push_back(tag);
  }
  if (call.kind == DiskCall::kSnapshot) specification["Tags"].push_back({{"Key", kSnapshotTag}, {"Value", call.token}});
  return Json::array({specification});
}

std::pair<std::string, Json> request_for(const DiskCall& call, const Json& source) {
  switch (call.kind) {
    case DiskCall::kKeep: {
      const Json mapping{{"DeviceName", "/dev/" + call.device},
                         {"Ebs", {{"VolumeId", call.volume}, {"DeleteOnTermination", false}}}};
      return {"ModifyInstanceAttribute",
              {{"InstanceId", call.instance}, {"BlockDeviceMappings", Json::array({mapping})}}};
    }
    case DiskCall::kDetach:
    case DiskCall::kForceDetach:
      return {
          "DetachVolume",
          {{"VolumeId", call.volume}, {"InstanceId", call.instance}, {"Force", call.kind == DiskCall::kForceDetach}}};
    case DiskCall::kAttach:
      return {"AttachVolume", {{"VolumeId", call.volume}, {"InstanceId", call.instance}, {"Device", "/dev/xvdc"}}};
    case DiskCall::kSnapshot:
      return {"CreateSnapshot", {{"VolumeId", call.volume}, {"TagSpecifications", tags_for(call, source)}}};
    case DiskCall::kCreate:
      return {"CreateVolume",
              {{"SnapshotId", call.snapshot},
               {"AvailabilityZone", call.zone},
               {"VolumeType", "gp3"},
               {"Encrypted", true},
               {"ClientToken", call.token},
               {"TagSpecifications", tags_for(call, source)}}};
    case DiskCall::kDelete:
      return {"DeleteVolume", {{"VolumeId", call.volume}}};
    case DiskCall::kDeleteSnapshot:
      break;
  }
  return {"DeleteSnapshot", {{"SnapshotId", call.snapshot}}};
}

}  // namespace

// With a filter, an ID that EC2 does not know is no error.
Task<Result<Json>> Ec2Disks::find(std::string list, std::string filter, std::set<std::string> values) {
  Json found = Json::array();
  while (!values.empty()) {
    Json some{{"Name", filter}};
    for (size_t i = 0; i < kMaxFilterValues && !values.empty(); ++i)
      some["Values"].push_back(values.extract(values.begin()).value());
    Json params{{"Filters", Json::array({std::move(some)})}};
    if (list == "Snapshots") params["OwnerIds"].push_back("self");
    const std::string operation = list == "Snapshots" ? "DescribeSnapshots" : "DescribeVolumes";
    const aws::ApiResult response = co_await client_.call_all("ec2", operation, std::move(params), few_attempts());
    if (!response.ok()) co_return Failure{aws::to_error(response.error())};
    std::ranges::copy(list_at(*response, list.c_str()), std::back_inserter(found));
  }
  co_return found;
}

Task<Result<DiskFacts>> Ec2Disks::describe(std::set<std::string> volumes, std::set<std::string> instances) {
  DiskFacts facts;
  const std::map<std::string, std::set<std::string>> filters = {{"volume-id", volumes},
                                                                {"attachment.instance-id", instances}};
  for (const auto& filter : filters) {
    const Result<Json> found = co_await find("Volumes", filter.first, filter.second);
    if (!found.ok()) co_return Failure{found.error()};
    for (const Json& each : *found) facts.volumes[text_at(each, "VolumeId")] = parse_ebs_volume(each);
  }
  const Result<Json> snapshots = co_await find("Snapshots", "volume-id", volumes);
  if (!snapshots.ok()) co_return Failure{snapshots.error()};
  for (const Json& each : *snapshots) {
    if (std::optional<EbsSnapshot> own = parse_ebs_snapshot(each)) facts.snapshots.push_back(std::move(*own));
  }
  co_return facts;
}

Task<Result<std::string>> Ec2Disks::call(DiskCall call) {
  Json source;
  if (const bool is_snapshot = call.kind == DiskCall::kSnapshot; is_snapshot || call.kind == DiskCall::kCreate) {
    const std::string list = is_snapshot ? "Volumes" : "Snapshots", filter = is_snapshot ? "volume-id" : "snapshot-id";
    const std::set<std::string> id = {is_snapshot ? call.volume : call.snapshot};
    const Result<Json> found = co_await find(list, filter, id);
    if (!found.ok()) co_return Failure{found.error()};
    if (found->empty()) co_return fail_with(Error::kRefused, "EC2 does not list " + *id.begin());
    source = found->front();
  }
  const std::pair<std::string, Json> request = request_for(call, source);
  const aws::ApiResult response = co_await client_.call("ec2", request.first, request.second, few_attempts());
  if (response.ok()) co_return text_at(*response, "VolumeId");
  const aws::ApiError& cause = response.error();
  Error error = aws::to_error(cause);
  if (cause.kind == aws::ApiError::Kind::kService) error.message = cause.code + ": " + cause.message;
  if (error.code != Error::kDenied)
    error.code = cause.status == 400 && !cause.maybe_done ? Error::kRefused : Error::kOther;
  co_return Failure{error};
}

}  // namespace terrace::node
