"""The share of Spot in Auto Scaling groups. moto launches only On-Demand instances.

When an update changes the share, the group replaces running instances until it has the new one. It launches each new
instance before it terminates the old one.
https://docs.aws.amazon.com/autoscaling/ec2/APIReference/API_UpdateAutoScalingGroup.html"""

import math
from typing import Any

from moto.autoscaling.models import FakeAutoScalingGroup

from .launches import Launches, exists
from .patching import around


def shares_of(group: Any) -> tuple[int, int]:
    """Returns the base of On-Demand instances, and their percentage above it."""
    shares = (group.mixed_instances_policy or {}).get("InstancesDistribution", {})
    return int(shares.get("OnDemandBaseCapacity", 0)), int(shares.get("OnDemandPercentageAboveBaseCapacity", 100))


def wanted_spot(group: Any) -> int:
    """Returns how many of the desired instances are Spot. A fraction goes to On-Demand."""
    base, percent = shares_of(group)
    above_base = max(0, int(group.desired_capacity or 0) - base)
    return above_base - math.ceil(above_base * percent / 100)


def bought_as(group: Any, lifecycle: str | None) -> list[Any]:
    return [state for state in group.active_instances() if state.instance.lifecycle == lifecycle]


def surplus(group: Any) -> list[Any]:
    """Returns the instances that the group replaces to reach its share, the oldest first."""
    missing = wanted_spot(group) - len(bought_as(group, "spot"))
    return bought_as(group, None if missing > 0 else "spot")[: abs(missing)]


class SpotShares:
    def __init__(self, launches: Launches) -> None:
        self.launches = launches
        self.changed: list[Any] = []  # groups

    def replace(self) -> None:
        """Replaces instances, for as long as EC2 accepts their successors. Runs after each request."""
        for group in list(self.changed):
            for old in surplus(group) if exists(group) else []:
                suspended = {each["ProcessName"] for each in group.suspended_processes}
                if suspended & {"Launch", "Terminate"} or self.launches.rejection(group, 1):
                    break
                group.replace_autoscaling_group_instances(1, group.get_propagated_tags())
                group.autoscaling_backend.terminate_instance(old.instance_id, False)
            else:
                self.changed.remove(group)

    def install(self) -> None:
        @around(FakeAutoScalingGroup, "replace_autoscaling_group_instances")
        def by_share(launch: Any, group: Any, count: int, tags: dict[str, str]) -> None:
            before = len(group.instance_states)
            launch(group, count, tags)
            missing = max(0, wanted_spot(group) - len(bought_as(group, "spot")))
            for state in group.instance_states[before:][::-1][:missing]:
                state.instance.lifecycle = "spot"

        @around(FakeAutoScalingGroup, "update")
        def noticing(update: Any, group: Any, **params: Any) -> None:
            before = shares_of(group)
            update(group, **params)
            if shares_of(group) != before and group not in self.changed:
                self.changed.append(group)
