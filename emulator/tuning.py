"""Makes moto cheaper to run and to fork. No response changes."""

import fnmatch
import functools
import gc
import json
from typing import Any

import botocore.utils
from moto import backends
from moto.core import errors, responses, serialize, utils
from moto.ec2.models.core import TaggedEC2Resource
from moto.ec2.models.instance_types import INSTANCE_TYPES, InstanceTypeBackend
from moto.ec2.models.instances import InstanceBackend
from moto.ec2.utils import EC2_PREFIX_TO_RESOURCE, get_prefix
from moto.moto_server import werkzeug_app
from moto.s3.models import FakeKey
from werkzeug.test import Client

from .calls import rest_operations
from .patching import around

REGION = "us-west-2"
CACHED_DOCUMENTS = 1000
# One request for each service that most tests use, by its signing name. A service's first response takes up to a
# second, so these are sent before the first fork.
FIRST_REQUESTS = {
    "ec2": "Action=DescribeImages&Version=2016-11-15",
    "iam": "Action=ListRoles&Version=2010-05-08",
    "sts": "Action=GetCallerIdentity&Version=2011-06-15",
    "autoscaling": "Action=DescribeAutoScalingGroups&Version=2011-01-01",
    "elasticloadbalancing": "Action=DescribeLoadBalancers&Version=2012-06-01",
    "rds": "Action=DescribeDBInstances&Version=2014-10-31",
    "s3": "/",
    "route53": "/2013-04-01/hostedzone",
    "elasticfilesystem": "/2015-02-01/file-systems",
    "cloudtrail": "CloudTrail_20131101.DescribeTrails",
    "ssm": "AmazonSSM.DescribeParameters",
}
# The same for the other services. They pay off only in an emulator that many tests fork.
OTHER_REQUESTS = {
    "acm": "CertificateManager.ListCertificates",
    "dynamodb": "DynamoDB_20120810.ListTables",
    "ecr": "AmazonEC2ContainerRegistry_V20150921.DescribeRepositories",
    "elasticloadbalancing": "Action=DescribeLoadBalancers&Version=2015-12-01",
    "events": "AWSEvents.ListRules",
    "kms": "TrentService.ListKeys",
    "logs": "Logs_20140328.DescribeLogGroups",
    "monitoring": "Action=DescribeAlarms&Version=2010-08-01",
    "secretsmanager": "secretsmanager.ListSecrets",
    "sns": "Action=ListTopics&Version=2010-03-31",
    "sqs": "AmazonSQS.ListQueues",
}


def cache_lookups() -> None:
    """Caches what moto computes again for each request, error or service."""
    modules = frozenset(backends.list_of_moto_modules())
    backends.list_of_moto_modules = lambda: modules
    responses.method_names_from_class = functools.cache(responses.method_names_from_class)
    factory = errors.ErrorLookupFactory()
    errors.ErrorLookupFactory = lambda: factory
    utils.create_loader = functools.cache(utils.create_loader)
    services = {name.replace("-", ""): name for name in utils.Session().get_available_services()}
    utils.service_name_from_moto_package_name = lambda package: services.get(package, package)
    dispatcher = werkzeug_app.DomainDispatcherApplication
    dispatcher.get_backend_for_host = functools.cache(dispatcher.get_backend_for_host)
    botocore.utils.parse_timestamp = functools.lru_cache(10_000)(botocore.utils.parse_timestamp)


def list_versions_without_copies() -> None:
    """For each list of versions, moto copies the content of the whole bucket, and never frees it."""
    FakeKey.__deepcopy__ = lambda key, _: key


def find_tags_by_id() -> None:
    """moto searches all of EC2's tags for those of each object."""

    def get_tags(resource: Any) -> list[dict[str, str]]:
        if not resource.id:
            return []
        owner = {"resource_id": resource.id, "resource_type": EC2_PREFIX_TO_RESOURCE.get(get_prefix(resource.id), "")}
        tags = resource.ec2_backend.tags.get(resource.id, {})
        return [owner | {"key": key, "value": value} for key, value in tags.items()]

    TaggedEC2Resource.get_tags = get_tags


def find_instances_without_copies() -> None:
    """To find one instance, moto copies all reservations."""

    @around(InstanceBackend, "get_instance")
    def get_instance(original: Any, backend: Any, instance_id: str) -> Any:
        for reservation in backend.reservations.values():
            for instance in reservation.instances:
                if instance.id == instance_id:
                    return instance
        return original(backend, instance_id)


def find_instance_types_by_name() -> None:
    """moto takes each of a thousand types through its general filter."""

    @around(InstanceTypeBackend, "describe_instance_types")
    def describe_instance_types(original: Any, backend: Any, names: Any = None, filters: Any = None) -> Any:
        patterns = (filters or {}).get("instance-type", [])
        matching = {name for pattern in patterns for name in fnmatch.filter(INSTANCE_TYPES, pattern)}
        return original(backend, names or list(matching), filters)


def pick_attributes_directly() -> None:
    """For each member of each object in a response, moto derives the names that its attribute may have, and compares
    its path with that of each transformer."""
    original = serialize.ResponseSerializer.get_value
    known: dict[tuple[Any, ...], tuple[str, ...]] = {}

    def get_value(serializer: Any, owner: Any, key: str, shape: Any) -> Any:
        picker = serializer._value_picker
        if not isinstance(picker, serialize.XFormedAttributePicker) or not hasattr(shape, "parent"):
            return original(serializer, owner, key, shape)
        member = type(owner), serializer.service_model, shape.parent.name, key
        if (names := known.get(member)) is None:
            context = serialize.AttributePickerContext(owner, key, shape)
            names = known[member] = tuple(dict.fromkeys(picker.get_possible_keys(context)))
        for name in names:
            if (value := utils.get_value(owner, name)) is not utils.MISSING:
                break
        else:
            value = None
        path, transformers = f"{'.'.join(serializer.path)}.{key}", picker.response_transformers
        if path.endswith(tuple(transformers)):
            return next(transform for end, transform in transformers.items() if path.endswith(end))(value)
        return value

    serialize.ResponseSerializer.get_value = get_value


def cache_xml() -> None:
    """Polls and plans get the same responses again and again, and writing XML is much slower than writing JSON."""
    known: dict[str, str] = {}

    @around(serialize.xmltodict, "unparse")
    def unparse(original: Any, document: Any, **options: Any) -> str:
        key = json.dumps([document, options], default=str)
        if key not in known:
            if len(known) >= CACHED_DOCUMENTS:
                known.clear()
            known[key] = original(document, **options)
        return known[key]


def create_application(service: str) -> Any:
    """Returns moto's application for a service, without CORS and Flask's debugging aids."""
    werkzeug_app.DISABLE_GLOBAL_CORS = True
    application = werkzeug_app.create_backend_app(service)
    application.debug = False
    application.config["PROPAGATE_EXCEPTIONS"] = True
    return application


def warm_up(moto: Any, requests: dict[str, str]) -> None:
    client = Client(moto)
    for service, request in requests.items():
        headers = {"Authorization": f"AWS4-HMAC-SHA256 Credential=test/20260101/{REGION}/{service}/aws4_request"}
        if request.startswith("/"):
            response = client.get(request, headers=headers)
        elif "=" in request:
            form = "application/x-www-form-urlencoded"
            response = client.post("/", data=request, headers=headers, content_type=form)
        else:
            headers["X-Amz-Target"] = request
            response = client.post("/", data="{}", headers=headers, content_type="application/x-amz-json-1.1")
        assert response.status_code == 200, response.text


def load_models(moto: Any) -> None:
    """Loads the models that the strict checks and S3's routing would load on first use, in each fork."""
    for package in moto.app_instances:
        model = utils.get_service_model(utils.service_name_from_moto_package_name(package))
        if model.protocol.startswith("rest"):
            rest_operations(model.service_name)
            responses._get_method_urls(package, REGION)


def freeze_objects() -> None:
    """Hides all existing objects from the garbage collector. Scanning them would copy every page of a fork."""
    gc.freeze()
    gc.set_threshold(20_000)
    gc.enable()  # loading.py
