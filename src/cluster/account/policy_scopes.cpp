// The ARNs and condition keys are those of AWS's Service Authorization Reference.
#include "cluster/account/policy_scopes.h"

#include <fnmatch.h>

#include <algorithm>
#include <cctype>

#include <fmt/format.h>
#include <span>

#include "base/text.h"

namespace terrace::cluster {

namespace {

enum class ScopeCondition : uint8_t {
  kNone,
  kOwnTag,           // the resource has the cluster's tag
  kNewTag,           // the request gives it that tag
  kNoForeignTag,     // it has that tag, or none
  kFirstTag,         // both of the last two
  kWhileCreating,    // the request that tags it also creates it
  kOwnDomains,       // of DNS records
  kOwnDatabase,      // of a secret that RDS manages
  kViaService,       // the service in Permission::through
  kPassedToService,  // the same
  kLinkedToService,  // the same
};

// An action has the first row that names it, or else the last row of its service, "*", if there is one. Rows that begin
// with "+" apply in addition.
//
// In ARNs, which begin with the service here: {p}, {r}, {a} are the partition, the region and the account, and {t} is
// the other service. {c} is the cluster. {n} is each name, and {b} each name of a bucket: CLUSTER-WORD for the row's
// words, and CLUSTER-STACK* in a stack that is not the platform's. A self-test's cluster is named CLUSTER-st0???.
struct ScopeRow {
  std::string_view service;
  std::string_view sid;
  std::string_view actions;
  std::string_view resources = "*";
  std::string_view words = {};
  ScopeCondition condition = ScopeCondition::kNone;
};

constexpr std::string_view kBucketWords = "backups cloudinit config cloudtrail dockerhub jenkins logs states app-*";
constexpr std::string_view kNodeWords = "etcd worker admiral";
constexpr std::string_view kRoleWords = "etcd worker admiral app-* deploy-*";
constexpr std::string_view kRoleArn = "iam::{a}:role/{n}";
constexpr std::string_view kManagedSecrets = "secretsmanager:{r}:{a}:secret:{t}!*";

// Of the cloudinit bucket. The others have etcd's data, the swarm's token, or applications' files, logs and commands.
constexpr std::string_view kReadersKeys =
    "*/apply.json */ignition.json */roll.json */terraced-* etcd/apps/bell.json etcd/apps/databases.json "
    "etcd/apps/disk*.json etcd/apps/history.json etcd/events.json etcd/recovery.json operations.json "
    "etcd/apps/rotations/* etcd/apps/status.json etcd/apps/volumes.json etcd/apps/wanted/* etcd/backup.json "
    "etcd/certificates/*.pem etcd/cluster.json etcd/initial-cluster etcd/machines.json etcd/nodes/* etcd/problems/* "
    "etcd/repairs.json etcd/roll-record.json etcd/settings/* etcd/status.json etcd/upgrade.json lock.json "
    "etcd/updates.json etcd/apps/load/* etcd/apps/messages.json";

// What lists resources or shows their settings, beside Describe* and List*.
constexpr std::string_view kOtherDescriptions =
    "acm:GetCertificate ec2:GetEbsDefaultKmsKeyId "
    "ec2:GetSecurityGroupsForVpc freetier:GetAccountPlanState route53:GetChange route53:GetDNSSEC "
    "route53:GetHostedZone s3:ListAllMyBuckets servicequotas:GetAWSDefaultServiceQuota servicequotas:GetServiceQuota "
    "sts:GetCallerIdentity";

using enum ScopeCondition;

// For what another service does on the caller's behalf.
constexpr ScopeRow kIndirectScopes[] = {
    {"iam", "IamPassRole", "PassRole", kRoleArn, kNodeWords, kPassedToService},
    {"iam", "AnyServiceLinkedRole", "CreateServiceLinkedRole", "iam::{a}:role/aws-service-role/{t}.amazonaws.com/*", "",
     kLinkedToService},
    {"kms", "AnyKey", "*", "*", "", kViaService},
    {"secretsmanager", "AnyNewSecret", "CreateSecret TagResource", kManagedSecrets},
    {"secretsmanager", "Secrets", "*", kManagedSecrets, "postgres mysql", kOwnDatabase},
};

constexpr ScopeRow kScopes[] = {
    {"acm", "NewResources", "RequestCertificate", "*", "", kNewTag},
    {"acm", "NewResources", "+ ImportCertificate", "*", "", kNewTag},
    {"acm", "AnyFirstTag", "+ AddTagsToCertificate", "*", "", kFirstTag},
    {"acm", "TaggedResources", "*", "*", "", kOwnTag},
    {"autoscaling", "LaunchConfigurations", "CreateLaunchConfiguration DeleteLaunchConfiguration",
     "autoscaling:{r}:{a}:launchConfiguration:*:launchConfigurationName/{n}"},
    {"autoscaling", "AutoscalingGroups", "*", "autoscaling:{r}:{a}:autoScalingGroup:*:autoScalingGroupName/{n}",
     kNodeWords},
    {"cloudtrail", "Trails", "ListTags *", "cloudtrail:{r}:{a}:trail/{c} cloudtrail:{r}:{a}:trail/{n}"},
    {"cloudwatch", "Alarms", "*", "cloudwatch:{r}:{a}:alarm:{n}",
     "backup certificates database-storage degraded disk failures https-certificate https-errors https-workers quorum "
     "updates"},
    {"dynamodb", "Tables", "*", "dynamodb:{r}:{a}:table/{n} dynamodb:{r}:{a}:table/{n}/*"},
    {"ec2", "NewResources",
     "+ AllocateAddress CreateDhcpOptions CreateFlowLogs CreateInstanceConnectEndpoint CreateInternetGateway "
     "CreateLaunchTemplate CreateNatGateway CreateNetworkAcl CreatePlacementGroup CreateRouteTable CreateSecurityGroup "
     "CreateSnapshot CreateSubnet CreateVolume CreateVpc CreateVpcEndpoint ImportKeyPair",
     "*", "", kNewTag},
    {"ec2", "Ec2TagsOfNewResources", "+ CreateTags", "*", "", kWhileCreating},
    // These also name a security group or a subnet, which must be the cluster's.
    {"ec2", "Ec2PartsOfTaggedResources",
     "+ AuthorizeSecurityGroupEgress AuthorizeSecurityGroupIngress CreateNetworkInterface ModifySecurityGroupRules",
     "ec2:{r}:{a}:network-interface/* ec2:{r}:{a}:security-group-rule/*", "", kNoForeignTag},
    {"ec2", "AnyNetworkInterface",
     "+ AssociateAddress DeleteNetworkInterface DisassociateAddress DisassociateNatGatewayAddress "
     "ModifyNetworkInterfaceAttribute",
     "ec2:{r}:{a}:network-interface/*", "", kNoForeignTag},
    // Without snapshots, whose data a launch could read.
    {"ec2", "AnyLaunch", "RunInstances",
     "ec2:{r}::image/* ec2:{r}:{a}:instance/* ec2:{r}:{a}:key-pair/* ec2:{r}:{a}:launch-template/* "
     "ec2:{r}:{a}:network-interface/* ec2:{r}:{a}:placement-group/* ec2:{r}:{a}:security-group/* "
     "ec2:{r}:{a}:spot-instances-request/* ec2:{r}:{a}:subnet/* ec2:{r}:{a}:volume/*",
     "", kNoForeignTag},
    {"ec2", "TaggedResources", "DescribeInstanceAttribute *", "*", "", kOwnTag},
    {"ec2-instance-connect", "TaggedResources", "*", "*", "", kOwnTag},
    {"ecr", "AnyRegistryToken", "GetAuthorizationToken"},
    {"ecr", "Repositories", "*", "ecr:{r}:{a}:repository/{c}/* ecr:{r}:{a}:repository/{n}"},
    {"efs", "NewResources", "CreateFileSystem", "*", "", kNewTag},
    {"efs", "EfsTagsOfNewResources", "+ TagResource", "*", "", kWhileCreating},
    {"efs", "TaggedResources", "*", "*", "", kOwnTag},
    {"elb", "ClassicBalancers", "*", "elasticloadbalancing:{r}:{a}:loadbalancer/{n}", "ci dockerhub"},
    {"elbv2", "Balancers", "*",
     "elasticloadbalancing:{r}:{a}:loadbalancer/*/{n}/* elasticloadbalancing:{r}:{a}:listener/*/{n}/* "
     "elasticloadbalancing:{r}:{a}:listener-rule/*/{n}/* elasticloadbalancing:{r}:{a}:targetgroup/{n}/*",
     "https"},
    {"events", "Rules", "*", "events:{r}:{a}:rule/{n}"},
    {"firehose", "DeliveryStreams", "*", "firehose:{r}:{a}:deliverystream/{n}"},
    {"iam", "IamRoles",
     "AttachRolePolicy CreateRole DeleteRole DeleteRolePermissionsBoundary DeleteRolePolicy DetachRolePolicy GetRole "
     "GetRolePolicy ListAttachedRolePolicies ListInstanceProfilesForRole ListRolePolicies PutRolePermissionsBoundary "
     "PutRolePolicy TagRole UntagRole UpdateAssumeRolePolicy UpdateRole",
     kRoleArn, kRoleWords},
    {"iam", "IamInstanceProfiles",
     "AddRoleToInstanceProfile CreateInstanceProfile DeleteInstanceProfile GetInstanceProfile "
     "RemoveRoleFromInstanceProfile TagInstanceProfile UntagInstanceProfile",
     "iam::{a}:instance-profile/{n}", kNodeWords},
    {"iam", "IamUsers",
     "AttachUserPolicy CreateAccessKey CreateUser DeactivateMFADevice DeleteAccessKey DeleteLoginProfile DeleteUser "
     "DeleteUserPermissionsBoundary DeleteUserPolicy DetachUserPolicy GetAccessKeyLastUsed GetUser GetUserPolicy "
     "ListAccessKeys ListAttachedUserPolicies ListGroupsForUser ListMFADevices ListUserPolicies "
     "PutUserPermissionsBoundary PutUserPolicy TagUser UntagUser UpdateAccessKey UpdateUser DeleteSSHPublicKey "
     "DeleteServiceSpecificCredential DeleteSigningCertificate ListSSHPublicKeys ListServiceSpecificCredentials "
     "ListSigningCertificates DeleteVirtualMFADevice",
     "iam::{a}:user/{n} iam::{a}:mfa/{n}", "deployment"},
    {"iam", "IamGroups", "CreateGroup DeleteGroup GetGroup RemoveUserFromGroup UpdateGroup", "iam::{a}:group/{n}",
     "deployment"},
    // A generated name ends in 26 characters.
    {"iam", "IamServerCertificates",
     "DeleteServerCertificate GetServerCertificate TagServerCertificate UntagServerCertificate "
     "UpdateServerCertificate UploadServerCertificate",
     "iam::{a}:server-certificate/{n}", "ci-?????????????????????????? dockerhub-?????????????????????????\?"},
    {"iam", "IamPolicies",
     "CreatePolicy CreatePolicyVersion DeletePolicy DeletePolicyVersion GetPolicy GetPolicyVersion "
     "ListPolicyVersions TagPolicy UntagPolicy",
     "iam::{a}:policy/{n}"},
    {"iam", "AnyGitHubProvider", "CreateOpenIDConnectProvider GetOpenIDConnectProvider",
     "iam::{a}:oidc-provider/token.actions.githubusercontent.com"},
    {"iam", "AnyGitHubProviderChange",
     "AddClientIDToOpenIDConnectProvider DeleteOpenIDConnectProvider RemoveClientIDFromOpenIDConnectProvider "
     "TagOpenIDConnectProvider UntagOpenIDConnectProvider UpdateOpenIDConnectProviderThumbprint",
     "iam::{a}:oidc-provider/token.actions.githubusercontent.com", "", kNoForeignTag},
    {"kms", "NewResources", "CreateKey", "*", "", kNewTag},
    {"kms", "AnyFirstTag", "+ TagResource", "*", "", kFirstTag},
    {"kms", "KeyAliases", "+ CreateAlias DeleteAlias UpdateAlias", "kms:{r}:{a}:alias/{n}"},
    {"kms", "TaggedResources", "*", "*", "", kOwnTag},
    {"logs", "AnyLogDelivery", "CreateLogDelivery DeleteLogDelivery"},
    {"logs", "LogGroups", "*", "logs:{r}:{a}:log-group:/{c}/* logs:{r}:{a}:log-group:{n} logs:{r}:{a}:log-group:{n}:*"},
    // AWS's own parameter and option groups are used where a database names none.
    {"rds", "Databases", "*",
     "rds:{r}:{a}:db:{n} rds:{r}:{a}:subgrp:{n} rds:{r}:{a}:pg:{n} rds:{r}:{a}:snapshot:{n}-final-* "
     "rds:{r}:{a}:pg:default.* rds:{r}:{a}:og:default:*",
     "postgres mysql rds postgres-restored mysql-restored postgres-before-* mysql-before-*"},
    {"route53", "AnyZoneRecords", "ChangeResourceRecordSets", "route53:::hostedzone/*", "", kOwnDomains},
    {"route53", "AnyZone",
     "AssociateVPCWithHostedZone ChangeTagsForResource CreateHostedZone DeleteHostedZone DisableHostedZoneDNSSEC "
     "DisassociateVPCFromHostedZone UpdateHostedZoneComment"},
    {"s3", "S3Objects",
     "AbortMultipartUpload DeleteObject DeleteObjectVersion GetObject GetObjectTagging GetObjectVersion PutObject "
     "PutObjectAcl PutObjectLegalHold PutObjectRetention PutObjectTagging",
     "s3:::{b}/*", kBucketWords},
    {"s3", "S3Buckets", "ListBucket ListBucketMultipartUploads ListBucketVersions *", "s3:::{b}", kBucketWords},
    {"secretsmanager", "Secrets", "*", "secretsmanager:{r}:{a}:secret:{c}/* secretsmanager:{r}:{a}:secret:{n}-?????\?"},
    {"sns", "Topics", "ListSubscriptionsByTopic *", "sns:{r}:{a}:{n} sns:{r}:{a}:{n}:*", "alarms"},
    {"sqs", "Queues", "*", "sqs:{r}:{a}:{n}"},
    {"ssm", "Parameters", "*", "ssm:{r}:{a}:parameter/{c}/*"},
};

// "monitoring.rds" as "MonitoringRds": letters and digits are all that a Sid may have.
std::string sid_word(std::string_view text) {
  std::string word;
  bool start = true;
  for (const unsigned char c : text) {
    if (std::isalnum(c) != 0) word += static_cast<char>(start ? std::toupper(c) : c);
    start = std::isalnum(c) == 0;
  }
  return word;
}

class Scoper {
 public:
  Scoper(const aws::Permission& permission, const std::string& own_stack, const PolicyNames& names, Powers powers)
      : permission_(permission), own_stack_(own_stack), names_(names), powers_(powers) {}

  PolicyScope scope(const ScopeRow& row) const {
    PolicyScope scope{std::string(row.sid), {}, condition(row)};
    if (!permission_.through.empty()) scope.sid += "For" + sid_word(permission_.through);
    if (row.sid == "S3Objects" && powers_ == Powers::kPlan) {
      scope.resources = readers_objects();
    } else {
      for (const std::string& pattern : split(row.resources, ' ')) scope.resources.merge(arns(pattern, row.words));
    }
    return scope;
  }

 private:
  // Only an operator can run a self-test.
  std::vector<std::string> clusters() const {
    if (powers_ == Powers::kPlan) return {names_.cluster};
    return {names_.cluster, names_.cluster + "-st0???"};
  }

  std::vector<std::string> cluster_names(std::string_view words) const {
    const std::string prefix = names_.cluster + "-";
    if (!own_stack_.empty()) return {prefix + own_stack_, prefix + own_stack_ + "-*"};
    std::vector<std::string> names;
    if (words.empty()) return names;
    for (const std::string& word : split(words, ' ')) names.push_back(prefix + word);
    if (powers_ == Powers::kEverything) names.push_back(clusters().back() + "-*");
    return names;
  }

  // Returns what the pattern's {c}, {n} or {b} stands for.
  std::vector<std::string> names_in(const std::string& pattern, std::string_view words,
                                    const std::string& account) const {
    const auto has = [&](const char* text) { return pattern.find(text) != std::string::npos; };
    if (has("{c}")) return clusters();
    if (!has("{n}") && !has("{b}")) return {""};
    std::vector<std::string> names = cluster_names(words);
    if (has("{b}")) {
      // In a bucket's name, * would also match the keys of any other bucket.
      constexpr size_t kAccountDigits = 12;
      for (std::string& name : names)
        name.insert(0, (account == "*" ? std::string(kAccountDigits, '?') : account) + "-");
      if (!names_.state_bucket.empty()) names.push_back(names_.state_bucket);
    }
    names.insert(names.end(), names_.more.begin(), names_.more.end());
    return names;
  }

  std::set<std::string> arns(const std::string& pattern, std::string_view words) const {
    if (pattern == "*") return {"*"};
    std::set<std::string> arns;
    for (const std::string& account : names_.accounts.empty() ? std::vector<std::string>{"*"} : names_.accounts) {
      for (const std::string& name : names_in(pattern, words, account))
        arns.insert(fmt::format(fmt::runtime("arn:{p}:" + pattern), fmt::arg("p", names_.partition),
                                fmt::arg("r", names_.region), fmt::arg("a", account),
                                fmt::arg("t", permission_.through), fmt::arg("c", name), fmt::arg("n", name),
                                fmt::arg("b", name)));
    }
    return arns;
  }

  // The states, and the objects that a plan or `status` needs and that have neither keys nor applications' data.
  std::set<std::string> readers_objects() const {
    PolicyNames plain{names_.partition, "", "", names_.accounts, names_.cluster};
    const std::string platform;
    const Scoper scoper(permission_, platform, plain, powers_);
    std::set<std::string> objects;
    for (const std::string& key : split(kReadersKeys, ' ')) objects.merge(scoper.arns("s3:::{b}/" + key, "cloudinit"));
    for (const char* key : {"session-lock.json", "terrace/certs/index.json"})
      objects.merge(scoper.arns(fmt::format("s3:::{{b}}/{}", key), "config"));
    objects.merge(scoper.arns("s3:::{b}/backups/*", "backups"));
    plain.state_bucket = names_.state_bucket;
    objects.merge(scoper.arns("s3:::{b}/*", "states"));
    return objects;
  }

  nlohmann::json record_names() const {
    // A self-test's cluster has a private domain of its name.
    std::set<std::string> domains = {clusters().back() + ".internal"};
    domains.insert(names_.domains.begin(), names_.domains.end());
    nlohmann::json patterns = nlohmann::json::array();
    for (const std::string& domain : domains) patterns.insert(patterns.end(), {domain, "*." + domain});
    return patterns;
  }

  nlohmann::json condition(const ScopeRow& row) const {
    constexpr const char* kTagOfResource = "aws:ResourceTag/Cluster";
    constexpr const char* kTagOfRequest = "aws:RequestTag/Cluster";
    const std::string& through = permission_.through;
    nlohmann::json condition;
    if (row.condition == kOwnTag) condition["StringLike"][kTagOfResource] = clusters();
    if (row.condition == kNewTag || row.condition == kFirstTag) condition["StringLike"][kTagOfRequest] = clusters();
    if (row.condition == kNoForeignTag || row.condition == kFirstTag)
      condition["StringLikeIfExists"][kTagOfResource] = clusters();
    if (row.condition == kWhileCreating)
      condition["StringLike"][split(permission_.action, ':').front() + ":CreateAction"] = "*";
    if (row.condition == kOwnDomains)
      condition["ForAllValues:StringLike"]["route53:ChangeResourceRecordSetsNormalizedRecordNames"] = record_names();
    if (row.condition == kOwnDatabase)
      condition["StringLike"]["aws:ResourceTag/aws:rds:primaryDBInstanceArn"] = arns("rds:{r}:{a}:db:{n}", row.words);
    // The same ending in every partition. "AWS KMS condition keys" in the KMS guide
    if (row.condition == kViaService)
      condition["StringEquals"]["kms:ViaService"] = fmt::format("{}.{}.amazonaws.com", through, names_.region);
    if (row.condition == kLinkedToService) condition["StringEquals"]["iam:AWSServiceName"] = through + ".amazonaws.com";
    if (row.condition == kPassedToService) {
      nlohmann::json& service = condition["StringEquals"]["iam:PassedToService"] = through + ".amazonaws.com";
      // In China, EC2 has two names.
      if (through == "ec2" && names_.partition == "aws-cn") service = {"ec2.amazonaws.com", "ec2." + names_.dns_suffix};
    }
    return condition;
  }

  const aws::Permission& permission_;
  const std::string& own_stack_;
  const PolicyNames& names_;
  Powers powers_;
};

}  // namespace

std::vector<PolicyScope> scopes_of(const aws::Permission& permission, const std::string& own_stack,
                                   const PolicyNames& names, Powers powers) {
  const std::string action = permission.action.substr(permission.action.find(':') + 1);
  const bool describes = permission.through.empty() && (action.starts_with("Describe") || action.starts_with("List") ||
                                                        has_word(kOtherDescriptions, permission.action));
  const Scoper scoper(permission, own_stack, names, powers);
  std::vector<PolicyScope> scopes;
  for (const ScopeRow& row : permission.through.empty() ? std::span<const ScopeRow>(kScopes) : kIndirectScopes) {
    if (row.service != permission.service) continue;
    if (!has_word(row.actions, action) && (describes || !has_word(row.actions, "*"))) continue;
    scopes.push_back(scoper.scope(row));
    if (!has_word(row.actions, "+")) return scopes;
  }
  if (describes) scopes.push_back({"AnyDescription", {"*"}, nullptr});
  return scopes;
}

bool is_open_to_readers(const std::string& key) {
  return std::ranges::any_of(split(kReadersKeys, ' '),
                             [&](const std::string& pattern) { return fnmatch(pattern.c_str(), key.c_str(), 0) == 0; });
}

}  // namespace terrace::cluster
