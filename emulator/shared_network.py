"""The lab connects the nodes of all VPCs to one bridge, so no two of them may have the same address."""

from typing import Any

from moto.ec2.models.subnets import Subnet

from .patching import around


def keep_addresses_unique() -> None:
    @around(Subnet, "get_available_subnet_ip")
    def unused_anywhere(draw: Any, subnet: Any, instance: Any) -> str:
        others = [each for each in subnet.ec2_backend.describe_subnets() if each is not subnet]
        while True:
            address: str = draw(subnet, instance)
            if all(address not in each._subnet_ips for each in others):
                return address
