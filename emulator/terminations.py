"""Terminations in the lab, where an instance is a node that needs time to leave its cluster.

moto drops an instance from its group at once. AWS lists it as Terminating:Wait until its lifecycle hook ends, and a new
member of etcd finds the old one only in that list. The lab decides when the hook ends: NODES/INSTANCE/exists is there
for as long as the instance has a node. NODES/INSTANCE/heartbeats counts the heartbeats that have extended the hook.
NODES/INSTANCE/completed appears when an agent has completed it.
While NODES/INSTANCE/draining exists, a load balancer is deregistering the instance, and its hook has not begun.
With NODES/INSTANCE/leaves-address, the instance that replaces it gets its address, which moto never does by itself."""

import collections
import contextlib
import pathlib
from typing import Any

from moto.autoscaling.exceptions import ValidationError
from moto.autoscaling.models import FakeAutoScalingGroup
from moto.autoscaling.responses import AutoScalingResponse
from moto.core.responses import EmptyResult

from .patching import around, operation_of
from .volumes import has_ended


def list_nodes_until_they_end(nodes: pathlib.Path) -> None:
    listed: dict[Any, list[Any]] = collections.defaultdict(list)  # by group

    def is_draining(instance: str) -> bool:
        return (nodes / instance / "draining").exists()

    def instances(group: Any) -> list[Any]:
        leaving = [
            state
            for state in listed[group]
            if state not in group.instance_states
            and has_ended(state.instance)
            and (nodes / state.instance_id / "exists").exists()
        ]
        for state in leaving:
            state.lifecycle_state = "Terminating" if is_draining(state.instance_id) else "Terminating:Wait"
        listed[group] = [*group.instance_states, *leaving]
        return listed[group]

    FakeAutoScalingGroup.instances = property(instances)

    @around(FakeAutoScalingGroup, "replace_autoscaling_group_instances")
    def with_left_addresses(launch: Any, group: Any, *arguments: Any) -> None:
        before = len(group.instance_states)
        launch(group, *arguments)
        markers = {state: nodes / state.instance_id / "leaves-address" for state in listed[group]}
        left = [state for state, marker in markers.items() if state not in group.instance_states and marker.exists()]
        for old, new in zip(left, group.instance_states[before:], strict=False):
            new.instance.nics[0].private_ip_address = old.instance.private_ip_address
            markers[old].unlink()

    @operation_of(AutoScalingResponse)
    def complete_lifecycle_action(response: Any) -> Any:
        if is_draining(instance := response._get_param("InstanceId")):
            raise ValidationError(f"No active Lifecycle Action found with instance ID {instance}")
        with contextlib.suppress(FileNotFoundError):  # the node has ended
            (nodes / instance / "completed").touch()
        return EmptyResult()

    @around(AutoScalingResponse, "create_auto_scaling_group")
    def with_hooks(create: Any, response: Any) -> Any:
        """moto forgets the hooks that are created with their group."""
        answer = create(response)
        for each in response._get_param("LifecycleHookSpecificationList", []):
            hook = response.autoscaling_backend.create_lifecycle_hook(
                each["LifecycleHookName"],
                response._get_param("AutoScalingGroupName"),
                each["LifecycleTransition"],
                each.get("HeartbeatTimeout"),
                each.get("DefaultResult"),
            )
            hook.role_arn, hook.notification_target_arn = each.get("RoleARN"), each.get("NotificationTargetARN")
        return answer

    @operation_of(AutoScalingResponse)
    def record_lifecycle_action_heartbeat(response: Any) -> Any:
        name, hook, instance = map(response._get_param, ("AutoScalingGroupName", "LifecycleHookName", "InstanceId"))
        group = response.autoscaling_backend.autoscaling_groups.get(name)
        if not group or not response.autoscaling_backend.describe_lifecycle_hooks(name, [hook]):
            raise ValidationError(f"No Lifecycle Hook found with name '{hook}' for group '{name}'.")
        if (instance, "Terminating:Wait") not in [(each.instance_id, each.lifecycle_state) for each in group.instances]:
            raise ValidationError(f"No active Lifecycle Action found with instance ID {instance}")
        count, new = nodes / instance / "heartbeats", nodes / instance / "heartbeats.new"
        new.write_text(f"{int(count.read_text()) + 1 if count.exists() else 1}\n")
        new.replace(count)
        return EmptyResult()
