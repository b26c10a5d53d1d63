// aws_ebs_volume, aws_volume_attachment
#include <fmt/format.h>

#include "aws/provider/table.h"
#include "aws/types/ec2/volumes.h"

namespace terrace::aws::types {

const Kind kVolumes{"ec2", "DescribeVolumes", "volume-id", "", "Volumes", "VolumeId"};

namespace {

constexpr const char* kVolumeTable = R"(
  arn string c api=-
  availability_zone string r new
  create_time string c
  encrypted bool oc new
  final_snapshot bool o default=false api=-
  id string oc api=-
  iops number oc
  kms_key_id string oc new is=arn
  multi_attach_enabled bool o new
  outpost_arn string o new is=arn
  region string oc new api=-
  size number oc any_with=snapshot_id
  snapshot_id string oc new
  include tags
  throughput number oc range=125..2000
  type string oc api=VolumeType one_of=standard|gp2|gp3|io1|io2|st1|sc1|
  volume_initialization_rate number o range=100..300 zero
  timeouts create=5m delete=10m update=5m
)";
constexpr const char* kAttachmentTable = R"(
  device_name string r new api=-
  force_detach bool o api=-
  id string oc api=-
  instance_id string r new api=-
  region string oc new api=-
  skip_destroy bool o api=-
  stop_instance_before_detaching bool o api=-
  volume_id string r new api=-
  timeouts create=5m delete=5m
)";

constexpr Kind kModifications{.service = "ec2",
                              .operation = "DescribeVolumesModifications",
                              .filter = "volume-id",
                              .parameter = "",
                              .result = "VolumesModifications",
                              .id = "VolumeId",
                              .is_optional = true};

// --- volumes

// Waits until the volume has this state; "deleted" where it is no more. One that is in use is available, too.
Task<bool> wait_for_volume(Context& c, std::string wanted) {
  std::string id = c.text("id");
  for (Wait wait(c);;) {
    Result<Json, ApiError> volume = co_await c.describe(kVolumes, id);
    if (!volume) co_return c.fail(volume.error(), "waiting for");
    std::string state = volume->is_object() ? text_at(*volume, "State") : "deleted";
    if (state == wanted || (state == "in-use" && wanted == "available")) co_return true;
    if (state == "error") co_return c.fail("creating", "AWS could not create the volume; see its status in EC2");
    if (wait.is_over("waiting for", "it is still " + state)) co_return false;
    co_await wait.pause();
  }
}

Task<bool> create_volume(Context& c) {
  Json params = to_api(c.rows, c.planned, input_shape(c, "ec2", "CreateVolume"));
  params["ClientToken"] = c.token.empty() ? c.backend.random().uuid() : c.token;
  Json tags = tag_specifications(c, "volume", true);
  if (!tags.empty()) params["TagSpecifications"] = std::move(tags);
  ApiResult made = co_await c.call("ec2", "CreateVolume", std::move(params));
  if (!made) co_return c.fail(made.error(), "creating");
  c.state["id"] = made->value("VolumeId", Json());
  bool ok = co_await wait_for_volume(c, "available");
  co_return ok;
}

Task<bool> read_volume(Context& c) {
  Json volume;
  bool ok = co_await read_ec2(c, kVolumes, volume);
  if (!ok || c.state.is_null()) co_return ok;
  std::string state = text_at(volume, "State");
  if (state == "deleting" || state == "deleted") {
    c.state = nullptr;
    co_return true;
  }
  c.state["arn"] = ec2_arn(c, "volume", c.text("id"));
  for (const char* name : {"kms_key_id", "snapshot_id"}) {
    if (c.state[name].is_null()) c.state[name] = "";
  }
  for (const char* name : {"iops", "throughput"}) {
    if (c.state[name].is_null()) c.state[name] = 0;
  }
  if (c.state["encrypted"].is_null()) c.state["encrypted"] = false;
  co_return true;
}

Task<bool> update_volume(Context& c) {
  Json params = Json::object();
  for (const auto& [attribute, member] :
       {std::pair("size", "Size"), std::pair("type", "VolumeType"), std::pair("iops", "Iops")}) {
    if (c.changed(attribute) && !c.planned[attribute].is_null()) params[member] = c.planned[attribute];
  }
  if (c.changed("throughput") && c.planned["throughput"].is_number()) params["Throughput"] = c.planned["throughput"];
  if (params.empty()) co_return true;
  // What is not named may go back to the type's default.
  if (text_at(c.planned, "type") == "gp3") {
    for (const auto& [attribute, member] : {std::pair("iops", "Iops"), std::pair("throughput", "Throughput")}) {
      const Json& kept = c.planned[attribute].is_null() ? c.prior[attribute] : c.planned[attribute];
      bool set = kept.is_number() && kept != Json(0);
      if (!params.contains(member) && set && !c.changed("type")) params[member] = kept;
    }
  }
  bool ok = co_await modify_volume(c, c.text("id"), std::move(params));
  co_return ok;
}

// Always a new one: what an earlier run took may be older than the data.
Task<bool> snapshot(Context& c) {
  std::string id = c.text("id");
  Json order = one_member("VolumeId", id);
  order["Description"] = "Final snapshot of " + id;
  Json specification = one_member("ResourceType", "snapshot");
  specification["Tags"] = tag_list(c.prior.value("tags_all", Json()));
  if (!specification["Tags"].empty()) order["TagSpecifications"] = Json::array({specification});
  ApiResult made =
      co_await call_while(c, "ec2", "CreateSnapshot", std::move(order), "SnapshotCreationPerVolumeRateExceeded");
  if (!made && is_code(made.error(), {"InvalidVolume.NotFound"})) co_return true;
  if (!made) co_return c.fail(made.error(), "taking the final snapshot of");
  Json params = Json::object();
  params["SnapshotIds"] = Json::array();
  params["SnapshotIds"].push_back(made->value("SnapshotId", Json()));
  for (Wait wait(c);;) {
    // What was just made may not be visible yet.
    ApiResult now =
        co_await call_while(c, "ec2", "DescribeSnapshots", params, "InvalidSnapshot.NotFound", kPropagation);
    if (!now) co_return c.fail(now.error(), "waiting for the final snapshot of");
    const Json snapshots = now->value("Snapshots", Json::array());
    std::string state = snapshots.empty() ? "pending" : text_at(snapshots[0], "State");
    if (state == "completed") co_return true;
    if (state == "error")
      co_return c.fail("taking the final snapshot of", "AWS could not take the snapshot; nothing was deleted");
    if (wait.is_over("taking the final snapshot of", "nothing was deleted, because the snapshot is not complete"))
      co_return false;
    co_await wait.pause();
  }
}

Task<bool> remove_volume(Context& c) {
  if (flag_at(c.prior, "final_snapshot")) {
    bool taken = co_await snapshot(c);
    if (!taken) co_return false;
  }
  Json params = Json::object();
  params["VolumeId"] = c.prior["id"];
  ApiResult done = co_await call_while(c, "ec2", "DeleteVolume", std::move(params), "VolumeInUse");
  if (!done && is_code(done.error(), {"InvalidVolume.NotFound"})) co_return true;
  if (!done) co_return c.fail(done.error(), "deleting");
  bool ok = co_await wait_for_volume(c, "deleted");
  co_return ok;
}

Task<bool> recover_volume(Context& c) {
  Result<Json, ApiError> id = co_await find_by_intent(c, "DescribeVolumes", "Volumes", "VolumeId");
  if (!id) co_return c.fail(id.error(), "looking for");
  c.state["id"] = *id;
  if (id->is_null()) co_return true;
  bool ok = co_await wait_for_volume(c, "available");
  co_return ok;
}

std::string type_of(const Json& volume) {
  const std::string type = text_at(volume, "type");
  return type.empty() ? "gp2" : type;
}

bool is_provisioned(const Json& volume) {
  return type_of(volume) == "io1" || type_of(volume) == "io2";
}

std::string iops_problem(const Json& volume) {
  const bool set = volume["iops"].is_number() && volume["iops"] != Json(0);
  if (is_provisioned(volume) && !set) return fmt::format("A volume of the type {} needs iops.", type_of(volume));
  if (set && !is_provisioned(volume) && type_of(volume) != "gp3")
    return fmt::format("iops is only for volumes of the types io1, io2 and gp3, and this volume's type is {}.",
                       type_of(volume));
  return "";
}

std::string throughput_problem(const Json& volume) {
  const bool set = volume["throughput"].is_number() && volume["throughput"] != Json(0);
  if (!set || type_of(volume) == "gp3") return "";
  return fmt::format("throughput is only for volumes of the type gp3, and this volume's type is {}.", type_of(volume));
}

std::string attach_problem(const Json& volume) {
  if (!flag_at(volume, "multi_attach_enabled") || is_provisioned(volume)) return "";
  return fmt::format("multi_attach_enabled is only for volumes of the types io1 and io2, and this volume's type is {}.",
                     type_of(volume));
}

std::string rate_problem(const Json& volume) {
  return volume["volume_initialization_rate"].is_null() || !text_at(volume, "snapshot_id").empty()
             ? ""
             : "volume_initialization_rate is only for volumes created from a snapshot. Set snapshot_id, or remove it.";
}

// Another type or size brings other IOPS and throughput.
void plan_volume(const Json&, const Json& prior, Json& planned, std::vector<std::string>& unknown,
                 std::vector<std::string>&) {
  if (!prior.is_object() || (prior["type"] == planned["type"] && prior["size"] == planned["size"])) return;
  unknown.push_back("iops");
  unknown.push_back("throughput");
}

// --- attachments

std::string attachment_id(const Json& attributes) {
  std::string text = text_at(attributes, "device_name") + "-" + text_at(attributes, "instance_id") + "-" +
                     text_at(attributes, "volume_id") + "-";
  return "vai-" + std::to_string(crc32_of(text));
}

// This attachment of the volume as the API has it; null where there is none.
Json attachment_in(const Json& volume, const Json& attributes) {
  if (!volume.is_object()) return nullptr;
  for (const Json& each : volume.value("Attachments", Json::array())) {
    if (each.value("InstanceId", Json()) == attributes["instance_id"] && text_at(each, "State") != "detached")
      return each;
  }
  return nullptr;
}

Task<bool> wait_for_attachment(Context& c, const Json& attributes, std::string wanted) {
  for (Wait wait(c);;) {
    Result<Json, ApiError> volume = co_await c.describe(kVolumes, text_at(attributes, "volume_id"));
    if (!volume) co_return c.fail(volume.error(), "waiting for");
    Json found = attachment_in(*volume, attributes);
    std::string state = found.is_null() ? "detached" : text_at(found, "State");
    if (state == wanted) co_return true;
    std::string advice = wanted == "detached" ? " (unmount it on the instance, or set force_detach or "
                                                "stop_instance_before_detaching)"
                                              : "";
    if (wait.is_over("waiting for", "it is still " + state + advice)) co_return false;
    co_await wait.pause();
  }
}

Task<bool> create_attachment(Context& c) {
  Result<Json, ApiError> volume = co_await c.describe(kVolumes, text_at(c.planned, "volume_id"));
  if (!volume) co_return c.fail(volume.error(), "attaching");
  if (attachment_in(*volume, c.planned).is_null()) {
    Json params = Json::object();
    params["Device"] = c.planned["device_name"];
    params["InstanceId"] = c.planned["instance_id"];
    params["VolumeId"] = c.planned["volume_id"];
    // An instance that is still starting takes no volume.
    ApiResult done =
        co_await call_while(c, "ec2", "AttachVolume", std::move(params), "IncorrectState|is not 'running'");
    if (!done) co_return c.fail(done.error(), "attaching");
  }
  c.state["id"] = attachment_id(c.planned);
  bool ok = co_await wait_for_attachment(c, c.planned, "attached");
  co_return ok;
}

Task<bool> read_attachment(Context& c) {
  Result<Json, ApiError> volume = co_await c.describe(kVolumes, text_at(c.state, "volume_id"));
  if (!volume) co_return c.fail(volume.error(), "reading");
  Json found = attachment_in(*volume, c.state);
  if (found.is_null() || text_at(found, "Device") != text_at(c.state, "device_name")) c.state = nullptr;
  co_return true;
}

// Only how it will be detached: nothing to tell AWS.
Task<bool> update_attachment(Context&) {
  co_return true;
}

Task<bool> remove_attachment(Context& c) {
  if (flag_at(c.prior, "skip_destroy")) co_return true;
  if (flag_at(c.prior, "stop_instance_before_detaching")) {
    bool stopped = co_await stop_instance(c, text_at(c.prior, "instance_id"));
    if (!stopped) co_return false;
  }
  Json params = Json::object();
  params["Device"] = c.prior["device_name"];
  params["InstanceId"] = c.prior["instance_id"];
  params["VolumeId"] = c.prior["volume_id"];
  params["Force"] = flag_at(c.prior, "force_detach");
  ApiResult done = co_await c.call("ec2", "DetachVolume", std::move(params));
  if (!done && is_code(done.error(), {"IncorrectState", "InvalidVolume.NotFound", "InvalidAttachment.NotFound",
                                      "InvalidInstanceID.NotFound"})) {
    // Detached, or on its way.
  } else if (!done) {
    co_return c.fail(done.error(), "detaching");
  }
  bool ok = co_await wait_for_attachment(c, c.prior, "detached");
  co_return ok;
}

Task<bool> recover_attachment(Context& c) {
  bool ok = co_await read_attachment(c);
  if (!ok || c.state.is_null()) co_return ok;
  c.state["id"] = attachment_id(c.planned);
  ok = co_await wait_for_attachment(c, c.planned, "attached");
  co_return ok;
}

// DEVICE:VOLUME:INSTANCE
Task<bool> import_attachment(Context& c) {
  std::string id = c.text("id");
  std::size_t first = id.find(':'), last = id.rfind(':');
  if (first == std::string::npos || first == last)
    co_return c.fail("importing", "the id must be DEVICE:VOLUME:INSTANCE");
  c.state["device_name"] = id.substr(0, first);
  c.state["volume_id"] = id.substr(first + 1, last - first - 1);
  c.state["instance_id"] = id.substr(last + 1);
  c.state["id"] = attachment_id(c.state);
  co_return true;
}

}  // namespace

Task<bool> modify_volume(Context& c, std::string id, Json params) {
  params["VolumeId"] = id;
  ApiResult done = co_await c.call("ec2", "ModifyVolume", std::move(params));
  if (!done && is_code(done.error(), {"VolumeModificationRateExceeded"}))
    co_return c.fail("updating",
                     done.error().message + " AWS allows one change of a volume every six hours. Apply again later");
  if (!done) co_return c.fail(done.error(), "updating");
  for (Wait wait(c);;) {
    Result<Json, ApiError> change = co_await c.describe(kModifications, id);
    if (!change) co_return c.fail(change.error(), "waiting for the change of");
    std::string state = change->is_object() ? text_at(*change, "ModificationState") : "completed";
    // While it optimizes, the volume has its new size and serves.
    if (state == "completed" || state == "optimizing") co_return true;
    if (state == "failed") co_return c.fail("updating", text_at(*change, "StatusMessage"));
    if (wait.is_over("updating", "the volume is still " + state)) co_return false;
    co_await wait.pause();
  }
}

ResourceType ebs_volume() {
  ResourceType type(HeldData{"the volume"});
  type.name = "aws_ebs_volume";
  type.table = kVolumeTable;
  type.title = "EBS Volume";
  type.tags = TagStyle::kEc2;
  type.create = create_volume;
  type.read = read_volume;
  type.update = update_volume;
  type.remove = remove_volume;
  type.recover = recover_volume;
  type.checks_of_new = {{"", "type iops", iops_problem}, {"", "type throughput", throughput_problem}};
  // A volume that exists keeps its type where the configuration names none.
  type.checks = {
      {"", "type iops", [](const Json& it) { return text_at(it, "type").empty() ? "" : iops_problem(it); }},
      {"", "type throughput", [](const Json& it) { return text_at(it, "type").empty() ? "" : throughput_problem(it); }},
      {"", "type multi_attach_enabled", attach_problem},
      {"", "snapshot_id volume_initialization_rate", rate_problem}};
  type.plan = plan_volume;
  type.reads = "ec2:DescribeVolumes";
  type.changes =
      "ec2:CreateSnapshot ec2:CreateVolume ec2:DeleteVolume ec2:DescribeSnapshots "
      "ec2:DescribeVolumesModifications ec2:ModifyVolume";
  return type;
}

ResourceType volume_attachment() {
  ResourceType type(kNoData);
  type.name = "aws_volume_attachment";
  type.schema_version = 0;
  type.table = kAttachmentTable;
  type.title = "EBS Volume Attachment";
  type.create = create_attachment;
  type.read = read_attachment;
  type.update = update_attachment;
  type.remove = remove_attachment;
  type.recover = recover_attachment;
  type.import = import_attachment;
  type.reads = "ec2:DescribeVolumes";
  type.changes = "ec2:AttachVolume ec2:DescribeInstances ec2:DetachVolume ec2:StopInstances";
  return type;
}

}  // namespace terrace::aws::types
