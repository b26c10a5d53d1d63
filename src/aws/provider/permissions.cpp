// The tables hold what AWS's Service Authorization Reference says on its pages "Actions, resources, and condition keys
// for Amazon S3" (..."for Amazon EC2", "...Amazon EC2 Auto Scaling", "...AWS Identity and Access Management",
// "...Amazon RDS", "...Amazon Elastic File System", "...Elastic Load Balancing", "...AWS CloudTrail", "...Amazon Route
// 53", "...AWS Key Management Service", "...AWS Secrets Manager", "...AWS Systems Manager", "...Amazon DynamoDB",
// "...Amazon Elastic Container Registry", "...Amazon EventBridge", "...Amazon SNS"). Left out is what these pages list
// for objects that no type here makes: trails of an organization, images named by SSM parameters, databases of tenants.
#include "aws/provider/permissions.h"

#include <algorithm>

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
    {"s3:CopyObject", "GetObject PutObject"},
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
     "ec2:RunInstances ec2:CreateTags iam:PassRole@ec2 iam:CreateServiceLinkedRole@autoscaling "
     "ec2:DescribeAccountAttributes ec2:DescribeSecurityGroups ec2:DescribeSubnets"},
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
    {"efs:CreateMountTarget",
     "ec2:CreateNetworkInterface ec2:DescribeNetworkInterfaces ec2:DescribeSecurityGroups "
     "ec2:DescribeSubnets ec2:DescribeVpcAttribute ec2:DescribeVpcs"},
    {"efs:DeleteMountTarget", "ec2:DeleteNetworkInterface"},
    {"efs:DescribeMountTargetSecurityGroups", "ec2:DescribeNetworkInterfaceAttribute"},
    {"efs:ModifyMountTargetSecurityGroups", "ec2:ModifyNetworkInterfaceAttribute"},
    // A load balancer looks at the account and its network with the caller's permissions. AWS's managed policy
    // ElasticLoadBalancingFullAccess
    {"elb:CreateLoadBalancer",
     "ec2:DescribeAccountAttributes ec2:DescribeInternetGateways ec2:DescribeSecurityGroups ec2:DescribeSubnets "
     "ec2:DescribeVpcs ec2:GetSecurityGroupsForVpc elb:AddTags "
     "iam:CreateServiceLinkedRole@elasticloadbalancing"},
    {"elbv2:CreateLoadBalancer",
     "ec2:DescribeAccountAttributes ec2:DescribeAddresses ec2:DescribeInternetGateways ec2:DescribeNetworkInterfaces "
     "ec2:DescribeRouteTables ec2:DescribeSecurityGroups ec2:DescribeSubnets ec2:DescribeVpcPeeringConnections "
     "ec2:DescribeVpcs ec2:GetSecurityGroupsForVpc elbv2:AddTags iam:CreateServiceLinkedRole@elasticloadbalancing"},
    {"elbv2:SetSecurityGroups", "ec2:DescribeSecurityGroups ec2:GetSecurityGroupsForVpc"},
    {"events:PutRule", "events:TagResource iam:PassRole@events"},
    {"events:PutTargets", "iam:PassRole@events"},
    {"iam:AddRoleToInstanceProfile", "iam:PassRole@ec2"},
    {"kms:CreateKey", "iam:CreateServiceLinkedRole@mrk.kms"},
    // "Password management with Amazon RDS and AWS Secrets Manager": the secret is the caller's to make.
    {"rds:CreateDBInstance",
     "rds:AddTagsToResource secretsmanager:CreateSecret@rds secretsmanager:TagResource@rds kms:CreateGrant@rds "
     "kms:DescribeKey@rds kms:DescribeKey@secretsmanager kms:Decrypt@secretsmanager kms:GenerateDataKey@secretsmanager "
     "iam:PassRole@monitoring.rds iam:CreateServiceLinkedRole@rds ec2:DescribeAccountAttributes "
     "ec2:DescribeInternetGateways ec2:DescribeSecurityGroups ec2:DescribeSubnets ec2:DescribeVpcAttribute "
     "ec2:DescribeVpcs"},
    {"rds:DeleteDBInstance", "rds:CreateDBSnapshot rds:AddTagsToResource"},
    {"rds:ModifyDBInstance",
     "secretsmanager:CreateSecret@rds secretsmanager:TagResource@rds secretsmanager:RotateSecret@rds "
     "kms:CreateGrant@rds kms:DescribeKey@rds kms:DescribeKey@secretsmanager kms:Decrypt@secretsmanager "
     "kms:GenerateDataKey@secretsmanager iam:PassRole@monitoring.rds"},
    {"route53:AssociateVPCWithHostedZone", "ec2:DescribeVpcs"},
    {"route53:CreateHostedZone", "ec2:DescribeRegions ec2:DescribeVpcs"},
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

}  // namespace terrace::aws
