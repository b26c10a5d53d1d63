"""The resources of requests to services whose ARNs have IDs, with the tags that IAM's conditions see of them.

A resource that exists has aws:ResourceTag. Only the one that a request creates has aws:RequestTag."""

import re
from collections.abc import Iterable, Mapping
from typing import Any

from moto.core import DEFAULT_ACCOUNT_ID

from .strict_conditions import aws, listed

Context = dict[str, Any]
Resources = list[tuple[str, Context]]

EC2_KINDS = {
    "acl": "network-acl",
    "dopt": "dhcp-options",
    "eice": "instance-connect-endpoint",
    "eipalloc": "elastic-ip",
    "eni": "network-interface",
    "i": "instance",
    "igw": "internet-gateway",
    "key": "key-pair",
    "lt": "launch-template",
    "nat": "natgateway",
    "rtb": "route-table",
    "sg": "security-group",
    "sgr": "security-group-rule",
    "snap": "snapshot",
    "subnet": "subnet",
    "vol": "volume",
    "vpc": "vpc",
    "vpce": "vpc-endpoint",
}
EC2_CREATES = re.compile(
    r"AllocateAddress|ImportKeyPair|Create(?!(Route|Tags|LaunchTemplateVersion|NetworkAclEntry)$).*"
)


def arn(call: Any, service: str, resource: str, region: str | None = None) -> str:
    return f"arn:aws:{service}:{call.region if region is None else region}:{DEFAULT_ACCOUNT_ID}:{resource}"


def tag_keys(kind: str, tags: Mapping[str, str] | Iterable[Mapping[str, str]]) -> Context:
    pairs = tags.items() if isinstance(tags, Mapping) else ((each["Key"], each.get("Value", "")) for each in tags)
    return {f"aws:{kind}/{key}": value for key, value in pairs}


def ec2_arn(call: Any, kind: str, name: str) -> str:
    """The ARN of a snapshot has no account."""
    full = arn(call, "ec2", f"{kind}/{name}")
    return full.replace(DEFAULT_ACCOUNT_ID, "", 1) if kind == "snapshot" else full


def of_ec2_id(call: Any, name: str) -> tuple[str, Context]:
    kind = EC2_KINDS[name.partition("-")[0]]
    return ec2_arn(call, kind, name), tag_keys("ResourceTag", aws(call, "ec2").tags.get(name, {}))


def ec2_ids(call: Any) -> list[str]:
    """Returns the IDs that a request names, also through an association or a name."""
    ec2, params = aws(call, "ec2"), call.asked
    words = [each for value in params.values() for each in listed(value) if isinstance(each, str)]
    words += [table.id for table in ec2.route_tables.values() if params.get("AssociationId") in table._associations]
    words += [each.allocation_id for each in ec2.addresses if each.association_id and each.association_id in words]
    if call.operation == "ModifyInstanceAttribute":
        words += [each.get("Ebs", {}).get("VolumeId", "") for each in params.get("BlockDeviceMappings", [])]
    if call.operation == "DetachVolume" and (volume := ec2.volumes.get(params.get("VolumeId"))):
        words += [each.instance_id for each in volume.attachments]
    if call.operation == "DeleteKeyPair":
        words += [each.id for each in ec2.key_pairs.values() if each.key_name == params.get("KeyName")]
    if not call.operation.startswith("CreateLaunchTemplate") or call.operation.endswith("Version"):
        words += [each.id for each in ec2.launch_templates.values() if each.name == params.get("LaunchTemplateName")]
    return [each for each in words if re.fullmatch(f"({'|'.join(EC2_KINDS)})-[0-9a-f]+", each)]


def new_in_ec2(call: Any) -> Resources:
    return [
        (ec2_arn(call, each["ResourceType"], "*"), tag_keys("RequestTag", each.get("Tags", [])))
        for each in call.asked.get("TagSpecifications", [])
    ]


def of_ec2(call: Any) -> Resources:
    found = [of_ec2_id(call, each) for each in ec2_ids(call)] + new_in_ec2(call)
    if call.operation == "RunInstances":
        return [*found, (arn(call, "ec2", "instance/*"), {})]
    if call.operation in ("CreateTags", "DeleteTags"):
        keys = [each.get("Key") for each in call.asked.get("Tags", [])]
        return [(name, {**context, "aws:TagKeys": keys}) for name, context in found]
    lacks_tags = EC2_CREATES.fullmatch(call.operation) and not new_in_ec2(call)
    return [*found, (arn(call, "ec2", "*/*"), {})] if lacks_tags or not found else found


def of_efs(call: Any) -> Resources:
    efs, params = aws(call, "efs"), call.asked
    if call.operation == "CreateFileSystem":
        return [("*", tag_keys("RequestTag", params.get("Tags", [])))]
    target = efs.mount_targets_by_id.get(params.get("MountTargetId"))
    name = target.file_system_id if target else params.get("FileSystemId") or params.get("ResourceId", "*")
    tags = efs.tagging_service.get_tag_dict_for_resource(name)
    return [(arn(call, "elasticfilesystem", f"file-system/{name}"), tag_keys("ResourceTag", tags))]


def of_acm(call: Any) -> Resources:
    name = call.asked.get("CertificateArn", "*")
    found = aws(call, "acm")._certificates.get(name)
    return [
        (
            name,
            tag_keys("ResourceTag", found.tags if found else {}) | tag_keys("RequestTag", call.asked.get("Tags", [])),
        )
    ]


def of_identity_provider(call: Any) -> Resources:
    created = "oidc-provider/" + call.asked.get("Url", "").removeprefix("https://")
    name = call.asked.get("OpenIDConnectProviderArn") or arn(call, "iam", created, "")
    found = aws(call, "iam").open_id_providers.get(name)
    return [(name, tag_keys("ResourceTag", found.tags.values() if found else []))]


def of_route53(call: Any) -> Resources:
    changes = call.asked.get("ChangeBatch", {}).get("Changes", [])
    names = [each["ResourceRecordSet"]["Name"].lower().rstrip(".").replace("*", "\\052") for each in changes]
    zone = call.asked["HostedZoneId"].rpartition("/")[2]
    return [(f"arn:aws:route53:::hostedzone/{zone}", {"route53:ChangeResourceRecordSetsNormalizedRecordNames": names})]


def tagged_resources(call: Any) -> Resources | None:
    """Returns None for a request whose resources go by their names, or that only describes."""
    if call.operation.startswith(("Describe", "List")) and call.operation != "DescribeInstanceAttribute":
        return None
    if call.service == "iam" and "OpenIDConnectProvider" in call.operation:
        return of_identity_provider(call)
    if call.operation == "ChangeResourceRecordSets":
        return of_route53(call)
    reader = {"ec2": of_ec2, "efs": of_efs, "acm": of_acm}.get(call.service)
    return reader(call) if reader else None
