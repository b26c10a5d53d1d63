"""A small project that is built from source, for a lab with -https and -applications."""

import json
import pathlib
import shutil
import subprocess

import nodes
import public_shop

DOCKER_SETTINGS = nodes.PROGRAMS.parent / "docker"  # has buildx
DOCKERFILE = """FROM scratch
COPY busybox /bin/busybox
RUN ["/bin/busybox", "--install", "-s", "/bin"]
ARG FLAVOUR
RUN --mount=type=secret,id=licence mkdir -p /etc/shop && touch /etc/shop/default && \\
    echo "$FLAVOUR $(wc -c </run/secrets/licence)" >/built
COPY www /www
"""
START = """#!/bin/sh
httpd -f -p 8080 -h /www &
trap 'kill $!; sleep 2' TERM
wait
"""


def write_source(folder: pathlib.Path, version: int) -> None:
    """Changes one line."""
    page = folder / "www/cgi-bin/slow"
    page.write_bytes(public_shop.SLOW.replace(b"sleep", b"VERSION=%d\nsleep" % version))
    page.chmod(0o755)


def write(folder: pathlib.Path, replicas: int = 2) -> None:
    web = public_shop.compose(1, replicas)["services"]["web"]
    del web["image"]
    built = {
        "build": {
            "context": ".",
            "network": "host",
            "args": ["FLAVOUR"],
            "secrets": [{"source": "key", "target": "licence"}],
        }
    }
    web |= built | {
        "command": ["/start"],
        "volumes": ["./start:/start", "./conf:/etc/shop", "./conf:/again"],
        "environment": {},
    }
    compose = {"name": "shop", "services": {"web": web}, "secrets": {"key": {"environment": "LICENCE"}}}
    files = {
        "compose.yaml": json.dumps(compose),
        "Dockerfile": DOCKERFILE,
        ".env": "FLAVOUR=mint\nLICENCE=12345\n",
        ".gitignore": ".env\n*.local\n",
        "start": START,
        "conf/sub/greeting": "hello",
        "conf/empty": "",
        "conf/mine.local": "not for the cluster",
        "www/index.html": "up",
        "www/cgi-bin/slow": "",
    }
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    (folder / "start").chmod(0o755)
    shutil.copy("/bin/busybox", folder)
    write_source(folder, 1)
    subprocess.run(["git", "init", "--quiet", folder], check=True)
