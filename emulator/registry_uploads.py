"""ECR's operations that push an image, which moto lacks. docker-registry stores the image, and checks its digests and
its manifest. It also knows which images exist: Docker pushes to it without moto.

https://docs.aws.amazon.com/AmazonECR/latest/APIReference/API_UploadLayerPart.html"""

import base64
import contextlib
import http.client
import json
import uuid
from typing import Any

from moto.core.exceptions import JsonRESTError
from moto.core.responses import ActionResult
from moto.ecr.responses import ECRResponse

from .patching import around, operation_of

SMALLEST_PART = 5 << 20  # but for the last
MANIFESTS = (
    "application/vnd.oci.image.manifest.v1+json, application/vnd.oci.image.index.v1+json, "
    "application/vnd.docker.distribution.manifest.v2+json, application/vnd.docker.distribution.manifest.list.v2+json"
)


def install(store: tuple[str, int]) -> None:
    uploads: dict[str, list[bytes]] = {}

    def send(method: str, path: str, refusal: str, body: bytes = b"", kind: str = "application/octet-stream") -> str:
        """Returns the response's Location."""
        with contextlib.closing(http.client.HTTPConnection(*store)) as connection:
            connection.request(method, path, body, {"Content-Type": kind, "Accept": MANIFESTS})
            response = connection.getresponse()
            if response.status >= 300:
                raise JsonRESTError(refusal, response.read().decode())
            return response.headers["Location"]

    def parts_of(params: dict[str, Any]) -> list[bytes]:
        if params["uploadId"] not in uploads:
            raise JsonRESTError("UploadNotFoundException", "The upload does not exist")
        return uploads[params["uploadId"]]

    @operation_of(ECRResponse)
    def initiate_layer_upload(_: Any) -> ActionResult:
        name = str(uuid.uuid4())
        uploads[name] = []
        return ActionResult({"uploadId": name, "partSize": 2 * SMALLEST_PART})

    @operation_of(ECRResponse)
    def upload_layer_part(response: Any) -> ActionResult:
        params = json.loads(response.body)
        parts, part = parts_of(params), base64.b64decode(params["layerPartBlob"])
        first = sum(map(len, parts))
        if (params["partFirstByte"], params["partLastByte"]) != (first, first + len(part) - 1):
            raise JsonRESTError("InvalidLayerPartException", "The part does not follow the previous one")
        parts.append(part)
        return ActionResult({"uploadId": params["uploadId"], "lastByteReceived": params["partLastByte"]})

    @operation_of(ECRResponse)
    def complete_layer_upload(response: Any) -> ActionResult:
        params = json.loads(response.body)
        parts, digest = parts_of(params), params["layerDigests"][0]
        if any(len(part) < SMALLEST_PART for part in parts[:-1]):
            raise JsonRESTError("LayerPartTooSmallException", "A part has less than 5 MiB")
        location = send("POST", f"/v2/{params['repositoryName']}/blobs/uploads/", "RepositoryNotFoundException")
        send("PUT", f"{location}&digest={digest}", "InvalidLayerException", b"".join(parts))
        del uploads[params["uploadId"]]
        return ActionResult({"uploadId": params["uploadId"], "layerDigest": digest})

    @around(ECRResponse, "put_image")
    def put_image(original: Any, response: Any) -> Any:
        params = json.loads(response.body)
        path, manifest = f"/v2/{params['repositoryName']}/manifests/{params['imageTag']}", params["imageManifest"]
        send("PUT", path, "LayersNotFoundException", manifest.encode(), json.loads(manifest)["mediaType"])
        return original(response)

    @around(ECRResponse, "describe_images")
    def describe_images(original: Any, response: Any) -> Any:
        params = json.loads(response.body)
        if "imageIds" not in params:
            return original(response)
        name = params["repositoryName"]
        for each in params["imageIds"]:
            send("GET", f"/v2/{name}/manifests/{each.get('imageDigest') or each['imageTag']}", "ImageNotFoundException")
        return ActionResult({"imageDetails": [{"repositoryName": name} for _ in params["imageIds"]]})
