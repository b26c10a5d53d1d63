"""Corrects moto for requests that only hashicorp/aws sends. tools/agree turns this on."""

import gzip
import io
import json
from xml.etree import ElementTree

import botocore.parsers
import botocore.serialize
from moto.cloudtrail.models import CloudTrailBackend
from moto.cloudtrail.responses import CloudTrailResponse
from moto.core.responses import EmptyResult
from moto.core.utils import get_service_model
from moto.ec2.responses import EC2Response
from moto.elb.models import ELBBackend, FakeHealthCheck
from moto.rds.models import DBInstance
from moto.route53.responses import Route53
from moto.s3.responses import S3Response
from moto.utilities.utils import md5_hash

from .connections import response_of
from .patching import around


def correct_services():
    @around(ELBBackend, "create_load_balancer")
    def with_health_check(create, *arguments, **named):
        balancer = create(*arguments, **named)
        balancer.health_check = FakeHealthCheck(
            timeout=5,
            healthy_threshold=10,
            unhealthy_threshold=2,
            interval=30,
            target=f"TCP:{balancer.listeners[0].instance_port}",
        )
        return balancer

    for operation in ("start_logging", "stop_logging"):
        around(CloudTrailBackend, operation)(
            lambda method, backend, name: method(backend, backend.get_trail(name).trail_name)
        )

    @around(CloudTrailResponse, "describe_trails")
    def only_requested(describe, response):
        names = set(response._get_param("trailNameList") or [])
        return json.dumps(
            {
                "trailList": [
                    each
                    for each in json.loads(describe(response))["trailList"]
                    if not names or names & {each["Name"], each["TrailARN"]}
                ]
            }
        )

    @around(EC2Response, "describe_placement_groups")
    def by_names(describe, response):
        answer, names = describe(response), response._get_param("GroupNames")
        answer.result["PlacementGroups"] = [
            each for each in answer.result["PlacementGroups"] if not names or each.group_name in names
        ]
        return answer

    @around(EC2Response, "_get_int_param")
    def all_launch_templates(get, response, name, *otherwise):
        """Returns up to 200 templates. moto returns 15, and no token for the rest."""
        return get(response, name, 200) if (name, *otherwise) == ("MaxResults", 15) else get(response, name, *otherwise)

    EC2Response.monitor_instances = lambda _: EmptyResult()

    @around(EC2Response, "create_launch_template")
    def without_own_tags_in_data(create, response):
        answer = create(response)
        data = (
            response.ec2_backend.get_launch_template(answer.result["LaunchTemplate"]["LaunchTemplateId"])
            .latest_version()
            .data
        )
        data["TagSpecifications"] = [
            each for each in data.get("TagSpecifications", []) if each["ResourceType"] != "launch-template"
        ]
        return answer

    @around(DBInstance, "__init__")
    def with_own_id(begin, instance, *arguments, **named):
        begin(instance, *arguments, **named)
        instance.dbi_resource_id = "db-" + md5_hash(instance.db_instance_identifier.encode()).hexdigest()[:26].upper()

    @around(Route53, "_get_bool_param")
    def private_with_a_vpc(get, response, name, *more):
        return get(response, name, *more) or (
            name == "HostedZoneConfig.PrivateZone" and bool(response._get_param("VPC"))
        )

    @around(S3Response, "_bucket_response_put")
    def created_with_tags(put, response, request, bucket, query):
        answer = put(response, request, bucket, query)
        if not query and response.body and (tags := ElementTree.fromstring(response.body).findall(".//{*}Tag")):
            response.backend.put_bucket_tagging(
                bucket, {tag.findtext("{*}Key"): tag.findtext("{*}Value") for tag in tags}
            )
        return answer


def with_other_protocols(strict):
    """Wraps `strict`: accepts CloudWatch's CBOR, and passes S3 Control straight to moto."""

    def answer(environ, start_response, request):
        if environ["PATH_INFO"].startswith("/v20180820/"):
            return strict.moto(environ, start_response)
        if environ.get("CONTENT_TYPE") != "application/cbor":
            return strict(environ, start_response, request)
        operation = get_service_model("cloudwatch").operation_model(environ["PATH_INFO"].rpartition("/")[2])
        body = gzip.decompress(request.body) if environ.pop("HTTP_CONTENT_ENCODING", None) else request.body
        asked = json.dumps(botocore.parsers.RpcV2CBORParser()._initial_body_parse(body) or {}).encode()
        environ = {
            **environ,
            "wsgi.input": io.BytesIO(asked),
            "CONTENT_LENGTH": str(len(asked)),
            "CONTENT_TYPE": "application/x-amz-json-1.0",
            "PATH_INFO": "/",
            "RAW_URI": "/",
            "REQUEST_URI": "/",
            "HTTP_X_AMZ_TARGET": f"GraniteServiceVersion20100801.{operation.name}",
        }
        status, _, body_of_moto = response_of(strict.moto, environ)
        content = bytearray()
        if status.startswith("2") and operation.output_shape:
            botocore.serialize.RpcV2CBORSerializer()._serialize_data_item(
                content, json.loads(body_of_moto), operation.output_shape
            )
        start_response(status, [("Content-Type", "application/cbor"), ("Smithy-Protocol", "rpc-v2-cbor")])
        return [bytes(content)]

    return answer
