"""The starter application apps/shop in a lab with -applications, and a CI job that deploys it."""

import json
import pathlib
import shutil
import subprocess
import sys

import world
from emulator.postgres_server import postgres_programs
from swarm import Swarm

REGISTRY = f"{world.ACCOUNT}.dkr.ecr.{world.REGION}.amazonaws.com"
SUBJECT = "repo:acme@123/shop@456:ref:refs/heads/main"
STACKS = ("rds", "efs", "alarms", "applications")
VALUES = {
    "alarm_emails": '["ops@example.com"]',
    "rds_engines": '["postgres"]',
    "applications": json.dumps(
        {"shop": {"database": True, "bucket": True, "github": SUBJECT}, "blog": {"bucket": True}}
    ),
}


def as_ci(swarm: Swarm, *command: str, node: str = "", expect: int | None = 0) -> str:
    """Runs a command with only the role for deploys of shop, outside the cluster's directory."""
    token = pathlib.Path(swarm.folder.name, "token")
    token.write_text(world.web_identity_token(SUBJECT))
    role = [f"AWS_WEB_IDENTITY_TOKEN_FILE={token}", f"AWS_ROLE_ARN=arn:aws:iam::{world.ACCOUNT}:role/lab-deploy-shop"]
    env = ["env", "-C", swarm.folder.name, "-u", "AWS_ACCESS_KEY_ID", "-u", "AWS_SECRET_ACCESS_KEY", *role]
    env.append(f"HOME={swarm.folder.name}")  # where the AWS CLI caches the keys, which only this lab knows
    return swarm.run("exec", *([f"-node={node}"] if node else []), *env, *command, expect=expect)


def write_root(root: pathlib.Path, app: pathlib.Path) -> None:
    """Writes what the Dockerfile would, with Debian's BusyBox and psql: the lab reaches no registry."""
    psql = postgres_programs() / "psql"
    shutil.copytree(app / "bin", root / "app/bin")
    (root / "tmp").mkdir()
    (root / "bin").mkdir()
    shutil.copy("/bin/busybox", root / "bin")
    (root / "bin/psql").symlink_to(psql)  # it may find its libraries from its own path
    for name in subprocess.check_output(["/bin/busybox", "--list"], text=True).split():
        if name != "busybox":
            (root / "bin" / name).symlink_to("busybox")
    libraries = [each for each in subprocess.check_output(["ldd", psql], text=True).split() if each.startswith("/")]
    subprocess.run(["cp", "--parents", "--dereference", "-t", root, psql, *libraries], check=True)


def push(swarm: Swarm, tag: str, migration: str = "") -> None:
    """Pushes the image from an etcd node, so that workers must pull it."""
    root, image = pathlib.Path(swarm.folder.name, f"image-{tag}"), f"{REGISTRY}/lab/shop:{tag}"
    write_root(root, swarm.directory / "lab/apps/shop")
    if migration:
        (root / "app/bin/migrate").write_text(migration)
    script = f"""set -e; export DOCKER_CONFIG={root}.docker
        {sys.executable} -m awscli ecr get-login-password | docker login --username AWS --password-stdin {REGISTRY}
        tar -C {root} -c . | docker import -c 'WORKDIR /app' -c 'CMD ["sh", "bin/web"]' - {image}
        docker push {image}"""
    as_ci(swarm, "sh", "-c", script, node=min(swarm.nodes("etcd")))
