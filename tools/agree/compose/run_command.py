"""Compares the lives of generated projects in a lab and under `docker compose up`. It needs root.

usage: agree up [-seed FIRST] [COUNT]

Generates COUNT lives, 40 by default. Compose runs them on the Docker Engine of one of the lab's two workers, next to
the cluster's tasks. After its first start, a life has six steps: edits, a moved tag, a bad version, more or fewer
replicas, a restart of Docker and a reboot. After each, a client writes and reads through every replica. Up to 40 lives
share a lab.

  -seed FIRST  the seed of the first life; the default is 1

Prints each difference. The exit code is 1 for a difference in data, and for another one unless `terrace apps check`
has warned of it."""

from __future__ import annotations

import argparse
import collections
import concurrent.futures
import contextlib
import dataclasses
import json
import os
import pathlib
import subprocess
import time
from collections.abc import Iterator

from compose import readers, run_judge, run_life
from compose.run_client import Client, wait_for
from compose.run_generator import SHIPPED, Project
from compose.run_lab import COMPOSE_NODE, MANAGER, Stage
from compose.run_life import RESTARTS, Kind, Life, Step

LIVES_OF_A_LAB = 40
SETTLING_SECONDS = 180
QUIET_SECONDS = 15  # in which a service that was wrongly restarted shows itself
AGREE, WARNED, DIFFER, DIFFER_IN_DATA = "agree", "are warned of", "differ, but not in data", "differ in data"
Done = subprocess.CompletedProcess[str]


class Side:
    """One project under Compose, or in the cluster."""

    def __init__(self, stage: Stage, name: str, project: Project) -> None:
        self.stage, self.name = stage, name
        self.folder = stage.folder / name
        self.client = Client(stage.logs / name)
        self.node_folder = stage.make_node_folder(name, project)
        (self.folder / "shipped").mkdir(parents=True)
        (self.folder / "shipped/file").write_text("shipped\n")

    def write(self, project: Project, **more: object) -> None:
        document = project.compose(str(self.client.log), self.node_folder) | more
        (self.folder / "compose.yaml").write_text(json.dumps(document, indent=1))


class UnderCompose(Side):
    def __init__(self, stage: Stage, project: Project, program: pathlib.Path) -> None:
        super().__init__(stage, f"{project.name}-compose", project)
        self.command = f"-node={COMPOSE_NODE}", str(program), "-f", str(self.folder / "compose.yaml")

    def up(self, project: Project, *words: str) -> Done:
        subnet = f"192.168.{project.seed % 256}.0/24"  # Docker's own pools have only 31
        self.write(project, networks={"default": {"ipam": {"config": [{"subnet": subnet}]}}})
        return self.stage.run(*self.command, "up", "--detach", *words)

    def take(self, step: Step, project: Project) -> Done:
        """Does what a team would: it pulls its own images, repairs a bad version, and starts what has stayed down."""
        if step.kind in RESTARTS:
            return self.up(project, "--no-deps", "--no-recreate", *(each.name for each in project.servers))
        moved = [name for name in step.edits if not project.services[name].is_database]
        if (
            step.kind == Kind.MOVED_TAG
            and moved
            and (pulled := self.stage.run(*self.command, "pull", *moved)).returncode
        ):
            return pulled
        if step.kind == Kind.BAD_VERSION:
            self.up(project)
        return self.up(run_life.repaired(project))


class InCluster(Side):
    def __init__(self, stage: Stage, life: Life) -> None:
        super().__init__(stage, life.project.name, life.project)
        self.life = life

    def apps(self, *words: str) -> Done:
        return self.stage.run("terrace", "apps", *words)

    def take(self, step: Step, project: Project) -> Done:
        if step.kind in RESTARTS:
            return Done([], 0, "", "")
        if self.life.scales_by_command:
            if step.kind == Kind.SCALE:
                return self.apps(
                    "scale", self.name, *(f"{name}={project.services[name].replicas}" for name in step.edits)
                )
            first = {name: {"replicas": each.replicas} for name, each in self.life.project.services.items()}
            project = Step(Kind.SCALE, first).applied(project)
        self.write(project)
        return self.apps("deploy", str(self.folder))

    def is_warned_of(self, difference: str) -> bool:
        if SHIPPED not in difference:
            return False
        result = json.loads(self.apps("check", "-json", str(self.folder)).stdout)
        warnings = set(result.get("warnings", [])) - set(result.get("harmless", []))
        return any(SHIPPED in each and "compose.yaml:" in each for each in warnings)

    def evidence(self) -> list[str]:
        commands = (
            self.apps("status", self.name),
            self.stage.run(f"-node={MANAGER}", "docker", "stack", "ps", self.name),
        )
        return [f"    {line}".rstrip() for each in commands for line in (each.stdout + each.stderr).splitlines()]


def error_of(done: Done) -> str:
    return " ".join(done.stderr[max(done.stderr.rfind("Error"), 0) :].split())[:400] or f"exit code {done.returncode}"


@dataclasses.dataclass
class Result:
    seed: int
    outcome: str = AGREE
    refusals: int = 0
    lines: list[str] = dataclasses.field(default_factory=list)


class Trial:
    """Takes one life through its steps, on both sides."""

    def __init__(self, stage: Stage, life: Life, compose: pathlib.Path) -> None:
        self.stage, self.project = stage, life.project
        self.theirs, self.ours = UnderCompose(stage, life.project, compose), InCluster(stage, life)
        self.steps = collections.deque(enumerate(life.steps))
        self.data = run_judge.Data()
        self.result = Result(life.project.seed)

    def advance(self) -> None:
        """Takes the next step, and those that follow until a restart."""
        while self.steps:
            self.take(*self.steps.popleft())
            if self.steps and self.steps[0][1].kind in RESTARTS:
                return

    def take(self, number: int, step: Step) -> None:
        project, title = step.applied(self.project), f"step {number}, {step}"
        self.stage.push(project)
        before = self.ours.client.containers()
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            deploy = pool.submit(self.ours.take, step, project)
            if run_judge.may_be_refused(self.project, project) and deploy.result().returncode == 1:
                if not self.ours.client.new_events() and self.ours.client.containers() == before:
                    self.result.refusals += 1
                    self.result.lines.append(f"{title}: refused: {error_of(deploy.result())}")
                    return
            theirs, ours = self.theirs.take(step, project), deploy.result()
        self.project = project = run_life.repaired(project)
        failures = [f"Compose fails: {error_of(theirs)}"] if theirs.returncode else []
        if ours.returncode != (step.kind == Kind.BAD_VERSION):
            failures.append(f"the deploy fails: {error_of(ours)}" if ours.returncode else "the deploy succeeds")
        clients = self.theirs.client, self.ours.client
        wait_for(lambda: all(each.is_settled(project) for each in clients), SETTLING_SECONDS, 0.5)
        if step.kind in RESTARTS:
            time.sleep(QUIET_SECONDS)
        compose, cluster = (each.end_step(project, number) for each in clients)
        lost = list(self.data.differences(project, compose, cluster))
        others = failures or list(run_judge.differences(project, step, compose, cluster))
        self.result.lines += [f"{title}: {line}" for line in [*(f"DATA: {each}" for each in lost), *others]]
        if lost or not all(map(self.ours.is_warned_of, others)):
            self.differ(DIFFER_IN_DATA if lost else DIFFER, compose.events, cluster.events)
        elif others and self.result.outcome == AGREE:
            self.result.outcome = WARNED

    def differ(self, outcome: str, theirs: list[str], ours: list[str]) -> None:
        if self.result.outcome not in (outcome, DIFFER_IN_DATA):
            self.result.outcome = outcome
            events = [f"    {side}: {'; '.join(each[:60])}" for side, each in (("Compose", theirs), ("here", ours))]
            self.result.lines += events + self.ours.evidence()


def compare(seeds: list[int], compose: pathlib.Path) -> Iterator[Result]:
    """Runs the lives in one lab."""
    with contextlib.ExitStack() as stack:
        stage = Stage(stack)
        pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor(len(seeds)))
        trials = [Trial(stage, run_life.generate(seed), compose) for seed in seeds]
        list(pool.map(Trial.advance, trials))
        for kind in RESTARTS:
            stage.restart(kind)
            list(pool.map(Trial.advance, trials))
        yield from (each.result for each in trials)


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(
        prog="agree up",
        description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
        usage=argparse.SUPPRESS,
    )
    parser.add_argument("-seed", type=int, default=1, help=argparse.SUPPRESS)
    parser.add_argument("count", type=int, nargs="?", default=LIVES_OF_A_LAB, help=argparse.SUPPRESS)
    options = parser.parse_args(arguments)
    if isinstance(compose := readers.find_compose(), str) or os.geteuid() != 0:
        print(f"This needs docker compose, but {compose}." if isinstance(compose, str) else "The lab needs root.")
        return 1
    seeds = list(range(options.seed, options.seed + options.count))
    counts, refusals = collections.Counter[str](), 0
    for first in range(0, len(seeds), LIVES_OF_A_LAB):
        for result in compare(seeds[first : first + LIVES_OF_A_LAB], compose):
            counts[result.outcome] += 1
            refusals += result.refusals
            for line in result.lines:
                print(f"{result.seed}: {line}", flush=True)
    summary = ", ".join(f"{count} {outcome}" for outcome, count in counts.most_common())
    print(f"Of {len(seeds)} lives, with docker compose {readers.VERSION}: {summary}. Refused steps: {refusals}")
    return 1 if counts[DIFFER] or counts[DIFFER_IN_DATA] else 0
