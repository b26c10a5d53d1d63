"""Checks the requests of users and roles against their IAM policies, including the resources and conditions that moto
ignores. A caller that moto does not know is the account's owner, and may do everything.

Actions, their resources and their dependent actions follow
https://docs.aws.amazon.com/service-authorization/latest/reference/."""

import fnmatch
import re

from moto.core import DEFAULT_ACCOUNT_ID
from moto.iam import access_control

from .strict_conditions import aws, listed
from .strict_models import Rejected
from .strict_tags import arn, new_in_ec2, of_ec2_id, tagged_resources

PREFIXES = {
    "efs": "elasticfilesystem",
    "elb": "elasticloadbalancing",
    "elbv2": "elasticloadbalancing",
    "service-quotas": "servicequotas",
}

# S3 operations whose IAM action has another name.
OF_S3 = {
    "CompleteMultipartUpload": "PutObject",
    "CreateMultipartUpload": "PutObject",
    "DeleteBucketEncryption": "PutEncryptionConfiguration",
    "DeleteBucketLifecycle": "PutLifecycleConfiguration",
    "DeleteBucketOwnershipControls": "PutBucketOwnershipControls",
    "DeleteBucketTagging": "PutBucketTagging",
    "DeletePublicAccessBlock": "PutBucketPublicAccessBlock",
    "GetBucketEncryption": "GetEncryptionConfiguration",
    "GetBucketLifecycleConfiguration": "GetLifecycleConfiguration",
    "GetPublicAccessBlock": "GetBucketPublicAccessBlock",
    "HeadBucket": "ListBucket",
    "HeadObject": "GetObject",
    "ListBuckets": "ListAllMyBuckets",
    "ListMultipartUploads": "ListBucketMultipartUploads",
    "ListObjectVersions": "ListBucketVersions",
    "ListObjects": "ListBucket",
    "ListObjectsV2": "ListBucket",
    "PutBucketEncryption": "PutEncryptionConfiguration",
    "PutBucketLifecycleConfiguration": "PutLifecycleConfiguration",
    "PutPublicAccessBlock": "PutBucketPublicAccessBlock",
    "UploadPart": "PutObject",
}

# Members that name an object, with the resource type in its ARN.
OF_IAM = (
    ("InstanceProfileName", "instance-profile/"),
    ("RoleName", "role/"),
    ("UserName", "user/"),
    ("GroupName", "group/"),
    ("ServerCertificateName", "server-certificate/"),
    ("PolicyName", "policy/"),
)
OF_RDS = (
    ("DBInstanceIdentifier", "db:"),
    ("DBSubnetGroupName", "subgrp:"),
    ("DBParameterGroupName", "pg:"),
    ("FinalDBSnapshotIdentifier", "snapshot:"),
    ("DBSnapshotIdentifier", "snapshot:"),
)


def resources(call):
    """Returns the ARNs that an operation affects, or "*" if its action takes no resource or AWS chooses the name."""
    params, reads = call.asked, call.operation.startswith(("Describe", "List"))
    if call.service == "s3":
        name = f"arn:aws:s3:::{params.get('Bucket', '')}"
        if call.operation == "DeleteObjects":
            return [f"{name}/{one['Key']}" for one in params["Delete"]["Objects"]]
        return [f"{name}/{params['Key']}" if "Key" in params else name] if "Bucket" in params else ["*"]
    if call.service in ("ecr", "logs") and "resourceArn" in params:
        return [params["resourceArn"]]
    if call.service == "ecr" and (params.get("repositoryName") or params.get("repositoryNames")):
        names = params.get("repositoryNames") or [params["repositoryName"]]
        return [arn(call, "ecr", f"repository/{name}") for name in names]
    if call.service == "logs" and "logGroupName" in params:
        return [arn(call, "logs", f"log-group:{params['logGroupName']}:log-stream:{params.get('logStreamName', '')}")]
    if call.operation == "DescribeDBInstances" and params.get("DBInstanceIdentifier"):
        return [arn(call, "rds", f"db:{params['DBInstanceIdentifier']}")]
    if call.operation == "DescribeFileSystems":
        return [arn(call, "elasticfilesystem", f"file-system/{params.get('FileSystemId', '*')}")]
    if call.service == "iam":
        return next(
            ([arn(call, "iam", kind + params[member], "")] for member, kind in OF_IAM if member in params), ["*"]
        )
    if call.service == "rds" and not reads:
        found = [arn(call, "rds", kind + params[member]) for member, kind in OF_RDS if params.get(member)]
        return [params["ResourceName"]] if "ResourceName" in params else found or ["*"]
    if call.service == "autoscaling" and not reads:
        name = (
            params.get("AutoScalingGroupName")
            or next((tag["ResourceId"] for tag in params.get("Tags", [])), None)
            or group_of(call)
        )
        return [arn(call, "autoscaling", f"autoScalingGroup:8-4:autoScalingGroupName/{name}")]
    if call.service == "elb" and not reads:
        return [
            arn(call, "elasticloadbalancing", f"loadbalancer/{name}")
            for name in params.get("LoadBalancerNames") or [params["LoadBalancerName"]]
        ]
    if call.service == "cloudtrail" and call.operation != "DescribeTrails":
        names = params.get("ResourceIdList") or [
            params.get("Name") or params.get("TrailName") or params.get("ResourceId")
        ]
        return [name if name.startswith("arn:") else arn(call, "cloudtrail", f"trail/{name}") for name in names]
    if call.service == "cloudwatch" and not reads and call.operation != "PutMetricData":
        names = params.get("AlarmNames") or [params.get("AlarmName")]
        return [params.get("ResourceARN") or arn(call, "cloudwatch", f"alarm:{name}") for name in names]
    if call.service == "sns" and call.operation != "ListTopics":
        named = (
            params.get("TopicArn") or params.get("ResourceArn") or params.get("SubscriptionArn", "").rpartition(":")[0]
        )
        return [named or arn(call, "sns", params.get("Name", ""))]
    if call.service == "elbv2" and not reads:
        named = [params[each] for each in ("ListenerArn", "LoadBalancerArn", "TargetGroupArn") if each in params]
        kind = "targetgroup" if call.operation == "CreateTargetGroup" else "loadbalancer/app"
        return (
            named or params.get("ResourceArns") or [arn(call, "elasticloadbalancing", f"{kind}/{params.get('Name')}/*")]
        )
    if call.service == "ssm" and call.operation != "DescribeParameters":
        return [
            arn(call, "ssm", "parameter/" + name.lstrip("/"))
            for name in params.get("Names") or [params.get("Name") or params["ResourceId"]]
        ]
    if secret := secret_of(call):
        return [secret.arn]
    if call.service == "secretsmanager" and "SecretId" in params:
        return [
            params["SecretId"]
            if params["SecretId"].startswith("arn:")
            else arn(call, "secretsmanager", f"secret:{params['SecretId']}")
        ]
    return ["*"]


def secret_of(call):
    is_named = call.service == "secretsmanager" and "SecretId" in call.asked
    return aws(call, "secretsmanager").secrets.get(call.asked["SecretId"]) if is_named else None


def group_of(call):
    return next(
        (
            group.name
            for group in aws(call, "autoscaling").autoscaling_groups.values()
            if call.asked.get("InstanceId") in [each.instance.id for each in group.instance_states]
        ),
        "",
    )


def role(call, name):
    return arn(call, "iam", f"role/{name}", "")


def passed(service):
    return {"iam:PassedToService": f"{service}.amazonaws.com"}


def dependent_actions(call):
    """Yields (action, resource, context) for the dependent actions that this request needs."""
    params, name = call.asked, f"{call.service}:{call.operation}"
    own, interface = resources(call)[0], arn(call, "ec2", "network-interface/*")
    if call.service == "ec2" and params.get("TagSpecifications") and call.operation != "CreateLaunchTemplateVersion":
        yield from (("ec2:CreateTags", one, {"ec2:CreateAction": call.operation}) for one, _ in new_in_ec2(call))
    tagging = {
        "iam:CreateRole": "iam:TagRole",
        "iam:CreateInstanceProfile": "iam:TagInstanceProfile",
        "iam:CreateUser": "iam:TagUser",
        "iam:UploadServerCertificate": "iam:TagServerCertificate",
        "rds:CreateDBInstance": "rds:AddTagsToResource",
        "rds:CreateDBSubnetGroup": "rds:AddTagsToResource",
        "efs:CreateFileSystem": "elasticfilesystem:TagResource",
        "elb:CreateLoadBalancer": "elasticloadbalancing:AddTags",
        "elbv2:CreateLoadBalancer": "elasticloadbalancing:AddTags",
        "ssm:PutParameter": "ssm:AddTagsToResource",
        "cloudtrail:CreateTrail": "cloudtrail:AddTags",
        "kms:CreateKey": "kms:TagResource",
        "secretsmanager:CreateSecret": "secretsmanager:TagResource",
    }
    if name in tagging and (params.get("Tags") or params.get("TagsList")):
        yield tagging[name], own, {f"{PREFIXES.get(call.service, call.service)}:CreateAction": call.operation}
    if name == "iam:AddRoleToInstanceProfile":
        yield "iam:PassRole", role(call, params["RoleName"]), passed("ec2")
    if name in ("autoscaling:CreateAutoScalingGroup", "autoscaling:UpdateAutoScalingGroup") and (
        params.get("LaunchTemplate") or params.get("MixedInstancesPolicy")
    ):
        yield "ec2:RunInstances", arn(call, "ec2", "instance/*"), {}
        subnets = filter(None, params.get("VPCZoneIdentifier", "").split(","))
        yield from (("ec2:RunInstances", *of_ec2_id(call, each)) for each in subnets)
    if name == "rds:CreateDBInstance" and params.get("MonitoringRoleArn"):
        yield "iam:PassRole", params["MonitoringRoleArn"], passed("monitoring.rds")
    if name == "efs:CreateMountTarget":
        yield from ((f"ec2:{action}", "*", {}) for action in ("DescribeSubnets", "DescribeNetworkInterfaces"))
        yield "ec2:CreateNetworkInterface", interface, {}
        yield "ec2:CreateNetworkInterface", *of_ec2_id(call, params["SubnetId"])
    if name == "elbv2:CreateLoadBalancer":
        yield "ec2:GetSecurityGroupsForVpc", arn(call, "ec2", "vpc/*"), {}
    if name == "efs:DescribeMountTargetSecurityGroups":
        yield "ec2:DescribeNetworkInterfaceAttribute", "*", {}
    if name == "efs:DeleteMountTarget":
        yield "ec2:DeleteNetworkInterface", interface, {}
    if name == "route53:CreateHostedZone" and params.get("VPC"):
        yield "ec2:DescribeVpcs", "*", {}


def needed(call):
    """Lists every (action, ARN, context) that IAM checks for the request."""
    action = call.operation
    if call.service == "s3":
        action = OF_S3.get(action, action)
        if action == "DeleteObjects":
            return [
                (f"s3:{each}", one, {}) for one in resources(call) for each in ("DeleteObject", "DeleteObjectVersion")
            ]
        if "VersionId" in call.asked and action in ("DeleteObject", "GetObject"):
            action += "Version"
    context = {"s3:prefix": call.asked["Prefix"]} if action == "ListBucket" and call.asked.get("Prefix") else {}
    if action == "PutMetricData":
        context = {"cloudwatch:namespace": call.asked["Namespace"]}
    if secret := secret_of(call):
        tags = secret.tags or []
        context = {f"{of}:ResourceTag/{tag['Key']}": tag["Value"] for tag in tags for of in ("aws", "secretsmanager")}
    named = tagged_resources(call) or [(one, context) for one in resources(call)]
    own = [(f"{PREFIXES.get(call.service, call.service)}:{action}", *one) for one in named]
    return own + list(dependent_actions(call))


# --- the caller and its permissions


def identity(call, request):
    """Returns the user or role that signed the request, or None for the account's owner."""
    key = re.search(r"Credential=([^/]+)/", request.headers.get("Authorization", ""))
    try:
        return key and access_control.create_access_key(DEFAULT_ACCOUNT_ID, "aws", key[1], request.headers)
    except access_control.CreateAccessKeyFailure:
        return None


def fits(text, patterns, variables):
    for pattern in listed(patterns):
        for name, value in variables.items():
            pattern = pattern.replace("${" + name + "}", value)
        # Most patterns differ before their first wildcard, and fnmatch would compile each in every fork.
        prefix = pattern.partition("*")[0].partition("?")[0]
        if text.startswith(prefix) and fnmatch.fnmatchcase(text, pattern.replace("[", "[[]")):
            return True
    return False


def condition_matches(condition, context, variables):
    """Evaluates the operators that the platform's policies use. There is one account."""
    context = {"s3:ResourceAccount": DEFAULT_ACCOUNT_ID, "aws:ResourceAccount": DEFAULT_ACCOUNT_ID, **context}
    for operator, keys in condition.items():
        for key, requested in keys.items():
            if operator == "ForAllValues:StringEquals":
                if not set(context.get(key, [])) <= set(listed(requested)):
                    return False
            elif operator == "ForAllValues:StringLike":
                if not all(fits(each, requested, variables) for each in context.get(key, [])):
                    return False
            elif key not in context:
                if not operator.endswith("IfExists"):
                    return False
            elif (
                operator.startswith(("StringLike", "ArnLike", "ArnEquals"))
                and not fits(context[key], requested, variables)
                or operator.startswith("StringEquals")
                and context[key] not in listed(requested)
            ):
                return False
    return True


def effects(policies, action, resource, context, variables):
    """Returns the effects of the statements that apply: "Allow", "Deny", both or none."""
    found = set()
    for policy in policies:
        for one in listed(access_control.IAMPolicy(policy)._policy_json["Statement"]):
            if (
                fits(action.lower(), [each.lower() for each in listed(one["Action"])], {})
                and fits(resource, one["Resource"], variables)
                and condition_matches(one.get("Condition", {}), context, variables)
            ):
                found.add(one["Effect"])
    return found


def allowed(policies, action, resource, context, variables):
    return effects(policies, action, resource, context, variables) == {"Allow"}


CODES = {"ec2": "UnauthorizedOperation", "query": "AccessDenied", "rest-xml": "AccessDenied"}
WITHOUT_RIGHT = ("GetCallerIdentity", "AssumeRole", "AssumeRoleWithWebIdentity")  # see trust_policies.py


def check(call, request):
    """Raises AWS's error unless the caller's policies allow the request."""
    who = identity(call, request)
    if not who or call.service == "sts" and call.operation in WITHOUT_RIGHT:
        return
    policies, variables = who.collect_policies(), {"aws:userid": user_id(call, who)}
    for action, resource, context in needed(call):
        if not allowed(policies, action, resource, context, variables):
            raise denied(call, who, action, resource)
    if (
        call.service == "s3"
        and call.operation in ("GetObject", "HeadObject")
        and not may_know(call, policies, variables)
    ):
        raise Rejected("AccessDenied", "Access Denied")


def require(call, request, action, resource, context):
    """Raises AWS's error unless the caller may also perform `action`."""
    who = identity(call, request)
    if who and not allowed(who.collect_policies(), action, resource, context, {"aws:userid": user_id(call, who)}):
        raise denied(call, who, action, resource)


def denied(call, who, action, resource):
    return Rejected(
        CODES.get(call.protocol, "AccessDeniedException"),
        f"{who.arn} is not authorized to perform: {action} on resource: {resource}",
    )


def user_id(call, who):
    """Returns the value of aws:userid. The session name of an instance's role is the instance id."""
    if hasattr(who, "_owner_role_name"):
        return f"{aws(call, 'iam').get_role(who._owner_role_name).id}:{who._session_name}"
    return who._owner_user_name


def may_know(call, policies, variables):
    """Returns whether the caller may learn that an object is missing. That needs s3:ListBucket without a prefix.
    https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetObject.html"""
    bucket = aws(call, "s3").buckets.get(call.asked["Bucket"])
    return (
        not bucket
        or call.asked["Key"] in bucket.keys
        or allowed(policies, "s3:ListBucket", f"arn:aws:s3:::{bucket.name}", {}, variables)
    )
