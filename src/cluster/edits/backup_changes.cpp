#include "cluster/edits/backup_changes.h"

#include <fmt/format.h>

#include "base/json_fields.h"
#include "cluster/data_requests.h"
#include "cluster/secrets/backup_passwords.h"
#include "cluster/state_values.h"
#include "lang/members.h"

namespace terrace::cluster {

namespace {

// Returns the region and the image that the plans set. The region is empty if they set none.
BackupSettings planned_backups(const Plans& plans) {
  BackupSettings settings;
  for (const char* stack : {"iam", kBackupsStack}) {
    if (!plans.contains(stack) || plans.at(stack)->mode != plan::Mode::kNormal) continue;
    const auto& variables = plans.at(stack)->variables;
    if (!variables.contains("backups") || !variables.at("backups").value.has_content()) continue;
    settings.restic_image = lang::text_of(variables.at("backups").value, "restic_image");
    settings.region = lang::text_of(variables.at("backups").value, "region");
    if (settings.region.empty() && variables.contains("region"))
      settings.region = variables.at("region").value.as_string();
  }
  return settings;
}

bool is_unreachable(const BackupSettings& settings) {
  return settings.restic_image.empty() && !restic_knows(settings.region);
}

bool creates_backup_bucket(const plan::Plan& plan, const plan::ResourceChange& change) {
  return change.action == plan::Action::kCreate && plan.resource_of(change).address.type == "aws_s3_bucket" &&
         lang::text_of(change.after, "bucket").ends_with("-backups");
}

bool turns_backups_off(const plan::Plan& plan, const plan::ResourceChange& change) {
  return plan.mode == plan::Mode::kNormal && change.action == plan::Action::kDelete &&
         plan.resource_of(change).address.type == "aws_s3_object" &&
         lang::text_of(change.before, "key") == kBackupSettings.key;
}

}  // namespace

Diagnostics refuse_backup_region(Directory& directory, const Plans& plans) {
  Diagnostics diagnostics;
  const BackupSettings planned = planned_backups(plans);
  const std::string& region = planned.region;
  if (is_unreachable(planned) && any_change(plans, creates_backup_bucket))
    diagnostics.error(
        "Backups can't be stored in " + region,
        "The nodes' restic does not know that region. Nothing was changed.\n\nSet another region in backups.");
  const auto concerns_backups = [](const plan::Plan& plan, const plan::ResourceChange& change) {
    const std::string& type = plan.resource_of(change).address.type;
    return change.action != plan::Action::kNoOp &&
           (type == "aws_s3_bucket"
                ? change.before.has_content()
                : type == "aws_s3_object" && lang::text_of(change.after, "key") == kBackupSettings.key);
  };
  if (region.empty() || !any_change(plans, concerns_backups)) return diagnostics;
  if (!directory.can_read(kBackupsStack))
    diagnostics.error("The plan cannot be checked",
                      "The state of the stack backups cannot be read. Nothing was changed. Fix the error above.");
  for (const auto& [address, bucket] : objects_of_type(directory.state(kBackupsStack), "aws_s3_bucket")) {
    const std::string before = text_at(bucket, "region");
    if (before == region || !text_at(bucket, "bucket").ends_with("-backups") || !has_backups(directory).value_or(true))
      continue;
    diagnostics.error(fmt::format(R"(Cannot change backups.region from "{}" to "{}")", before, region),
                      fmt::format("The backups are in the bucket {}, and a bucket cannot move. Nothing was "
                                  "changed.\n\nRestore region = \"{}\" in backups.",
                                  text_at(bucket, "bucket"), before));
  }
  return diagnostics;
}

Diagnostics backup_warnings(const Plans& plans) {
  Diagnostics diagnostics;
  if (any_change(plans, turns_backups_off))
    diagnostics.warning("This plan turns backups off",
                        "The cluster will take no backups, and volumes can then move only with their whole disk. To "
                        "keep both, restore backups in cluster.tfvars.");
  const BackupSettings planned = planned_backups(plans);
  if (is_unreachable(planned))
    diagnostics.warning("Backups will fail in " + planned.region,
                        "The nodes' restic does not know that region. Set another region in backups.");
  return diagnostics;
}

}  // namespace terrace::cluster
