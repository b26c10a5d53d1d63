"""Eventual consistency: the first call of each operation that names a young object fails with "not found".

https://docs.aws.amazon.com/ec2/latest/devguide/eventual-consistency.html
https://docs.aws.amazon.com/IAM/latest/UserGuide/troubleshoot.html#troubleshoot_general_eventual-consistency

An object is young for at most YOUNG seconds. A client can doubt "not found" only for an object that it created. So all
objects become old when the next client starts, which terrace does with GetCallerIdentity. For the same reason deletions
never fail: for them, "not found" means success. Under a policy, the first change of a young EC2 object is denied."""

import dataclasses
import re
import time
from collections.abc import Iterator
from typing import Any

from .calls import Call, objects
from .strict_models import Rejected
from .strict_times import LATER

YOUNG = 10
REMOVAL = re.compile("Delete|Terminate|Release|Detach|Disassociate|Revoke|Remove|Deregister|ScheduleKeyDeletion")


@dataclasses.dataclass(eq=False)
class Kind:
    created_by: str  # operations
    names: str  # paths of the object's names in the response, or after "<" in the request
    members: str  # a pattern for the members of a request that name such an object
    errors: dict[str, tuple[str, str]]  # code and message, by operation or service
    listed: str = ""  # "OPERATION PATH MEMBER": a list that omits the object, if a filter names it or it has no error


def ec2(operation: str, path: str, code: str, what: str, listed: str = "", **others: tuple[str, str]) -> Kind:
    """Describes an EC2 object whose id may appear in any member. The endpoint operations spell some codes
    differently."""
    message = f"The {what} '{{}}' does not exist"
    errors = {"ec2": (code, message), **others}
    for endpoints in ("ec2:CreateVpcEndpoint", "ec2:ModifyVpcEndpoint"):
        errors[endpoints] = (code.replace("ID.", "Id.").replace("InvalidGroup.", "InvalidSecurityGroupId."), message)
    return Kind(f"ec2:{operation}", path, ".*", errors, listed and f"{listed} {path.rpartition('.')[2]}")


def own(operations: str, names: str, members: str, code: str, message: str, listed: str = "") -> Kind:
    """Describes an object that only its own service knows."""
    return Kind(operations, names, members, {operations.partition(":")[0]: (code, message)}, listed)


def iam(operation: str, names: str, members: str, what: str) -> Kind:
    return own(f"iam:{operation}", names, members, "NoSuchEntity", f"The {what} with name {{}} cannot be found.")


NO_SUBNET = "The subnet ID '{}' does not exist"
KINDS = (
    ec2(
        "CreateVpc",
        "Vpc.VpcId",
        "InvalidVpcID.NotFound",
        "vpc ID",
        "DescribeVpcs Vpcs",
        route53=("InvalidVPCId", "The VPC ID {} is invalid."),
        elbv2=("ValidationError", "The VPC ID '{}' is not found"),
    ),
    ec2(
        "CreateSubnet",
        "Subnet.SubnetId",
        "InvalidSubnetID.NotFound",
        "subnet ID",
        "DescribeSubnets Subnets",
        autoscaling=("ValidationError", NO_SUBNET),
        elb=("SubnetNotFound", NO_SUBNET),
        elbv2=("SubnetNotFound", NO_SUBNET),
        efs=("SubnetNotFound", NO_SUBNET),
        rds=("InvalidSubnet", NO_SUBNET),
    ),
    ec2(
        "CreateSecurityGroup",
        "GroupId",
        "InvalidGroup.NotFound",
        "security group",
        "DescribeSecurityGroups SecurityGroups",
        elb=("InvalidSecurityGroup", "The security group '{}' does not exist"),
        elbv2=("InvalidSecurityGroup", "The security group '{}' does not exist"),
        efs=("SecurityGroupNotFound", "The security group '{}' does not exist"),
    ),
    ec2(
        "AuthorizeSecurityGroupIngress ec2:AuthorizeSecurityGroupEgress",
        "SecurityGroupRules.SecurityGroupRuleId",
        "InvalidSecurityGroupRuleId.NotFound",
        "security group rule ID",
        "DescribeSecurityGroupRules SecurityGroupRules",
    ),
    ec2(
        "CreateRouteTable",
        "RouteTable.RouteTableId",
        "InvalidRouteTableID.NotFound",
        "routeTable ID",
        "DescribeRouteTables RouteTables",
    ),
    ec2(
        "CreateInternetGateway",
        "InternetGateway.InternetGatewayId",
        "InvalidInternetGatewayID.NotFound",
        "internetGateway ID",
        "DescribeInternetGateways InternetGateways",
    ),
    ec2(
        "CreateNatGateway",
        "NatGateway.NatGatewayId",
        "InvalidNatGatewayID.NotFound",
        "natGateway ID",
        "DescribeNatGateways NatGateways",
    ),
    ec2(
        "CreateNetworkAcl",
        "NetworkAcl.NetworkAclId",
        "InvalidNetworkAclID.NotFound",
        "networkAcl ID",
        "DescribeNetworkAcls NetworkAcls",
    ),
    ec2(
        "CreateDhcpOptions",
        "DhcpOptions.DhcpOptionsId",
        "InvalidDhcpOptionID.NotFound",
        "dhcpOption ID",
        "DescribeDhcpOptions DhcpOptions",
    ),
    ec2(
        "CreateVpcEndpoint",
        "VpcEndpoint.VpcEndpointId",
        "InvalidVpcEndpointId.NotFound",
        "Vpc Endpoint Id",
        "DescribeVpcEndpoints VpcEndpoints",
    ),
    ec2(
        "AllocateAddress",
        "AllocationId",
        "InvalidAllocationID.NotFound",
        "allocation ID",
        "DescribeAddresses Addresses",
    ),
    ec2("CreateVolume", "VolumeId", "InvalidVolume.NotFound", "volume", "DescribeVolumes Volumes"),
    ec2(
        "RunInstances",
        "Instances.InstanceId",
        "InvalidInstanceID.NotFound",
        "instance ID",
        "DescribeInstances Reservations.Instances",
        elb=("InvalidInstance", "The instance '{}' does not exist"),
    ),
    ec2(
        "CreateLaunchTemplate",
        "LaunchTemplate.LaunchTemplateId",
        "InvalidLaunchTemplateId.NotFound",
        "launch template ID",
        "DescribeLaunchTemplates LaunchTemplates",
        autoscaling=("ValidationError", "The specified launch template, with template ID {}, does not exist."),
    ),
    own(
        "ec2:ImportKeyPair ec2:CreateKeyPair",
        "KeyName",
        "KeyNames?",
        "InvalidKeyPair.NotFound",
        "The key pair '{}' does not exist",
    ),
    iam("CreateRole", "<RoleName", "RoleName", "role"),
    iam("CreateInstanceProfile", "<InstanceProfileName", "InstanceProfileName", "instance profile"),
    iam("CreateUser", "<UserName", "UserName", "user"),
    iam("CreateGroup", "<GroupName", "GroupName", "group"),
    iam("CreatePolicy", "Policy.Arn", "PolicyArn", "policy"),
    iam(
        "UploadServerCertificate",
        "<ServerCertificateName ServerCertificateMetadata.Arn",
        "ServerCertificateName",
        "Server Certificate",
    ),
    Kind(
        "s3:CreateBucket",
        "<Bucket",
        "Bucket|S3BucketName",
        {
            "s3": ("NoSuchBucket", "The specified bucket does not exist"),
            "cloudtrail": ("S3BucketDoesNotExistException", "S3 bucket {} does not exist!"),
        },
    ),
    Kind(
        "s3:PutBucketPolicy",
        "<Bucket",
        "Bucket|S3BucketName",
        {
            "s3:GetBucketPolicy": ("NoSuchBucketPolicy", "The bucket policy does not exist"),
            "cloudtrail": (
                "InsufficientS3BucketPolicyException",
                "Incorrect S3 bucket policy is detected for bucket: {}",
            ),
        },
    ),
    own(
        "autoscaling:CreateAutoScalingGroup",
        "<AutoScalingGroupName",
        "AutoScalingGroupName",
        "ValidationError",
        "AutoScalingGroup name not found - AutoScalingGroup {} not found",
        "DescribeAutoScalingGroups AutoScalingGroups AutoScalingGroupName",
    ),
    own(
        "elb:CreateLoadBalancer",
        "<LoadBalancerName",
        "LoadBalancerNames?",
        "LoadBalancerNotFound",
        "There is no ACTIVE Load Balancer named '{}'",
    ),
    own(
        "elbv2:CreateLoadBalancer",
        "LoadBalancers.LoadBalancerArn",
        ".*Arns?",
        "LoadBalancerNotFound",
        "Load balancer '{}' not found",
    ),
    own(
        "elbv2:CreateTargetGroup",
        "TargetGroups.TargetGroupArn",
        ".*Arns?",
        "TargetGroupNotFound",
        "Target group '{}' not found",
    ),
    own("elbv2:CreateListener", "Listeners.ListenerArn", ".*Arns?", "ListenerNotFound", "Listener '{}' not found"),
    own("elbv2:CreateRule", "Rules.RuleArn", ".*Arns?", "RuleNotFound", "Rule '{}' not found"),
    own(
        "rds:CreateDBSubnetGroup",
        "<DBSubnetGroupName",
        "DBSubnetGroupName",
        "DBSubnetGroupNotFoundFault",
        "DBSubnetGroup '{}' not found.",
    ),
    own(
        "rds:CreateDBParameterGroup",
        "<DBParameterGroupName",
        "DBParameterGroupName",
        "DBParameterGroupNotFound",
        "DBParameterGroup not found: {}",
    ),
    own(
        "rds:CreateDBInstance",
        "<DBInstanceIdentifier",
        "DBInstanceIdentifier",
        "DBInstanceNotFound",
        "DBInstance {} not found.",
        "DescribeDBInstances DBInstances DBInstanceIdentifier",
    ),
    own(
        "efs:CreateFileSystem",
        "FileSystemId",
        "FileSystemId|ResourceId",
        "FileSystemNotFound",
        "File system '{}' does not exist.",
    ),
    own(
        "efs:CreateMountTarget",
        "MountTargetId",
        "MountTargetId",
        "MountTargetNotFound",
        "Mount target '{}' does not exist.",
    ),
    own(
        "route53:CreateHostedZone",
        "HostedZone.Id",
        "Id|HostedZoneId|ResourceId",
        "NoSuchHostedZone",
        "No hosted zone found with ID: {}",
    ),
    own("cloudtrail:CreateTrail", "Name TrailARN", "Name|TrailName", "TrailNotFoundException", "Unknown trail: {}"),
    own(
        "kms:CreateKey",
        "KeyMetadata.KeyId KeyMetadata.Arn",
        "KeyId|TargetKeyId",
        "NotFoundException",
        "Key '{}' does not exist",
    ),
    own(
        "acm:RequestCertificate acm:ImportCertificate",
        "CertificateArn",
        "CertificateArn",
        "ResourceNotFoundException",
        "Could not find certificate {}.",
    ),
    own(
        "secretsmanager:CreateSecret",
        "ARN Name",
        "SecretId",
        "ResourceNotFoundException",
        "Secrets Manager can't find the specified secret.",
    ),
    own(
        "dynamodb:CreateTable",
        "<TableName",
        "TableName",
        "ResourceNotFoundException",
        "Requested resource not found: Table: {} not found",
    ),
    own(
        "ecr:CreateRepository",
        "<repositoryName",
        "repositoryNames?",
        "RepositoryNotFoundException",
        "The repository with name '{}' does not exist in the registry",
    ),
    own(
        "logs:CreateLogGroup",
        "<logGroupName",
        "logGroupName",
        "ResourceNotFoundException",
        "The specified log group does not exist.",
    ),
    own("sns:CreateTopic", "TopicArn", "TopicArn", "NotFound", "Topic does not exist"),
    own("sqs:CreateQueue", "QueueUrl", "QueueUrl", "QueueDoesNotExist", "The specified queue does not exist."),
)


def texts(value: Any, member: str = "") -> Iterator[tuple[str, str]]:
    """Yields every string of a request with the name of its member."""
    if isinstance(value, dict):
        for name, each in value.items():
            if name not in ("Tags", "TagSpecifications"):
                yield from texts(each, name)
    elif isinstance(value, list):
        for each in value:
            yield from texts(each, member)
    elif isinstance(value, str):
        for each in value.split(",") if member == "VPCZoneIdentifier" else [value]:
            yield member, each.removeprefix("/hostedzone/")


@dataclasses.dataclass
class Young:
    kind: Kind
    names: list[str]
    born: float
    missed_by: set[str] = dataclasses.field(default_factory=set)  # operations that have failed to find it


class LateAnswers:
    def __init__(self) -> None:
        self.enabled = False
        self.young: list[Young] = []

    def miss(self, call: Call, found: list[Young]) -> list[Young]:
        """Returns the objects in `found` that this operation misses now. Its next call finds them."""
        missed = [each for each in found if f"{call.service}:{call.operation}" not in each.missed_by]
        for each in missed:
            each.missed_by.add(f"{call.service}:{call.operation}")
        return missed

    def hides_tags(self, call: Call) -> bool:
        """Returns whether IAM does not see a young EC2 object's tags yet. It does at the second change."""
        if call.service != "ec2" or call.operation.startswith("Describe") or REMOVAL.match(call.operation):
            return False
        named = {text for _, text in texts(call.asked)}
        young = [each for each in self.young if time.monotonic() - each.born < YOUNG and named & {*each.names}]
        hidden = [each for each in young if "ec2" in each.kind.errors and "iam" not in each.missed_by]
        for each in hidden:
            each.missed_by.add("iam")
        return bool(hidden)

    def check(self, call: Call) -> None:
        """Raises "not found" if the request names a young object for the first time."""
        if call.operation == "GetCallerIdentity":
            self.young.clear()
        self.young = [each for each in self.young if time.monotonic() - each.born < YOUNG]
        if not self.young or REMOVAL.match(call.operation):
            return
        name = f"{call.service}:{call.operation}"
        params = list(texts({**call.asked, "Filters": None}))
        for kind in dict.fromkeys(each.kind for each in self.young):
            error = kind.errors.get(name) or kind.errors.get(call.service)
            if not error or name in kind.created_by.split():
                continue
            named = {text for member, text in params if re.fullmatch(kind.members, member)}
            if missed := self.miss(call, [each for each in self.young if each.kind is kind and named & {*each.names}]):
                raise Rejected(error[0], error[1].format(missed[0].names[0]))
        for operations, names_in, _, code, message, _ in LATER:  # other services that refer to IAM objects
            named = set(names_in(call)) if name in operations.split() else set()
            of_iam = [each for each in self.young if "iam" in each.kind.errors and named & {*each.names}]
            if missed := self.miss(call, of_iam):
                raise Rejected(code, message.format(missed[0].names[-1]))

    def answer(self, call: Call, content: bytes) -> bytes:
        """Records the objects that a successful request created, and omits young objects from a list."""
        name = f"{call.service}:{call.operation}"
        for kind in KINDS:
            if name in kind.created_by.split():
                answer = call.read(content)
                found = [
                    objects(call.asked, path[1:]) if path.startswith("<") else objects(answer, path)
                    for path in kind.names.split()
                ]
                for names in zip(*found, strict=False):
                    self.young.append(
                        Young(kind, [each.removeprefix("/hostedzone/") for each in names], time.monotonic())
                    )
            elif kind.listed.startswith(f"{call.operation} "):
                named = {text for _, text in texts(call.asked)}
                missed = self.miss(call, [each for each in self.young if each.kind is kind and each.names[0] in named])
                if missed:
                    return without(call, content, kind, {each.names[0] for each in missed})
        return content


def without(call: Call, content: bytes, kind: Kind, names: set[str]) -> bytes:
    _, path, member = kind.listed.split()
    way, _, last = path.rpartition(".")
    answer = call.read(content)
    for holder in objects(answer, way):
        holder[last] = [each for each in holder.get(last, []) if each[member] not in names]
    return bytes(call.write(answer))
