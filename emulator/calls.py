"""Requests and responses in the names of AWS's API models, which botocore ships."""

import functools
import re
import urllib.parse

import botocore.parsers
import botocore.serialize
import botocore.session
from moto.core.parse import PROTOCOL_PARSERS
from moto.core.serialize import get_serializer_class
from moto.core.utils import get_service_model
from werkzeug.datastructures import MultiDict

# Maps signing names to services. The API version decides where two services share a signing name.
SERVICES = {"elasticfilesystem": "efs", "monitoring": "cloudwatch", "servicequotas": "service-quotas"}
VERSIONS = {"2012-06-01": "elb", "2015-12-01": "elbv2"}


class Call:
    """A parsed request: its service, its operation, and its parameters in `asked`."""

    def __init__(self, request):
        version = request.parameters.get("Version", [""])[0]
        self.service = VERSIONS.get(version) or SERVICES.get(request.service, request.service)
        self.operation, self.asked = request.operation, {}
        model = get_service_model(self.service)
        self.protocol = (
            model.protocol
            if model.protocol.startswith("rest")
            else "json"
            if request.body[:1] == b"{"
            else "ec2"
            if self.service == "ec2"
            else "query"
        )
        place = {}
        if self.protocol.startswith("rest"):
            self.operation, place = rest_operation(self.service, request.method, request.path)
        if self.operation not in model.operation_names:
            return
        self.model = model.operation_model(self.operation)
        values = MultiDict([(name, value) for name, all in request.parameters.items() for value in all])
        is_file = self.model.has_streaming_input or (self.protocol == "rest-xml" and request.body[:1] != b"<")
        self.asked = PROTOCOL_PARSERS[self.protocol](self.model).parse(
            {
                "method": request.method,
                "values": values,
                "headers": request.headers,
                "body": b"" if is_file else request.body,
                "url_path": request.path,
                "url_params": place,
            }
        )

    def encode(self, asked):
        """Returns the body of the same request with other parameters."""
        model = botocore_model(self.service)
        body = botocore.serialize.create_serializer(self.protocol, False).serialize_to_request(
            asked, model.operation_model(self.operation)
        )["body"]
        return urllib.parse.urlencode(body).encode() if isinstance(body, dict) else body

    def read(self, content):
        parser = botocore.parsers.create_parser(self.protocol)
        answer = parser.parse({"status_code": 200, "headers": {}, "body": content}, self.model.output_shape)
        answer.pop("ResponseMetadata", None)
        return answer

    def write(self, answer):
        return get_serializer_class(self.service, self.protocol)(self.model).serialize(answer)["body"].encode()


@functools.cache
def botocore_model(service):
    """Returns a service's model without moto's changes."""
    return botocore.session.get_session().get_service_model(service)


@functools.cache
def rest_operations(service):
    """Returns (method, path pattern, query keys, name) of each operation, the most specific first."""
    model = get_service_model(service)
    found = []
    for name in model.operation_names:
        http = model.operation_model(name).http
        if name in ("CopyObject", "UploadPartCopy") or model.operation_model(name).deprecated:
            continue  # another operation has the same path
        path, _, query = http["requestUri"].partition("?")
        pattern = re.sub(
            r"\\{(\w+)\\}", r"(?P<\1>[^/]+)", re.sub(r"\\{(\w+)\\\+\\}", r"(?P<\1>.+)", re.escape(path.rstrip("/")))
        )
        found.append((http["method"], pattern, set(query.split("&")) - {""}, name))
    return sorted(found, key=lambda each: (-len(each[2]), -len(each[1])))


def rest_operation(service, method, path):
    path, _, query = path.partition("?")
    words = {each.removesuffix("=") for each in query.split("&")}
    for verb, pattern, needed, name in rest_operations(service):
        if verb == method and needed <= words and (match := re.fullmatch(pattern, path.rstrip("/"))):
            return name, match.groupdict()
    return "", {}


def objects(answer, path):
    """Returns the objects of a response at a path such as "Reservations.Instances". Lists are flattened."""
    found = [answer]
    for name in path.split(".") if path else []:
        found = [
            one
            for each in found
            if name in each
            for one in (each[name] if isinstance(each[name], list) else [each[name]])
        ]
    return found
