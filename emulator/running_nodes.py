"""Watches what the running instances of Auto Scaling groups depend on. AWS lets a client take most of it away: a
route, a rule, a role's policy, an instance profile or a configuration object. The watch runs after each request that
changes something, so it also sees a loss that a later request repairs."""

import base64
import collections
import json
import re
from collections.abc import Iterator
from typing import Any

from moto import backends
from moto.core import DEFAULT_ACCOUNT_ID

from .request import Request
from .strict_policies import allowed
from .tuning import REGION

READING = re.compile(r"Describe|Get|List|HEAD |GET ")
EVERYWHERE = "0.0.0.0/0"


def backend(service: str, place: str = REGION) -> Any:
    return backends.get_backend(service)[DEFAULT_ACCOUNT_ID][place]


def route_table(subnet: str) -> Any:
    return next((one for one in backend("ec2").route_tables.values() if subnet in one._associations.values()), None)


def reaches_internet(subnet: str, has_public_address: bool) -> bool:
    table = route_table(subnet)
    route = table and next((one for one in table._routes.values() if one.destination_cidr_block == EVERYWHERE), None)
    if not route:
        return False
    if route.nat_gateway:
        return route.nat_gateway.state == "available" and reaches_internet(route.nat_gateway.subnet_id, True)
    gateway = route.gateway and backend("ec2").internet_gateways.get(route.gateway.id)
    return bool(has_public_address and gateway and gateway.vpc)


def open_ports(template: dict[str, Any]) -> set[str]:
    """Returns what the template's security groups let in from the VPC, and let out."""
    ec2, found = backend("ec2"), set()
    for group in filter(None, map(ec2.get_security_group_from_id, template["SecurityGroupIds"])):
        inside = (ec2.vpcs[group.vpc_id].cidr_block, None)
        found |= {f"egress to {rule.ip_range.get('CidrIp')}" for rule in group.egress_rules}
        found |= {
            f"{rule.ip_protocol} port {rule.from_port}"
            for rule in group.ingress_rules
            if rule.ip_range.get("CidrIp") in inside
        }
    return found


def configuration(template: dict[str, Any]) -> Iterator[str]:
    """Yields the parts that exist of the way from the instance profile to the node's configuration."""
    source = json.loads(base64.b64decode(str(template["UserData"])))["ignition"]["config"]["replace"]["source"]
    name, _, key = source.removeprefix("s3://").partition("/")
    bucket = backend("s3", "aws").buckets.get(name)
    if bucket:
        yield "its bucket"
    if bucket and type(bucket.keys.get(key)).__name__ == "FakeKey":
        yield "its configuration object"
    profile = backend("iam", "aws").instance_profiles.get(template["IamInstanceProfile"]["Name"])
    for role in profile.roles if profile else ():
        yield f"the role {role.id}"
        if allowed(role.policies.values(), "s3:GetObject", f"arn:aws:s3:::{name}/{key}", {}, {}):
            yield "the permission to read its configuration"


def dependencies(state: Any) -> set[str]:
    """Returns what an instance of a group has now."""
    instance, used = state.instance, state.launch_template
    if not hasattr(state, "template_data"):  # the instance outlives its launch template
        versions = backend("ec2").launch_templates[used["LaunchTemplateId"]]
        state.template_data = versions.get_version(used["Version"]).data
    template = state.template_data
    found = open_ports(template) | set(configuration(template))
    if reaches_internet(instance.subnet_id, bool(instance.public_ip)):
        found.add("its route to the internet")
    return found


class RunningNodes:
    def __init__(self) -> None:
        self.watching = False
        self.had: dict[Any, set[str]] = {}  # by instance state
        self.groups: dict[Any, Any] = {}  # the same
        self.losses: list[str] = []
        self.changes: list[str] = []

    def watch(self, _: str) -> dict[str, list[str]]:
        """Returns the changes and losses since the last call, and takes what nodes have now as the norm."""
        report = {"changes": self.changes, "losses": self.losses}
        self.watching, self.had, self.groups, self.losses, self.changes = True, {}, {}, [], []
        self.add_new_nodes()
        report["nodes"] = [f"{self.groups[state].name}: {', '.join(sorted(had))}" for state, had in self.had.items()]
        return report

    def add_new_nodes(self) -> None:
        for group in backend("autoscaling").autoscaling_groups.values():
            for state in group.instance_states:
                if state not in self.had:
                    self.had[state], self.groups[state] = dependencies(state), group

    def after(self, request: Request) -> None:
        if not self.watching or READING.match(request.operation):
            return
        members = sorted({name.partition(".")[0] for name in request.parameters} - {"Action", "Version"})
        change = f"{request} {request.path if request.service == 's3' else ' '.join(members)}"
        self.changes.append(change)
        lost: dict[str, set[str]] = collections.defaultdict(set)
        for state, had in list(self.had.items()):
            group = self.groups[state]
            if state.instance.state == "running":
                now = dependencies(state)
                lost[group.name] |= had - now
                self.had[state] = now
                continue
            del self.had[state]
            if not group.desired_capacity or backend("autoscaling").autoscaling_groups.get(group.name) is not group:
                lost[group.name].add("its instance")
        self.losses += [f"{name} lost {what} by {change}" for name, each in lost.items() for what in sorted(each)]
        self.add_new_nodes()
