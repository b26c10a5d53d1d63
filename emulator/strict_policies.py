"""What IAM allows: requests of a user or a role that moto knows are held to their policies, with resources and conditions, which moto's own
checks leave out. Whoever moto does not know is the owner of the account, and may do everything.

Names and resources of actions are those of https://docs.aws.amazon.com/service-authorization/latest/reference/, and so are the actions that
are needed beside an operation's own."""
import fnmatch
import re

from moto.core import DEFAULT_ACCOUNT_ID
from moto.iam import access_control

from .strict_conditions import aws, listed
from .strict_models import Refused

PREFIXES = {"efs": "elasticfilesystem", "elb": "elasticloadbalancing", "elbv2": "elasticloadbalancing", "service-quotas": "servicequotas"}

# What S3 calls otherwise than its API.
OF_S3 = {
    "DeleteBucketEncryption": "PutEncryptionConfiguration", "DeleteBucketLifecycle": "PutLifecycleConfiguration",
    "DeleteBucketOwnershipControls": "PutBucketOwnershipControls", "DeleteBucketTagging": "PutBucketTagging",
    "DeletePublicAccessBlock": "PutBucketPublicAccessBlock", "GetBucketEncryption": "GetEncryptionConfiguration",
    "GetBucketLifecycleConfiguration": "GetLifecycleConfiguration", "GetPublicAccessBlock": "GetBucketPublicAccessBlock",
    "HeadBucket": "ListBucket", "HeadObject": "GetObject", "ListBuckets": "ListAllMyBuckets", "ListObjects": "ListBucket",
    "ListObjectVersions": "ListBucketVersions", "ListObjectsV2": "ListBucket", "PutBucketEncryption": "PutEncryptionConfiguration",
    "PutBucketLifecycleConfiguration": "PutLifecycleConfiguration", "PutPublicAccessBlock": "PutBucketPublicAccessBlock",
}

# Members that name an object, and how its ARN ends.
OF_IAM = (("InstanceProfileName", "instance-profile/"), ("RoleName", "role/"), ("UserName", "user/"), ("GroupName", "group/"),
          ("ServerCertificateName", "server-certificate/"), ("PolicyName", "policy/"))
OF_RDS = (("DBInstanceIdentifier", "db:"), ("DBSubnetGroupName", "subgrp:"), ("DBParameterGroupName", "pg:"), ("FinalDBSnapshotIdentifier", "snapshot:"),
          ("DBSnapshotIdentifier", "snapshot:"))


def arn(call, service, resource, region=None):
    return f"arn:aws:{service}:{call.region if region is None else region}:{DEFAULT_ACCOUNT_ID}:{resource}"


def resources(call):
    """The ARNs that an operation is about; "*" where its actions can't be narrowed, or AWS gives the name."""
    said, reads = call.asked, call.operation.startswith(("Describe", "List"))
    if call.service == "s3":
        name = f"arn:aws:s3:::{said.get('Bucket', '')}"
        if call.operation == "DeleteObjects":
            return [f"{name}/{one['Key']}" for one in said["Delete"]["Objects"]]
        return [f"{name}/{said['Key']}" if "Key" in said else name] if "Bucket" in said else ["*"]
    if call.service == "iam":
        return next(([arn(call, "iam", kind + said[member], "")] for member, kind in OF_IAM if member in said), ["*"])
    if call.service == "rds" and not reads:
        found = [arn(call, "rds", kind + said[member]) for member, kind in OF_RDS if said.get(member)]
        return [said["ResourceName"]] if "ResourceName" in said else found or ["*"]
    if call.service == "autoscaling" and not reads:
        name = said.get("AutoScalingGroupName") or next((tag["ResourceId"] for tag in said.get("Tags", [])), None) or group_of(call)
        return [arn(call, "autoscaling", f"autoScalingGroup:8-4:autoScalingGroupName/{name}")]
    if call.service == "elb" and not reads:
        return [arn(call, "elasticloadbalancing", f"loadbalancer/{name}") for name in said.get("LoadBalancerNames") or [said["LoadBalancerName"]]]
    if call.service == "cloudtrail" and call.operation != "DescribeTrails":
        names = said.get("ResourceIdList") or [said.get("Name") or said.get("TrailName") or said.get("ResourceId")]
        return [name if name.startswith("arn:") else arn(call, "cloudtrail", f"trail/{name}") for name in names]
    if call.service == "ssm" and call.operation != "DescribeParameters":
        return [arn(call, "ssm", "parameter/" + name.lstrip("/")) for name in said.get("Names") or [said.get("Name") or said["ResourceId"]]]
    if call.service == "secretsmanager" and "SecretId" in said:
        return [said["SecretId"] if said["SecretId"].startswith("arn:") else arn(call, "secretsmanager", f"secret:{said['SecretId']}")]
    return ["*"]


def group_of(call):
    return next((group.name for group in aws(call, "autoscaling").autoscaling_groups.values()
                 if call.asked.get("InstanceId") in [each.instance.id for each in group.instance_states]), "")


def role(call, name):
    return arn(call, "iam", f"role/{name}", "")


def passed(service):
    return {"iam:PassedToService": f"{service}.amazonaws.com"}


def beside(call):
    """Actions that the reference lists as dependent on the operation's own, for what this request asks: action, resource, context."""
    said, name = call.asked, f"{call.service}:{call.operation}"
    own = resources(call)[0]
    if call.service == "ec2" and said.get("TagSpecifications") and call.operation != "CreateLaunchTemplateVersion":
        yield "ec2:CreateTags", "*", {}
    tagging = {"iam:CreateRole": "iam:TagRole", "iam:CreateInstanceProfile": "iam:TagInstanceProfile", "iam:CreateUser": "iam:TagUser", "iam:UploadServerCertificate": "iam:TagServerCertificate",
               "rds:CreateDBInstance": "rds:AddTagsToResource", "rds:CreateDBSubnetGroup": "rds:AddTagsToResource", "efs:CreateFileSystem": "elasticfilesystem:TagResource",
               "elb:CreateLoadBalancer": "elasticloadbalancing:AddTags", "elbv2:CreateLoadBalancer": "elasticloadbalancing:AddTags", "ssm:PutParameter": "ssm:AddTagsToResource",
               "cloudtrail:CreateTrail": "cloudtrail:AddTags", "kms:CreateKey": "kms:TagResource", "secretsmanager:CreateSecret": "secretsmanager:TagResource"}
    if name in tagging and (said.get("Tags") or said.get("TagsList")):
        yield tagging[name], own, {}
    if name == "iam:AddRoleToInstanceProfile":
        yield "iam:PassRole", role(call, said["RoleName"]), passed("ec2")
    if name in ("autoscaling:CreateAutoScalingGroup", "autoscaling:UpdateAutoScalingGroup") and (said.get("LaunchTemplate") or said.get("MixedInstancesPolicy")):
        yield "ec2:RunInstances", "*", {}
    if name == "rds:CreateDBInstance" and said.get("MonitoringRoleArn"):
        yield "iam:PassRole", said["MonitoringRoleArn"], passed("monitoring.rds")
    if name == "efs:CreateMountTarget":
        yield from ((f"ec2:{action}", "*", {}) for action in ("DescribeSubnets", "DescribeNetworkInterfaces", "CreateNetworkInterface"))
    if name == "efs:DescribeMountTargetSecurityGroups":
        yield "ec2:DescribeNetworkInterfaceAttribute", "*", {}
    if name == "efs:DeleteMountTarget":
        yield "ec2:DeleteNetworkInterface", "*", {}
    if name == "route53:CreateHostedZone" and said.get("VPC"):
        yield "ec2:DescribeVpcs", "*", {}


def needed(call):
    """All that IAM looks for: (action, ARN, context)."""
    action = call.operation
    if call.service == "s3":
        action = OF_S3.get(action, action)
        if action == "DeleteObjects":
            return [(f"s3:{each}", one, {}) for one in resources(call) for each in ("DeleteObject", "DeleteObjectVersion")]
        if "VersionId" in call.asked and action in ("DeleteObject", "GetObject"):
            action += "Version"
    context = {"s3:prefix": call.asked["Prefix"]} if action == "ListBucket" and call.asked.get("Prefix") else {}
    own = [(f"{PREFIXES.get(call.service, call.service)}:{action}", one, context) for one in resources(call)]
    return own + list(beside(call))


# --- who asks, and what that one may

def identity(call, request):
    """The user or the role that signed the request, as moto knows it; None for the owner of the account."""
    key = re.search(r"Credential=([^/]+)/", request.headers.get("Authorization", ""))
    try:
        return key and access_control.create_access_key(DEFAULT_ACCOUNT_ID, "aws", key[1], request.headers)
    except access_control.CreateAccessKeyFailure:
        return None


def fits(text, patterns, variables):
    for pattern in listed(patterns):
        for name, value in variables.items():
            pattern = pattern.replace("${" + name + "}", value)
        if fnmatch.fnmatchcase(text, pattern.replace("[", "[[]")):
            return True
    return False


def holds(condition, context, variables):
    """StringEquals and StringLike, which are all that the platform's policies have. Everything is in one account."""
    context = {"s3:ResourceAccount": DEFAULT_ACCOUNT_ID, "aws:ResourceAccount": DEFAULT_ACCOUNT_ID, **context}
    for operator, keys in condition.items():
        for key, wanted in keys.items():
            if key not in context:
                if not operator.endswith("IfExists"):
                    return False
            elif operator.startswith("StringLike") and not fits(context[key], wanted, variables) or operator.startswith("StringEquals") and context[key] not in listed(wanted):
                return False
    return True


def allowed(policies, action, resource, context, variables):
    answer = False
    for policy in policies:
        for one in listed(access_control.IAMPolicy(policy)._policy_json["Statement"]):
            if fits(action.lower(), [each.lower() for each in listed(one["Action"])], {}) and fits(resource, one["Resource"], variables) \
                    and holds(one.get("Condition", {}), context, variables):
                if one["Effect"] == "Deny":
                    return False
                answer = True
    return answer


CODES = {"ec2": "UnauthorizedOperation", "query": "AccessDenied", "rest-xml": "AccessDenied"}


def check(call, request):
    """Raises AWS's refusal where a policy does not allow what is asked."""
    who = identity(call, request)
    if not who or (call.service, call.operation) == ("sts", "GetCallerIdentity"):
        return
    policies, variables = who.collect_policies(), {"aws:userid": user_id(call, who)}
    for action, resource, context in needed(call):
        if not allowed(policies, action, resource, context, variables):
            raise denied(call, who, action, resource)
    if call.service == "s3" and call.operation in ("GetObject", "HeadObject") and not may_know(call, policies, variables):
        raise Refused("AccessDenied", "Access Denied")


def require(call, request, action, resource, context):
    """Raises AWS's refusal unless the caller may also do this."""
    who = identity(call, request)
    if who and not allowed(who.collect_policies(), action, resource, context, {"aws:userid": user_id(call, who)}):
        raise denied(call, who, action, resource)


def denied(call, who, action, resource):
    return Refused(CODES.get(call.protocol, "AccessDeniedException"),
                   f"{who.arn} is not authorized to perform: {action} on resource: {resource}")


def user_id(call, who):
    """A role's id and the name of its session; that of an instance is the instance's id."""
    if hasattr(who, "_owner_role_name"):
        return f"{aws(call, 'iam').get_role(who._owner_role_name).id}:{who._session_name}"
    return who._owner_user_name


def may_know(call, policies, variables):
    """That an object is missing is told to those alone who may list the bucket, asked without a prefix.
    https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetObject.html"""
    bucket = aws(call, "s3").buckets.get(call.asked["Bucket"])
    return not bucket or call.asked["Key"] in bucket.keys or allowed(policies, "s3:ListBucket", f"arn:aws:s3:::{bucket.name}", {}, variables)
