"""Runs the three programs that read a Compose project: docker compose, terrace, and the docker client of the nodes."""

from __future__ import annotations

import fcntl
import json
import pathlib
import shutil
import subprocess
from typing import Any, NamedTuple

import referee

VERSION = "5.5.1"
Document = dict[str, Any]


class Reading(NamedTuple):
    document: Document | None  # None if the project is refused
    messages: str  # the error, or the warnings
    secrets: tuple[str, ...] = ()  # those that a deploy would store
    builds: Document | None = None  # by service
    name: str = ""
    pull_policies: Document | None = None  # by service


def find_compose() -> pathlib.Path | str:
    """Returns docker compose, after installing it if necessary, or the reason why it is missing."""
    prefix = referee.DOWNLOADS / f"compose-{VERSION}"
    done = prefix / "installed"
    if not done.exists():
        if shutil.which("micromamba") is None:
            return "micromamba, which installs docker compose, is not on PATH"
        referee.DOWNLOADS.mkdir(parents=True, exist_ok=True)
        with open(referee.DOWNLOADS / f"compose-{VERSION}.lock", "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            if not done.exists() and not referee.install_packages(prefix, f"docker-compose={VERSION}"):
                return "micromamba could not install docker compose"
            done.touch()
    return prefix / "bin/docker-compose"


def run(command: list[str], folder: pathlib.Path, text: str = "") -> subprocess.CompletedProcess[str]:
    """Runs a program without this shell's variables, which Compose would use."""
    return subprocess.run(
        command, cwd=folder, env={"HOME": str(folder)}, input=text, text=True, capture_output=True, timeout=120
    )


def replaced(value: Any, old: str, new: str) -> Any:
    """Returns `value` with the replacement made in each of its strings, but not in its keys."""
    if isinstance(value, dict):
        return {key: replaced(each, old, new) for key, each in value.items()}
    if isinstance(value, list):
        return [replaced(each, old, new) for each in value]
    return value.replace(old, new) if isinstance(value, str) else value


def read_with_compose(program: pathlib.Path, folder: pathlib.Path, *options: str) -> Reading:
    done = run([str(program), *options, "config", "--format", "json"], folder)
    return Reading(json.loads(done.stdout.replace("$$", "$")) if done.returncode == 0 else None, done.stderr)


def read_with_terrace(program: pathlib.Path, folder: pathlib.Path, *options: str) -> Reading:
    done = run([str(program), "apps", "check", "-json", *options], folder)
    if done.returncode not in (0, 1) or not done.stdout:
        raise RuntimeError(f"terrace exited with {done.returncode} in {folder}: {done.stderr}")
    result = json.loads(done.stdout)
    if not result["valid"]:
        return Reading(None, "{summary}. {detail}".format(**result["error"]))
    warnings = "\n".join(result["warnings"])
    secrets = tuple(result["stored_secrets"])
    return Reading(result["stack"], warnings, secrets, result["builds"], result["name"], result["pull_policies"])


def docker_complaint(stack: Document, folder: pathlib.Path) -> str:
    """Returns why `docker stack config` rejects a stack of terrace, or an empty string. It needs no Docker Engine."""
    document = replaced(stack, "$", "$$") | {"version": "3.13"}
    for config in document.get("configs", {}).values():
        if config.pop("content", None) or config.pop("sha256", None):
            config["file"] = "config"
    for secret in document.get("secrets", {}).values():
        secret.pop("template_driver", None)
    for service in document.get("services", {}).values():
        service.pop("group_add", None)  # the swarm leader gives it to Docker's API instead
    done = run([shutil.which("docker") or "docker", "stack", "config", "-c", "-"], folder, json.dumps(document))
    return done.stderr.strip() if done.returncode != 0 else ""
