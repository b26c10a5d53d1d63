// aws_launch_configuration. AWS changes nothing of one: a read only fills in what it chose.
#include <algorithm>

#include "aws/provider/table.h"
#include "aws/types/s3/s3.h"
#include "base/encoding.h"

namespace terrace::aws::types::aws_launch_configuration {

namespace {

constexpr const char* kTable = R"(
  arn string c api=LaunchConfigurationARN
  associate_public_ip_address bool oc new
  ebs_optimized bool oc new
  enable_monitoring bool o default=true new api=-
  iam_instance_profile string o new
  id string oc api=-
  image_id string r new
  instance_type string r new
  key_name string oc new
  name string oc new api=LaunchConfigurationName length=1..255
  name_prefix string oc new api=- conflicts=name length=1..229 prefix_of=name
  placement_tenancy string o new
  region string oc new api=-
  security_groups set(string) o new
  spot_price string o new
  user_data string o api=- length=1..16384
  user_data_base64 string o new api=- conflicts=user_data is=base64
  block ebs_block_device set new api=- computed {
    delete_on_termination bool o default=true
    device_name string r
    encrypted bool oc
    iops number oc
    no_device bool o
    snapshot_id string oc
    throughput number oc
    volume_size number oc
    volume_type string oc
  }
  block ephemeral_block_device set new api=- {
    device_name string r
    no_device bool o
    virtual_name string o
  }
  block metadata_options list max=1 new computed {
    http_endpoint string oc one_of=enabled|disabled
    http_put_response_hop_limit number oc range=1..64
    http_tokens string oc one_of=optional|required
  }
  block root_block_device list max=1 new api=- computed {
    delete_on_termination bool o default=true
    encrypted bool oc
    iops number oc
    throughput number oc
    volume_size number oc
    volume_type string oc
  }
)";

constexpr Kind kConfigurations{"autoscaling",          "DescribeLaunchConfigurations", "", "LaunchConfigurationNames",
                               "LaunchConfigurations", "LaunchConfigurationName",      50};
constexpr Kind kImages{"ec2", "DescribeImages", "image-id", "", "Images", "ImageId"};

// A profile that was made a moment ago is not known yet, nor is what its role may do.
constexpr const char* kNotYet = "Invalid IamInstanceProfile|You are not authorized to perform this operation";

std::string name_for(const Context& c) {
  return name_or_generated(c, "name", "name_prefix", "terraform-");
}

// What user data is, written plainly or encoded.
std::string plain_data(const std::string& text) {
  return base64_decode(text).value_or(text);
}
// As hashicorp/aws keeps it in states.
std::string data_sum(const std::string& text) {
  return hex_encode(sha1(plain_data(text)));
}

// The name of the image's root device. Some images call it one way and map it another; then the first device is it.
Task<bool> root_device(Context& c, std::string& name) {
  Result<Json, ApiError> image = co_await c.describe(kImages, text_at(c.state, "image_id"));
  if (!image) co_return c.fail(image.error(), "reading the image of");
  if (image->is_null()) co_return true;
  name = text_at(*image, "RootDeviceName");
  const Json mappings = image->value("BlockDeviceMappings", Json::array());
  bool is_mapped = std::any_of(mappings.begin(), mappings.end(),
                               [&](const Json& each) { return text_at(each, "DeviceName") == name; });
  if (!is_mapped && !mappings.empty()) name = text_at(mappings[0], "DeviceName");
  co_return true;
}

const Row& row_of(const Context& c, const char* name) {
  return *std::find_if(c.rows.begin(), c.rows.end(), [&](const Row& row) { return row.name == name; });
}

// What is left to AWS may be written as zero.
Json mapping_of(Context& c, const char* kind, const Json& block) {
  const Row& row = row_of(c, kind);
  const Shape& shape = *input_shape(c, "autoscaling", "CreateLaunchConfiguration")
                            .member("BlockDeviceMappings")
                            ->reference.shape->element.shape;
  Json mapping = to_api(row.rows, block, shape);
  Json volume = to_api(row.rows, block, *shape.member("Ebs")->reference.shape);
  for (const char* member : {"Iops", "Throughput", "VolumeSize"}) {
    if (volume.value(member, Json()) == Json(0)) volume.erase(member);
  }
  if (!flag_at(volume, "Encrypted")) volume.erase("Encrypted");
  if (!flag_at(mapping, "NoDevice")) mapping.erase("NoDevice");
  if (!volume.empty() && !mapping.contains("NoDevice")) mapping["Ebs"] = std::move(volume);
  return mapping;
}

Task<bool> put_devices(Context& c, Json& params) {
  const Json root = first_block(c.planned, "root_block_device");
  Json mappings = Json::array();
  for (const char* kind : {"ebs_block_device", "ephemeral_block_device"}) {
    for (const Json& block : c.planned[kind]) mappings.push_back(mapping_of(c, kind, block));
  }
  if (mappings.empty() && root.is_null()) co_return true;
  std::string root_name;
  bool ok = co_await root_device(c, root_name);
  if (!ok) co_return false;
  if (root_name.empty() && root.is_object())
    co_return c.fail("creating", "the image " + text_at(c.planned, "image_id") +
                                     " does not exist or has no root device, so root_block_device can't be set");
  for (const Json& mapping : mappings) {
    if (!root_name.empty() && text_at(mapping, "DeviceName") == root_name)
      co_return c.fail("creating", root_name + " is the image's root device. Write its volume as root_block_device");
  }
  if (root.is_object()) {
    mappings.push_back(mapping_of(c, "root_block_device", root));
    mappings.back()["DeviceName"] = root_name;
  }
  params["BlockDeviceMappings"] = std::move(mappings);
  co_return true;
}

Task<bool> create(Context& c) {
  Json params = to_api(c.rows, c.planned, input_shape(c, "autoscaling", "CreateLaunchConfiguration"));
  std::string name = name_for(c);
  params["LaunchConfigurationName"] = name;
  params["InstanceMonitoring"] = one_member("Enabled", c.planned["enable_monitoring"]);
  // The plan has the data's sum only.
  std::string data = text_at(c.config, "user_data");
  if (!data.empty()) params["UserData"] = base64_encode(plain_data(data));
  if (!text_at(c.planned, "user_data_base64").empty()) params["UserData"] = c.planned["user_data_base64"];
  bool ok = co_await put_devices(c, params);
  if (!ok) co_return false;
  ApiResult done =
      co_await call_while(c, "autoscaling", "CreateLaunchConfiguration", std::move(params), kNotYet, kPropagation);
  if (!done) co_return c.fail(done.error(), "creating");
  c.state["id"] = name;
  co_return true;
}

// The block of a mapping, beside what the configuration says of the device: AWS tells no more than it was told.
Json block_of_mapping(const Row& row, const Json& mapping, const Json& known) {
  Json block = from_api(row.rows, mapping, known);
  block = from_api(row.rows, mapping.value("Ebs", Json::object()), block);
  for (const Row& each : row.rows) {
    Json& value = block[each.name];
    if (!value.is_null()) continue;
    if (each.default_value) value = *each.default_value;
    if (each.computed) value = each.type == "string" ? Json("") : each.type == "number" ? Json(0) : Json(false);
  }
  return block;
}

Task<bool> take_devices(Context& c, const Json& mappings) {
  std::string root_name;
  if (!mappings.empty()) {
    bool ok = co_await root_device(c, root_name);
    if (!ok) co_return false;
  }
  Json blocks = Json::object();
  for (const char* kind : {"ebs_block_device", "ephemeral_block_device", "root_block_device"})
    blocks[kind] = Json::array();
  for (const Json& mapping : mappings) {
    std::string name = text_at(mapping, "DeviceName");
    const char* kind = name == root_name                 ? "root_block_device"
                       : mapping.contains("VirtualName") ? "ephemeral_block_device"
                                                         : "ebs_block_device";
    Json known = Json::object();
    for (const char* each : {"ebs_block_device", "ephemeral_block_device"}) {
      if (!c.state[each].is_array()) continue;
      for (const Json& block : c.state[each]) {
        if (text_at(block, "device_name") != name) continue;
        kind = each;
        known = block;
      }
    }
    if (name == root_name && !c.state["root_block_device"].empty()) known = c.state["root_block_device"][0];
    blocks[kind].push_back(block_of_mapping(row_of(c, kind), mapping, known));
  }
  c.state.update(blocks);
  co_return true;
}

Task<bool> read(Context& c) {
  Result<Json, ApiError> found = co_await c.describe(kConfigurations, c.text("id"));
  if (!found) co_return c.fail(found.error(), "reading");
  const Json& configuration = *found;
  if (configuration.is_null()) {
    c.state = nullptr;
    co_return true;
  }
  c.state = from_api(c.rows, configuration, c.state);
  if (c.state["key_name"].is_null()) c.state["key_name"] = "";
  for (const char* flag : {"associate_public_ip_address", "ebs_optimized"}) {
    if (c.state[flag].is_null()) c.state[flag] = false;
  }
  c.state["enable_monitoring"] = flag_at(configuration.value("InstanceMonitoring", Json::object()), "Enabled");
  if (c.state["metadata_options"].is_null()) c.state["metadata_options"] = Json::array();
  std::string data = text_at(configuration, "UserData");
  if (!data.empty()) {
    bool is_encoded = !text_at(c.state, "user_data_base64").empty();
    c.state[is_encoded ? "user_data_base64" : "user_data"] = is_encoded ? data : data_sum(data);
  }
  const Json mappings = configuration.value("BlockDeviceMappings", Json::array());
  bool ok = co_await take_devices(c, mappings);
  co_return ok;
}

Task<bool> remove(Context& c) {
  Json params = one_member("LaunchConfigurationName", c.state["id"]);
  // A group that was just deleted, or launches from another now, holds it for some moments more.
  ApiResult done = co_await call_while(c, "autoscaling", "DeleteLaunchConfiguration", std::move(params),
                                       "ResourceInUse", kPropagation);
  if (!done && done.error().message.find("not found") == std::string::npos) co_return c.fail(done.error(), "deleting");
  co_return true;
}

Task<bool> recover(Context& c) {
  Result<Json, ApiError> found = co_await c.describe(kConfigurations, name_for(c));
  if (!found) co_return c.fail(found.error(), "looking for");
  if (found->is_object() && made_since(c, text_at(*found, "CreatedTime")))
    c.state["id"] = (*found)["LaunchConfigurationName"];
  co_return true;
}

void plan(const Json& config, const Json& prior, Json& planned, std::vector<std::string>& unknown,
          std::vector<std::string>& replace) {
  std::string data = text_at(config, "user_data");
  if (!data.empty()) planned["user_data"] = data_sum(data);
  const bool is_unknown = std::find(unknown.begin(), unknown.end(), "user_data") != unknown.end();
  if (prior.is_object() && (is_unknown || text_at(prior, "user_data") != text_at(planned, "user_data")))
    replace.emplace_back("user_data");
}

}  // namespace

ResourceType launch_configuration() {
  ResourceType type(kNoData);
  type.name = "aws_launch_configuration";
  type.table = kTable;
  type.service = "autoscaling";
  type.title = "Auto Scaling Launch Configuration";
  type.create = create;
  type.read = read;
  type.remove = remove;
  type.recover = recover;
  type.plan = plan;
  type.reads = "autoscaling:DescribeLaunchConfigurations ec2:DescribeImages";
  type.changes = "autoscaling:CreateLaunchConfiguration autoscaling:DeleteLaunchConfiguration";
  return type;
}

}  // namespace terrace::aws::types::aws_launch_configuration
