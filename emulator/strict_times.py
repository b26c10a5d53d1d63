"""AWS's delays: transitional states, stale lists, propagation between services, and rate limits.

Durations are in emulated seconds. POST /second sets the length of one. The default is 0: everything happens at once."""

import collections
import json
import re
import time

from .calls import objects
from .strict_conditions import launched, template_data, values
from .strict_models import Rejected

EC2 = "https://docs.aws.amazon.com/AWSEC2/latest/APIReference/"
EC2_LATER = "https://docs.aws.amazon.com/ec2/latest/devguide/eventual-consistency.html"
IAM_LATER = (
    "https://docs.aws.amazon.com/IAM/latest/UserGuide/troubleshoot.html#troubleshoot_general_eventual-consistency"
)

# Token buckets by operation or service: size, and refill per second.
RATES = (
    (
        "ec2:(Describe|Get|Search|List).*",
        100,
        20,
        "RequestLimitExceeded",
        "Request limit exceeded.",
        "https://docs.aws.amazon.com/ec2/latest/devguide/ec2-api-throttling.html",
    ),
    (
        "ec2:(?!Describe|Get|Search|List).*",
        50,
        5,
        "RequestLimitExceeded",
        "Request limit exceeded.",
        "https://docs.aws.amazon.com/ec2/latest/devguide/ec2-api-throttling.html",
    ),
    (
        "route53:",
        50,
        10,
        "Throttling",
        "Rate exceeded",
        "https://docs.aws.amazon.com/Route53/latest/DeveloperGuide/throttling-api-requests.html",
    ),
    (
        "route53:CreateHostedZone",
        40,
        2,
        "Throttling",
        "Rate exceeded",
        "https://docs.aws.amazon.com/Route53/latest/DeveloperGuide/throttling-api-requests.html",
    ),
)

# The path of the new object's id in the response to each creation.
CREATED = {
    "ec2:RunInstances": "Instances.InstanceId",
    "ec2:CreateNatGateway": "NatGateway.NatGatewayId",
    "ec2:CreateVpc": "Vpc.VpcId",
    "ec2:CreateSubnet": "Subnet.SubnetId",
    "ec2:CreateSecurityGroup": "GroupId",
    "ec2:CreateRouteTable": "RouteTable.RouteTableId",
    "ec2:CreateInternetGateway": "InternetGateway.InternetGatewayId",
    "ec2:CreateVolume": "VolumeId",
    "rds:CreateDBInstance": "DBInstance.DBInstanceIdentifier",
    "efs:CreateFileSystem": "FileSystemId",
    "efs:CreateMountTarget": "MountTargetId",
    "elbv2:CreateLoadBalancer": "LoadBalancers.LoadBalancerArn",
    "iam:CreateRole": "Role.RoleName",
    "iam:CreateInstanceProfile": "InstanceProfile.InstanceProfileName",
    "iam:UploadServerCertificate": "ServerCertificateMetadata.Arn",
}

# Transitional states: operations, the object's paths in their responses, its id and state members, the first state, and
# its duration.
STATES = (
    (
        "ec2:RunInstances ec2:DescribeInstances",
        "Instances Reservations.Instances",
        "InstanceId",
        "State",
        {"Code": 0, "Name": "pending"},
        20,
        EC2 + "API_InstanceState.html",
    ),
    (
        "ec2:CreateNatGateway ec2:DescribeNatGateways",
        "NatGateway NatGateways",
        "NatGatewayId",
        "State",
        "pending",
        60,
        EC2 + "API_NatGateway.html",
    ),
    ("ec2:CreateVolume ec2:DescribeVolumes", ". Volumes", "VolumeId", "State", "creating", 5, EC2 + "API_Volume.html"),
    (
        "rds:CreateDBInstance rds:DescribeDBInstances",
        "DBInstance DBInstances",
        "DBInstanceIdentifier",
        "DBInstanceStatus",
        "creating",
        300,
        "https://docs.aws.amazon.com/AmazonRDS/latest/UserGuide/accessing-monitoring.html",
    ),
    (
        "efs:CreateFileSystem efs:DescribeFileSystems",
        ". FileSystems",
        "FileSystemId",
        "LifeCycleState",
        "creating",
        5,
        "https://docs.aws.amazon.com/efs/latest/ug/API_CreateFileSystem.html",
    ),
    (
        "efs:CreateMountTarget efs:DescribeMountTargets",
        ". MountTargets",
        "MountTargetId",
        "LifeCycleState",
        "creating",
        60,
        "https://docs.aws.amazon.com/efs/latest/ug/API_CreateMountTarget.html",
    ),
    (
        "elbv2:CreateLoadBalancer elbv2:DescribeLoadBalancers",
        "LoadBalancers",
        "LoadBalancerArn",
        "State",
        {"Code": "provisioning"},
        120,
        "https://docs.aws.amazon.com/elasticloadbalancing/latest/APIReference/API_LoadBalancerState.html",
    ),
)

# Lists that omit a new object for some seconds, with their error when a request names that object.
LISTS = (
    ("ec2:DescribeVpcs", "Vpcs", "VpcId", 1, "InvalidVpcID.NotFound", EC2_LATER),
    ("ec2:DescribeSubnets", "Subnets", "SubnetId", 1, "InvalidSubnetID.NotFound", EC2_LATER),
    ("ec2:DescribeSecurityGroups", "SecurityGroups", "GroupId", 1, "InvalidGroup.NotFound", EC2_LATER),
    ("ec2:DescribeRouteTables", "RouteTables", "RouteTableId", 1, "InvalidRouteTableID.NotFound", EC2_LATER),
    (
        "ec2:DescribeInternetGateways",
        "InternetGateways",
        "InternetGatewayId",
        1,
        "InvalidInternetGatewayID.NotFound",
        EC2_LATER,
    ),
    ("ec2:DescribeInstances", "Reservations.Instances", "InstanceId", 1, "InvalidInstanceID.NotFound", EC2_LATER),
)


def profiles(call):
    """Returns the name of the instance profile that a launch uses."""
    template = call.asked.get("LaunchTemplate") or next(
        iter(values(call, "MixedInstancesPolicy.LaunchTemplate.LaunchTemplateSpecification")), None
    )
    params = launched(call) if call.operation == "RunInstances" else template_data(call, template) if template else {}
    profile = params.get("IamInstanceProfile") or {}
    return [profile.get("Name") or (profile.get("Arn") or "").rpartition("/")[2]]


def roles(call):
    """Returns the roles that the request names as principals, or passes."""
    return re.findall(
        r":role/(?:[^\"\s]*/)?([\w+=,.@-]+)",
        json.dumps([call.asked.get("Policy"), call.asked.get("MonitoringRoleArn")]),
    )


def certificates(call):
    return [each.get("SSLCertificateId") for each in values(call, "Listeners")]


# Objects that other services see only after some seconds: operations, the objects' names, seconds, code and message.
LATER = (
    (
        "ec2:RunInstances",
        profiles,
        10,
        "InvalidParameterValue",
        "Value ({}) for parameter iamInstanceProfile.name is invalid. Invalid IAM Instance Profile name",
        IAM_LATER,
    ),
    (
        "autoscaling:CreateAutoScalingGroup autoscaling:UpdateAutoScalingGroup",
        profiles,
        10,
        "ValidationError",
        "You must use a valid fully-formed launch template. Value ({}) for parameter iamInstanceProfile.name is "
        "invalid. Invalid IAM Instance Profile name",
        IAM_LATER,
    ),
    (
        "rds:CreateDBInstance",
        roles,
        10,
        "InvalidParameterValue",
        "IAM role ARN value is invalid or does not include the required permissions for: ENHANCED_MONITORING",
        IAM_LATER,
    ),
    (
        "kms:CreateKey kms:PutKeyPolicy",
        roles,
        10,
        "MalformedPolicyDocumentException",
        "Policy contains a statement with one or more invalid principals.",
        "https://docs.aws.amazon.com/kms/latest/APIReference/API_PutKeyPolicy.html",
    ),
    ("s3:PutBucketPolicy", roles, 10, "MalformedPolicy", "Invalid principal in policy", IAM_LATER),
    (
        "elb:CreateLoadBalancer elb:CreateLoadBalancerListeners",
        certificates,
        10,
        "CertificateNotFound",
        "Server Certificate not found for the key: {}",
        "https://docs.aws.amazon.com/elasticloadbalancing/2012-06-01/APIReference/API_CreateLoadBalancer.html",
    ),
    (
        "efs:CreateMountTarget efs:DeleteFileSystem efs:PutLifecycleConfiguration efs:PutBackupPolicy",
        lambda call: [call.asked["FileSystemId"]],
        5,
        "IncorrectFileSystemLifeCycleState",
        "File system {} is in the state creating",
        "https://docs.aws.amazon.com/efs/latest/ug/API_CreateMountTarget.html",
    ),
    (
        "rds:ModifyDBInstance rds:DeleteDBInstance",
        lambda call: [call.asked["DBInstanceIdentifier"].lower()],
        300,
        "InvalidDBInstanceState",
        "Database instance {} is not in available state.",
        "https://docs.aws.amazon.com/AmazonRDS/latest/APIReference/API_ModifyDBInstance.html",
    ),
)

RULES = [line[0] for table in (RATES, STATES, LISTS, LATER) for line in table]


def at(answer, places):
    return [one for place in places.split() for one in ([answer] if place == "." else objects(answer, place))]


class Times:
    """The creation times and token buckets of one emulator."""

    def __init__(self):
        self.second, self.born = 0.0, {}
        self.early = 0  # responses about objects that were not ready
        # the remaining tokens, and the time of the last refill
        self.buckets = collections.defaultdict(lambda: [None, 0.0])

    def young(self, name, seconds):
        return time.time() - self.born.get(name, 0) < seconds * self.second

    def check(self, call):
        """Raises AWS's error for a request that comes too soon."""
        name = f"{call.service}:{call.operation}"
        for pattern, size, refill, code, message, _ in RATES:
            if re.fullmatch(pattern + ".*" if pattern.endswith(":") else pattern, name) and not self.token(
                (pattern, "" if pattern.endswith(":") else name), size, refill
            ):
                raise Rejected(code, message)
        for operations, names, seconds, code, message, _ in LATER:
            for one in names(call) if name in operations.split() else ():
                if one and self.young(one, seconds):
                    raise Rejected(code, message.format(one))
        for operation, _, member, seconds, code, _ in LISTS:
            for one in values(call, f"{member}s") if name == operation else ():
                if self.young(one, seconds):
                    raise Rejected(code, f"The ID '{one}' does not exist")

    def token(self, key, size, refill):
        left, since = self.buckets[key]
        now = time.time()
        left = size if left is None else min(size, left + (now - since) / self.second * refill)
        self.buckets[key] = [max(0, left - 1), now]
        return left >= 1

    def answer(self, call, content):
        """Records new objects, and returns the response as AWS would while they are young."""
        name = f"{call.service}:{call.operation}"
        states = [line for line in STATES if name in line[0].split()]
        lists = [line for line in LISTS if name == line[0]]
        if name not in CREATED and not states and not lists:
            return content
        answer = call.read(content)
        for one in objects(answer, CREATED[name]) if name in CREATED else ():
            self.born[one] = time.time()
        changed = False
        for _, places, member, state, first, seconds, _ in states:
            for one in at(answer, places):
                if self.young(one.get(member), seconds):
                    one[state], changed = first, True
        for _, place, member, seconds, _, _ in lists:
            *way, last = place.split(".")
            for holder in objects(answer, ".".join(way)):
                kept = [one for one in holder.get(last, []) if not self.young(one[member], seconds)]
                changed |= len(kept) < len(holder.get(last, []))
                holder[last] = kept
        self.early += changed
        return call.write(answer) if changed else content
