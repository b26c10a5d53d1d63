"""Rules that AWS enforces beyond its models. Each entry has operations, a condition from strict_conditions.py, AWS's
error code and message, and the page that documents it. The condition's result replaces {} in the message."""
import collections
import dataclasses
import re
import typing

from . import strict_conditions as on
from . import strict_times
from .strict_conditions import (
    longer,
    many,
    not_in,
    outside,
    several,
    together,
    twice,
    unlike,
)
from .strict_models import Rejected

EC2 = "https://docs.aws.amazon.com/AWSEC2/latest/APIReference/"
EC2_ERRORS = EC2 + "errors-overview.html"
GROUPS = "https://docs.aws.amazon.com/autoscaling/ec2/APIReference/"
IAM = "https://docs.aws.amazon.com/IAM/latest/APIReference/"
IAM_QUOTAS = "https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_iam-quotas.html"
S3 = "https://docs.aws.amazon.com/AmazonS3/latest/API/"
S3_GUIDE = "https://docs.aws.amazon.com/AmazonS3/latest/userguide/"
ROUTE53 = "https://docs.aws.amazon.com/Route53/latest/APIReference/"
ROUTE53_GUIDE = "https://docs.aws.amazon.com/Route53/latest/DeveloperGuide/"
ELB = "https://docs.aws.amazon.com/elasticloadbalancing/2012-06-01/APIReference/"
ELBV2 = "https://docs.aws.amazon.com/elasticloadbalancing/latest/APIReference/"
RDS = "https://docs.aws.amazon.com/AmazonRDS/latest/APIReference/"
EFS = "https://docs.aws.amazon.com/efs/latest/ug/"
CLOUDTRAIL = "https://docs.aws.amazon.com/awscloudtrail/latest/APIReference/"
KMS = "https://docs.aws.amazon.com/kms/latest/APIReference/"
SSM = "https://docs.aws.amazon.com/systems-manager/latest/APIReference/"
SECRETS = "https://docs.aws.amazon.com/secretsmanager/latest/apireference/"

OF_GROUPS = r"[a-zA-Z0-9 ._\-:/()#,@\[\]+=&;{}!$*]*"
OF_BALANCERS = "(?!-)[A-Za-z0-9-]{1,32}(?<!-)"
OF_BUCKETS = (r"(?!xn--|sthree-|amzn-s3-demo-|\d+\.\d+\.\d+\.\d+$)[a-z0-9](?!.*\.\.)[a-z0-9.-]{1,61}[a-z0-9]"
              r"(?<!-s3alias)(?<!--ol-s3)(?<!\.mrap)(?<!--x-s3)(?<!--table-s3)")
OF_TRAILS = r"(?!\d+\.\d+\.\d+\.\d+$)[A-Za-z0-9]+([._-][A-Za-z0-9]+)*"
AUTHORIZING = "ec2:AuthorizeSecurityGroupIngress ec2:AuthorizeSecurityGroupEgress"
DESCRIBED = " ".join(f"{at}.Description" for at in (
    "IpPermissions.IpRanges", "IpPermissions.Ipv6Ranges", "IpPermissions.PrefixListIds",
    "IpPermissions.UserIdGroupPairs", "SecurityGroupRules.SecurityGroupRule"))
TAG_KEYS, TAG_VALUES = "Tags.Key TagSpecifications.Tags.Key", "Tags.Value TagSpecifications.Tags.Value"
LAUNCHING = "autoscaling:CreateAutoScalingGroup autoscaling:UpdateAutoScalingGroup"
PROCESSES = ("Launch", "Terminate", "AddToLoadBalancer", "AlarmNotification", "AZRebalance", "HealthCheck",
    "InstanceRefresh", "ReplaceUnhealthy", "ScheduledActions")
POLICIES = (r"Default|AllocationStrategy|ClosestToNextInstanceHour|NewestInstance|OldestInstance|"
            r"OldestLaunchConfiguration|OldestLaunchTemplate|arn:.+")
DATABASES = "rds:CreateDBInstance rds:ModifyDBInstance"
PROVIDER_ISSUES = "https://github.com/hashicorp/terraform-provider-aws/issues/"

TABLE: tuple[tuple[str, typing.Callable, str, str, str], ...] = (
    ("ec2:CreateSubnet", on.subnet_size, "InvalidSubnet.Range", "The CIDR '{}' is invalid.",
     EC2 + "API_CreateSubnet.html"),
    ("ec2:CreateRoute ec2:ReplaceRoute", on.none_of(*on.DESTINATIONS), "MissingParameter",
     "The request must contain a destination", EC2 + "API_CreateRoute.html"),
    ("ec2:CreateRoute ec2:ReplaceRoute", on.none_of(*on.TARGETS), "MissingParameter",
     "The request must contain a target", EC2 + "API_CreateRoute.html"),
    ("ec2:CreateRoute ec2:ReplaceRoute", several(*on.TARGETS), "InvalidParameterCombination",
     "The request must contain exactly one target", EC2 + "API_CreateRoute.html"),
    ("ec2:CreateSecurityGroup", on.like("GroupName", "sg-.*"), "InvalidParameterValue",
     "Invalid security group name '{}': it may not begin with sg-", EC2 + "API_CreateSecurityGroup.html"),
    ("ec2:CreateSecurityGroup", unlike("GroupName", OF_GROUPS), "InvalidParameterValue",
     "Value ({}) for parameter GroupName is invalid. Character sets beyond ASCII are not supported.",
     EC2 + "API_CreateSecurityGroup.html"),
    ("ec2:CreateSecurityGroup", unlike("GroupDescription Description", OF_GROUPS), "InvalidParameterValue",
     "Value ({}) for parameter GroupDescription is invalid.", EC2 + "API_CreateSecurityGroup.html"),
    ("ec2:CreateSecurityGroup", longer("GroupName GroupDescription Description", 255), "InvalidParameterValue",
     "Value ({}) is longer than 255 characters", EC2 + "API_CreateSecurityGroup.html"),
    ("ec2:CreateSecurityGroup", on.same_group_name, "InvalidGroup.Duplicate",
     "The security group '{}' already exists for VPC", EC2 + "API_CreateSecurityGroup.html"),
    ("ec2:DeleteSecurityGroup", on.default_group, "CannotDelete",
     "The default security group may not be deleted by a user", EC2_ERRORS),
    ("ec2:DeleteSecurityGroup", on.group_in_use, "DependencyViolation", "resource {} has a dependent object",
     EC2 + "API_DeleteSecurityGroup.html"),
    ("ec2:DeleteSecurityGroup", on.group_referenced, "DependencyViolation", "resource {} has a dependent object",
     EC2 + "API_DeleteSecurityGroup.html"),
    ("ec2:ModifySecurityGroupRules", on.other_source, "InvalidParameterValue",
     "Invalid rule type for security group rule {}.", EC2 + "API_ModifySecurityGroupRules.html"),
    (AUTHORIZING, on.no_ports, "InvalidParameterValue",
     "Invalid value 'Must specify both from and to ports with TCP/UDP.' for portRange.", EC2 + "API_IpPermission.html"),
    (AUTHORIZING, on.ports_reversed, "InvalidParameterValue", "Invalid TCP port range", EC2 + "API_IpPermission.html"),
    (AUTHORIZING, outside("FromPort ToPort IpPermissions.FromPort IpPermissions.ToPort", -1, 65535),
     "InvalidParameterValue", "Invalid value '{}' for port", EC2 + "API_IpPermission.html"),
    (AUTHORIZING + " ec2:ModifySecurityGroupRules", longer(DESCRIBED, 255), "InvalidParameterValue",
     "Invalid rule description '{}': it is longer than 255 characters", EC2 + "API_IpRange.html"),
    (AUTHORIZING + " ec2:ModifySecurityGroupRules", unlike(DESCRIBED, OF_GROUPS), "InvalidParameterValue",
     "Invalid rule description. Valid descriptions are strings less than 256 characters from the following set:  "
     "a-zA-Z0-9. _-:/()#,@[]+=&;{{}}!$*", EC2 + "API_IpRange.html"),
    ("ec2:*", on.like(TAG_KEYS, "(?i:aws:).*"), "InvalidParameterValue",
     "Tag keys starting with 'aws:' are reserved for internal use", EC2 + "API_Tag.html"),
    ("ec2:*", longer(TAG_KEYS, 128), "InvalidParameterValue", "Tag key exceeds the maximum length of 128 characters",
     EC2 + "API_Tag.html"),
    ("ec2:*", longer(TAG_VALUES, 256), "InvalidParameterValue",
     "Tag value exceeds the maximum length of 256 characters", EC2 + "API_Tag.html"),
    ("ec2:*", on.same_tags, "InvalidParameterValue", "Duplicate tag key '{}' specified.", EC2 + "API_CreateTags.html"),
    ("ec2:*", on.many_filter_values, "FilterLimitExceeded",
     "The maximum number of filter values specified on a single call is 200", EC2_ERRORS),
    ("ec2:RunInstances", on.no_image, "InvalidAMIID.NotFound", "The image id '[{}]' does not exist", EC2_ERRORS),
    ("ec2:RunInstances", on.other_architecture, "InvalidParameterValue",
     "The architecture of the specified instance type does not match the architecture '{}' of the specified AMI.",
     EC2_ERRORS),
    ("ec2:RunInstances", on.no_such_key, "InvalidKeyPair.NotFound", "The key pair '{}' does not exist", EC2_ERRORS),
    ("ec2:RunInstances", on.group_of_other_network, "InvalidParameter",
     "Security group {} and the subnet belong to different networks.", EC2_ERRORS),
    ("ec2:RunInstances", on.volume_too_small, "InvalidBlockDeviceMapping", "{}", EC2 + "API_EbsBlockDevice.html"),
    ("ec2:RunInstances", on.credits_without_burst, "InstanceCreditSpecification.NotSupported",
     "The specified instance type does not use CPU credits for CPU usage", EC2_ERRORS),
    ("ec2:RunInstances ec2:ModifyInstanceCreditSpecification",
     not_in("CreditSpecification.CpuCredits InstanceCreditSpecifications.CpuCredits", "standard", "unlimited"),
     "InvalidCpuCredits.Malformed", "The value '{}' for CpuCredits is not valid", EC2_ERRORS),
    ("ec2:DescribeInstanceCreditSpecifications ec2:ModifyInstanceCreditSpecification",
     on.credits_requested_without_burst, "InstanceCreditSpecification.NotSupported",
     "The instance '{}' does not use CPU credits for CPU usage", EC2_ERRORS),
    ("ec2:RunInstances ec2:CreateLaunchTemplate ec2:CreateLaunchTemplateVersion", on.user_data_too_long,
     "InvalidParameterValue", "User data is limited to 16384 bytes", EC2 + "API_RequestLaunchTemplateData.html"),
    ("ec2:ModifyInstanceAttribute", on.must_be_stopped, "IncorrectInstanceState",
     "The instance '{}' is not in the 'stopped' state.", EC2_ERRORS),
    ("ec2:CreateVolume ec2:RunInstances ec2:CreateLaunchTemplate", on.volume_of_wrong_size, "InvalidParameterValue",
     "Volume of {}GiB is invalid for its type", EC2 + "API_EbsBlockDevice.html"),
    ("ec2:CreateVolume ec2:RunInstances ec2:CreateLaunchTemplate", on.volume_of_wrong_speed, "InvalidParameterValue",
     "Volume iops of {} is invalid for its type", EC2 + "API_EbsBlockDevice.html"),
    ("ec2:RunInstances ec2:CreateLaunchTemplate", on.throughput_of_others, "InvalidParameterCombination",
     "The parameter Throughput is only supported for gp3 volumes", EC2 + "API_EbsBlockDevice.html"),
    ("ec2:AttachVolume", on.volume_in_other_zone, "InvalidVolume.ZoneMismatch",
     "The volume '{}' is not in the same availability zone as the instance", EC2_ERRORS),
    ("ec2:DeleteSubnet", on.subnet_in_use, "DependencyViolation",
     "The subnet '{}' has dependencies and cannot be deleted.", EC2 + "API_DeleteSubnet.html"),
    ("ec2:DeleteVpc", on.network_in_use, "DependencyViolation", "The vpc '{}' has dependencies and cannot be deleted.",
     EC2 + "API_DeleteVpc.html"),
    ("ec2:DetachInternetGateway", on.public_addresses_left, "DependencyViolation",
     "Network {} has some mapped public address(es). Please unmap those public address(es) before detaching the "
     "gateway.", EC2 + "API_DetachInternetGateway.html"),
    ("ec2:AssociateRouteTable", on.subnet_has_table, "Resource.AlreadyAssociated",
     "the specified association for route table {} conflicts with an existing association", EC2_ERRORS),
    ("ec2:ReleaseAddress", on.address_in_use, "InvalidIPAddress.InUse", "Address {} is in use.",
     EC2 + "API_ReleaseAddress.html"),
    ("ec2:CreateNatGateway", on.public_gateway_without_address, "MissingParameter",
     "The request must include the AllocationId parameter. Add the required parameter and retry the request.",
     EC2 + "API_CreateNatGateway.html"),
    ("ec2:CreateNatGateway", on.private_gateway_with_address, "InvalidParameter",
     "AllocationId is not supported for private NAT gateways", EC2 + "API_CreateNatGateway.html"),
    ("ec2:CreateNatGateway", on.address_in_use, "Resource.AlreadyAssociated",
     "Elastic IP address [{}] is already associated", EC2 + "API_CreateNatGateway.html"),
    ("ec2:ModifyVpcAttribute", several("EnableDnsSupport", "EnableDnsHostnames", "EnableNetworkAddressUsageMetrics"),
     "InvalidParameterCombination", "Fields for multiple attribute types specified",
     EC2 + "API_ModifyVpcAttribute.html"),
    ("ec2:ModifySubnetAttribute",
     several("AssignIpv6AddressOnCreation", "MapPublicIpOnLaunch", "MapCustomerOwnedIpOnLaunch", "EnableDns64",
         "PrivateDnsHostnameTypeOnLaunch", "EnableResourceNameDnsARecordOnLaunch",
         "EnableResourceNameDnsAAAARecordOnLaunch"), "InvalidParameterCombination",
         "Fields for multiple attribute types specified", EC2 + "API_ModifySubnetAttribute.html"),
    ("ec2:CreateVpcEndpoint", on.endpoint_kind("Gateway", "SubnetIds", "SecurityGroupIds", "PrivateDnsEnabled"),
     "InvalidParameter", "Gateway endpoints do not support subnets, security groups and private DNS",
     EC2 + "API_CreateVpcEndpoint.html"),
    ("ec2:CreateVpcEndpoint", on.endpoint_kind("Interface", "RouteTableIds"), "InvalidParameter",
     "Interface endpoints do not support route tables", EC2 + "API_CreateVpcEndpoint.html"),
    ("ec2:CreateVpcEndpoint", on.private_names_off, "InvalidParameter",
     "Enabling private DNS requires both enableDnsSupport and enableDnsHostnames VPC attributes set to true for {}",
     EC2 + "API_CreateVpcEndpoint.html"),
    ("ec2:CreateVpcEndpoint", on.service_elsewhere, "InvalidServiceName",
     "The Vpc Endpoint Service '{}' does not exist", EC2_ERRORS),
    ("ec2:CreateVpcEndpoint", on.table_has_endpoint, "RouteAlreadyExists",
     "route table {} already has a route with this destination-prefix-list-id", EC2_ERRORS),

    (LAUNCHING, on.min_above_max, "ValidationError", "Max bound must be greater than or equal to min bound",
     GROUPS + "API_CreateAutoScalingGroup.html"),
    (LAUNCHING + " autoscaling:SetDesiredCapacity", on.desired_out_of_bounds, "ValidationError", "{}",
     GROUPS + "API_SetDesiredCapacity.html"),
    ("autoscaling:CreateAutoScalingGroup", on.like("AutoScalingGroupName", ".*:.*"), "ValidationError",
     "Invalid name '{}': a name may not have a colon", GROUPS + "API_CreateAutoScalingGroup.html"),
    (LAUNCHING, on.lifetime_too_short, "ValidationError", "MaxInstanceLifetime must be 0 or at least 86400",
     GROUPS + "API_CreateAutoScalingGroup.html"),
    (LAUNCHING, unlike("TerminationPolicies", POLICIES), "ValidationError", "Unsupported termination policy {}",
     GROUPS + "API_CreateAutoScalingGroup.html"),
    (LAUNCHING, unlike("HealthCheckType", "((EC2|EBS|ELB|VPC_LATTICE)(,|$))+"), "ValidationError",
     "Invalid health check type {}", GROUPS + "API_CreateAutoScalingGroup.html"),
    (LAUNCHING, on.not_launchable, "ValidationError", "You must use a valid fully-formed launch template. {}",
     EC2 + "API_EbsBlockDevice.html"),
    ("autoscaling:CreateAutoScalingGroup autoscaling:AttachLoadBalancers", on.no_such_balancer, "ValidationError",
     "Provided Load Balancers may not be valid. Please ensure they exist and try again. ({})",
     GROUPS + "API_AttachLoadBalancers.html"),
    ("autoscaling:DeleteAutoScalingGroup", on.group_has_instances, "ResourceInUse",
     "You cannot delete an AutoScalingGroup while there are instances or pending Spot instance request(s) still in "
     "the group.", GROUPS + "API_DeleteAutoScalingGroup.html"),
    ("autoscaling:PutLifecycleHook", outside("HeartbeatTimeout", 30, 7200), "ValidationError",
     "Heartbeat timeout must be between 30 and 7200, not {}", GROUPS + "API_PutLifecycleHook.html"),
    ("autoscaling:PutLifecycleHook", not_in("DefaultResult", "CONTINUE", "ABANDON"), "ValidationError",
     "Invalid default result {}", GROUPS + "API_PutLifecycleHook.html"),
    ("autoscaling:PutLifecycleHook",
     not_in("LifecycleTransition", "autoscaling:EC2_INSTANCE_LAUNCHING", "autoscaling:EC2_INSTANCE_TERMINATING"),
     "ValidationError", "Invalid lifecycle transition {}", GROUPS + "API_PutLifecycleHook.html"),
    ("autoscaling:SuspendProcesses autoscaling:ResumeProcesses", not_in("ScalingProcesses", *PROCESSES),
     "ValidationError", "Invalid process {}", GROUPS + "API_SuspendProcesses.html"),
    ("autoscaling:TerminateInstanceInAutoScalingGroup", on.not_managed, "ValidationError",
     "Instance Id not found - No managed instance found for instance ID: {}",
     GROUPS + "API_TerminateInstanceInAutoScalingGroup.html"),
    ("autoscaling:TerminateInstanceInAutoScalingGroup", on.below_min, "ValidationError",
     "Currently, desiredSize equals minSize ({}). Terminating instance without replacement will violate group's min "
     "size constraint.", GROUPS + "API_SetDesiredCapacity.html"),

    ("iam:CreateRole", on.same_name("RoleName", "roles", "Role"), "EntityAlreadyExists", "{} already exists.",
     IAM + "API_CreateRole.html"),
    ("iam:CreateInstanceProfile", on.same_name("InstanceProfileName", "instance_profiles", "Instance Profile"),
     "EntityAlreadyExists", "{} already exists.", IAM_QUOTAS),
    ("iam:CreateRole iam:UpdateAssumeRolePolicy", on.trust_with_resource, "MalformedPolicyDocument",
     "Has prohibited field Resource",
     "https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_elements_resource.html"),
    ("iam:CreateRole iam:UpdateAssumeRolePolicy", on.document_too_long(2048), "LimitExceeded",
     "Cannot exceed quota for ACLSizePerRole: 2048", IAM_QUOTAS),
    ("iam:CreatePolicy iam:CreatePolicyVersion", on.document_too_long(6144), "LimitExceeded",
     "Cannot exceed quota for PolicySize: 6144", IAM_QUOTAS),
    ("iam:PutRolePolicy", on.inline_too_long("Role", 10240), "LimitExceeded",
     "Maximum policy size of 10240 bytes exceeded", IAM_QUOTAS),
    ("iam:PutUserPolicy", on.inline_too_long("User", 2048), "LimitExceeded",
     "Maximum policy size of 2048 bytes exceeded", IAM_QUOTAS),
    ("iam:PutGroupPolicy", on.inline_too_long("Group", 5120), "LimitExceeded",
     "Maximum policy size of 5120 bytes exceeded", IAM_QUOTAS),
    ("iam:DeletePolicy", on.policy_attached, "DeleteConflict", "Cannot delete a policy attached to entities.",
     IAM + "API_DeletePolicy.html"),
    ("iam:DeleteUser", on.user_has_dependents, "DeleteConflict",
     "Cannot delete entity, must delete access keys and policies first.", IAM + "API_DeleteUser.html"),
    ("iam:DeleteGroup", on.group_has_users, "DeleteConflict",
     "Cannot delete entity, must remove users and policies from group first.", IAM + "API_DeleteGroup.html"),
    ("iam:DeleteServerCertificate", on.certificate_in_use, "DeleteConflict", "Certificate: {}",
     IAM + "API_DeleteServerCertificate.html"),

    ("s3:CreateBucket", unlike("Bucket", OF_BUCKETS), "InvalidBucketName", "The specified bucket is not valid.",
     S3_GUIDE + "bucketnamingrules.html"),
    ("s3:PutObject", on.key_too_long, "KeyTooLongError", "Your key is too long", S3_GUIDE + "object-keys.html"),
    ("s3:CreateBucket s3:PutBucketAcl s3:PutObject s3:PutObjectAcl", on.acls_disabled, "AccessControlListNotSupported",
     "The bucket does not allow ACLs", S3_GUIDE + "about-object-ownership.html"),
    ("s3:PutBucketPolicy", on.policy_no_json, "MalformedPolicy",
     "Policies must be valid JSON and the first byte must be '{{'", S3 + "ErrorResponses.html"),
    ("s3:PutBucketPolicy", on.policy_of_other_bucket, "MalformedPolicy", "Policy has invalid resource",
     S3 + "ErrorResponses.html"),
    ("s3:PutBucketPolicy", on.policy_public, "AccessDenied",
     "User is not authorized to perform: s3:PutBucketPolicy because public policies are blocked by the "
     "BlockPublicPolicy block public access setting.", S3_GUIDE + "access-control-block-public-access.html"),
    ("s3:PutObject", on.tags_in_header, "BadRequest", "Object tags cannot be greater than 10",
     S3_GUIDE + "object-tagging.html"),
    ("s3:PutBucketTagging", many("Tagging.TagSet", 50), "BadRequest", "Bucket tag count cannot be greater than 50",
     S3_GUIDE + "CostAllocTagging.html"),
    ("s3:PutBucketLifecycleConfiguration", twice("LifecycleConfiguration.Rules.ID"), "InvalidArgument",
     "Rule ID must be unique. Found same ID for more than one rule", S3 + "API_LifecycleRule.html"),
    ("s3:PutBucketLifecycleConfiguration", on.rule_does_nothing, "InvalidRequest",
     "At least one action needs to be specified in a rule", S3_GUIDE + "intro-lifecycle-rules.html"),
    ("s3:PutBucketLifecycleConfiguration", on.expires_before_move, "InvalidArgument",
     "'Days' in the Expiration action must be greater than 'Days' in the Transition action",
     S3_GUIDE + "lifecycle-transition-general-considerations.html"),
    ("s3:DeleteObjects", many("Delete.Objects", 1000), "MalformedXML",
     "The XML you provided was not well-formed or did not validate against our published schema",
     S3 + "API_DeleteObjects.html"),
    ("s3:PutBucketEncryption", on.key_without_kms, "InvalidArgument",
     "a KMSMasterKeyID is not applicable if the default sse algorithm is not aws:kms or aws:kms:dsse",
     S3 + "API_ServerSideEncryptionByDefault.html"),
    ("s3:PutBucketVersioning", on.locked_bucket_suspended, "InvalidBucketState",
     "An Object Lock configuration is present on this bucket, so the versioning state cannot be changed.",
     S3_GUIDE + "object-lock-managing.html"),
    ("s3:PutObject", on.locked_without_checksum, "InvalidRequest",
     "Content-MD5 OR x-amz-checksum- HTTP header is required for Put Object requests with Object Lock parameters",
     S3 + "API_PutObject.html"),

    ("route53:CreateHostedZone", on.same_reference, "HostedZoneAlreadyExists",
     "A hosted zone has already been created with the specified caller reference.",
     ROUTE53 + "API_CreateHostedZone.html"),
    ("route53:CreateHostedZone", on.network_knows_name, "ConflictingDomainExists",
     "The VPC {} is already associated with another hosted zone that has the same name",
     ROUTE53 + "API_CreateHostedZone.html"),
    ("route53:ChangeResourceRecordSets", on.neither_alias_nor_values, "InvalidInput",
     "Invalid request: Expected exactly one of [AliasTarget, all of [TTL, and ResourceRecords], or "
     "TrafficPolicyInstanceId] in Change with {}", ROUTE53 + "API_ResourceRecordSet.html"),
    ("route53:ChangeResourceRecordSets", on.routed_without_identifier, "InvalidInput",
     "Invalid request: Missing field 'SetIdentifier' or a routing policy in Change with [Name={}]",
     ROUTE53 + "API_ResourceRecordSet.html"),
    ("route53:ChangeResourceRecordSets", on.no_address, "InvalidChangeBatch",
     "[Invalid Resource Record: '{}' is not a valid address]", ROUTE53_GUIDE + "ResourceRecordTypes.html"),
    ("route53:ChangeResourceRecordSets", on.cname_at_apex, "InvalidChangeBatch",
     "[RRSet of type CNAME with DNS name {} is not permitted at apex in zone]",
     ROUTE53_GUIDE + "ResourceRecordTypes.html"),
    ("route53:ChangeResourceRecordSets", on.cname_with_other_records, "InvalidChangeBatch",
     "[RRSet with DNS name {} conflicts with another one: a CNAME stands alone]",
     ROUTE53_GUIDE + "ResourceRecordTypes.html"),
    ("route53:ChangeResourceRecordSets", on.several_names, "InvalidChangeBatch",
     "[Invalid Resource Record: {} has more than one value for a CNAME]", ROUTE53 + "API_ResourceRecord.html"),
    ("route53:ChangeResourceRecordSets", on.text_without_quotes, "InvalidChangeBatch",
     "[Invalid Resource Record: FATAL problem: InvalidCharacterString (Value should be enclosed in quotation marks) "
     "encountered with '{}']", ROUTE53_GUIDE + "ResourceRecordTypes.html"),
    ("route53:ChangeResourceRecordSets", on.same_values, "InvalidChangeBatch", "[Duplicate Resource Record: '{}']",
     ROUTE53 + "API_ResourceRecord.html"),
    ("route53:ChangeResourceRecordSets route53:CreateHostedZone", on.long_label, "InvalidChangeBatch",
     "[FATAL problem: DomainLabelTooLong (Domain label is too long) encountered with '{}']",
     ROUTE53_GUIDE + "DomainNameFormat.html"),

    ("elb:CreateLoadBalancer", unlike("LoadBalancerName", OF_BALANCERS), "ValidationError",
     "LoadBalancer name {} is not valid", ELB + "API_CreateLoadBalancer.html"),
    ("elb:CreateLoadBalancer", on.none_of("AvailabilityZones", "Subnets"), "ValidationError",
     "Either AvailabilityZones or SubnetIds must be specified", ELB + "API_CreateLoadBalancer.html"),
    ("elb:CreateLoadBalancer", on.same_zone, "InvalidConfigurationRequest",
     "ELB cannot be attached to multiple subnets in the same AZ.", ELB + "API_AttachLoadBalancerToSubnets.html"),
    ("elb:CreateLoadBalancer elbv2:CreateLoadBalancer", on.no_internet_gateway, "InvalidSubnet",
     "VPC {} has no internet gateway", ELB + "API_CreateLoadBalancer.html"),
    ("elb:CreateLoadBalancer", not_in("Scheme", "internal", "internet-facing"), "InvalidScheme",
     "The scheme {} is not valid", ELB + "API_CreateLoadBalancer.html"),
    ("elb:CreateLoadBalancer elb:CreateLoadBalancerListeners", on.no_certificate, "CertificateNotFound",
     "Server Certificate not found for the key: null", ELB + "API_Listener.html"),
    ("elb:CreateLoadBalancer elb:CreateLoadBalancerListeners", on.other_layer, "InvalidConfigurationRequest",
     "Listener's protocol and instance protocol must be on the same layer", ELB + "API_Listener.html"),
    ("elb:CreateLoadBalancer elb:AddTags", many("Tags", 10), "TooManyTags",
     "The quota for the number of tags that can be assigned to a load balancer has been reached",
     ELB + "API_AddTags.html"),
    ("elb:ConfigureHealthCheck", on.slower_than_interval, "ValidationError",
     "HealthCheck timeout must be less than interval", ELB + "API_HealthCheck.html"),
    ("elb:ConfigureHealthCheck", on.wrong_target, "ValidationError", "HealthCheck target {} is not valid",
     ELB + "API_HealthCheck.html"),
    ("elb:RegisterInstancesWithLoadBalancer", on.no_running_instance, "InvalidInstance",
     "EC2 instance {} is not running", ELB + "API_RegisterInstancesWithLoadBalancer.html"),
    ("elbv2:CreateLoadBalancer", unlike("Name", "(?!internal-)" + OF_BALANCERS), "ValidationError",
     "The load balancer name '{}' is not valid", ELBV2 + "API_CreateLoadBalancer.html"),
    ("elbv2:CreateLoadBalancer", on.same_zone, "InvalidConfigurationRequest",
     "A load balancer cannot be attached to multiple subnets in the same Availability Zone",
     ELBV2 + "API_CreateLoadBalancer.html"),
    ("elbv2:CreateLoadBalancer", on.one_zone, "ValidationError",
     "At least two subnets in two different Availability Zones must be specified",
     ELBV2 + "API_CreateLoadBalancer.html"),

    ("rds:CreateDBInstance", on.no_master, "InvalidParameterValue", "Invalid master user name",
     RDS + "API_CreateDBInstance.html"),
    (DATABASES, on.passwords_too_short, "InvalidParameterValue",
     "The parameter MasterUserPassword is not a valid password because it is shorter than 8 characters.",
     RDS + "API_CreateDBInstance.html"),
    (DATABASES, unlike("MasterUserPassword", r'[^/"@]*'), "InvalidParameterValue",
     "The parameter MasterUserPassword is not a valid password. Only printable ASCII characters besides '/', '@', "
     "'\"', ' ' may be used.", RDS + "API_CreateDBInstance.html"),
    ("rds:CreateDBInstance", unlike("MasterUsername", r"[A-Za-z][A-Za-z0-9_]{0,62}"), "InvalidParameterValue",
     "MasterUsername {} is not valid", RDS + "API_CreateDBInstance.html"),
    ("rds:CreateDBInstance", on.too_little_storage, "InvalidParameterValue",
     "Invalid storage size for engine and storage type: {}", RDS + "API_CreateDBInstance.html"),
    ("rds:CreateDBInstance", unlike("DBInstanceClass", r"db\..+"), "InvalidParameterValue",
     "Invalid DB Instance class: {}", RDS + "API_CreateDBInstance.html"),
    ("rds:CreateDBInstance", unlike("DBName", "([A-Za-z_][A-Za-z0-9_]*)?"), "InvalidParameterValue",
     "DBName {} must begin with a letter and contain only alphanumeric characters.", RDS + "API_CreateDBInstance.html"),
    (DATABASES, outside("BackupRetentionPeriod", 0, 35), "InvalidParameterValue", "Invalid backup retention period: {}",
     RDS + "API_CreateDBInstance.html"),
    (DATABASES, outside("Port DBPortNumber", 1150, 65535), "InvalidParameterValue", "Invalid database port: {}",
     RDS + "API_CreateDBInstance.html"),
    (DATABASES, not_in("MonitoringInterval", 0, 1, 5, 10, 15, 30, 60), "InvalidParameterValue",
     "Invalid monitoring interval: {}", RDS + "API_CreateDBInstance.html"),
    ("rds:CreateDBInstance", on.monitored_without_role, "InvalidParameterCombination",
     "A MonitoringRoleARN value is required if you specify a MonitoringInterval value other than 0.",
     RDS + "API_CreateDBInstance.html"),
    (DATABASES, together("ManageMasterUserPassword", "MasterUserPassword"), "InvalidParameterCombination",
     "You can't specify MasterUserPassword for an instance with ManageMasterUserPassword enabled.",
     RDS + "API_CreateDBInstance.html"),
    (DATABASES, on.short_window, "InvalidParameterValue", "The backup window {} must be at least 30 minutes.",
     RDS + "API_CreateDBInstance.html"),
    ("rds:CreateDBInstance", on.fixed_zone_and_several, "InvalidParameterCombination",
     "Requesting a specific availability zone is not valid for Multi-AZ instances.", RDS + "API_CreateDBInstance.html"),
    (DATABASES, on.no_such_group("VpcSecurityGroupIds"), "InvalidParameterValue",
     "Invalid security group , groupId= {}, groupName=.", RDS + "API_CreateDBInstance.html"),
    ("rds:CreateDBSubnetGroup rds:ModifyDBSubnetGroup", on.too_few_zones, "DBSubnetGroupDoesNotCoverEnoughAZs",
     "The DB subnet group doesn't meet Availability Zone (AZ) coverage requirement. Add subnets to cover at least 2 "
     "AZs.", RDS + "API_CreateDBSubnetGroup.html"),
    ("rds:CreateDBSubnetGroup", on.like("DBSubnetGroupName", "(?i:default)"), "InvalidParameterValue",
     "The DB subnet group name {} is reserved", RDS + "API_CreateDBSubnetGroup.html"),
    ("rds:DeleteDBSubnetGroup", on.subnet_group_in_use, "InvalidDBSubnetGroupStateFault",
     "Cannot delete the subnet group because at least one database instance is still using it.",
     RDS + "API_DeleteDBSubnetGroup.html"),
    ("rds:ModifyDBInstance", on.shrinks, "InvalidParameterCombination",
     "Invalid storage size for modifying the DB instance: it can't be reduced.", RDS + "API_ModifyDBInstance.html"),
    ("rds:ModifyDBInstance", on.grows_too_little, "InvalidParameterCombination",
     "Invalid storage size for modifying the DB instance: it must grow by at least 10 percent.",
     "https://docs.aws.amazon.com/AmazonRDS/latest/UserGuide/USER_PIOPS.ModifyingExisting.html"),
    ("rds:ModifyDBInstance", on.grows_too_soon, "InvalidParameterCombination",
     "You can't currently modify the storage of this DB instance because the previous storage change is being "
     "optimized.", PROVIDER_ISSUES + "12493"),
    ("rds:ModifyDBInstance", on.grows_without_iops, "InvalidParameterCombination",
     "You must specify both the storage size and iops when modifying the storage size or iops on a DB instance that "
     "has iops.", PROVIDER_ISSUES + "28589"),
    ("rds:ModifyDBInstance", on.too_small_for_iops, "InvalidParameterCombination",
     "You can't specify IOPS or storage throughput for engine {} and a storage size less than 400.",
     PROVIDER_ISSUES + "28160"),
    ("rds:ModifyDBInstance", on.too_few_iops, "InvalidParameterCombination",
     "Invalid iops value for storage type gp3: {}", PROVIDER_ISSUES + "28382"),
    ("rds:ModifyDBSubnetGroup", on.used_subnet_left_out, "InvalidParameterValue",
     "Some of the subnets to be deleted are currently in use: {}", RDS + "API_ModifyDBSubnetGroup.html"),
    ("rds:DeleteDBInstance", on.no_final_snapshot, "InvalidParameterCombination",
     "FinalDBSnapshotIdentifier is required unless SkipFinalSnapshot is specified.", RDS + "API_DeleteDBInstance.html"),
    ("rds:DeleteDBInstance", together("SkipFinalSnapshot", "FinalDBSnapshotIdentifier"), "InvalidParameterCombination",
     "FinalDBSnapshotIdentifier can not be specified when deleting an instance with SkipFinalSnapshot.",
     RDS + "API_DeleteDBInstance.html"),

    ("efs:CreateFileSystem efs:UpdateFileSystem", on.provisioned_without_amount, "BadRequest",
     "ProvisionedThroughputInMibps is required for the throughput mode provisioned", EFS + "API_CreateFileSystem.html"),
    ("efs:CreateFileSystem", on.max_io_elsewhere, "BadRequest",
     "The performance mode maxIO is not supported with elastic throughput and on One Zone file systems",
     EFS + "API_CreateFileSystem.html"),
    ("efs:PutLifecycleConfiguration", on.two_transitions, "BadRequest",
     "One or more LifecyclePolicy objects specified are malformed.", EFS + "API_PutLifecycleConfiguration.html"),
    ("efs:PutLifecycleConfiguration", on.archive_of_others, "BadRequest",
     "TransitionToArchive is supported with elastic throughput only", EFS + "API_PutLifecycleConfiguration.html"),

    ("cloudtrail:CreateTrail", unlike("Name", OF_TRAILS), "InvalidTrailNameException", "Trail name {} is not valid",
     CLOUDTRAIL + "API_CreateTrail.html"),
    ("cloudtrail:CreateTrail cloudtrail:UpdateTrail", longer("S3KeyPrefix", 200), "InvalidS3PrefixException",
     "S3 prefix is longer than 200 characters", CLOUDTRAIL + "API_CreateTrail.html"),
    ("cloudtrail:CreateTrail cloudtrail:UpdateTrail", on.bucket_closed_to_trails, "InsufficientS3BucketPolicyException",
     "Incorrect S3 bucket policy is detected for bucket: {}", CLOUDTRAIL + "API_CreateTrail.html"),
    ("cloudtrail:CreateTrail", on.without("CloudWatchLogsLogGroupArn", "CloudWatchLogsRoleArn"),
     "InvalidCloudWatchLogsRoleArnException", "You must specify a role ARN as well as a log group.",
     CLOUDTRAIL + "API_CreateTrail.html"),
    ("cloudtrail:CreateTrail", on.many_trails, "MaximumNumberOfTrailsExceededException",
     "User already has 5 trails in the region",
     "https://docs.aws.amazon.com/awscloudtrail/latest/userguide/WhatIsCloudTrail-Limits.html"),
    ("cloudtrail:PutEventSelectors", many("EventSelectors", 5), "InvalidEventSelectorsException",
     "A trail can have up to 5 event selectors", CLOUDTRAIL + "API_PutEventSelectors.html"),

    ("kms:CreateKey kms:PutKeyPolicy", on.key_policy_no_json, "MalformedPolicyDocumentException",
     "The policy is no valid JSON", KMS + "API_PutKeyPolicy.html"),
    ("kms:CreateKey kms:PutKeyPolicy", on.key_policy_locks_out, "MalformedPolicyDocumentException",
     "The new key policy will not allow you to update the key policy in the future.", KMS + "API_PutKeyPolicy.html"),
    ("kms:EnableKey kms:EnableKeyRotation kms:DisableKeyRotation kms:Encrypt kms:Decrypt kms:TagResource "
     "kms:UntagResource kms:ScheduleKeyDeletion kms:UpdateKeyDescription kms:CreateAlias", on.key_pending_deletion,
     "KMSInvalidStateException", "{} is pending deletion.",
     "https://docs.aws.amazon.com/kms/latest/developerguide/key-state.html"),
    ("kms:EnableKeyRotation", on.key_cannot_rotate, "UnsupportedOperationException",
     "Automatic key rotation is supported on symmetric encryption keys only", KMS + "API_EnableKeyRotation.html"),
    ("kms:CreateAlias kms:UpdateAlias", on.like("AliasName", "alias/aws/.*"), "InvalidAliasNameException",
     "Alias {} is reserved", KMS + "API_CreateAlias.html"),

    ("ssm:PutParameter", on.value_too_long, "ValidationException",
     "Standard tier parameters support a maximum parameter value of 4096 characters.", SSM + "API_PutParameter.html"),
    ("ssm:PutParameter", on.too_deep, "HierarchyLevelLimitExceededException",
     "A hierarchy can have a maximum of 15 levels", SSM + "API_PutParameter.html"),
    ("ssm:PutParameter", unlike("Name", r"[a-zA-Z0-9_.\-/:]+"), "ValidationException",
     "Parameter name {} must be letters, numbers and . - _ /", SSM + "API_PutParameter.html"),
    ("ssm:PutParameter", on.name_without_slash, "ValidationException", "Parameter name must be a fully qualified name.",
     SSM + "API_PutParameter.html"),
    ("ssm:PutParameter", on.value_unlike_pattern, "ParameterPatternMismatchException",
     "Parameter value failed to satisfy constraint: Must satisfy regular expression pattern: {}",
     SSM + "API_PutParameter.html"),
    ("ssm:PutParameter", on.back_to_standard, "ValidationException",
     "This parameter uses the advanced-parameter tier. You can't downgrade a parameter from the advanced-parameter "
     "tier to the standard-parameter tier.", SSM + "API_PutParameter.html"),

    ("secretsmanager:CreateSecret secretsmanager:PutSecretValue secretsmanager:UpdateSecret",
     together("SecretString", "SecretBinary"), "InvalidParameterException",
     "You can't specify both SecretString and SecretBinary.", SECRETS + "API_CreateSecret.html"),
    ("secretsmanager:CreateSecret", unlike("Name", r"[A-Za-z0-9/_+=.@\-]+"), "ValidationException",
     "Invalid name. Must be a valid name containing alphanumeric characters, or any of the following: -/_+=.@!",
     SECRETS + "API_CreateSecret.html"),
    ("secretsmanager:CreateSecret", on.secret_pending_deletion, "InvalidRequestException",
     "You can't create this secret because a secret with this name is already scheduled for deletion.",
     SECRETS + "API_CreateSecret.html"),
    ("secretsmanager:PutSecretValue secretsmanager:UpdateSecret secretsmanager:GetSecretValue",
     on.secret_pending_deletion, "InvalidRequestException",
     "You can't perform this operation on the secret because it was marked for deletion.",
     SECRETS + "API_GetSecretValue.html"),
)


@dataclasses.dataclass(frozen=True)
class Rule:
    operations: str
    condition: typing.Callable
    code: str
    message: str
    documented_at: str

    def check(self, call):
        found = self.condition(call)
        if found:
            BROKEN.add(self)
            raise Rejected(self.code, self.message.format(found))


RULES = tuple(Rule(*line) for line in TABLE)
BROKEN: set[Rule] = set()  # the rules that have rejected a request in this process
BY_OPERATION: dict[str, list[Rule]] = collections.defaultdict(list)
for rule in RULES:
    for operation in rule.operations.split():
        BY_OPERATION[operation].append(rule)


def check(call):
    """Raises the error of the first rule that the request breaks."""
    for one in (*BY_OPERATION.get(f"{call.service}:*", ()), *BY_OPERATION.get(f"{call.service}:{call.operation}", ())):
        one.check(call)


def unbroken():
    """Returns the rules that no request has broken yet."""
    return [f"{one.operations}: {one.message}" for one in RULES if one not in BROKEN]


def count():
    """Returns the number of rules by service."""
    return collections.Counter(re.match("[a-z0-9]+", one)[0]
        for one in [*(one.operations for one in RULES), *strict_times.RULES])
