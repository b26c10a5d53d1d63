#include "aws/provider/identities.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text.h"
#include "lang/members.h"
#include "schema/identity.h"

namespace terrace::aws {

namespace {

struct IdentityForm {
  const char* id;     // {attribute}; a missing {optional?} one is omitted with the text before it
  const char* types;  // without "aws_"
};

constexpr IdentityForm kIdentityForms[] = {
    {"{arn}",
     "acm_certificate alb alb_listener alb_listener_rule alb_target_group cloudtrail iam_openid_connect_provider "
     "iam_policy lb lb_listener lb_listener_rule lb_target_group secretsmanager_secret sns_topic "
     "sns_topic_subscription"},
    {"{name}",
     "autoscaling_group cloudwatch_event_rule cloudwatch_log_group db_subnet_group dynamodb_table ecr_repository elb "
     "iam_instance_profile iam_role iam_user kms_alias launch_configuration ssm_parameter"},
    {"{id}",
     "ebs_volume eip iam_access_key instance internet_gateway kms_key launch_template nat_gateway route_table "
     "route_table_association security_group subnet vpc vpc_endpoint vpc_security_group_egress_rule "
     "vpc_security_group_ingress_rule"},
    {"{bucket}",
     "s3_bucket s3_bucket_acl s3_bucket_lifecycle_configuration s3_bucket_logging s3_bucket_ownership_controls "
     "s3_bucket_policy s3_bucket_public_access_block s3_bucket_server_side_encryption_configuration "
     "s3_bucket_versioning"},
    {"{target_group_arn},{target_id},{port?},{availability_zone?},{quic_server_id?}",
     "alb_target_group_attachment lb_target_group_attachment"},
    {"{autoscaling_group_name}/{name}", "autoscaling_lifecycle_hook autoscaling_policy"},
    {"{autoscaling_group_name}/{scheduled_action_name}", "autoscaling_schedule"},
    {"{event_bus_name}/{rule}/{target_id}", "cloudwatch_event_target"},
    {"{alarm_name}", "cloudwatch_metric_alarm"},
    {"{role}:{name}", "iam_role_policy"},
    {"{role}/{policy_arn}", "iam_role_policy_attachment"},
    {"{user}/{policy_arn}", "iam_user_policy_attachment"},
    {"{network_acl_id}:{rule_number}:{protocol}:{egress}", "network_acl_rule"},
    {"{route_table_id}_{destination_cidr_block?}_{destination_ipv6_cidr_block?}_{destination_prefix_list_id?}",
     "route"},
    {"{zone_id}_{name}_{type}_{set_identifier?}", "route53_record"},
    {"{zone_id}", "route53_zone"},
    {"{zone_id}:{vpc_id}:{vpc_region?}", "route53_zone_association"},
    {"{bucket}/{key}", "s3_object"},
    {"{secret_id}|{version_id}", "secretsmanager_secret_version"},
    {"{url}", "sqs_queue"},
    {"{queue_url}", "sqs_queue_policy"},
    {"{device_name}:{volume_id}:{instance_id}", "volume_attachment"},
    {"{vpc_endpoint_id}/{route_table_id}", "vpc_endpoint_route_table_association"},
};

struct IdPart {
  std::string before;
  std::string attribute;
  bool is_required = true;
};

// Returns the parts of the type's import ID; none if it has no identity.
std::vector<IdPart> id_parts(const std::string& type) {
  std::vector<IdPart> parts;
  for (const IdentityForm& form : kIdentityForms) {
    const std::vector<std::string> types = split(form.types, ' ');
    if (std::none_of(types.begin(), types.end(), [&](const std::string& one) { return "aws_" + one == type; }))
      continue;
    for (const std::string& piece : split(form.id, '}')) {
      const std::vector<std::string> halves = split(piece, '{');
      if (halves.size() == 2) parts.push_back({halves[0], split(halves[1], '?')[0], !piece.ends_with('?')});
    }
  }
  return parts;
}

}  // namespace

Checked<std::string> import_id_of(const std::string& type, bool is_regional, const lang::Value& identity,
                                  const std::string& account) {
  Checked<std::string> result;
  std::vector<IdPart> parts = id_parts(type);
  if (parts.empty()) {
    result.diagnostics = schema::lacking_identity(type);
    return result;
  }
  if (is_regional) parts.push_back({"@", "region", false});
  schema::Block block;
  block.attributes.push_back({.name = "account_id", .type = lang::Type::string(), .deprecated = ""});
  for (const IdPart& part : parts)
    block.attributes.push_back(
        {.name = part.attribute, .type = lang::Type::string(), .required = part.is_required, .deprecated = ""});
  std::sort(block.attributes.begin(), block.attributes.end(),
            [](const auto& a, const auto& b) { return a.name < b.name; });
  Checked<lang::Value> whole = schema::complete_identity(type, block, identity);
  result.diagnostics = std::move(whole.diagnostics);
  const std::string expected = lang::text_of(whole.value, "account_id");
  if (!expected.empty() && !account.empty() && expected != account)
    result.diagnostics.error(
        "Invalid import identity",
        fmt::format("The identity names the account {}, but the provider uses {}. Use a provider for that account.",
                    expected, account));
  for (const IdPart& part : parts) {
    const std::string text = lang::text_of(whole.value, part.attribute.c_str());
    if (!text.empty()) result.value += part.before + text;
  }
  return result;
}

}  // namespace terrace::aws
