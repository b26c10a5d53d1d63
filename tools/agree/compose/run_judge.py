"""Compares what a generated project did under Compose and in the cluster. It judges no timing."""

from __future__ import annotations

import dataclasses
from collections.abc import Iterator

from compose.run_generator import COMPLETED, HEALTHY, STARTED, Project

EDIT, RESTART = "the edit", "the node's restart"
REACHED = {STARTED: "start {}", HEALTHY: "ready {}", COMPLETED: "end {} 0"}


@dataclasses.dataclass
class Step:
    """What one side did in one step."""

    name: str
    error: str  # of the command, or empty
    earlier: list[str]  # the events before this step
    events: list[str]
    running: set[str]  # at its end


def guarantees(project: Project, step: Step) -> Iterator[str]:
    """Yields what has held. Docker starts its containers in no order after a restart."""
    starts = dict.fromkeys(project.services, 0)
    for position, event in enumerate(step.earlier + step.events):
        kind, name, *rest = event.split()
        starts[name] += kind == "start"
        if position < len(step.earlier):
            continue
        if kind == "kept" and int(rest[1]) == starts[name] - 1:
            yield f"{name} finds its earlier writes in {rest[0]}"
        if kind == "wrote" and rest[1] == "yes":
            yield f"{name} can write to {rest[0]}"
        if kind == "name" and step.name != RESTART and f"name {name} {rest[0]} no" not in step.events:
            yield f"{name} resolves {rest[0]} at its start"
    for name, service in project.services.items():
        if step.name == RESTART or f"start {name}" not in step.events:
            continue
        before = step.events[: step.events.index(f"start {name}")]
        for other, condition in service.dependencies.items():
            if REACHED[condition].format(other) in before:
                yield f"{name} starts after {other} has reached {condition}"


def without_repeated_work(project: Project, step: Step) -> Step:
    """Each `up` starts the exited containers. Here an unchanged service stays untouched, but for a migration."""
    services = project.services.values()
    migrations = {name for each in services for name, condition in each.dependencies.items() if condition == COMPLETED}
    done = {each.name for each in services if not each.is_server and not each.is_edited} - migrations
    return dataclasses.replace(step, events=[each for each in step.events if each.split()[1] not in done])


def differences(project: Project, compose: Step, cluster: Step) -> Iterator[str]:
    if compose.error or cluster.error:
        yield f"Compose fails: {compose.error}" if compose.error else f"the deploy fails: {cluster.error}"
        return
    if compose.name == EDIT:
        compose = without_repeated_work(project, compose)
    for name, service in project.services.items():
        theirs, ours = compose.events.count(f"start {name}"), cluster.events.count(f"start {name}")
        runs = name in compose.running
        if compose.name == RESTART and service.is_server:  # here, each server comes back
            theirs, runs = 1, True
        if ours != theirs:
            yield f"{name} starts {ours} times, and not {theirs} times"
        if runs != (name in cluster.running):
            yield f"{name} {'does not run' if runs else 'still runs'} in the end"
    for each in sorted(set(guarantees(project, compose)) - set(guarantees(project, cluster))):
        yield f"only under Compose: {each}"
