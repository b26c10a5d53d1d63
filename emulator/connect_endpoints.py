"""EC2 Instance Connect Endpoints, which moto lacks."""

from typing import Any

from moto.core.responses import ActionResult
from moto.ec2.exceptions import EC2ClientError
from moto.ec2.models.core import TaggedEC2Resource
from moto.ec2.responses import EC2Response
from moto.ec2.utils import EC2_RESOURCE_TO_PREFIX, generic_filter, random_id

from .patching import operation_of


class ConnectEndpoint(TaggedEC2Resource):  # type: ignore[misc]
    __module__ = "moto.ec2"  # objects() counts only moto's classes

    def __init__(self, response: Any) -> None:
        backend = self.ec2_backend = response.ec2_backend
        subnet = backend.get_subnet(response._get_param("SubnetId"))
        default = backend.get_default_security_group(subnet.vpc_id)
        self.id = self.instance_connect_endpoint_id = random_id("eice", size=17)
        self.owner_id, self.state = backend.account_id, "create-complete"
        self.instance_connect_endpoint_arn = (
            f"arn:{backend.partition}:ec2:{backend.region_name}:{self.owner_id}:instance-connect-endpoint/{self.id}"
        )
        self.subnet_id, self.vpc_id, self.availability_zone = subnet.id, subnet.vpc_id, subnet.availability_zone
        self.dns_name = f"{self.id}.0a1b2c3d.ec2-instance-connect-endpoint.{backend.region_name}.amazonaws.com"
        self.fips_dns_name = self.dns_name.replace("endpoint.", "endpoint-fips.")
        self.security_group_ids = response._get_param("SecurityGroupIds") or [default.id]
        self.preserve_client_ip = bool(response._get_param("PreserveClientIp"))
        self.ip_address_type = response._get_param("IpAddressType") or "ipv4"
        interface = backend.create_network_interface(subnet, "", group_ids=self.security_group_ids)
        self.network_interface_ids = [interface.id]

    def get_filter_value(self, filter_name: str, method_name: str | None = None) -> Any:
        if filter_name in ("instance-connect-endpoint-id", "state", "subnet-id", "vpc-id"):
            return getattr(self, filter_name.replace("-", "_"))
        return super().get_filter_value(filter_name, method_name)


def endpoints_of(response: Any) -> dict[str, ConnectEndpoint]:
    endpoints: dict[str, ConnectEndpoint] = vars(response.ec2_backend).setdefault("connect_endpoints", {})
    return endpoints


def endpoint_named(response: Any, name: str) -> ConnectEndpoint:
    if name not in endpoints_of(response):
        raise EC2ClientError("InvalidInstanceConnectEndpointId.NotFound", f"The endpoint '{name}' does not exist")
    return endpoints_of(response)[name]


def install() -> None:
    EC2_RESOURCE_TO_PREFIX["instance-connect-endpoint"] = "eice"

    @operation_of(EC2Response)
    def create_instance_connect_endpoint(response: Any) -> Any:
        vpc = response.ec2_backend.get_subnet(response._get_param("SubnetId")).vpc_id
        if any(each.vpc_id == vpc for each in endpoints_of(response).values()):
            raise EC2ClientError("ResourceLimitExceeded", "A VPC can have one Instance Connect Endpoint.")
        endpoint = ConnectEndpoint(response)
        endpoints_of(response)[endpoint.id] = endpoint
        endpoint.add_tags(response._parse_tag_specification().get("instance-connect-endpoint", {}))
        return ActionResult({"InstanceConnectEndpoint": endpoint})

    @operation_of(EC2Response)
    def describe_instance_connect_endpoints(response: Any) -> Any:
        names = response._get_param("InstanceConnectEndpointIds") or endpoints_of(response)
        found = [endpoint_named(response, name) for name in names]
        return ActionResult({"InstanceConnectEndpoints": generic_filter(response._filters_from_querystring(), found)})

    @operation_of(EC2Response)
    def delete_instance_connect_endpoint(response: Any) -> Any:
        endpoint = endpoint_named(response, response._get_param("InstanceConnectEndpointId"))
        response.ec2_backend.delete_network_interface(endpoint.network_interface_ids[0])
        del endpoints_of(response)[endpoint.id]
        endpoint.state = "delete-in-progress"
        return ActionResult({"InstanceConnectEndpoint": endpoint})
