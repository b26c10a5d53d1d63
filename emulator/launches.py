"""Launches of Auto Scaling groups: their activities, failures and retries, and the template version that they use.

No clock drives a group. A group that lacks instances launches them as soon as EC2 would accept them. While EC2 rejects
them, the group records another failed activity after every few DescribeAutoScalingGroups requests. A new account's
first launch always fails. It is retried after those requests, or once a client has read the failed activity."""

import collections
import dataclasses
import datetime
import json
import uuid
from collections.abc import Callable
from typing import Any

from moto.autoscaling.models import FakeAutoScalingGroup, InstanceState, autoscaling_backends
from moto.autoscaling.responses import AutoScalingResponse
from moto.core import DEFAULT_ACCOUNT_ID
from moto.core.responses import ActionResult
from moto.ec2.models.launch_templates import LaunchTemplate
from moto.ec2.utils import parse_user_data
from moto.iam.models import iam_backends

from .account import Account
from .organization import UNUSABLE_KEY
from .patching import around, operation_of
from .zones import Zones

POLLS_BETWEEN_RETRIES = 5
ACTIVITIES_KEPT = 100
NO_ROLE_YET = "Authentication Failure. Launching EC2 instance failed."


def exists(group: Any) -> bool:
    return autoscaling_backends[group.account_id][group.region].autoscaling_groups.get(group.name) is group


def instance_type_of(group: Any) -> str:
    overrides = (group.mixed_instances_policy or {}).get("LaunchTemplate", {}).get("Overrides") or [{}]
    return str(overrides[0].get("InstanceType") or group.instance_type)


def template_of(group: Any) -> dict[str, str] | None:
    """Returns the group's current launch template, with its version as a number."""
    template = group.ec2_launch_template
    if not template:
        return None
    return {
        "LaunchTemplateId": template.id,
        "LaunchTemplateName": template.name,
        "Version": str(template.get_version(group.launch_template_version).number),
    }


def profile_of(group: Any, template: dict[str, Any]) -> dict[str, str] | None:
    """Returns the instance profile that a launch template names, as DescribeInstances shows it."""
    named = template.get("IamInstanceProfile") or {}
    for profile in iam_backends[group.account_id]["aws"].instance_profiles.values():
        if profile.name == named.get("Name") or profile.arn == named.get("Arn"):
            return {"Arn": profile.arn, "Id": profile.id}
    return None


def summary_of(state: Any) -> dict[str, Any]:
    return {
        "InstanceId": state.instance_id,
        "LifecycleState": state.lifecycle_state,
        "LaunchTemplate": state.launch_template,
        "Tags": [{"Key": tag["key"], "Value": tag["value"]} for tag in state.instance.get_tags()],
    }


@dataclasses.dataclass
class Retry:
    polls_left: int = POLLS_BETWEEN_RETRIES
    waits_for_role: bool = False


class Launches:
    def __init__(self, account: Account) -> None:
        self.account = account
        self.failure: str | None = None  # every launch fails with this message
        self.zones = Zones()
        self.retries: dict[Any, Retry] = {}  # by group
        self.activities: dict[Any, collections.deque[dict[str, Any]]] = collections.defaultdict(
            lambda: collections.deque(maxlen=ACTIVITIES_KEPT)
        )  # by group, newest first

    def rejection(self, group: Any, count: int) -> str | None:
        """Returns the StatusMessage if a launch of `count` instances would fail."""
        if self.failure:
            return self.failure
        if self.account.organization.disk_key:
            return UNUSABLE_KEY
        if shortage := self.zones.shortage(group, instance_type_of(group)):
            return shortage
        found = self.account.launch_error(group.ec2_backend, instance_type_of(group), count)
        return found and (
            f"Could not launch On-Demand Instances. {found[0]} - {found[1]} Launching EC2 instance failed."
        )

    def record(self, group: Any, description: str, failure: str | None = None) -> None:
        now = datetime.datetime.now(datetime.UTC)
        self.activities[group].appendleft(
            {
                "ActivityId": str(uuid.uuid4()),
                "AutoScalingGroupName": group.name,
                "AutoScalingGroupARN": group.arn,
                "Description": description,
                "StartTime": now,
                "EndTime": now,
                "Progress": 100,
                "Cause": f"At {now:%FT%TZ} an instance was started in response to a difference between desired and "
                "actual capacity.",
                "Details": json.dumps({"Availability Zone": group.availability_zones[0]}),
                "StatusCode": "Failed" if failure else "Successful",
                "StatusMessage": failure,
            }
        )

    def launch(self, group: Any, count: int, start: Callable[[int], None]) -> None:
        """Starts as many of `count` instances as EC2 accepts."""
        retry = self.retries.pop(group, None)
        if retry and retry.waits_for_role and retry.polls_left > 0:
            self.retries[group] = retry
            return
        allowed, failure = count, None
        while allowed and (found := self.rejection(group, allowed)):
            allowed, failure = allowed - 1, found
        if allowed and self.account.first_launch_fails:
            allowed, failure, self.account.first_launch_fails = 0, NO_ROLE_YET, False
        if allowed:
            start(allowed)
            for state in group.instance_states[-allowed:]:
                self.record(group, f"Launching a new EC2 instance: {state.instance_id}")
        if failure:
            self.record(group, f"Launching a new EC2 instance.  Status Reason: {failure}", failure)
            self.retries[group] = Retry(waits_for_role=failure is NO_ROLE_YET)

    def retry(self) -> None:
        """Retries the launches that are due. Runs after each request."""
        for group, retry in list(self.retries.items()):
            if not exists(group):
                del self.retries[group]
            elif retry.polls_left <= 0 or not (retry.waits_for_role or self.rejection(group, 1)):
                del self.retries[group]
                group.set_desired_capacity(group.desired_capacity)

    def count_poll(self) -> None:
        for retry in self.retries.values():
            retry.polls_left -= 1

    def list_groups(self, region: str) -> list[dict[str, Any]]:
        """Returns what the lab needs to play the groups' instances. It counts as a DescribeAutoScalingGroups."""
        self.count_poll()
        return [
            {
                "Name": name,
                "Role": next((tag["Value"] for tag in group.tags if tag["Key"] == "Role"), name),
                "Instances": [summary_of(state) for state in group.instances],
            }
            for name, group in autoscaling_backends[DEFAULT_ACCOUNT_ID][region].autoscaling_groups.items()
        ]

    def install(self) -> None:
        @around(FakeAutoScalingGroup, "replace_autoscaling_group_instances")
        def if_ec2_accepts(replace: Any, group: Any, count: int, tags: dict[str, str]) -> None:
            def start(allowed: int) -> None:
                for _ in range(allowed):
                    with self.zones.only_next_subnet(group):
                        replace(group, 1, tags)

            self.launch(group, count, start)

        @around(AutoScalingResponse, "describe_auto_scaling_groups")
        def counted(describe: Any, response: Any) -> Any:
            self.count_poll()
            return describe(response)

        @operation_of(AutoScalingResponse)
        def describe_scaling_activities(response: Any) -> Any:
            name, ids = response._get_param("AutoScalingGroupName"), response._get_param("ActivityIds")
            groups = response.autoscaling_backend.describe_auto_scaling_groups([name] if name else [])
            for group in groups:
                if group in self.retries and self.retries[group].waits_for_role:
                    self.retries[group].polls_left = 0
            found = [
                each for group in groups for each in self.activities[group] if not ids or each["ActivityId"] in ids
            ]
            found.sort(key=lambda each: each["StartTime"], reverse=True)
            first = int(response._get_param("NextToken") or 0)
            end = first + (response._get_int_param("MaxRecords") or ACTIVITIES_KEPT)
            return ActionResult({"Activities": found[first:end], "NextToken": str(end) if end < len(found) else None})


def keep_desired_capacity() -> None:
    """Makes new bounds move the desired capacity only if it is outside them. moto compares them with the instances."""

    @around(FakeAutoScalingGroup, "update")
    def within_bounds(update: Any, group: Any, **params: Any) -> None:
        if params["desired_capacity"] is None and (params["min_size"], params["max_size"]) != (None, None):
            least = group.min_size if params["min_size"] is None else params["min_size"]
            most = group.max_size if params["max_size"] is None else params["max_size"]
            params["desired_capacity"] = min(max(group.desired_capacity, least), most)
        update(group, **params)


def launch_from_versions() -> None:
    """Makes a group launch from the version that it names, and each instance keep that version. moto takes disks and
    tags from the default version, and fails on the user data of any version but the first."""

    @around(LaunchTemplate, "create_version")
    def with_user_data(create: Any, template: Any, data: dict[str, Any], description: str) -> Any:
        if type(data.get("UserData")) is str:
            data["UserData"] = parse_user_data(data["UserData"])
        return create(template, data, description)

    @around(FakeAutoScalingGroup, "replace_autoscaling_group_instances")
    def from_named_version(replace: Any, group: Any, count: int, tags: dict[str, str]) -> None:
        template, before = group.ec2_launch_template, len(group.instance_states)
        used = template_of(group)
        if not used:
            replace(group, count, tags)
            return
        default, template.default_version_number = template.default_version_number, int(used["Version"])
        try:
            replace(group, count, tags)
        finally:
            template.default_version_number = default
        for state in group.instance_states[before:]:
            state.launch_template = used
            state.instance.iam_instance_profile = profile_of(group, template.get_version(used["Version"]).data)

    InstanceState.launch_template = None


def describe_templates() -> None:
    """Makes a template show its current tags. A group with several types shows its template only in that policy."""
    LaunchTemplate.tags = property(LaunchTemplate.get_tags, lambda *_: None)
    own = FakeAutoScalingGroup.launch_template.fget
    FakeAutoScalingGroup.launch_template = property(lambda group: None if group.mixed_instances_policy else own(group))
