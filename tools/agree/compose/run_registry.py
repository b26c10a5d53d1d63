"""Docker Hub for a lab: a mirror that serves the images in a folder. As a program, it takes FOLDER ADDRESS PORT."""

from __future__ import annotations

import functools
import hashlib
import http.server
import json
import pathlib
import sys
from typing import Any

TYPES = "application/vnd.oci.image"


def digest_of(content: bytes) -> str:
    return f"sha256:{hashlib.sha256(content).hexdigest()}"


def store(path: pathlib.Path, content: bytes) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.with_name("new").write_bytes(content)
    path.with_name("new").rename(path)


def push(folder: pathlib.Path, image: str, layer: bytes, config: dict[str, Any]) -> None:
    """Lets the tag of `image` name a new image. Two calls must not run at once."""
    repository, tag = image.split(":")
    place = folder / "v2" / (repository if "/" in repository else f"library/{repository}")

    def blob(kind: str, content: bytes) -> dict[str, Any]:
        path = place / "blobs" / digest_of(content)
        if not path.exists():
            store(path, content)
        return {"mediaType": f"{TYPES}.{kind}", "digest": path.name, "size": len(content)}

    layers = [blob("layer.v1.tar", layer)]
    rootfs = {"type": "layers", "diff_ids": [layers[0]["digest"]]}
    settings = json.dumps({"architecture": "amd64", "os": "linux", "config": config, "rootfs": rootfs}).encode()
    parts = {"config": blob("config.v1+json", settings), "layers": layers}
    manifest = json.dumps({"schemaVersion": 2, "mediaType": f"{TYPES}.manifest.v1+json"} | parts).encode()
    for name in digest_of(manifest), tag:
        store(place / "manifests" / name, manifest)


class Handler(http.server.SimpleHTTPRequestHandler):
    def guess_type(self, path: object) -> str:
        return f"{TYPES}.manifest.v1+json" if "/manifests/" in self.path else "application/octet-stream"

    def end_headers(self) -> None:
        path = pathlib.Path(self.translate_path(self.path))
        if path.parent.name == "manifests" and path.exists():
            self.send_header("Docker-Content-Digest", digest_of(path.read_bytes()))
        super().end_headers()

    def log_message(self, *_: object, **__: object) -> None:
        pass


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 256


if __name__ == "__main__":
    Server((sys.argv[2], int(sys.argv[3])), functools.partial(Handler, directory=sys.argv[1])).serve_forever()
