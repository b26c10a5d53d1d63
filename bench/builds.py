#!/usr/bin/env python3
"""Measures the time from a one-line edit to the new answer: `terrace apps deploy` in a lab of one member and one
worker, next to `docker compose up --build` on that worker's Docker. It needs root. TERRACE names the program."""

import contextlib
import importlib
import json
import pathlib
import statistics
import subprocess
import sys
import time
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(ROOT), str(ROOT / "tests" / "harness"), str(ROOT / "tools" / "agree")]
MODULES = "lab", "polling", "public_shop", "source_shop", "swarm", "compose.readers"
lab, polling, public_shop, source_shop, swarm, readers = map(importlib.import_module, MODULES)

ROUNDS = 5


def seconds_until_answer(cluster: Any, folder: pathlib.Path, deploy: list[str], ask: list[str], version: int) -> float:
    command = [lab.TERRACE, "lab", "exec", f"-dir={cluster.directory}", *deploy]
    environment = lab.environment() | {"DOCKER_CONFIG": str(source_shop.DOCKER_SETTINGS)}
    source_shop.write_source(folder, version)
    began = time.monotonic()
    with subprocess.Popen(command, env=environment, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL):
        polling.until("it answers", lambda: cluster.run("exec", *ask, expect=None) == f"version {version}", eager=True)
        return time.monotonic() - began


def main() -> None:
    with contextlib.closing(swarm.Swarm("-size=1", "-workers=1", "-https", "-applications")) as cluster:
        with (cluster.directory / "lab/cluster.tfvars").open("a") as values:
            values.write("applications = { shop = {} }\n")
        cluster.run("exec", "terrace", "up", "-auto-approve", "applications")
        folder = pathlib.Path(cluster.folder.name, "shop")
        source_shop.write(folder, replicas=1)
        (folder / "local.yaml").write_text(json.dumps({"name": "local", "services": {"web": {"ports": ["8080:8080"]}}}))
        files = [f"--file={folder / name}" for name in ("compose.yaml", "local.yaml")]
        ways = {
            "terrace apps deploy": (
                ["terrace", "apps", "deploy", str(folder)],
                ["curl", "-sm5", f"https://{public_shop.HOST}/cgi-bin/slow"],
            ),
            "docker compose up --build": (
                ["-node=worker-1", str(readers.find_compose()), *files, "up", "--build", "--detach"],
                ["-node=worker-1", "curl", "-sm5", "http://127.0.0.1:8080/cgi-bin/slow"],
            ),
        }
        for name, (deploy, ask) in ways.items():
            _, *times = (seconds_until_answer(cluster, folder, deploy, ask, each) for each in range(1, ROUNDS + 2))
            print(f"{name}: median {statistics.median(times):.1f} s, most {max(times):.1f} s", flush=True)


if __name__ == "__main__":
    main()
