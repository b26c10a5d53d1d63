// aws_ami: the one image that fits, or the newest of several; aws_ami_ids: all that fit.
#include <algorithm>

#include <re2/re2.h>

#include "aws/provider/table.h"
#include "aws/types/found.h"
#include "base/json_fields.h"

namespace terrace::aws::types::aws_data_ami {

namespace {

constexpr const char* kTable = R"(
  allow_unsafe_filter bool o
  architecture string c
  arn string c api=-
  block_device_mappings set(object({device_name=string,ebs=map(string),no_device=string,virtual_name=string})) c api=-
  boot_mode string c
  creation_date string c
  deprecation_time string c
  description string c
  ena_support bool c
  executable_users list(string) o api=-
  hypervisor string c
  id string oc api=-
  image_id string c
  image_location string c
  image_owner_alias string c api=ImageOwnerAlias
  image_type string c api=ImageType
  imds_support string c
  include_deprecated bool o api=-
  kernel_id string c api=KernelId
  last_launched_time string c
  most_recent bool o api=-
  name string c
  name_regex string o api=- is=regex
  owner_id string c
  owners list(string) o api=-
  platform string c
  platform_details string c
  product_codes set(object({product_code_id=string,product_code_type=string})) c api=-
  public bool c api=Public
  ramdisk_id string c api=RamdiskId
  region string oc api=-
  root_device_name string c
  root_device_type string c
  root_snapshot_id string c
  sriov_net_support string c
  state string c
  state_reason map(string) c api=-
  tags map(string) oc api=-
  tpm_support string c
  uefi_data string o
  usage_operation string c api=UsageOperation
  virtualization_type string c
  include filter
  timeouts read=20m
)";

constexpr const char* kIdsTable = R"(
  executable_users list(string) o api=-
  id string oc api=-
  ids list(string) c api=-
  include_deprecated bool o default=false api=-
  name_regex string o api=- is=regex
  owners list(string) r api=- items=1..
  region string oc api=-
  sort_ascending bool o default=false api=-
  include filter
  timeouts read=20m
)";

Json text_map(const Json& object, std::initializer_list<std::pair<const char*, const char*>> members) {
  Json map = Json::object();
  for (const auto& [name, member] : members) {
    auto found = object.find(member);
    if (found == object.end()) {
      map[name] = "";
    } else {
      map[name] = found->is_string() ? *found : Json(json_text(*found));
    }
  }
  return map;
}

Json devices_of(const Json& image) {
  Json devices = Json::array();
  for (const Json& mapping : image.value("BlockDeviceMappings", Json::array())) {
    Json device = Json::object();
    device["device_name"] = text_at(mapping, "DeviceName");
    device["no_device"] = text_at(mapping, "NoDevice");
    device["virtual_name"] = text_at(mapping, "VirtualName");
    Json ebs = Json::object();
    if (mapping.contains("Ebs")) {
      ebs = text_map(mapping["Ebs"], {{"delete_on_termination", "DeleteOnTermination"},
                                      {"encrypted", "Encrypted"},
                                      {"iops", "Iops"},
                                      {"snapshot_id", "SnapshotId"},
                                      {"throughput", "Throughput"},
                                      {"volume_size", "VolumeSize"},
                                      {"volume_type", "VolumeType"},
                                      {"volume_initialization_rate", "VolumeInitializationRate"}});
      if (ebs["encrypted"] == Json("")) ebs["encrypted"] = "false";
      for (const char* number : {"iops", "throughput", "volume_initialization_rate"}) {
        if (ebs[number] == Json("")) ebs[number] = "0";
      }
    }
    device["ebs"] = std::move(ebs);
    devices.push_back(std::move(device));
  }
  return devices;
}

// The images that the arguments describe, the newest first.
Task<bool> find_images(Context& c, std::vector<Json>& images) {
  Json params = Json::object();
  if (c.config["owners"].is_array() && !c.config["owners"].empty()) params["Owners"] = c.config["owners"];
  if (c.config["executable_users"].is_array() && !c.config["executable_users"].empty())
    params["ExecutableUsers"] = c.config["executable_users"];
  if (flag_at(c.config, "include_deprecated")) params["IncludeDeprecated"] = true;
  Json list = given_filters(c.config);
  if (!list.empty()) params["Filters"] = std::move(list);
  ApiResult answer = co_await c.backend.batches().share("ec2", "DescribeImages", params, c.region);
  if (!answer) co_return c.fail(answer.error(), "reading images");
  std::string pattern = text_at(c.config, "name_regex");
  for (const Json& image : answer->value("Images", Json::array())) {
    if (!pattern.empty() && !RE2::PartialMatch(text_at(image, "Name"), pattern)) continue;
    images.push_back(image);
  }
  std::sort(images.begin(), images.end(), [](const Json& a, const Json& b) {
    return std::pair(text_at(a, "CreationDate"), text_at(a, "Name")) >
           std::pair(text_at(b, "CreationDate"), text_at(b, "Name"));
  });
  co_return true;
}

Task<bool> read(Context& c) {
  std::vector<Json> images;
  bool ok = co_await find_images(c, images);
  if (!ok) co_return false;
  if (images.empty())
    co_return c.fail("reading images",
                     "your query returned no results. Please change your search criteria and try again.");
  if (images.size() > 1 && !flag_at(c.config, "most_recent")) {
    co_return c.fail("reading images",
                     "your query returned more than one result. Please try a more specific search criteria, or set "
                     "`most_recent` attribute to true.");
  }
  const Json& image = images[0];
  Json before = c.state;
  c.state = from_api(c.rows, image, c.state);
  c.state["id"] = text_at(image, "ImageId");
  c.state["arn"] = arn(c, "ec2", c.region, "", "image/" + text_at(image, "ImageId"));
  c.state["block_device_mappings"] = devices_of(image);
  c.state["product_codes"] = Json::array();
  c.state["state_reason"] =
      text_map(image.value("StateReason", Json::object()), {{"code", "Code"}, {"message", "Message"}});
  for (const char* name : {"code", "message"}) {
    if (c.state["state_reason"][name] == Json("")) c.state["state_reason"][name] = "UNSET";
  }
  c.state["tags"] = tag_map(image.value("Tags", Json::array()));
  std::string root = text_at(image, "RootDeviceName");
  c.state["root_snapshot_id"] = "";
  for (const Json& mapping : image.value("BlockDeviceMappings", Json::array())) {
    if (text_at(mapping, "DeviceName") == root && mapping.contains("Ebs"))
      c.state["root_snapshot_id"] = text_at(mapping["Ebs"], "SnapshotId");
  }
  for (const Row& row : c.rows) {
    if (!row.is_block && row.computed && row.type == "string" && c.state[row.name].is_null()) c.state[row.name] = "";
  }
  for (const char* argument : {"filter", "owners", "executable_users"}) c.state[argument] = before[argument];
  co_return true;
}

Task<bool> read_ids(Context& c) {
  std::vector<Json> images;
  bool ok = co_await find_images(c, images);
  if (!ok) co_return false;
  if (flag_at(c.config, "sort_ascending")) std::reverse(images.begin(), images.end());
  Json ids = Json::array();
  for (const Json& image : images) ids.push_back(image["ImageId"]);
  c.state["ids"] = std::move(ids);
  c.state["id"] = std::to_string(crc32_of(json_text(c.config)));
  co_return true;
}

}  // namespace

DataSource ami() {
  return {"aws_ami", kTable, read, "ec2:DescribeImages", true};
}
DataSource ami_ids() {
  return {"aws_ami_ids", kIdsTable, read_ids, "ec2:DescribeImages", true};
}

}  // namespace terrace::aws::types::aws_data_ami
