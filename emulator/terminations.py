"""Terminations in the lab, where an instance is a node that needs time to leave its cluster.

moto drops an instance from its group at once. AWS lists it as Terminating:Wait until its lifecycle hook ends, and a new
member of etcd finds the old one only in that list. The lab decides when the hook ends: NODES/INSTANCE/exists is there
for as long as the instance has a node."""

import collections
import pathlib
from typing import Any

from moto.autoscaling.models import FakeAutoScalingGroup
from moto.autoscaling.responses import AutoScalingResponse
from moto.core.responses import EmptyResult

from .patching import operation_of


def list_nodes_until_they_end(nodes: pathlib.Path) -> None:
    listed: dict[Any, list[Any]] = collections.defaultdict(list)  # by group

    def instances(group: Any) -> list[Any]:
        leaving = [
            state
            for state in listed[group]
            if state not in group.instance_states
            and state.instance.state == "terminated"
            and (nodes / state.instance_id / "exists").exists()
        ]
        for state in leaving:
            state.lifecycle_state = "Terminating:Wait"
        listed[group] = [*group.instance_states, *leaving]
        return listed[group]

    FakeAutoScalingGroup.instances = property(instances)

    @operation_of(AutoScalingResponse)
    def complete_lifecycle_action(_: Any) -> Any:
        return EmptyResult()
