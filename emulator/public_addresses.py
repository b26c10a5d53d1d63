"""Gives out public addresses from the ranges for documentation (RFC 5737, RFC 3849). moto's own belong to others.
A NAT gateway that is deleted lets go of its address."""

from collections.abc import Callable
from typing import Any

from moto.ec2.models import elastic_ip_addresses, elastic_network_interfaces, nat_gateways, vpcs

from .patching import around

ADDRESSES = [f"{block}.{host}" for block in ("192.0.2", "198.51.100", "203.0.113") for host in range(2, 255)]


def install() -> None:
    given: set[str] = set()

    def for_documentation(draw: Callable[[], str]) -> str:
        """Follows moto's random draw, so that a seed repeats. An address is used again only after all others."""
        if len(given) == len(ADDRESSES):
            given.clear()
        *_, third, fourth = map(int, draw().split("."))
        start = (256 * third + fourth) % len(ADDRESSES)
        address = next(each for each in ADDRESSES[start:] + ADDRESSES if each not in given)
        given.add(address)
        return address

    around(elastic_network_interfaces, "random_public_ip")(for_documentation)
    around(elastic_ip_addresses, "random_ip")(for_documentation)
    around(vpcs, "random_ipv6_cidr")(lambda draw: "2001:db8:" + draw().split(":", 2)[2])

    @around(nat_gateways.NatGatewayBackend, "delete_nat_gateway")
    def _(delete: Callable[..., Any], ec2: Any, nat_gateway_id: str) -> Any:
        """https://docs.aws.amazon.com/AWSEC2/latest/APIReference/API_DeleteNatGateway.html"""
        gateway = delete(ec2, nat_gateway_id)
        for each in ec2.addresses:
            if each.association_id and each.eni is gateway._eni:
                ec2.disassociate_address(association_id=each.association_id)
        return gateway
