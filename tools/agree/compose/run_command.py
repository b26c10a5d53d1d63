"""Compares how generated projects run in a lab with how they run under `docker compose up`. It needs root.

usage: agree up [-seed FIRST] [COUNT]

Generates COUNT projects, 60 by default. Compose runs them on the Docker Engine of the lab's worker, next to the
cluster's tasks. Each goes through its first start, an edit, and a restart of the node. Up to 15 share a lab. The labs
take turns to restart Docker, to reboot the node, and to cut its power.

  -seed FIRST  the seed of the first project; the default is 1

Prints each difference. The exit code is 1 if `terrace apps check` has not warned of one."""

from __future__ import annotations

import argparse
import collections
import concurrent.futures
import contextlib
import json
import os
import pathlib
import signal
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator

import lab  # type: ignore[import-not-found]
import swarm  # type: ignore[import-not-found]
from compose import readers, run_generator
from compose.run_generator import SHIPPED, Project
from compose.run_judge import EDIT, RESTART, Step, differences

PROJECTS_OF_A_LAB = 15
RESTARTS = ("docker", "reboot", "kill")
WORKER = "worker-1"
SETTLING_SECONDS = 180
QUIET_SECONDS = 15  # in which a service that was wrongly restarted shows itself


class Side:
    """One project under Compose, or in the cluster."""

    def __init__(self, cluster: swarm.Swarm, logs: str, project: Project, compose: pathlib.Path | None) -> None:
        self.cluster, self.project, self.compose = cluster, project, compose
        self.name = f"{project.name}-compose" if compose else project.name
        self.folder = pathlib.Path(cluster.folder.name, self.name)
        self.log = pathlib.Path(logs, self.name, "events")
        self.log.parent.mkdir(parents=True)
        self.log.touch()
        (self.folder / "shipped").mkdir(parents=True)
        (self.folder / "shipped/file").write_text("shipped\n")
        self.error = ""
        self.steps: list[Step] = []

    def run(self, *words: str) -> subprocess.CompletedProcess[str]:
        command = [lab.TERRACE, "lab", "exec", f"-dir={self.cluster.directory}", *words]
        return subprocess.run(command, env=lab.environment(), stdin=subprocess.DEVNULL, capture_output=True, text=True)

    def start(self, is_edited: bool) -> None:
        file = self.folder / "compose.yaml"
        file.write_text(json.dumps(self.project.compose(str(self.log.parent), is_edited), indent=1))
        if self.compose:
            done = self.run(f"-node={WORKER}", str(self.compose), "-f", str(file), "up", "--detach", "--pull=never")
        else:
            done = self.run("terrace", "apps", "deploy", "-timeout=6m", str(self.folder))
        errors = done.stderr[max(done.stderr.rfind("Error"), 0) :]
        self.error = " ".join(errors.split())[:300] if done.returncode else ""

    def running(self, containers: list[str]) -> set[str]:
        labels = (f"{self.name} {{}} ", "  " + self.name + "_{}")
        return {name for name in self.project.services if any(each.format(name) in containers for each in labels)}

    def new_events(self) -> list[str]:
        return self.log.read_text().splitlines()[sum(len(each.events) for each in self.steps) :]

    def is_settled(self, step: str, containers: list[str]) -> bool:
        events, running = self.new_events(), self.running(containers)
        for name, service in self.project.services.items():
            last = next((each for each in reversed(events) if each.split()[:2] in (["start", name], ["end", name])), "")
            is_back = f"ready {name}" in events and name in running
            if not service.is_server and last not in ("", f"end {name} 0"):
                return False
            if service.is_server and not is_back and (last or (step == RESTART and not self.compose)):
                return False
        return True

    def end_step(self, name: str, containers: list[str]) -> None:
        earlier = [event for each in self.steps for event in each.events]
        self.steps.append(Step(name, self.error, earlier, self.new_events(), self.running(containers)))

    def is_warned_of(self, difference: str) -> bool:
        result = json.loads(self.run("terrace", "apps", "check", "-json", str(self.folder)).stdout)
        warnings = set(result.get("warnings", [])) - set(result.get("harmless", []))
        return SHIPPED in difference and any(SHIPPED in each and "compose.yaml:" in each for each in warnings)


def containers_of(cluster: swarm.Swarm) -> list[str]:
    labels = "com.docker.compose.project", "com.docker.compose.service", "com.docker.swarm.service.name"
    line = " ".join(f'{{{{.Label "{each}"}}}}' for each in labels)
    listed: str = cluster.run("exec", f"-node={WORKER}", "docker", "ps", f"--format={line}", expect=None)
    return listed.splitlines()


def restart_node(cluster: swarm.Swarm, how: str) -> None:
    if how == "docker":
        os.kill(cluster.process(WORKER), signal.SIGTERM)
        return
    boots = cluster.all_nodes()[WORKER]["boots"]
    cluster.run(how, WORKER)
    cluster.until("the worker has booted again", lambda _: cluster.all_nodes()[WORKER]["boots"] > boots, 400)


def take_step(cluster: swarm.Swarm, sides: list[Side], name: str, action: Callable[[], object]) -> None:
    action()
    end = time.monotonic() + SETTLING_SECONDS
    while time.monotonic() < end:
        containers = containers_of(cluster)
        if all(each.error or each.is_settled(name, containers) for each in sides):
            break
        time.sleep(2)
    if name == RESTART:
        time.sleep(QUIET_SECONDS)
    containers = containers_of(cluster)
    for each in sides:
        each.end_step(name, containers)


def compare(seeds: list[int], how: str, compose: pathlib.Path) -> Iterator[tuple[int, str, list[str]]]:
    """Runs the projects in one lab. Yields the seed, the outcome and the differences of each."""
    with contextlib.ExitStack() as stack:
        archive = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="lab-")), "image.tar")
        swarm.save_image(archive, run_generator.IMAGE, run_generator.PROGRAMS, {"www/index.html": b"up"})
        # It outlasts the node's reboot. terrace takes it for no data, and so holds no service on the node.
        logs = stack.enter_context(tempfile.TemporaryDirectory(prefix="lab-", dir="/dev/shm"))
        cluster = stack.enter_context(contextlib.closing(swarm.Swarm("-size=1", "-workers=1", f"-preload={archive}")))
        pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor(2 * len(seeds)))
        projects = [run_generator.generate(seed) for seed in seeds]
        pairs = [(Side(cluster, logs, each, compose), Side(cluster, logs, each, None)) for each in projects]
        sides = [side for pair in pairs for side in pair]
        take_step(cluster, sides, "the first start", lambda: list(pool.map(lambda each: each.start(False), sides)))
        take_step(cluster, sides, EDIT, lambda: list(pool.map(lambda each: each.start(True), sides)))
        take_step(cluster, sides, RESTART, lambda: restart_node(cluster, how))
        for theirs, ours in pairs:
            steps = zip(theirs.steps, ours.steps, strict=True)
            lines = [f"{one.name}: {line}" for one, other in steps for line in differences(ours.project, one, other)]
            outcome = "agree" if not lines else "are warned of" if all(map(ours.is_warned_of, lines)) else "differ"
            if outcome == "differ":
                lines += [f"  {each.name}, here: {'; '.join(each.events[:60])}" for each in ours.steps]
            yield ours.project.seed, outcome, lines


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(
        prog="agree up",
        description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
        usage=argparse.SUPPRESS,
    )
    parser.add_argument("-seed", type=int, default=1, help=argparse.SUPPRESS)
    parser.add_argument("count", type=int, nargs="?", default=60, help=argparse.SUPPRESS)
    options = parser.parse_args(arguments)
    if isinstance(compose := readers.find_compose(), str) or os.geteuid() != 0:
        print(f"This needs docker compose, but {compose}." if isinstance(compose, str) else "The lab needs root.")
        return 1
    seeds = list(range(options.seed, options.seed + options.count))
    counts = collections.Counter[str]()
    for first in range(0, len(seeds), PROJECTS_OF_A_LAB):
        how = RESTARTS[seeds[first] // PROJECTS_OF_A_LAB % len(RESTARTS)]
        for seed, outcome, lines in compare(seeds[first : first + PROJECTS_OF_A_LAB], how, compose):
            counts[outcome] += 1
            for line in lines:
                print(f"{seed}: {line}", flush=True)
    summary = ", ".join(f"{count} {outcome}" for outcome, count in counts.most_common())
    print(f"Of {len(seeds)} projects, with docker compose {readers.VERSION}: {summary}")
    return 1 if counts["differ"] else 0
