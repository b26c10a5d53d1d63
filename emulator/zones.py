"""The zone in which an Auto Scaling group launches. moto always takes its first subnet.

A group takes the zone with the fewest of its instances, and another if that has no capacity. AWS does not say how it
breaks a tie. Here a seed, the group's name and the number of its launches decide, so that a test repeats.
https://docs.aws.amazon.com/autoscaling/ec2/userguide/auto-scaling-benefits.html#arch-AutoScalingMultiAZ"""

import collections
import contextlib
import random
from collections.abc import Iterator
from typing import Any


class Zones:
    def __init__(self) -> None:
        self.seed = ""
        self.full: set[str] = set()  # the zones without capacity
        self.forced: dict[str, str] = {}  # the zone of the next launch, by the group's name
        self.launches: collections.Counter[str] = collections.Counter()  # by the group's name

    def force(self, argument: str) -> None:
        group, _, zone = argument.partition("=")
        self.forced[group] = zone

    def shortage(self, group: Any, instance_type: str) -> str | None:
        """Returns the StatusMessage if none of the group's zones has capacity."""
        if not self.full.issuperset(group.availability_zones):
            return None
        return (
            f"We currently do not have sufficient {instance_type} capacity in the Availability Zone you requested "
            f"({group.availability_zones[0]}). Our system will be working on provisioning additional capacity. "
            "Launching EC2 instance failed."
        )

    def next_subnet(self, group: Any) -> Any:
        subnets = map(group.ec2_backend.get_subnet, group.vpc_zone_identifier.split(","))
        usable = [each for each in subnets if each.availability_zone not in self.full]
        usable.sort(key=lambda each: (each.availability_zone, each.cidr_block))
        self.launches[group.name] += 1
        random.Random(f"{self.seed} {group.name} {self.launches[group.name]}").shuffle(usable)
        used = collections.Counter(state.instance._placement.zone for state in group.instance_states)
        forced = self.forced.pop(group.name, None)
        return min(usable, key=lambda each: (each.availability_zone != forced, used[each.availability_zone]))

    @contextlib.contextmanager
    def only_next_subnet(self, group: Any) -> Iterator[None]:
        """Leaves a group only the subnet of its next launch."""
        before = group.vpc_zone_identifier, group.availability_zones
        if group.vpc_zone_identifier:
            subnet = self.next_subnet(group)
            group.vpc_zone_identifier, group.availability_zones = subnet.id, [subnet.availability_zone]
        try:
            yield
        finally:
            group.vpc_zone_identifier, group.availability_zones = before
