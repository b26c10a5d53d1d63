"""Instance refreshes of Auto Scaling groups, which moto lacks. A refresh replaces one instance after the other and
takes no time. It stays in progress while the group can't launch a replacement."""

import collections
import dataclasses
import datetime
import uuid
from typing import Any

from moto.autoscaling.exceptions import AutoscalingClientError, ValidationError
from moto.autoscaling.responses import AutoScalingResponse
from moto.core.responses import ActionResult

from .launches import exists, template_of
from .patching import operation_of


@dataclasses.dataclass
class Refresh:
    description: dict[str, Any]  # as DescribeInstanceRefreshes returns it
    left: list[str]  # instances to replace
    total: int

    def end(self, status: str) -> None:
        self.description.update(Status=status, EndTime=datetime.datetime.now(datetime.UTC))


def group_of(response: Any) -> Any:
    name = response._get_param("AutoScalingGroupName")
    if name not in response.autoscaling_backend.autoscaling_groups:
        raise ValidationError(f"AutoScalingGroup name not found - AutoScalingGroup {name} not found")
    return response.autoscaling_backend.autoscaling_groups[name]


def to_replace(group: Any, preferences: dict[str, Any]) -> list[str]:
    protected_too = preferences.get("ScaleInProtectedInstances") == "Refresh"
    return [
        state.instance_id
        for state in group.active_instances()
        if (protected_too or not state.protected_from_scale_in)
        and not (preferences.get("SkipMatching") and state.launch_template == template_of(group))
    ]


class InstanceRefreshes:
    def __init__(self) -> None:
        self.all: dict[Any, list[Refresh]] = collections.defaultdict(list)  # by group, newest first
        self.running: dict[Any, Refresh] = {}  # by group

    def advance(self) -> None:
        """Advances all running refreshes. Runs after each request."""
        for group, refresh in list(self.running.items()):
            if not exists(group):
                del self.running[group]
                continue
            while len(group.active_instances()) >= group.desired_capacity:
                done = refresh.total - len(refresh.left)
                refresh.description.update(
                    InstancesToUpdate=len(refresh.left),
                    PercentageComplete=100 * done // refresh.total if refresh.total else 100,
                )
                if not refresh.left:
                    self.running.pop(group).end("Successful")
                    break
                instance = refresh.left.pop(0)
                if any(state.instance_id == instance for state in group.instance_states):
                    group.autoscaling_backend.terminate_instance(instance, False)

    def install(self) -> None:
        @operation_of(AutoScalingResponse)
        def start_instance_refresh(response: Any) -> Any:
            group = group_of(response)
            if group in self.running:
                raise AutoscalingClientError(
                    "InstanceRefreshInProgress",
                    "An Instance Refresh is already in progress and blocks the execution of this Instance Refresh.",
                )
            preferences, desired = response._get_param("Preferences", {}), response._get_param("DesiredConfiguration")
            if desired:
                group.mixed_instances_policy = desired.get("MixedInstancesPolicy")
                group._set_launch_configuration(None, desired.get("LaunchTemplate"), group.mixed_instances_policy)
            instances, identifier = to_replace(group, preferences), str(uuid.uuid4())
            self.running[group] = Refresh(
                {
                    "InstanceRefreshId": identifier,
                    "AutoScalingGroupName": group.name,
                    "Status": "InProgress",
                    "StartTime": datetime.datetime.now(datetime.UTC),
                    "Preferences": preferences,
                    "PercentageComplete": 0,
                    "DesiredConfiguration": desired,
                    "InstancesToUpdate": len(instances),
                },
                instances,
                len(instances),
            )
            self.all[group].insert(0, self.running[group])
            return ActionResult({"InstanceRefreshId": identifier})

        @operation_of(AutoScalingResponse)
        def describe_instance_refreshes(response: Any) -> Any:
            ids = response._get_param("InstanceRefreshIds")
            return ActionResult(
                {
                    "InstanceRefreshes": [
                        each.description
                        for each in self.all[group_of(response)]
                        if not ids or each.description["InstanceRefreshId"] in ids
                    ]
                }
            )

        @operation_of(AutoScalingResponse)
        def cancel_instance_refresh(response: Any) -> Any:
            group = group_of(response)
            if group not in self.running:
                raise AutoscalingClientError(
                    "ActiveInstanceRefreshNotFound",
                    f"No in progress or pending Instance Refresh found for Auto Scaling group {group.name}",
                )
            refresh = self.running.pop(group)
            refresh.end("Cancelled")
            return ActionResult({"InstanceRefreshId": refresh.description["InstanceRefreshId"]})
