// What makes another instance of one for reasons that only AWS knows: the version of its launch template that it runs,
// and the processors that a type has.
#include <algorithm>

#include "aws/types/ec2/instance.h"
#include "base/json_fields.h"

namespace terrace::aws::types {

namespace {

// AWS tells by tags what an instance was launched from.
std::string launched_from(const Json& instance, const char* what) {
  Json tags = instance.is_object() ? tag_map(instance.value("Tags", Json::array())) : Json::object();
  return text_at(tags, (std::string("aws:ec2launchtemplate:") + what).c_str());
}

// The number of a template's version, which may be $Default or $Latest; empty where the template is gone.
Task<bool> number_of_version(Context& c, std::string id, std::string version, std::string& number) {
  number = version;
  if (!version.starts_with('$')) co_return true;
  Json params = one_member("LaunchTemplateId", id);
  params["Versions"] = Json::array();
  params["Versions"].push_back(version);
  ApiResult found =
      co_await c.backend.batches().share("ec2", "DescribeLaunchTemplateVersions", std::move(params), c.region);
  number.clear();
  if (!found && found.error().code.starts_with("InvalidLaunchTemplateId.NotFound")) co_return true;
  if (!found) co_return c.fail(found.error(), "reading the launch template of");
  for (const Json& each : found->value("LaunchTemplateVersions", Json::array()))
    number = json_text(each["VersionNumber"]);
  co_return true;
}

// True where both types are known and no architecture is common to them.
Task<bool> other_processors(Context& c, std::string before, std::string after) {
  Json params = Json::object();
  params["InstanceTypes"] = {before, after};
  ApiResult found = co_await c.call("ec2", "DescribeInstanceTypes", std::move(params));
  if (!found) co_return false;  // the change itself will tell
  std::vector<Json> architectures;
  for (const Json& type : found->value("InstanceTypes", Json::array()))
    architectures.push_back(type.value("ProcessorInfo", Json::object()).value("SupportedArchitectures", Json::array()));
  if (architectures.size() != 2 || architectures[0].empty() || architectures[1].empty()) co_return false;
  co_return difference(architectures[0], architectures[1]) == architectures[0];
}

}  // namespace

Task<bool> read_template_version(Context& c, const Json& instance) {
  Json block = only_block(c.state, "launch_template");
  std::string id = launched_from(instance, "id"), running = launched_from(instance, "version");
  std::string version = text_at(block, "version"), number;
  if (block.empty() || running.empty()) co_return true;
  bool ok = co_await number_of_version(c, id, version, number);
  if (!ok || number.empty() || number == running) co_return ok;
  block["version"] = running;
  c.state["launch_template"] = one_block(std::move(block));
  co_return true;
}

Task<bool> find_replacing_changes(Context& c, std::vector<std::string>& replace) {
  const Json before = only_block(c.prior, "launch_template"), after = only_block(c.planned, "launch_template");
  if (before.empty() && !after.empty()) replace.push_back("launch_template");
  if (!before.empty() && !after.empty() && before["version"] != after["version"]) {
    Result<Json, ApiError> instance = co_await c.describe(kInstances, c.text("id"));
    if (!instance) co_return c.fail(instance.error(), "reading");
    std::string id = launched_from(*instance, "id"), wanted = text_at(after, "version"), number;
    bool ok = co_await number_of_version(c, id, wanted, number);
    if (!ok) co_return false;
    // A version that only the apply will tell is another one.
    bool is_gone = number.empty() && !wanted.empty();
    if (!is_gone && number != launched_from(*instance, "version")) replace.push_back("launch_template");
  }
  if (!c.changed("instance_type") || !c.planned["instance_type"].is_string()) co_return true;
  std::string type_before = text_at(c.prior, "instance_type"), type_after = text_at(c.planned, "instance_type");
  bool other = co_await other_processors(c, type_before, type_after);
  if (other) replace.push_back("instance_type");
  co_return true;
}

}  // namespace terrace::aws::types
