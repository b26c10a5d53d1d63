#!/usr/bin/env python3
"""Measures `terrace apps deploy` next to `docker service update` on the same service, in a lab of one member and one
worker: the time until a new version answers, and until a crash is reported. It needs root. TERRACE names the
program."""

import importlib
import itertools
import json
import pathlib
import statistics
import subprocess
import sys
import time
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(ROOT), str(ROOT / "tests" / "harness")]
lab, polling, public_shop = map(importlib.import_module, ("lab", "polling", "public_shop"))

ROUNDS = 5
CRASH = 0  # the version that exits at its start
DOCKER = ["-node=etcd-1", "docker", "service", "update", "--no-resolve-image"]


def terrace_deploy(folder: pathlib.Path, version: int) -> list[str]:
    compose = public_shop.compose(version, replicas=1)
    command = compose["services"]["web"]["command"]
    command[-1] = f"[ $$VERSION != {CRASH} ] || exit 3; {command[-1]}"
    (folder / "compose.yaml").write_text(json.dumps(compose))
    return ["terrace", "apps", "deploy", str(folder)]


def docker_update(_: pathlib.Path, version: int) -> list[str]:
    return [*DOCKER, f"--env-add=VERSION={version}", "shop_web"]


def seconds_until_answer(cluster: Any, words: list[str], version: int) -> float:
    command = [lab.TERRACE, "lab", "exec", f"-dir={cluster.directory}", *words]
    request = ["exec", "curl", "-sm5", f"https://{public_shop.HOST}/cgi-bin/slow"]
    began = time.monotonic()
    with subprocess.Popen(command, env=lab.environment(), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL):
        polling.until("it answers", lambda: cluster.run(*request, expect=None) == f"version {version}", eager=True)
        return time.monotonic() - began


def seconds_until_failure(cluster: Any, words: list[str]) -> float:
    began = time.monotonic()
    cluster.run("exec", *words, expect=1)
    return time.monotonic() - began


def main() -> None:
    with public_shop.small_lab() as (cluster, folder):
        seconds_until_answer(cluster, terrace_deploy(folder, 1), 1)
        versions = itertools.count(2)
        for name, words_for in ("terrace apps deploy", terrace_deploy), ("docker service update", docker_update):
            answers, failures = [], []
            for version in itertools.islice(versions, ROUNDS):
                answers.append(seconds_until_answer(cluster, words_for(folder, version), version))
                failures.append(seconds_until_failure(cluster, words_for(folder, CRASH)))
            for what, times in ("first answer", answers), ("reported crash", failures):
                print(f"{name}, {what}: median {statistics.median(times):.1f} s, most {max(times):.1f} s")


if __name__ == "__main__":
    main()
