#include "cluster/edits/data_holders.h"

#include <algorithm>
#include <map>

#include "cluster/account/listed_applications.h"
#include "cluster/edits/uses.h"
#include "lang/members.h"
#include "plan/provider_table.h"

namespace terrace::cluster {

namespace {

bool has_dependents(const state::State& state, const state::ResourceAddress& resource) {
  const std::string address = plan::config_address(resource);
  for (const auto& [other, stored] : state.resources) {
    for (const auto& [key, instance] : stored.instances) {
      if (!instance.current || !instance.current->dependencies) continue;
      const auto is_it = [&](const std::string* dependency) { return *dependency == address; };
      if (std::ranges::any_of(*instance.current->dependencies, is_it)) return true;
    }
  }
  return false;
}

// An automatic group has no desired capacity of its own, and is held below its maximum.
bool shrinks(const plan::ResourceChange& change) {
  if (change.action != plan::Action::kUpdate) return removes(change);
  const int64_t before = lang::number_of(change.before, "desired_capacity");
  return lang::number_of(change.after, "desired_capacity", before) < before ||
         lang::number_of(change.after, "max_size", before) < before;
}

}  // namespace

std::vector<std::string> shrinking_groups(const Plans& plans) {
  std::vector<std::string> names;
  for (const auto& [stack, plan] : plans) {
    if (plan->mode != plan::Mode::kNormal || stack == "etcd") continue;
    for (const plan::ResourceChange& change : plan->changes) {
      if (plan->resource_of(change).address.type == "aws_autoscaling_group" && shrinks(change))
        names.push_back(lang::text_of(change.before, "id"));
    }
  }
  return names;
}

std::string_view data_holder(const std::string& stack, const std::string& type) {
  static const std::map<std::string, std::string_view> kinds = {{"aws_db_instance", "the database"},
                                                                {"aws_dynamodb_table", "the table"},
                                                                {"aws_ebs_volume", "the volume"},
                                                                {"aws_efs_file_system", "the file system"},
                                                                {"aws_rds_cluster", "the database"},
                                                                {"aws_s3_bucket", "the bucket"},
                                                                {"aws_vpc", "the VPC"}};
  if (stack == "etcd" && type == "aws_autoscaling_group") return "etcd's group";
  if (stack == kApplicationsStack && type == "aws_ecr_repository") return "the image repository";
  if (stack == kApplicationsStack && type == "aws_cloudwatch_log_group") return "the log group";
  return kinds.contains(type) ? kinds.at(type) : std::string_view();
}

std::vector<DataLoss> data_losses(const Plans& plans, plan::Mode mode) {
  std::vector<DataLoss> losses;
  for (const auto& [stack, plan] : plans) {
    if (plan->mode != mode) continue;
    for (const plan::ResourceChange& change : plan->changes) {
      const state::ResourceAddress& resource = plan->resource_of(change).address;
      if (!removes(change) || data_holder(stack, resource.type).empty()) continue;
      DataLoss loss;
      loss.stack = stack;
      loss.address = plan->address_of(change);
      loss.kind = data_holder(stack, resource.type);
      loss.name = lang::text_of(change.before, resource.type == "aws_db_instance" ? "identifier" : "id");
      loss.is_replaced = plan::is_replace(change.action);
      loss.is_etcd_group = resource.type == "aws_autoscaling_group";
      loss.is_requested = std::ranges::count(plan->replaces, loss.address) > 0;
      loss.is_tainted = change.reason == plan::ActionReason::kReplaceBecauseTainted && !loss.is_requested;
      // A state records its values when the stack is first complete. Nodes can start before that.
      const bool is_unfinished = loss.is_tainted && !loss.is_etcd_group && plan->prior_state.applied_values.empty() &&
                                 !has_dependents(plan->prior_state, resource);
      if (!is_unfinished) losses.push_back(std::move(loss));
    }
  }
  return losses;
}

}  // namespace terrace::cluster
