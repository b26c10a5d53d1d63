"""The account: its plan, vCPU quota, verification and service-linked roles. It starts as an old, paid account without
a quota. `Account.make_new` turns it into one that was opened today."""

import dataclasses
import datetime
import json
import uuid
from typing import Any

from moto.core import DEFAULT_ACCOUNT_ID
from moto.ec2.models.instance_types import INSTANCE_TYPES, InstanceTypeBackend

from . import strict_policies
from .calls import Call
from .organization import Organization
from .request import Request
from .strict_conditions import aws, launched
from .strict_models import Rejected

# https://docs.aws.amazon.com/ec2/latest/instancetypes/ec2-instance-quotas.html
VCPU_QUOTA = {
    "ServiceCode": "ec2",
    "QuotaCode": "L-1216C47A",
    "QuotaName": "Running On-Demand Standard (A, C, D, H, I, M, R, T, Z) instances",
}
DEFAULT_VCPUS = 5
# https://docs.aws.amazon.com/AWSEC2/latest/UserGuide/ec2-free-tier-usage.html
FREE_TYPES = ("t3.micro", "t3.small", "t4g.micro", "t4g.small", "c7i-flex.large", "m7i-flex.large")
FREE_DAYS = 182

ROLES = {
    "autoscaling": "AWSServiceRoleForAutoScaling",
    "rds": "AWSServiceRoleForRDS",
    "elasticloadbalancing": "AWSServiceRoleForElasticLoadBalancing",
}

# AWS's codes and messages.
PENDING = (
    "PendingVerification",
    "Your request for accessing resources in this region is being validated, and you will not be able to launch "
    "additional resources in this region until the validation is complete. We will notify you by email once "
    "your request has been validated. While normally resolved within minutes, please allow up to 4 hours for "
    "this process to complete.",
)
NOT_FREE = (
    "InvalidParameterCombination",
    "The specified instance type is not eligible for Free Tier. For a list of Free Tier instance types, run "
    "'describe-instance-types' with the filter 'free-tier-eligible=true'.",
)
OVER_QUOTA = (
    "You have requested more vCPU capacity than your current vCPU limit of {:.0f} allows for the instance "
    "bucket that the specified instance type belongs to. Please visit "
    "http://aws.amazon.com/contact-us/ec2-request to request an adjustment to this limit."
)
LONG_BACKUPS = (
    "FreeTierRestrictionError",
    "The specified backup retention period exceeds the maximum available to free tier customers. To remove "
    "all limitations, upgrade your account plan.",
)
NO_BALANCERS = (
    "OperationNotPermitted",
    "This AWS account currently does not support creating load balancers. For more information, please "
    "contact AWS Support.",
)
NO_RDS_ROLE = (
    "InvalidParameterValue",
    "Unable to create the resource. Verify that you have permission to create service linked role. "
    "Otherwise wait and try again later",
)


def standard_vcpus(instance_type: str) -> int:
    """Returns the vCPUs of the standard quota that one instance uses. Other families have their own quotas."""
    if instance_type not in INSTANCE_TYPES or instance_type[0] not in "acdhimrtz":
        return 0
    return int(INSTANCE_TYPES[instance_type]["VCpuInfo"]["DefaultVCpus"])


def role_arn(service: str) -> str:
    return f"arn:aws:iam::{DEFAULT_ACCOUNT_ID}:role/aws-service-role/{service}.amazonaws.com/{ROLES[service]}"


def require_role_creation(call: Call, request: Request, service: str) -> None:
    context = {"iam:AWSServiceName": f"{service}.amazonaws.com"}
    strict_policies.require(call, request, "iam:CreateServiceLinkedRole", role_arn(service), context)


def create_role(call: Call, service: str) -> None:
    trust = {"Effect": "Allow", "Principal": {"Service": f"{service}.amazonaws.com"}, "Action": "sts:AssumeRole"}
    aws(call, "iam").create_role(
        ROLES[service],
        json.dumps({"Version": "2012-10-17", "Statement": [trust]}),
        f"/aws-service-role/{service}.amazonaws.com/",
        None,
        "",
        [],
        "3600",
    )


@dataclasses.dataclass
class Account:
    is_new: bool = False
    free_plan: bool = False
    pending_verification: bool = False
    refuses_load_balancers: bool = False
    vcpu_quota: float | None = None
    first_launch_fails: bool = False
    rejected_databases: set[str] = dataclasses.field(default_factory=set)  # while RDS had no role
    organization: Organization = dataclasses.field(default_factory=Organization)

    def make_new(self, free_plan: bool, pending_verification: bool) -> None:
        self.is_new = self.first_launch_fails = True
        self.free_plan, self.pending_verification, self.vcpu_quota = free_plan, pending_verification, DEFAULT_VCPUS
        for each in (*InstanceTypeBackend.instance_types, *INSTANCE_TYPES.values()):
            each["FreeTierEligible"] = each["InstanceType"] in FREE_TYPES

    def launch_error(self, ec2: Any, instance_type: str, count: int) -> tuple[str, str] | None:
        """Returns EC2's error code and message if it rejects a launch of `count` more instances."""
        if self.pending_verification:
            return PENDING
        if self.free_plan and instance_type not in FREE_TYPES:
            return NOT_FREE
        requested = count * standard_vcpus(instance_type)
        if self.vcpu_quota is None or not requested:
            return None
        used = sum(
            standard_vcpus(each.instance_type)
            for reservation in ec2.reservations.values()
            for each in reservation.instances
            if each.state in ("pending", "running")
        )
        return ("VcpuLimitExceeded", OVER_QUOTA.format(self.vcpu_quota)) if used + requested > self.vcpu_quota else None

    def check(self, call: Call, request: Request) -> None:
        """Raises AWS's error if this account cannot run the request."""
        self.organization.check(call, request.region)
        if call.operation == "RunInstances":
            count = 0 if call.asked.get("DryRun") else call.asked["MinCount"]  # a dry run does not check the quota
            if rejection := self.launch_error(aws(call, "ec2"), launched(call).get("InstanceType", "m1.small"), count):
                raise Rejected(*rejection)
        elif call.operation == "CreateAutoScalingGroup" and self.lacks_role(call, "autoscaling"):
            require_role_creation(call, request, "autoscaling")
            create_role(call, "autoscaling")
            raise Rejected(
                "ValidationError", f"Access denied when attempting to assume role {role_arn('autoscaling')}."
            )
        elif call.operation == "CreateLoadBalancer":
            if self.refuses_load_balancers:
                raise Rejected(*NO_BALANCERS)
            if self.lacks_role(call, "elasticloadbalancing"):
                strict_policies.require(call, request, "ec2:DescribeAccountAttributes", "*", {})
                require_role_creation(call, request, "elasticloadbalancing")
                create_role(call, "elasticloadbalancing")
        elif call.operation in ("CreateDBInstance", "ModifyDBInstance"):
            if self.free_plan and call.asked.get("BackupRetentionPeriod", 1) > 1:
                raise Rejected(*LONG_BACKUPS)
            if call.operation == "CreateDBInstance" and self.lacks_role(call, "rds"):
                self.create_rds_role(call, request)

    def lacks_role(self, call: Call, service: str) -> bool:
        return self.is_new and all(role.name != ROLES[service] for role in aws(call, "iam").roles.values())

    def create_rds_role(self, call: Call, request: Request) -> None:
        """Rejects each database until a rejected one is requested again."""
        try:
            require_role_creation(call, request, "rds")
        except Rejected:
            raise Rejected(*NO_RDS_ROLE) from None
        if call.asked["DBInstanceIdentifier"] not in self.rejected_databases:
            self.rejected_databases.add(call.asked["DBInstanceIdentifier"])
            raise Rejected(*NO_RDS_ROLE)
        create_role(call, "rds")

    def answer(self, call: Call) -> dict[str, Any] | None:
        """Returns the response to a request about the plan, the default key or the vCPU quota, which moto lacks.
        Otherwise returns None."""
        if call.operation == "GetEbsDefaultKmsKeyId":
            return {"KmsKeyId": self.organization.disk_key or "alias/aws/ebs"}
        if call.operation == "GetAccountPlanState":
            return self.plan_state()
        if call.service != "service-quotas" or call.asked.get("QuotaCode") != VCPU_QUOTA["QuotaCode"]:
            return None
        if call.operation == "RequestServiceQuotaIncrease":
            requested = call.asked["DesiredValue"]
            if requested <= (self.vcpu_quota or 0):
                raise Rejected(
                    "IllegalArgumentException", "You must provide a quota value greater than the current quota value"
                )
            self.vcpu_quota = requested
            granted = {"Id": uuid.uuid4().hex, "DesiredValue": requested, "Status": "APPROVED"}
            return {"RequestedQuota": {**VCPU_QUOTA, **granted}}
        value = {"GetServiceQuota": self.vcpu_quota, "GetAWSDefaultServiceQuota": DEFAULT_VCPUS}.get(call.operation)
        if self.vcpu_quota is None or value is None:
            return None
        return {"Quota": {**VCPU_QUOTA, "Value": float(value), "Unit": "None", "Adjustable": True}}

    def plan_state(self) -> dict[str, Any]:
        state: dict[str, Any] = {
            "accountId": DEFAULT_ACCOUNT_ID,
            "accountPlanType": "FREE" if self.free_plan else "PAID",
            "accountPlanStatus": "ACTIVE",
            "accountPlanRemainingCredits": {"amount": 100.0 if self.is_new else 0.0, "unit": "USD"},
        }
        if self.free_plan:
            state["accountPlanExpirationDate"] = datetime.datetime.now(datetime.UTC) + datetime.timedelta(FREE_DAYS)
        return state
