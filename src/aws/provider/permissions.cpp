// The tables hold what AWS's Service Authorization Reference says on its pages "Actions, resources, and condition keys
// for Amazon S3" (..."for Amazon EC2", "...Amazon EC2 Auto Scaling", "...AWS Identity and Access Management",
// "...Amazon RDS", "...Amazon Elastic File System", "...Elastic Load Balancing", "...AWS CloudTrail", "...Amazon Route
// 53", "...AWS Key Management Service", "...AWS Secrets Manager", "...AWS Systems Manager", "...Amazon DynamoDB",
// "...Amazon Elastic Container Registry", "...Amazon EventBridge", "...Amazon SNS"). Left out is what these pages list
// for objects that no type here makes: trails of an organization, images named by SSM parameters, databases of tenants.
#include "aws/provider/permissions.h"

#include <algorithm>
#include <cctype>

#include <fmt/format.h>

#include "aws/provider/table.h"

namespace terrace::aws {

namespace {

struct Grant {
  std::string_view key;
  std::string_view value;
};

// IAM's prefix of a service, where it differs from the model's name.
constexpr Grant kPrefixes[] = {
    {"efs", "elasticfilesystem"},
    {"elb", "elasticloadbalancing"},
    {"elbv2", "elasticloadbalancing"},
    {"service-quotas", "servicequotas"},
};

// The actions that allow an operation, where they are not the one of its name. S3 names settings of buckets its own
// way, and says that an object is not there only to those who may list the bucket; to others it says that they may not
// read.
constexpr Grant kActions[] = {
    {"s3:CompleteMultipartUpload", "PutObject"},
    {"s3:CreateMultipartUpload", "PutObject"},
    {"s3:DeleteBucketEncryption", "PutEncryptionConfiguration"},
    {"s3:DeleteBucketLifecycle", "PutLifecycleConfiguration"},
    {"s3:DeleteBucketOwnershipControls", "PutBucketOwnershipControls"},
    {"s3:DeleteBucketTagging", "PutBucketTagging"},
    {"s3:DeleteObject", "DeleteObject DeleteObjectVersion"},
    {"s3:DeleteObjects", "DeleteObject DeleteObjectVersion"},
    {"s3:DeletePublicAccessBlock", "PutBucketPublicAccessBlock"},
    {"s3:GetBucketAccelerateConfiguration", "GetAccelerateConfiguration"},
    {"s3:GetBucketCors", "GetBucketCORS"},
    {"s3:GetBucketEncryption", "GetEncryptionConfiguration"},
    {"s3:GetBucketLifecycleConfiguration", "GetLifecycleConfiguration"},
    {"s3:GetBucketReplication", "GetReplicationConfiguration"},
    {"s3:GetObject", "GetObject ListBucket"},
    {"s3:GetObjectLockConfiguration", "GetBucketObjectLockConfiguration"},
    {"s3:GetPublicAccessBlock", "GetBucketPublicAccessBlock"},
    {"s3:HeadBucket", "ListBucket"},
    {"s3:HeadObject", "GetObject ListBucket"},
    {"s3:ListBuckets", "ListAllMyBuckets"},
    {"s3:ListMultipartUploads", "ListBucketMultipartUploads"},
    {"s3:ListObjectVersions", "ListBucketVersions"},
    {"s3:ListObjectsV2", "ListBucket"},
    {"s3:PutBucketAccelerateConfiguration", "PutAccelerateConfiguration"},
    {"s3:PutBucketCors", "PutBucketCORS"},
    {"s3:PutBucketEncryption", "PutEncryptionConfiguration"},
    {"s3:PutBucketLifecycleConfiguration", "PutLifecycleConfiguration"},
    {"s3:PutBucketReplication", "PutReplicationConfiguration"},
    {"s3:PutObjectLockConfiguration", "PutBucketObjectLockConfiguration"},
    {"s3:PutPublicAccessBlock", "PutBucketPublicAccessBlock"},
    {"s3:UploadPart", "PutObject"},
};

// The column "Dependent actions" of the reference, and the service-linked roles of each service's own guide. ACTION@X
// is what the service X does on the caller's behalf, a role that is handed to X, or the role that belongs to X.
constexpr Grant kDependents[] = {
    // A group checks what the template would launch. "Control Amazon EC2 launch template usage in Auto Scaling groups"
    {"autoscaling:CreateAutoScalingGroup",
     "ec2:RunInstances ec2:CreateTags iam:PassRole@ec2 iam:CreateServiceLinkedRole@autoscaling"},
    {"autoscaling:CreateLaunchConfiguration", "iam:PassRole@ec2"},
    {"autoscaling:UpdateAutoScalingGroup", "ec2:RunInstances ec2:CreateTags iam:PassRole@ec2"},
    // "DynamoDB global tables security", and the reference for the others.
    {"dynamodb:CreateTable", "kms:CreateGrant@dynamodb kms:DescribeKey@dynamodb"},
    {"dynamodb:ImportTable",
     "s3:GetObject s3:ListBucket logs:CreateLogGroup logs:CreateLogStream logs:DescribeLogGroups "
     "logs:DescribeLogStreams logs:PutLogEvents logs:PutRetentionPolicy"},
    {"dynamodb:RestoreTableToPointInTime",
     "dynamodb:BatchWriteItem dynamodb:DeleteItem dynamodb:GetItem dynamodb:PutItem dynamodb:Query dynamodb:Scan "
     "dynamodb:UpdateItem"},
    {"dynamodb:UpdateTable",
     "dynamodb:CreateTable dynamodb:CreateTableReplica dynamodb:DeleteTable dynamodb:DeleteTableReplica "
     "dynamodb:BatchWriteItem dynamodb:DeleteItem dynamodb:GetItem dynamodb:PutItem dynamodb:Query dynamodb:Scan "
     "dynamodb:UpdateItem kms:CreateGrant@dynamodb kms:DescribeKey@dynamodb "
     "iam:CreateServiceLinkedRole@replication.dynamodb"},
    {"ec2:AssociateIamInstanceProfile", "iam:PassRole@ec2"},
    // "Publish flow logs" to CloudWatch Logs, Amazon S3 and Amazon Data Firehose in the VPC guide
    {"ec2:CreateFlowLogs",
     "iam:PassRole@vpc-flow-logs logs:CreateLogDelivery logs:DeleteLogDelivery "
     "iam:CreateServiceLinkedRole@delivery.logs firehose:TagDeliveryStream"},
    // "Grant permissions to use EC2 Instance Connect Endpoint" in the EC2 guide. Whoever creates one also opens
    // tunnels.
    {"ec2:CreateInstanceConnectEndpoint",
     "ec2:CreateNetworkInterface ec2:CreateTags ec2-instance-connect:OpenTunnel "
     "iam:CreateServiceLinkedRole@ec2-instance-connect"},
    {"ec2:CreateVpcEndpoint",
     "ec2:DescribeVpcs ec2:DescribeSubnets ec2:DescribeSecurityGroups route53:AssociateVPCWithHostedZone"},
    {"ec2:DeleteFlowLogs", "logs:DeleteLogDelivery"},
    {"ec2:ImportKeyPair", "ec2:CreateTags"},
    {"ec2:ReplaceIamInstanceProfileAssociation", "iam:PassRole@ec2"},
    {"ec2:RunInstances", "ec2:CreateTags iam:PassRole@ec2"},
    // "Encryption at rest" in the ECR guide.
    {"ecr:CreateRepository", "kms:CreateGrant@ecr kms:DescribeKey@ecr"},
    // Required permissions of the operation in the EFS API reference.
    {"efs:CreateFileSystem",
     "efs:TagResource kms:CreateGrant@elasticfilesystem kms:DescribeKey@elasticfilesystem "
     "iam:CreateServiceLinkedRole@elasticfilesystem"},
    {"efs:CreateMountTarget", "ec2:CreateNetworkInterface ec2:DescribeNetworkInterfaces ec2:DescribeSubnets"},
    {"efs:DeleteMountTarget", "ec2:DeleteNetworkInterface"},
    {"efs:DescribeMountTargetSecurityGroups", "ec2:DescribeNetworkInterfaceAttribute"},
    {"efs:ModifyMountTargetSecurityGroups", "ec2:ModifyNetworkInterfaceAttribute"},
    // An account's first load balancer looks at the account and its network with the caller's permissions.
    {"elb:CreateLoadBalancer",
     "ec2:DescribeAccountAttributes ec2:DescribeInternetGateways elb:AddTags "
     "iam:CreateServiceLinkedRole@elasticloadbalancing"},
    {"elbv2:CreateLoadBalancer",
     "ec2:DescribeAccountAttributes ec2:DescribeInternetGateways elbv2:AddTags "
     "iam:CreateServiceLinkedRole@elasticloadbalancing"},
    {"events:PutRule", "events:TagResource iam:PassRole@events"},
    {"events:PutTargets", "iam:PassRole@events"},
    {"iam:AddRoleToInstanceProfile", "iam:PassRole@ec2"},
    {"kms:CreateKey", "iam:CreateServiceLinkedRole@mrk.kms"},
    // "Password management with Amazon RDS and AWS Secrets Manager": the secret is the caller's to make.
    {"rds:CreateDBInstance",
     "rds:AddTagsToResource secretsmanager:CreateSecret@rds secretsmanager:TagResource@rds kms:CreateGrant@rds "
     "kms:DescribeKey@rds kms:DescribeKey@secretsmanager kms:Decrypt@secretsmanager kms:GenerateDataKey@secretsmanager "
     "iam:PassRole@monitoring.rds iam:CreateServiceLinkedRole@rds"},
    {"rds:DeleteDBInstance", "rds:CreateDBSnapshot rds:AddTagsToResource"},
    {"rds:ModifyDBInstance",
     "secretsmanager:CreateSecret@rds secretsmanager:TagResource@rds secretsmanager:RotateSecret@rds "
     "kms:CreateGrant@rds kms:DescribeKey@rds kms:DescribeKey@secretsmanager kms:Decrypt@secretsmanager "
     "kms:GenerateDataKey@secretsmanager iam:PassRole@monitoring.rds"},
    {"route53:AssociateVPCWithHostedZone", "ec2:DescribeVpcs"},
    {"route53:CreateHostedZone", "ec2:DescribeVpcs"},
    {"route53:DisassociateVPCFromHostedZone", "ec2:DescribeVpcs"},
    // Objects that are encrypted by KMS. "Protecting data with server-side encryption" in the S3 guide
    {"s3:GetObject", "kms:Decrypt@s3"},
    {"s3:PutBucketReplication", "iam:PassRole@s3"},
    {"s3:PutObject", "kms:GenerateDataKey@s3"},
    {"s3:UploadPart", "kms:Decrypt@s3 kms:GenerateDataKey@s3"},
    {"secretsmanager:CreateSecret", "kms:GenerateDataKey@secretsmanager kms:Decrypt@secretsmanager"},
    {"secretsmanager:GetSecretValue", "kms:Decrypt@secretsmanager"},
    {"secretsmanager:PutSecretValue", "kms:GenerateDataKey@secretsmanager"},
    // Roles that write down what was delivered, and that of a subscription to Firehose. "Amazon SNS message delivery
    // status"
    {"sns:SetTopicAttributes", "iam:PassRole@sns"},
    {"sns:Subscribe", "iam:PassRole@sns"},
    // "AWS KMS encryption for AWS Systems Manager Parameter Store SecureString parameters"
    {"ssm:GetParameter", "kms:Decrypt@ssm"},
    {"ssm:GetParameters", "kms:Decrypt@ssm"},
    {"ssm:PutParameter", "ssm:AddTagsToResource kms:Encrypt@ssm"},
};

// What a service's actions can be narrowed to, because the cluster's name stands in the names of the objects: {p}, {r},
// {a}, {c} are the partition, the region, the account and the cluster, {t} is the other service. Actions that no row
// has hold for every resource: AWS knows no resource for them, or its name comes from AWS.
struct Narrowing {
  std::string_view service;
  std::string_view sid;
  std::string_view resources;
  std::string_view actions;
};
constexpr Narrowing kScopes[] = {
    {"s3", "Buckets", "arn:{p}:s3:::{a}-{c}-*",
     "CreateBucket DeleteBucket DeleteBucketPolicy GetBucketAcl GetBucketLogging GetBucketOwnershipControls "
     "GetBucketPolicy GetBucketPublicAccessBlock GetBucketTagging GetBucketVersioning GetBucketWebsite "
     "GetEncryptionConfiguration GetLifecycleConfiguration ListBucket ListBucketMultipartUploads ListBucketVersions "
     "PutBucketAcl PutBucketLogging "
     "PutBucketOwnershipControls PutBucketPolicy PutBucketPublicAccessBlock PutBucketTagging PutBucketVersioning "
     "PutEncryptionConfiguration PutLifecycleConfiguration PutBucketWebsite GetAccelerateConfiguration GetBucketCORS "
     "GetBucketObjectLockConfiguration GetBucketRequestPayment GetReplicationConfiguration PutAccelerateConfiguration "
     "PutBucketCORS PutBucketObjectLockConfiguration PutBucketRequestPayment PutReplicationConfiguration"},
    {"s3", "Objects", "arn:{p}:s3:::{a}-{c}-*/*",
     "AbortMultipartUpload DeleteObject DeleteObjectVersion GetObject GetObjectTagging GetObjectVersion PutObject "
     "PutObjectAcl PutObjectLegalHold PutObjectRetention PutObjectTagging"},
    {"cloudwatch", "Alarms", "arn:{p}:cloudwatch:{r}:{a}:alarm:{c}-*", "SetAlarmState"},
    {"iam", "Roles", "arn:{p}:iam::{a}:role/{c}-*",
     "AttachRolePolicy CreateRole DeleteRole DeleteRolePermissionsBoundary DeleteRolePolicy DetachRolePolicy GetRole "
     "GetRolePolicy ListAttachedRolePolicies ListInstanceProfilesForRole ListRolePolicies PutRolePermissionsBoundary "
     "PutRolePolicy TagRole UntagRole UpdateAssumeRolePolicy UpdateRole"},
    {"iam", "PassRole", "arn:{p}:iam::{a}:role/{c}-*", "PassRole"},
    {"iam", "ServiceLinkedRole", "arn:{p}:iam::{a}:role/aws-service-role/{t}.amazonaws.com/*",
     "CreateServiceLinkedRole"},
    {"iam", "InstanceProfiles", "arn:{p}:iam::{a}:instance-profile/{c}-*",
     "AddRoleToInstanceProfile CreateInstanceProfile DeleteInstanceProfile GetInstanceProfile "
     "RemoveRoleFromInstanceProfile TagInstanceProfile UntagInstanceProfile"},
    {"iam", "Users", "arn:{p}:iam::{a}:user/{c}-*",
     "AttachUserPolicy CreateAccessKey CreateUser DeactivateMFADevice DeleteAccessKey DeleteLoginProfile DeleteUser "
     "DeleteUserPermissionsBoundary DeleteUserPolicy DetachUserPolicy GetAccessKeyLastUsed GetUser GetUserPolicy "
     "ListAccessKeys ListAttachedUserPolicies ListGroupsForUser ListMFADevices ListUserPolicies "
     "PutUserPermissionsBoundary PutUserPolicy TagUser UntagUser UpdateAccessKey UpdateUser DeleteSSHPublicKey "
     "DeleteServiceSpecificCredential DeleteSigningCertificate ListSSHPublicKeys ListServiceSpecificCredentials "
     "ListSigningCertificates"},
    {"iam", "Devices", "arn:{p}:iam::{a}:mfa/{c}-*", "DeleteVirtualMFADevice"},
    {"iam", "ServerCertificates", "arn:{p}:iam::{a}:server-certificate/{c}-*",
     "DeleteServerCertificate GetServerCertificate TagServerCertificate UntagServerCertificate "
     "UpdateServerCertificate UploadServerCertificate"},
    {"iam", "Policies", "arn:{p}:iam::{a}:policy/{c}-*",
     "CreatePolicy CreatePolicyVersion DeletePolicy DeletePolicyVersion GetPolicy GetPolicyVersion "
     "ListPolicyVersions TagPolicy UntagPolicy"},
    {"autoscaling", "Groups", "arn:{p}:autoscaling:{r}:{a}:autoScalingGroup:*:autoScalingGroupName/{c}-*",
     "CreateAutoScalingGroup CreateOrUpdateTags DeleteAutoScalingGroup DeleteLifecycleHook DeletePolicy "
     "DeleteScheduledAction DeleteTags DisableMetricsCollection EnableMetricsCollection PutLifecycleHook "
     "PutScalingPolicy PutScheduledUpdateGroupAction ResumeProcesses SuspendProcesses "
     "TerminateInstanceInAutoScalingGroup UpdateAutoScalingGroup"},
    {"cloudtrail", "Trails", "arn:{p}:cloudtrail:{r}:{a}:trail/{c} arn:{p}:cloudtrail:{r}:{a}:trail/{c}-*",
     "AddTags CreateTrail DeleteTrail GetEventSelectors GetInsightSelectors GetTrailStatus ListTags PutEventSelectors "
     "PutInsightSelectors RemoveTags StartLogging StopLogging UpdateTrail"},
    {"elb", "Balancers", "arn:{p}:elasticloadbalancing:{r}:{a}:loadbalancer/{c}-*",
     "AddTags ApplySecurityGroupsToLoadBalancer AttachLoadBalancerToSubnets ConfigureHealthCheck CreateLoadBalancer "
     "CreateLoadBalancerListeners DeleteLoadBalancer DeleteLoadBalancerListeners DeregisterInstancesFromLoadBalancer "
     "DetachLoadBalancerFromSubnets DisableAvailabilityZonesForLoadBalancer EnableAvailabilityZonesForLoadBalancer "
     "ModifyLoadBalancerAttributes RegisterInstancesWithLoadBalancer RemoveTags"},
    // AWS's own parameter and option groups are used where a database names none.
    {"rds", "Databases",
     "arn:{p}:rds:{r}:{a}:db:{c}-* arn:{p}:rds:{r}:{a}:subgrp:{c}-* arn:{p}:rds:{r}:{a}:pg:{c}-* "
     "arn:{p}:rds:{r}:{a}:snapshot:{c}-* arn:{p}:rds:{r}:{a}:pg:default* arn:{p}:rds:{r}:{a}:og:default*",
     "AddTagsToResource CreateDBInstance CreateDBInstanceReadReplica CreateDBParameterGroup CreateDBSnapshot "
     "CreateDBSubnetGroup DeleteDBInstance DeleteDBParameterGroup DeleteDBSubnetGroup ModifyDBInstance "
     "ModifyDBParameterGroup ModifyDBSubnetGroup PromoteReadReplica RemoveTagsFromResource ResetDBParameterGroup "
     "RestoreDBInstanceFromDBSnapshot RestoreDBInstanceFromS3 RestoreDBInstanceToPointInTime"},
    // The others belong to a cluster that `terrace selftest` creates.
    {"ssm", "Parameters",
     "arn:{p}:ssm:{r}:{a}:parameter/{c}/* arn:{p}:ssm:{r}:{a}:parameter/{c}-st0??\?/etcd/ca "
     "arn:{p}:ssm:{r}:{a}:parameter/{c}-st0??\?/state-bucket arn:{p}:ssm:{r}:{a}:parameter/{c}-st0??\?/apps/secrets/*",
     "AddTagsToResource DeleteParameter GetParameter GetParameters ListTagsForResource PutParameter "
     "RemoveTagsFromResource"},
};
// The same for the objects of listed applications only: repositories and log groups of other stacks have any names.
// {c}-st0 begins the name of a self-test's cluster.
constexpr Narrowing kApplicationScopes[] = {
    {"ecr", "Applications", "arn:{p}:ecr:{r}:{a}:repository/{c}/* arn:{p}:ecr:{r}:{a}:repository/{c}-st0*",
     "CreateRepository DeleteRepository PutImageScanningConfiguration PutImageTagMutability TagResource UntagResource"},
    {"logs", "Applications", "arn:{p}:logs:{r}:{a}:log-group:/{c}/apps/* arn:{p}:logs:{r}:{a}:log-group:/{c}-st0*",
     "AssociateKmsKey CreateLogGroup DeleteLogGroup DeleteRetentionPolicy DisassociateKmsKey FilterLogEvents "
     "PutLogGroupDeletionProtection PutRetentionPolicy TagResource UntagResource"},
    {"iam", "GitHub", "arn:{p}:iam::{a}:oidc-provider/token.actions.githubusercontent.com",
     "AddClientIDToOpenIDConnectProvider CreateOpenIDConnectProvider DeleteOpenIDConnectProvider "
     "RemoveClientIDFromOpenIDConnectProvider TagOpenIDConnectProvider UntagOpenIDConnectProvider "
     "UpdateOpenIDConnectProviderThumbprint"},
};
// The secrets that RDS makes are called after it.
constexpr std::string_view kSecretsOfAService = "arn:{p}:secretsmanager:{r}:{a}:secret:{t}!*";

std::string_view found_in(const Grant* begin, const Grant* end, std::string_view key) {
  for (const Grant* entry = begin; entry != end; ++entry) {
    if (entry->key == key) return entry->value;
  }
  return {};
}

template <std::size_t N>
std::string_view look_up(const Grant (&entries)[N], std::string_view key) {
  return found_in(entries, entries + N, key);
}

std::string prefix_of(std::string_view service) {
  std::string_view prefix = look_up(kPrefixes, service);
  return std::string(prefix.empty() ? service : prefix);
}

// "rds" as "Rds", "monitoring.rds" as "MonitoringRds": letters and digits are all that a Sid may have.
std::string sid_word(std::string_view text) {
  std::string word;
  bool start = true;
  for (unsigned char c : text) {
    if (std::isalnum(c) != 0) word += static_cast<char>(start ? std::toupper(c) : c);
    start = std::isalnum(c) == 0;
  }
  return word;
}

bool has_word(std::string_view words, std::string_view word) {
  for (std::size_t at = words.find(word); at != std::string_view::npos; at = words.find(word, at + 1)) {
    std::size_t end = at + word.size();
    if ((at == 0 || words[at - 1] == ' ') && (end == words.size() || words[end] == ' ')) return true;
  }
  return false;
}

std::vector<std::string> resources_of(std::string_view templates, const PolicyNames& names, std::string_view through) {
  std::vector<std::string> resources;
  const std::vector<std::string> any = {"*"};
  for (const std::string& each : operations_in(templates)) {
    for (const std::string& account : names.accounts.empty() ? any : names.accounts) {
      resources.push_back(fmt::format(fmt::runtime(each), fmt::arg("p", names.partition), fmt::arg("r", names.region),
                                      fmt::arg("a", account), fmt::arg("c", names.cluster), fmt::arg("t", through)));
    }
  }
  return resources;
}

}  // namespace

std::vector<std::string> operations_in(std::string_view text) {
  std::vector<std::string> words;
  for (std::size_t at = 0; at < text.size();) {
    std::size_t end = std::min(text.find(' ', at), text.size());
    if (end > at) words.emplace_back(text.substr(at, end - at));
    at = end + 1;
  }
  return words;
}

std::vector<std::string> operations_of(const ResourceType& type, bool read_only) {
  std::vector<std::string> operations = operations_in(type.reads);
  if (read_only) return operations;
  for (std::string& operation : operations_in(type.changes)) operations.push_back(std::move(operation));
  if (type.tags == TagStyle::kEc2) {
    operations.emplace_back("ec2:CreateTags");
    operations.emplace_back("ec2:DeleteTags");
  }
  return operations;
}

std::vector<Permission> permissions_of(std::string_view operation) {
  std::size_t colon = operation.find(':');
  std::string service(operation.substr(0, colon));
  std::string_view actions = look_up(kActions, operation);
  if (actions.empty()) actions = operation.substr(colon + 1);
  std::vector<Permission> permissions;
  for (const std::string& action : operations_in(actions))
    permissions.push_back({service, prefix_of(service) + ":" + action, ""});
  for (const std::string& dependent : operations_in(look_up(kDependents, operation))) {
    std::size_t middle = dependent.find(':'), at = std::min(dependent.find('@'), dependent.size());
    std::string owner = dependent.substr(0, middle);
    permissions.push_back({owner, prefix_of(owner) + dependent.substr(middle, at - middle),
                           at == dependent.size() ? "" : dependent.substr(at + 1)});
  }
  return permissions;
}

Scope scope_of(const Permission& permission, const PolicyNames& names) {
  const std::string& through = permission.through;
  std::string_view action = std::string_view(permission.action).substr(permission.action.find(':') + 1);
  Scope scope{sid_word(permission.service), {"*"}, "", "", ""};
  const auto narrow = [&](const Narrowing& row) {
    if (row.service != permission.service || !has_word(row.actions, action)) return;
    scope.sid += row.sid;
    scope.resources = resources_of(row.resources, names, through);
  };
  std::ranges::for_each(kScopes, narrow);
  if (permission.is_for_applications) std::ranges::for_each(kApplicationScopes, narrow);
  if (through.empty()) return scope;
  scope.sid += "For" + sid_word(through);
  if (permission.service == "kms") {
    scope.condition_key = "kms:ViaService";
    // The same ending in every partition. "AWS KMS condition keys" in the KMS guide
    scope.condition_value = fmt::format("{}.{}.amazonaws.com", through, names.region);
  } else if (permission.service == "secretsmanager") {
    scope.resources = resources_of(kSecretsOfAService, names, through);
  } else if (action == "PassRole") {
    scope.condition_key = "iam:PassedToService";
    scope.condition_value = through + ".amazonaws.com";
    // In China, EC2 has two names.
    if (through == "ec2" && names.partition == "aws-cn") scope.other_condition_value = "ec2." + names.dns_suffix;
  } else if (action == "CreateServiceLinkedRole") {
    scope.condition_key = "iam:AWSServiceName";
    scope.condition_value = through + ".amazonaws.com";
  }
  return scope;
}

}  // namespace terrace::aws
