#include "cluster/account/operator_policy.h"

#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>

#include "aws/provider/table.h"
#include "base/build_info.h"
#include "base/json_fields.h"
#include "cluster/directory/wanted_stacks.h"

namespace terrace::cluster {

namespace {

// What the commands on a cluster send by themselves, and every run where states are in S3. The first list changes
// nothing and reveals no secret.
constexpr const char* kCommandReads =
    "autoscaling:DescribeAutoScalingGroups autoscaling:DescribeScalingActivities cloudwatch:DescribeAlarms "
    "sns:ListSubscriptionsByTopic ec2:DescribeAvailabilityZones ec2:DescribeInstanceConnectEndpoints "
    "ec2:DescribeImages ec2:DescribeInstanceTypeOfferings ec2:DescribeInstanceTypes ec2:DescribeInstances "
    "ec2:DescribeKeyPairs ec2:DescribeLaunchTemplateVersions ec2:DescribeVpcs ec2:GetConsoleOutput "
    "ec2:DescribeSnapshots ec2:DescribeVolumes ec2:GetEbsDefaultKmsKeyId ecr:DescribeImages "
    "elbv2:DescribeTargetHealth iam:GetOpenIDConnectProvider route53:GetHostedZone "
    "acm:DescribeCertificate route53:ListResourceRecordSets "
    "freetier:GetAccountPlanState iam:ListRoles route53:ListHostedZones s3:ListBuckets s3:GetObject "
    "s3:GetObjectVersion s3:HeadBucket s3:ListObjectVersions s3:ListObjectsV2 "
    "service-quotas:GetAWSDefaultServiceQuota service-quotas:GetServiceQuota ssm:DescribeParameters";
constexpr const char* kCommandChanges =
    "autoscaling:TerminateInstanceInAutoScalingGroup autoscaling:UpdateAutoScalingGroup "
    "cloudwatch:SetAlarmState ec2:CreateTags logs:FilterLogEvents "
    "ec2:DeleteSnapshot ec2:DeleteVolume ec2:ModifyVolume "
    "ecr:BatchCheckLayerAvailability ecr:BatchGetImage ecr:GetAuthorizationToken ecr:GetDownloadUrlForLayer "
    "ecr:CompleteLayerUpload ecr:InitiateLayerUpload ecr:PutImage ecr:UploadLayerPart "
    "ec2:DeleteKeyPair ec2:ImportKeyPair s3:CopyObject s3:CreateBucket s3:DeleteObject s3:DeleteObjects "
    "s3:PutBucketEncryption "
    "s3:PutBucketPolicy s3:PutBucketTagging s3:PutBucketVersioning s3:PutObject s3:PutPublicAccessBlock "
    "secretsmanager:GetSecretValue ssm:DeleteParameter ssm:GetParameter ssm:GetParameters ssm:PutParameter";

// What every run sends before anything else.
constexpr const char* kIdentity = "sts:GetCallerIdentity";

struct Tables {
  std::map<std::string, const aws::ResourceType*> types;
  std::map<std::string, const aws::DataSource*> data;

  Tables() {
    for (const aws::ResourceType& type : aws::resource_types()) types.emplace(type.name, &type);
    for (const aws::DataSource& source : aws::data_sources()) data.emplace(source.name, &source);
  }
};

void add(const std::vector<std::string>& operations, std::set<aws::Permission>& permissions) {
  for (const std::string& operation : operations) {
    for (aws::Permission& permission : aws::permissions_of(operation)) permissions.insert(std::move(permission));
  }
}

// The only secrets that a command reads are the passwords that RDS keeps.
void add_commands(const char* operations, std::set<aws::Permission>& permissions) {
  for (const std::string& operation : aws::operations_in(operations)) {
    for (aws::Permission& permission : aws::permissions_of(operation)) {
      if (permission.service == "secretsmanager") permission.through = "rds";
      permissions.insert(std::move(permission));
    }
  }
}

void add_module(const config::Module& module, const Tables& tables, bool read_only,
                std::set<aws::Permission>& permissions, Diagnostics& diagnostics) {
  for (const auto& [address, resource] : module.resources) {
    if (!resource.type.starts_with("aws_")) continue;
    if (resource.mode == config::ResourceMode::kData) {
      auto source = tables.data.find(resource.type);
      if (source != tables.data.end()) {
        add(aws::operations_in(source->second->reads), permissions);
        continue;
      }
    } else if (resource.mode == config::ResourceMode::kManaged) {
      auto type = tables.types.find(resource.type);
      if (type != tables.types.end()) {
        add(aws::operations_of(*type->second, read_only), permissions);
        resource.body->for_each_expression([&](const std::string& argument, const hcl::Expression&) {
          // `down` prints the command that deletes it.
          if (argument == "final_snapshot_identifier" && !read_only) add({"rds:DeleteDBSnapshot"}, permissions);
          for (const aws::ArgumentCalls& calls : type->second->argument_calls) {
            if (calls.argument != argument) continue;
            add(aws::operations_in(calls.reads.c_str()), permissions);
            if (!read_only) add(aws::operations_in(calls.changes.c_str()), permissions);
          }
        });
        continue;
      }
    }
    diagnostics.error("Permissions of this type are not known",
                      fmt::format("{}/{} uses {}, which is not a built-in {}. Add its permissions yourself.",
                                  module.directory, address, resource.type,
                                  resource.mode == config::ResourceMode::kData ? "data source" : "resource type"));
  }
}

void erase_kms(std::set<aws::Permission>& permissions) {
  std::erase_if(permissions, [](const aws::Permission& each) { return each.service == "kms"; });
}

OrderedJson document(OrderedJson statements) {
  return OrderedJson{{"Version", "2012-10-17"}, {"Statement", std::move(statements)}};
}

// By the stack that needs them, if it is not the platform's, and otherwise under "".
using Needs = std::map<std::string, std::set<aws::Permission>>;

// The lists of a condition grow with the stacks.
void merge_condition(nlohmann::json& condition, const nlohmann::json& more) {
  if (condition.is_null()) condition = more;
  if (more.is_object()) {
    for (const auto& [key, value] : more.items()) merge_condition(condition[key], value);
  } else if (more.is_array()) {
    std::ranges::copy_if(more, std::back_inserter(condition),
                         [&](const nlohmann::json& each) { return std::ranges::count(condition, each) == 0; });
  }
}

// One statement a scope.
Checked<OrderedJson> statements_of(const Needs& needs, const PolicyNames& names, Powers powers) {
  Checked<OrderedJson> statements{OrderedJson::array(), {}};
  std::map<std::string, std::pair<PolicyScope, std::set<std::string>>> scopes;
  for (const auto& [stack, permissions] : needs) {
    for (const aws::Permission& permission : permissions) {
      std::vector<PolicyScope> found = scopes_of(permission, stack, names, powers);
      if (found.empty())
        statements.diagnostics.error(
            "An action cannot be limited to the cluster",
            fmt::format("terrace does not know the resources of {}. This is a bug in terrace {}. Please report it {}.",
                        permission.action, kBuild, kWhereToReport));
      for (PolicyScope& scope : found) {
        if (scope.resources.empty()) continue;
        auto& [held, actions] = scopes[scope.sid];
        held.resources.merge(scope.resources);
        merge_condition(held.condition, scope.condition);
        actions.insert(permission.action);
      }
    }
  }
  for (const auto& [sid, held] : scopes) {
    const auto& [scope, actions] = held;
    OrderedJson statement{{"Sid", sid}, {"Effect", "Allow"}, {"Action", actions}};
    statement["Resource"] =
        scope.resources.size() == 1 ? OrderedJson(*scope.resources.begin()) : OrderedJson(scope.resources);
    if (!scope.condition.is_null()) statement["Condition"] = scope.condition;
    statements.value.push_back(std::move(statement));
  }
  return statements;
}

// `statement`, in parts that each fit into a document of their own.
std::vector<OrderedJson> parts_of(const OrderedJson& statement, std::size_t limit) {
  const bool has_longer_resources = json_text(statement["Resource"]).size() > json_text(statement["Action"]).size();
  const char* key = has_longer_resources && statement["Resource"].size() > 1 ? "Resource" : "Action";
  const OrderedJson& list = statement[key];
  if (policy_size(document(OrderedJson::array({statement}))) <= limit || list.size() < 2) return {statement};
  std::vector<OrderedJson> parts;
  std::ptrdiff_t middle = static_cast<std::ptrdiff_t>(list.size() / 2);
  for (int half = 0; half < 2; ++half) {
    OrderedJson part = statement;
    part["Sid"] = statement["Sid"].get<std::string>() + (half == 0 ? "A" : "B");
    part[key] = OrderedJson(half == 0 ? std::vector<OrderedJson>(list.begin(), list.begin() + middle)
                                      : std::vector<OrderedJson>(list.begin() + middle, list.end()));
    for (OrderedJson& each : parts_of(part, limit)) parts.push_back(std::move(each));
  }
  return parts;
}

}  // namespace

Checked<OrderedJson> operator_policy(const stacks::StackGraph& stacks, const std::vector<std::string>& names,
                                     const PolicyNames& policy_names, Powers powers) {
  Checked<OrderedJson> result;
  const Tables tables;
  Needs needs;
  std::set<aws::Permission>& permissions = needs[""];
  add({kIdentity}, permissions);
  add_commands(kCommandReads, permissions);
  if (powers == Powers::kEverything) {
    add_commands(kCommandChanges, permissions);
  } else {
    // The cluster's objects in S3 are encrypted with S3's own keys.
    erase_kms(permissions);
  }
  std::set<std::pair<std::string, std::string>> seen;
  for (const std::string& name : names) {
    const std::string owner = is_platform_stack(name) ? "" : name;
    for (const auto& [directory, module] : stacks.at(name).configuration->modules) {
      if (!seen.emplace(owner, directory).second) continue;
      std::set<aws::Permission> needed;
      add_module(*module, tables, powers == Powers::kPlan, needed, result.diagnostics);
      // This module reads only the nodes' configuration, which needs no KMS.
      if (powers == Powers::kPlan && directory.ends_with("modules/node-group")) erase_kms(needed);
      needs[owner].merge(needed);
    }
  }
  Checked<OrderedJson> statements = statements_of(needs, policy_names, powers);
  result.diagnostics.append(std::move(statements.diagnostics));
  result.value = document(std::move(statements.value));
  return result;
}

std::size_t policy_size(const OrderedJson& policy) {
  return json_text(policy).size();
}

std::vector<OrderedJson> split_policy(const OrderedJson& policy, std::size_t limit) {
  std::vector<OrderedJson> documents;
  OrderedJson statements = OrderedJson::array();
  for (const OrderedJson& whole : policy["Statement"]) {
    for (OrderedJson& statement : parts_of(whole, limit)) {
      OrderedJson longer = statements;
      longer.push_back(statement);
      if (!statements.empty() && policy_size(document(longer)) > limit) {
        documents.push_back(document(std::move(statements)));
        longer = OrderedJson::array({statement});
      }
      statements = std::move(longer);
    }
  }
  documents.push_back(document(std::move(statements)));
  return documents;
}

}  // namespace terrace::cluster
