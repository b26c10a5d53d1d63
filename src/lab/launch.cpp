#include "lab/launch.h"

#include "base/encoding.h"
#include "base/json_fields.h"

namespace terrace::lab {

using Json = nlohmann::json;

namespace {

// EC2 assumes the profile's role, with the instance's id as the name of the session.
Task<Status<>> assume_role(aws::Client& client, std::string profile, Instance* instance) {
  Json named{{"InstanceProfileName", profile}};
  const aws::ApiResult found = co_await client.call("iam", "GetInstanceProfile", std::move(named));
  if (!found.ok()) co_return Failure{found.error().describe()};
  const Json& roles = list_at(object_at(*found, "InstanceProfile"), "Roles");
  if (roles.empty()) co_return Status<>{};
  Json session{{"RoleArn", text_at(roles.front(), "Arn")}, {"RoleSessionName", instance->id}};
  const aws::ApiResult assumed = co_await client.call("sts", "AssumeRole", std::move(session));
  if (!assumed.ok()) co_return Failure{assumed.error().describe()};
  const Json& keys = object_at(*assumed, "Credentials");
  instance->credentials = RoleCredentials{text_at(roles.front(), "RoleName"), text_at(keys, "AccessKeyId"),
                                          text_at(keys, "SecretAccessKey"), text_at(keys, "SessionToken")};
  co_return Status<>{};
}

}  // namespace

Task<Status<>> read_launch(aws::Client& client, Json launch_template, Instance* instance) {
  if (launch_template.empty()) co_return Status<>{};
  Json params{{"LaunchTemplateId", text_at(launch_template, "LaunchTemplateId")},
              {"Versions", Json::array({text_at(launch_template, "Version")})}};
  const aws::ApiResult described = co_await client.call("ec2", "DescribeLaunchTemplateVersions", std::move(params));
  if (!described.ok()) co_return Failure{described.error().describe()};
  const Json& versions = list_at(*described, "LaunchTemplateVersions");
  if (versions.empty()) co_return Failure{"its launch template version does not exist"};
  const Json& data = object_at(versions.front(), "LaunchTemplateData");
  instance->user_data = base64_decode(text_at(data, "UserData")).value_or("");
  instance->tags_in_metadata = text_at(object_at(data, "MetadataOptions"), "InstanceMetadataTags") == "enabled";
  std::string profile = text_at(object_at(data, "IamInstanceProfile"), "Name");
  if (const std::string arn = text_at(object_at(data, "IamInstanceProfile"), "Arn"); profile.empty())
    profile = arn.substr(arn.rfind('/') + 1);
  if (profile.empty()) co_return Status<>{};
  co_return co_await assume_role(client, std::move(profile), instance);
}

}  // namespace terrace::lab
