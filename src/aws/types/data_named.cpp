// Data sources that find one thing by its name or ARN: aws_autoscaling_groups, aws_iam_instance_profile,
// aws_iam_policy, aws_iam_role, aws_kms_alias, aws_kms_key, aws_route53_zone, aws_secretsmanager_secret,
// aws_ssm_parameter.
#include <algorithm>

#include "aws/provider/table.h"
#include "aws/types/found.h"
#include "base/text.h"

namespace terrace::aws::types::aws_data_named {

namespace {

constexpr const char* kGroupsTable = R"(
  arns list(string) c api=-
  id string oc api=-
  names list(string) oc api=-
  region string oc api=-
  block filter set api=- {
    name string r
    values list(string) r
  }
)";
constexpr const char* kPolicyTable = R"(
  arn string oc
  attachment_count number c
  description string c
  id string oc
  name string oc conflicts=arn
  path string c
  path_prefix string o
  policy string c
  policy_id string c
  tags map(string) oc
)";
constexpr const char* kProfileTable = R"(
  arn string c
  create_date string c
  id string oc api=-
  name string r api=InstanceProfileName
  path string c
  role_arn string c
  role_id string c
  role_name string c
)";
constexpr const char* kRoleTable = R"(
  arn string c
  assume_role_policy string c
  create_date string c
  description string c
  id string oc
  max_session_duration number c
  name string r
  path string c
  permissions_boundary string c
  role_last_used list(object({last_used_date=string,region=string})) c
  tags map(string) oc
  unique_id string c
)";
constexpr const char* kAliasTable = R"(
  arn string c
  id string oc
  name string r
  region string oc
  target_key_arn string c
  target_key_id string c
)";
constexpr const char* kKeyTable = R"(
  arn string c
  aws_account_id string c api=AWSAccountId
  cloud_hsm_cluster_id string c
  creation_date string c
  custom_key_store_id string c
  customer_master_key_spec string c
  deletion_date string c
  description string c
  enabled bool c
  expiration_model string c
  grant_tokens list(string) o api=-
  id string oc api=-
  key_id string r api=-
  key_manager string c
  key_spec string c
  key_state string c
  key_usage string c
  multi_region bool c
  multi_region_configuration list(object({multi_region_key_type=string,primary_key=list(object({arn=string,region=string})),replica_keys=list(object({arn=string,region=string}))})) c api=-
  origin string c
  pending_deletion_window_in_days number c
  region string oc api=-
  valid_to string c
  xks_key_configuration list(object({id=string})) c api=-
)";
constexpr const char* kZoneTable = R"(
  arn string c
  caller_reference string c
  comment string c
  enable_accelerated_recovery bool o
  id string oc
  linked_service_description string c
  linked_service_principal string c
  name string oc
  name_servers list(string) c
  primary_name_server string c
  private_zone bool o
  resource_record_set_count number c
  tags map(string) oc
  vpc_id string o
  zone_id string oc
)";
constexpr const char* kSecretTable = R"(
  arn string oc
  created_date string c
  description string c
  id string oc
  kms_key_id string c
  last_changed_date string c
  name string oc conflicts=arn
  policy string c
  region string oc
  tags map(string) oc
)";
constexpr const char* kParameterTable = R"(
  arn string c api=ARN
  id string oc api=-
  insecure_value string c api=-
  name string r
  region string oc api=-
  type string c
  value string c secret
  version number c
  with_decryption bool o default=true api=-
)";

Task<bool> read_groups(Context& c) {
  Json params = Json::object();
  Json all = given_filters(c.config);
  if (!all.empty()) params["Filters"] = std::move(all);
  if (c.config["names"].is_array() && !c.config["names"].empty()) params["AutoScalingGroupNames"] = c.config["names"];
  ApiResult answer =
      co_await c.backend.batches().share_all("autoscaling", "DescribeAutoScalingGroups", params, c.region);
  if (!answer) co_return c.fail(answer.error(), "finding the Auto Scaling Groups");
  std::vector<std::string> names, arns;
  for (const Json& group : answer->value("AutoScalingGroups", Json::array())) {
    names.push_back(text_at(group, "AutoScalingGroupName"));
    arns.push_back(text_at(group, "AutoScalingGroupARN"));
  }
  std::sort(names.begin(), names.end());
  std::sort(arns.begin(), arns.end());
  c.state["names"] = names;
  c.state["arns"] = arns;
  c.state["id"] = c.region;
  co_return true;
}

Task<bool> read_policy(Context& c) {
  std::string found = text_at(c.config, "arn"), name = text_at(c.config, "name");
  if (found.empty()) {
    Json params = Json::object();
    std::string prefix = text_at(c.config, "path_prefix");
    if (!prefix.empty()) params["PathPrefix"] = prefix;
    ApiResult all = co_await c.backend.batches().share_all("iam", "ListPolicies", params, c.region);
    if (!all) co_return c.fail(all.error(), "finding the IAM Policy " + name);
    for (const Json& policy : all->value("Policies", Json::array())) {
      if (text_at(policy, "PolicyName") == name) found = text_at(policy, "Arn");
    }
    if (found.empty()) co_return c.fail("finding the IAM Policy " + name, "it does not exist");
  }
  const ResourceType type = resource_type("aws_iam_policy");
  Json known = one_member("id", found), policy;
  std::string what = "the IAM Policy " + found;
  bool ok = co_await read_as(c, type, known, what, policy);
  co_return ok;
}

Task<bool> read_role(Context& c) {
  const ResourceType type = resource_type("aws_iam_role");
  std::string name = text_at(c.config, "name"), what = "the IAM Role " + name;
  Json known = one_member("id", name), role;
  bool ok = co_await read_as(c, type, known, what, role);
  co_return ok;
}

Task<bool> read_profile(Context& c) {
  std::string name = text_at(c.config, "name");
  Json params = one_member("InstanceProfileName", name);
  ApiResult answer = co_await c.backend.batches().share("iam", "GetInstanceProfile", params, c.region);
  if (!answer) co_return c.fail(answer.error(), "finding the IAM Instance Profile " + name);
  const Json profile = answer->value("InstanceProfile", Json::object());
  c.state = from_api(c.rows, profile, c.state);
  c.state["id"] = text_at(profile, "InstanceProfileId");
  // As hashicorp/aws writes this one time: 2026-12-23 12:52:02 +0000 UTC
  if (std::string made = text_at(profile, "CreateDate"); made.size() > 11 && made.ends_with('Z'))
    c.state["create_date"] = made.substr(0, 10) + " " + made.substr(11, made.size() - 12) + " +0000 UTC";
  for (const Json& role : profile.value("Roles", Json::array())) {
    c.state["role_arn"] = text_at(role, "Arn");
    c.state["role_id"] = text_at(role, "RoleId");
    c.state["role_name"] = text_at(role, "RoleName");
  }
  fill_results(c);
  co_return true;
}

Task<bool> read_alias(Context& c) {
  const ResourceType type = resource_type("aws_kms_alias");
  std::string name = text_at(c.config, "name"), what = "the KMS Alias " + name;
  Json known = one_member("id", name), alias;
  bool ok = co_await read_as(c, type, known, what, alias);
  if (ok) c.state["id"] = c.state["arn"];
  co_return ok;
}

Task<bool> read_key(Context& c) {
  std::string key = text_at(c.config, "key_id");
  Json params = one_member("KeyId", key);
  if (c.config["grant_tokens"].is_array()) params["GrantTokens"] = c.config["grant_tokens"];
  ApiResult answer = co_await c.backend.batches().share("kms", "DescribeKey", params, c.region);
  if (!answer) co_return c.fail(answer.error(), "finding the KMS Key " + key);
  const Json found = answer->value("KeyMetadata", Json::object());
  c.state = from_api(c.rows, found, c.state);
  c.state["id"] = text_at(found, "KeyId");
  c.state["multi_region_configuration"] = Json::array();
  c.state["xks_key_configuration"] = Json::array();
  fill_results(c);
  co_return true;
}

std::string plain_name(std::string name) {
  if (name.size() > 1 && name.back() == '.') name.pop_back();
  return ascii_lower(name);
}

// Gives the ids of the zones that have the name; whether tags and the VPC fit only the zones themselves tell.
Task<bool> find_zones(Context& c, std::vector<std::string>& ids) {
  std::string name = plain_name(text_at(c.config, "name"));
  bool is_private = flag_at(c.config, "private_zone") || !text_at(c.config, "vpc_id").empty();
  Json nothing = Json::object();
  ApiResult all = co_await c.backend.batches().share_all("route53", "ListHostedZones", nothing, c.region);
  if (!all) co_return c.fail(all.error(), "finding the Route 53 Hosted Zone");
  for (const Json& zone : all->value("HostedZones", Json::array())) {
    if (!name.empty() && plain_name(text_at(zone, "Name")) != name) continue;
    if (flag_at(zone.value("Config", Json::object()), "PrivateZone") != is_private) continue;
    std::string id = text_at(zone, "Id");
    ids.push_back(id.substr(id.rfind('/') + 1));
  }
  co_return true;
}

Task<bool> read_zone(Context& c) {
  std::vector<std::string> ids;
  std::string given = text_at(c.config, "zone_id");
  bool ok = true;
  if (given.empty())
    ok = co_await find_zones(c, ids);
  else
    ids.push_back(given);
  if (!ok) co_return false;
  const ResourceType type = resource_type("aws_route53_zone");
  const Json empty = c.state;
  std::string vpc = text_at(c.config, "vpc_id");
  std::vector<Json> found;
  std::vector<std::string> matching;
  for (const std::string& id : ids) {
    c.state = empty;
    std::string what = "the Route 53 Hosted Zone " + id;
    Json known = one_member("id", id), zone;
    ok = co_await read_as(c, type, known, what, zone);
    if (!ok) co_return false;
    const Json vpcs = zone["vpc"];
    bool inside = vpc.empty() || std::any_of(vpcs.begin(), vpcs.end(),
                                             [&vpc](const Json& one) { return text_at(one, "vpc_id") == vpc; });
    if (!inside || !has_tags(c.config["tags"], c.state["tags"])) continue;
    found.push_back(c.state);
    matching.push_back(id);
  }
  if (found.size() != 1)
    co_return c.fail("finding the Route 53 Hosted Zone " + text_at(c.config, "name"),
                     found.empty() ? "no zone matches; a private one is found with private_zone = true"
                                   : "several zones match; name one by its ID instead: " + joined(matching));
  c.state = found[0];
  Json params = one_member("Id", c.state["id"]);
  ApiResult answer = co_await c.backend.batches().share("route53", "GetHostedZone", params, c.region);
  if (!answer) co_return c.fail(answer.error(), "reading the Route 53 Hosted Zone");
  const Json zone = answer->value("HostedZone", Json::object());
  c.state["caller_reference"] = text_at(zone, "CallerReference");
  c.state["resource_record_set_count"] = zone.value("ResourceRecordSetCount", Json(0));
  c.state["private_zone"] = flag_at(zone.value("Config", Json::object()), "PrivateZone");
  const Json linked = zone.value("LinkedService", Json::object());
  c.state["linked_service_description"] = linked.value("Description", Json());
  c.state["linked_service_principal"] = linked.value("ServicePrincipal", Json());
  co_return true;
}

Task<bool> read_secret(Context& c) {
  std::string secret = text_at(c.config, "arn");
  if (secret.empty()) secret = text_at(c.config, "name");
  const ResourceType type = resource_type("aws_secretsmanager_secret");
  std::string what = "the Secrets Manager Secret " + secret;
  Json known = one_member("id", secret), object;
  bool ok = co_await read_as(c, type, known, what, object);
  if (!ok) co_return false;
  Json params = one_member("SecretId", c.state["arn"]);
  ApiResult found = co_await c.backend.batches().share("secretsmanager", "DescribeSecret", params, c.region);
  if (!found) co_return c.fail(found.error(), "reading the Secrets Manager Secret " + secret);
  c.state["created_date"] = text_at(*found, "CreatedDate");
  c.state["last_changed_date"] = text_at(*found, "LastChangedDate");
  co_return true;
}

Task<bool> read_parameter(Context& c) {
  std::string name = text_at(c.config, "name");
  Json params = one_member("Name", name);
  params["WithDecryption"] = c.config["with_decryption"] != Json(false);
  ApiResult answer = co_await c.backend.batches().share("ssm", "GetParameter", params, c.region);
  if (!answer && is_code(answer.error(), {"ParameterNotFound"}))
    co_return c.fail("reading the SSM Parameter " + name, "it does not exist");
  if (!answer) co_return c.fail(answer.error(), "reading the SSM Parameter " + name);
  const Json parameter = answer->value("Parameter", Json::object());
  c.state = from_api(c.rows, parameter, c.state);
  c.state["id"] = name;
  c.state["name"] = name;
  c.state["insecure_value"] = text_at(parameter, "Type") == "SecureString" ? Json(nullptr) : c.state["value"];
  co_return true;
}

}  // namespace

DataSource autoscaling_groups_data() {
  return {"aws_autoscaling_groups", kGroupsTable, read_groups, "autoscaling:DescribeAutoScalingGroups", true};
}
DataSource iam_policy_data() {
  return {"aws_iam_policy", kPolicyTable, read_policy, "iam:GetPolicy iam:GetPolicyVersion iam:ListPolicies", false};
}
DataSource iam_role_data() {
  return {"aws_iam_role", kRoleTable, read_role,
          "iam:GetRole iam:GetRolePolicy iam:ListAttachedRolePolicies iam:ListRolePolicies", false};
}
DataSource iam_instance_profile_data() {
  return {"aws_iam_instance_profile", kProfileTable, read_profile, "iam:GetInstanceProfile", false};
}
DataSource kms_alias_data() {
  return {"aws_kms_alias", kAliasTable, read_alias, "kms:ListAliases", true};
}
DataSource kms_key_data() {
  return {"aws_kms_key", kKeyTable, read_key, "kms:DescribeKey", true};
}
DataSource route53_zone_data() {
  return {"aws_route53_zone", kZoneTable, read_zone,
          "route53:GetHostedZone route53:ListHostedZones route53:ListResourceRecordSets route53:ListTagsForResource",
          false};
}
DataSource secretsmanager_secret_data() {
  return {"aws_secretsmanager_secret", kSecretTable, read_secret,
          "secretsmanager:DescribeSecret secretsmanager:GetResourcePolicy", true};
}
DataSource ssm_parameter_data() {
  return {"aws_ssm_parameter", kParameterTable, read_parameter, "ssm:GetParameter", true};
}

}  // namespace terrace::aws::types::aws_data_named
