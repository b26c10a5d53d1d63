#include "aws/provider/older_differences.h"

#include <vector>

#include <fmt/format.h>

namespace terrace::aws {

namespace {

struct VersionChange {
  const char* type;
  std::array<int64_t, 3> since;
  const char* text;  // null if the schema version was raised
};

constexpr VersionChange kVersionChanges[] = {
    {"aws_autoscaling_group", {5, 25, 0}, nullptr},
    {"aws_cloudtrail", {5, 25, 0}, "id can be the ARN instead of the name. Use name or arn."},
    {"aws_cloudtrail", {5, 26, 0}, nullptr},
    {"aws_cloudwatch_event_rule", {5, 27, 0}, nullptr},
    {"aws_db_instance", {5, 0, 0}, "id can be the resource id (db-...) instead of the name. Use identifier."},
    {"aws_db_instance", {5, 0, 0}, nullptr},
    {"aws_flow_log", {6, 0, 0}, nullptr},
    {"aws_iam_role", {5, 0, 0}, "role_last_used is not read."},
    {"aws_instance", {6, 0, 0}, "user_data is stored, shown and referenced as text, not as its hash."},
    {"aws_instance", {6, 0, 0}, nullptr},
    {"aws_launch_template", {6, 0, 0}, "elastic_gpu_specifications and elastic_inference_accelerator are errors."},
    {"aws_launch_template", {6, 0, 0}, nullptr},
    {"aws_s3_bucket", {4, 0, 0}, "a setting that is removed from the block, such as logging, stays as it is in AWS."},
    {"aws_s3_bucket_lifecycle_configuration", {5, 86, 0}, "sizes and counts in a rule are numbers, not strings."},
    {"aws_s3_bucket_lifecycle_configuration", {5, 86, 0}, nullptr},
    {"aws_s3_object", {5, 0, 0}, "acl has no default, so none is sent unless it is set."},
    {"aws_s3_object", {6, 0, 0}, "id can be BUCKET/KEY instead of the key. Use key."},
    {"aws_secretsmanager_secret",
     {5, 0, 0},
     "rotation is neither read nor set. Use aws_secretsmanager_secret_rotation."},
};

}  // namespace

std::string differences_from(const std::array<int64_t, 3>& version,
                             const std::set<std::pair<lang::ResourceMode, std::string>>& types) {
  std::string lines;
  std::vector<std::string_view> unreadable;
  for (const VersionChange& change : kVersionChanges) {
    if (version >= change.since || !types.contains({lang::ResourceMode::kManaged, change.type})) continue;
    if (change.text == nullptr)
      unreadable.emplace_back(change.type);
    else
      lines += fmt::format("\n- {}: {}", change.type, change.text);
  }
  const std::string state =
      unreadable.empty()
          ? fmt::format("The state gets the attributes of version 6, such as region. Version {} ignores them.",
                        version[0])
          : fmt::format(
                "An apply, refresh or import writes {} to the state in the form of version 6. Terraform with "
                "the required version can no longer read the state then.",
                fmt::join(unreadable, ", "));
  return fmt::format("Arguments that were renamed are translated. {}\n\n{}",
                     lines.empty() ? "No other difference is known for the types in use." : "What differs:" + lines,
                     state);
}

}  // namespace terrace::aws
