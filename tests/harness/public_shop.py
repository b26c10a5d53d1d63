"""A public application for a lab with -https."""

import contextlib
import pathlib
import shutil
import tempfile
from collections.abc import Iterator
from typing import Any

import nodes
import swarm

HOST = "shop.lab.localhost"
# It runs thousands of times in a lab, so the shell itself reads the body.
SLOW = b"""#!/bin/sh
while read -r _; do :; done
sleep 0.2
printf 'Content-Length: %s\\r\\n\\r\\nversion %s' $((8 + ${#VERSION})) "$VERSION"
"""
FILES = {"www/cgi-bin/slow": SLOW, "www/index.html": b"up"}


def save_image(folder: pathlib.Path) -> pathlib.Path:
    programs = ["sh", "sleep", "cat", "httpd", "wget"]
    return swarm.save_image(folder / "shop.tar", "shop:1", programs, FILES)


@contextlib.contextmanager
def small_lab() -> Iterator[tuple[swarm.Swarm, pathlib.Path]]:
    """Yields a lab of one member and one worker that has the image, and an empty folder for the application."""
    with tempfile.TemporaryDirectory(prefix="lab-") as temporary:
        folder = pathlib.Path(temporary, "shop")
        folder.mkdir()
        options = "-size=1", "-workers=1", "-https", f"-preload={save_image(folder.parent)}"
        with contextlib.closing(swarm.Swarm(*options)) as cluster:
            yield cluster, folder


def check_times() -> dict[str, str]:
    """A task is healthy after a second. Each check starts a process, so the later ones are rare."""
    if shutil.which("dockerd") != str(nodes.PROGRAMS / "dockerd"):
        return {"interval": "1s"}  # Debian 12's Docker has no start_interval
    return {"start_interval": "1s", "start_period": "60s", "interval": "30s"}


def compose(version: int, replicas: int = 2, host: str = HOST) -> dict[str, Any]:
    check = ["CMD", "wget", "-qO-", "http://127.0.0.1:8080/"]
    web = {
        "image": "shop:1",
        # As the manual asks, it finishes its open requests on SIGTERM. It accepts no new ones.
        "command": ["sh", "-c", "httpd -f -p 8080 -h /www & trap 'kill $$!; sleep 2' TERM; wait"],
        "environment": {"VERSION": str(version)},
        "healthcheck": {"test": check, "timeout": "20s"} | check_times(),
        "deploy": {"endpoint_mode": "dnsrr", "replicas": replicas, "labels": {"terrace.https": f"{host}:8080"}},
    }
    return {"services": {"web": web}}
