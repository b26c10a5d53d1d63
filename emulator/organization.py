"""Rules that organizations commonly lay on their accounts. A test turns them on."""

import dataclasses
import json

from .calls import Call
from .strict_conditions import launched, template_data
from .strict_models import Rejected

BY_POLICY = "You are not authorized to perform this operation, with an explicit deny in a service control policy."
GLOBAL_SERVICES = ("iam", "sts", "route53", "freetier")
UNUSABLE_KEY = "Client.InvalidKMSKey.InvalidState: The KMS key provided is in an incorrect state"


@dataclasses.dataclass
class Organization:
    requires_imdsv2: bool = False
    required_tag: str = ""  # of new VPCs, instances and volumes
    required_boundary: str = ""  # of new roles
    disk_key: str = ""  # the default key for EBS, which Auto Scaling may not use
    # As for an account from AWS's newer sign-up: "Managed policies for your organization", Account Management guide.
    only_region: str = ""  # it also denies IAM's identity providers

    def set_rules(self, text: str) -> None:
        vars(self).update(vars(Organization(**json.loads(text))))

    def allows(self, asked: dict[str, object], *tagged: str) -> bool:
        plain = json.loads(json.dumps(asked, default=str))
        specifications = plain.get("TagSpecifications", [])
        tags = {(each["ResourceType"], tag["Key"]) for each in specifications for tag in each["Tags"]}
        allows_imdsv1 = "instance" in tagged and plain.get("MetadataOptions", {}).get("HttpTokens") != "required"
        lacks_tag = self.required_tag and any((each, self.required_tag) not in tags for each in tagged)
        return not lacks_tag and not (self.requires_imdsv2 and allows_imdsv1)

    def check(self, call: Call, region: str) -> None:
        if self == Organization():
            return
        is_elsewhere = region != self.only_region and call.service not in GLOBAL_SERVICES
        if self.only_region and (is_elsewhere or (call.service == "iam" and "Provider" in call.operation)):
            raise Rejected("UnauthorizedOperation" if call.service == "ec2" else "AccessDenied", BY_POLICY)
        if call.operation == "CreateVpc" and not self.allows(call.asked, "vpc"):
            raise Rejected("UnauthorizedOperation", BY_POLICY)
        if call.operation == "RunInstances" and not self.allows(launched(call), "instance", "volume"):
            raise Rejected("UnauthorizedOperation", BY_POLICY)
        # Auto Scaling tries the template as the caller, without the group's tags.
        template = call.asked.get("LaunchTemplate") if call.operation == "CreateAutoScalingGroup" else None
        if template and not self.allows(template_data(call, template), "instance", "volume"):
            raise Rejected("AccessDenied", "You are not authorized to use launch template.")
        if call.operation == "CreateRole" and self.required_boundary not in ("", call.asked.get("PermissionsBoundary")):
            raise Rejected("AccessDenied", "The caller is not authorized to perform: iam:CreateRole on this role.")
