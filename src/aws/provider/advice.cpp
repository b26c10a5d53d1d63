#include "aws/provider/advice.h"

#include <fnmatch.h>

#include <algorithm>

#include "aws/endpoint.h"
#include "aws/provider/permissions.h"
#include "base/text.h"
#include "hcl/native_body.h"

namespace terrace::aws {

namespace {

struct Advice {
  const char* codes;             // shell patterns, separated by spaces
  const char* words;             // {permission} stands for the action that IAM has to allow
  const char* operations = "*";  // shell patterns too
  const char* message = "";      // a part of AWS's message, in lower case
};

// Advice for errors that occur both in a call and in a group's launch.
constexpr const char* kVcpuQuota =
    "The account's quota of vCPUs in this region is too low. Request a higher value for \"Running On-Demand Standard "
    "instances\" in the AWS console under Service Quotas, Amazon EC2.";
constexpr const char* kFreePlanType =
    "The account is on AWS's Free plan, which launches only a few instance types. Choose one of them, such as t3.micro "
    "or t3.small; in a cluster, set etcd_instance_type, worker_instance_type or admiral_instance_type in "
    "cluster.tfvars.";
constexpr const char* kPendingVerification =
    "AWS is still verifying the account for this region, which takes from minutes to a day. Run the same command again "
    "after AWS confirms the verification by email.";
constexpr const char* kBlockedAccount =
    "AWS has blocked the account. Open a case with AWS Support to have it verified.";
constexpr const char* kNoCapacity =
    "AWS has no free capacity for this instance type in that zone. Try again later, or choose another type in "
    "cluster.tfvars.";
constexpr const char* kNoDatabaseCapacity =
    "RDS has no free capacity for this instance class in the VPC's zones. Try again later, or choose another class, "
    "such as db.t4g.micro in place of db.t3.micro; in a cluster, set rds_instance_class in cluster.tfvars.";
constexpr const char* kWithdrawnImage =
    "This image does not exist in this region. In a cluster, run \"terrace up\" again: it replaces a withdrawn image "
    "with the newest one of the channel.";
constexpr const char* kMarketplaceImage =
    "The image is from AWS Marketplace, and the account has not accepted its terms. Subscribe to it in the AWS "
    "console.";

constexpr const char* kNameTaken =
    "A resource with this name already exists and is not in this state. It was created manually, by another cluster of "
    "the same name, or from another copy of this directory. Import it with \"terrace import ADDRESS ID\" in the "
    "stack's folder, delete it, or choose another name.";
constexpr const char* kRemovingOperations = "Delete* Terminate* Detach* Disassociate* Deregister* Release* Remove*";

// The first matching row wins. The codes come from "Error codes for the Amazon EC2 API", from "Error responses" in the
// S3 API reference, and from each operation's page.
constexpr Advice kAdvice[] = {
    // Restrictions of new accounts.
    {"FreeTierRestrictionError",
     "The account is on AWS's Free plan, which keeps a database's backups for one day at most. Set "
     "backup_retention_period = 1; in a cluster, rds_backup_days = 1 in cluster.tfvars.",
     "*", "backup"},
    {"FreeTierRestrictionError",
     "The account is on AWS's Free plan, which allows only a few small databases. In a cluster, set rds_instance_class "
     "= \"db.t3.micro\" and rds_backup_days = 1 in cluster.tfvars. For more, upgrade the account's plan.",
     "*DB*"},
    {"FreeTierRestrictionError", "AWS's Free plan does not allow this. Upgrade the account's plan in the AWS console."},
    {"*", kFreePlanType, "*", "not eligible for free tier"},
    {"VcpuLimitExceeded", kVcpuQuota},
    {"*", kVcpuQuota, "*", "vcpu limit"},
    {"PendingVerification", kPendingVerification},
    {"Blocked", kBlockedAccount},
    {"OperationNotPermitted*",
     "AWS does not let this account create load balancers yet. Open a case with AWS Support and ask it to enable them; "
     "then run the same command again.",
     "CreateLoadBalancer"},
    {"OptInRequired", kMarketplaceImage, "*", "marketplace"},

    {"EntityAlreadyExists",
     "An account has one identity provider for each URL, and others may use this one. In a cluster, set "
     "github_provider = false in cluster.tfvars. Elsewhere, read the provider with a data source.",
     "CreateOpenIDConnectProvider"},

    // Permissions and credentials.
    {"AuthFailure", "The account may not use this image. Choose another one, or ask its owner to share it.", "*",
     "not authorized for image"},
    {"*",
     "The account's organization denies even this read, so it may allow only other regions. Choose one of those; in a "
     "cluster, set region in cluster.tfvars. Otherwise ask the organization's administrators.",
     "Describe*", "service control policy"},
    {"AccessDenied",
     "The credentials lack the permission {permission}, or a policy denies it. If the account requires a permissions "
     "boundary for new roles, set permissions_boundary; in a cluster, in cluster.tfvars. Otherwise attach the policy "
     "that \"terrace permissions all\" prints. Then run the same command again.",
     "CreateRole CreateUser"},
    {"UnauthorizedOperation AccessDenied AccessDeniedException AuthorizationError* NotAuthorized* *NotAuthorizedFault",
     "The credentials lack the permission {permission}, or a policy denies it. \"terrace permissions all\" prints the "
     "minimal policy for an operator: attach it to your user or role. If it is attached already, check the "
     "organization's policies, permissions boundaries and the resource's own policy. Then run the same command again."},
    {"ExpiredToken ExpiredTokenException RequestExpired TokenRefreshRequired",
     "The credentials have expired. Sign in again (with a profile of IAM Identity Center: \"aws sso login\"), and run "
     "the same command again."},
    {"InvalidClientTokenId InvalidAccessKeyId UnrecognizedClientException AuthFailure InvalidToken",
     "AWS does not know these credentials: they were deleted or deactivated, belong to another partition, or the "
     "region is not enabled for the account. \"aws sts get-caller-identity\" shows which ones are used."},
    {"SignatureDoesNotMatch InvalidSignatureException IncompleteSignature",
     "The secret key does not match the access key ID, or this machine's clock is wrong. Check the credentials in the "
     "environment or ~/.aws/credentials, and run \"date\"."},
    {"RequestTimeTooSkewed RequestInTheFuture",
     "This machine's clock is wrong. Set it, and run the same command again."},
    {"OptInRequired SubscriptionRequiredException",
     "The account may not use this service or region yet. Enable it in the AWS console; AWS verifies new accounts, "
     "which takes up to a day."},

    // Rate limits and quotas.
    {"RequestLimitExceeded Throttling* *ThrottlingException TooManyRequests* SlowDown PriorRequestNotComplete",
     "Too many requests were sent to AWS at the same time. Run the same command again; add -parallelism=2 if that does "
     "not help."},
    {"LimitExceeded", "The policies are larger than IAM allows, and this limit can't be raised. Shorten or split them.",
     "PutRolePolicy PutUserPolicy PutGroupPolicy CreatePolicy CreatePolicyVersion", "size"},
    {"*LimitExceeded* *QuotaExceeded* TooManyBuckets TooManyLoadBalancers TooManyHostedZones TooManyTargetGroups "
     "MaximumNumberOf* MaxSpotInstanceCountExceeded",
     "The account has reached its quota. Delete unused resources, or request a higher quota in the AWS console under "
     "Service Quotas. Then run the same command again: it continues from here."},
    {"InsufficientDBInstanceCapacity*", kNoDatabaseCapacity},
    {"InvalidVPCNetworkStateFault", kNoDatabaseCapacity, "*", "sufficient capacity"},
    {"InsufficientInstanceCapacity InsufficientHostCapacity SpotMaxPriceTooLow", kNoCapacity},

    // Names.
    {"BucketAlreadyExists",
     "Bucket names are unique across all AWS accounts, and another account has this one. Choose another name; in a "
     "cluster, another cluster_name."},
    {"*SnapshotAlreadyExists*",
     "A snapshot with the name of the database's final snapshot already exists. Delete that snapshot if nobody needs "
     "it, or set another final_snapshot_identifier and apply. Then run the same command again.",
     "Delete*"},
    {"*AlreadyExist* *.Duplicate Duplicate* BucketAlreadyOwnedByYou ResourceExistsException *NameAlreadyInUse*",
     kNameTaken},
    {"ResourceInUseException", kNameTaken, "CreateTable"},

    // Objects that cannot be deleted yet.
    {"BucketNotEmpty",
     "Empty the bucket; or set force_destroy = true (in a cluster: buckets_force_destroy in cluster.tfvars), apply, "
     "and destroy again: that deletes everything in it, old versions too."},
    {"HostedZoneNotEmpty",
     "The zone has records that are not in this state. Delete them, or set force_destroy = true, apply, and destroy "
     "again."},
    {"DependencyViolation",
     "A resource that is not in this state still uses this one: usually a network interface, an instance, or a "
     "security group rule, created manually or by another stack. \"aws ec2 describe-network-interfaces\" shows what an "
     "interface belongs to. Delete that resource first, then run the same command again."},
    {"DeleteConflict*",
     "A policy, an access key or a role that is not in this state is attached to this resource. Detach or delete it in "
     "IAM first, then run the same command again."},
    {"*InUse *InUse.* *InUseException *InUseFault",
     "Another resource still uses this one. If it belongs to another stack, destroy that stack first. If it was "
     "created manually, delete it manually. Then run the same command again.",
     kRemovingOperations},
    {"*InUse *InUse.*",
     "The requested address, priority or volume is already in use by another object. Choose another one, or free it."},
    {"OperationNotPermitted",
     "The resource is protected. Remove the protection where it was set: in the configuration, or by hand in the AWS "
     "console.",
     "Delete* Terminate* Stop*"},

    // Missing objects.
    {"InvalidAMIID.* InvalidAMIName.*", kWithdrawnImage},
    {"NoSuchEntity",
     "AWS has no managed policy with this ARN. Check its name and path: \"aws iam list-policies --scope AWS\" lists "
     "them.",
     "Attach*", ":aws:policy/"},
    {"*NotFound* NoSuch* *DoesNotExist*",
     "An object that this one needs does not exist. Check its name or ID. If it was deleted, \"terrace plan\" without "
     "-only shows what is missing, and \"terrace up\" creates it again."},
};

struct LaunchAdvice {
  const char* message;  // a pattern for the whole message in lower case
  const char* words;
};

// The first matching row wins. The messages come from "Troubleshoot Amazon EC2 Auto Scaling".
constexpr LaunchAdvice kLaunchAdvice[] = {
    {"*vcpu limit*", kVcpuQuota},
    {"*vcpulimitexceeded*", kVcpuQuota},
    {"*free tier*", kFreePlanType},
    {"*pending*verification*", kPendingVerification},
    {"*being validated*", kPendingVerification},
    {"*being verified*", kPendingVerification},
    {"*account is currently blocked*", kBlockedAccount},
    {"*do not have sufficient*capacity*", kNoCapacity},
    {"*no spot capacity*", kNoCapacity},
    {"*not supported in your requested availability zone*",
     "One zone does not offer this instance type, and the group tries the others. If no node launches, choose another "
     "type in cluster.tfvars."},
    {"*max spot instance count*",
     "The account's quota of Spot Instances in this region is too low. Request a higher one in the AWS console under "
     "Service Quotas, Amazon EC2."},
    {"*image id*does not exist*", kWithdrawnImage},
    {"*marketplace*", kMarketplaceImage},
    {"*kms*key*",
     "Encrypted disks use the account's default key for EBS: \"aws ec2 get-ebs-default-kms-key-id\" prints it. The key "
     "must be enabled, and its policy must let the role AWSServiceRoleForAutoScaling use it and create grants."},
    {"*not enough free addresses*", "The subnet has no free address. Lower the number of nodes."},
    {"*authentication failure*",
     "This is usual for an account's first group: AWS is still creating Auto Scaling's service-linked role. Wait a "
     "minute for the group's next launch."},
    {"*invalid iam instance profile*",
     "EC2 does not know the instance profile. If it is new, wait a minute for the group's next launch; otherwise "
     "\"terrace up\" creates it again."},
};

bool matches_any(const char* patterns, const std::string& text) {
  return std::ranges::any_of(
      split(patterns, ' '), [&](const std::string& pattern) { return fnmatch(pattern.c_str(), text.c_str(), 0) == 0; });
}

// Returns the action that AWS's message names ("... is not authorized to perform: iam:PassRole on resource ..."), or
// else the operation's action.
std::string permission_of(const ApiError& error) {
  constexpr std::string_view kBefore = "not authorized to perform: ";
  const std::size_t at = error.message.find(kBefore);
  if (at != std::string::npos) {
    const std::size_t begin = at + kBefore.size();
    return error.message.substr(begin, error.message.find_first_of(" ,;", begin) - begin);
  }
  const std::vector<Permission> permissions = permissions_of(error.service + ":" + error.operation);
  return permissions.empty() ? error.operation : permissions.front().action;
}

}  // namespace

std::string advice(const ApiError& error) {
  if (error.kind != ApiError::Kind::kService) return "";
  const std::string message = ascii_lower(error.message);
  for (const Advice& row : kAdvice) {
    if (!matches_any(row.codes, error.code) || !matches_any(row.operations, error.operation)) continue;
    if (message.find(row.message) == std::string::npos) continue;
    std::string words = row.words;
    constexpr std::string_view kPermission = "{permission}";
    const std::size_t at = words.find(kPermission);
    if (at != std::string::npos) words.replace(at, kPermission.size(), permission_of(error));
    return words;
  }
  return "";
}

std::string launch_advice(std::string_view status_message) {
  const std::string message = ascii_lower(status_message);
  for (const LaunchAdvice& row : kLaunchAdvice) {
    if (fnmatch(row.message, message.c_str(), 0) == 0) return row.words;
  }
  return "";
}

std::string with_advice(const ApiError& error) {
  const std::string words = advice(error);
  return words.empty() ? error.describe() : error.describe() + "\n\n" + words;
}

std::string region_suggestion(std::string_view region) {
  const Partitions partitions;
  std::vector<std::string> known;
  for (const Partition& partition : partitions.all()) {
    for (const auto& [name, description] : partition.regions) known.push_back(name);
  }
  const std::string meant = hcl::did_you_mean(ascii_lower(region), known);
  return meant.empty() ? " An example of a region is us-west-2." : meant;
}

}  // namespace terrace::aws
