#include "aws/provider/former_arguments.h"

#include <fmt/format.h>

#include <map>

#include "base/json_fields.h"

namespace terrace::aws {

namespace {

using schema::FormerArgument;

FormerArgument removed_argument(const char* name, int version, const std::string& advice, bool is_block = false) {
  return {name, "", "", fmt::format("\"{}\" was removed in version {} of hashicorp/aws. {}", name, version, advice),
          is_block};
}

FormerArgument renamed_argument(const char* name, int version, const char* successor, const char* if_true = "") {
  FormerArgument made = removed_argument(name, version, fmt::format("Use \"{}\" instead.", successor));
  made.successor = successor;
  made.if_true = if_true;
  return made;
}

FormerArgument of_ec2_classic(const char* name) {
  return removed_argument(name, 5, "AWS has retired EC2-Classic. Remove the argument.");
}

}  // namespace

const std::vector<FormerArgument>* former_arguments(std::string_view type) {
  constexpr const char* kRetired =
      "AWS has retired this service. Use an instance type that has a GPU or an accelerator.";
  static const std::map<std::string_view, std::vector<FormerArgument>> kFormer = {
      {"provider",
       {renamed_argument("shared_credentials_file", 5, "shared_credentials_files"),
        renamed_argument("s3_force_path_style", 5, "s3_use_path_style"),
        {"skip_get_ec2_platforms", "", "", ""}}},
      {"aws_autoscaling_attachment", {renamed_argument("alb_target_group_arn", 5, "lb_target_group_arn")}},
      {"aws_autoscaling_group", {removed_argument("tags", 5, "Use \"tag\" blocks instead.")}},
      {"aws_db_instance", {renamed_argument("name", 5, "db_name"), of_ec2_classic("security_group_names")}},
      {"aws_eip", {renamed_argument("vpc", 6, "domain", "vpc")}},
      {"aws_flow_log", {removed_argument("log_group_name", 6, "Set \"log_destination\" to the ARN of the log group.")}},
      {"aws_instance",
       {renamed_argument("cpu_core_count", 6, "cpu_options.core_count"),
        renamed_argument("cpu_threads_per_core", 6, "cpu_options.threads_per_core")}},
      {"aws_launch_configuration",
       {of_ec2_classic("vpc_classic_link_id"), of_ec2_classic("vpc_classic_link_security_groups")}},
      {"aws_launch_template",
       {removed_argument("elastic_gpu_specifications", 6, kRetired, true),
        removed_argument("elastic_inference_accelerator", 6, kRetired, true)}},
      {"aws_secretsmanager_secret",
       {removed_argument("rotation_lambda_arn", 5, "Use aws_secretsmanager_secret_rotation instead."),
        removed_argument("rotation_rules", 5, "Use aws_secretsmanager_secret_rotation instead.", true)}},
      {"aws_vpc", {of_ec2_classic("enable_classiclink"), of_ec2_classic("enable_classiclink_dns_support")}},
  };
  const auto found = kFormer.find(type);
  return found == kFormer.end() ? nullptr : &found->second;
}

void upgrade_attributes(std::string_view type, nlohmann::json& attributes) {
  // The id of a trail was its name.
  if (type == "aws_cloudtrail" && !text_at(attributes, "arn").empty()) attributes["id"] = attributes["arn"];
  if (type != "aws_s3_bucket_lifecycle_configuration" || !attributes["rule"].is_array()) return;
  for (nlohmann::json& rule : attributes["rule"]) {
    for (const char* name : {"expiration", "transition"}) {
      if (list_at(rule, name).empty()) continue;
      for (nlohmann::json& step : rule[name]) {
        if (step.is_object() && text_at(step, "date").empty()) step["date"] = nullptr;
      }
    }
  }
}

}  // namespace terrace::aws
