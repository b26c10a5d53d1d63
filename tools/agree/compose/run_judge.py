"""Compares what a generated project did under Compose and in the cluster. It judges no timing.

The rule for data: each acknowledged write that a client can still read under Compose, it can read in the cluster,
through every replica. Only `is_exempt` has exceptions."""

from __future__ import annotations

import collections
import dataclasses
from collections.abc import Iterator

from compose.run_client import Seen
from compose.run_generator import COMPLETED, HEALTHY, IMAGE_VOLUME, SCRATCH, SEPARATE, STARTED, Project, Service
from compose.run_life import RESTARTS, Kind, Step

REACHED = {STARTED: "start {}", HEALTHY: "ready {}", COMPLETED: "end {} 0"}
WORKERS = 2


def is_exempt(service: Service, path: str) -> bool:
    is_unmounted = path == IMAGE_VOLUME and not service.mounts_image_volume
    return path in SCRATCH or (service.replicas > 1 and (is_unmounted or service.colocate == SEPARATE))


class Data:
    """Follows the writes of one life."""

    def __init__(self) -> None:
        self.owed: dict[str, set[str]] = collections.defaultdict(set)  # the words that the cluster must keep, by path
        self.reported: set[tuple[str, str, str]] = set()

    def differences(self, project: Project, compose: Seen, cluster: Seen) -> Iterator[str]:
        """Names each write once."""
        places = [(name, path) for name, path in cluster.written if not is_exempt(project.services[name], path)]
        for name, path in places:
            self.owed[path] |= cluster.written[name, path]
        for name, path in places:
            owed = self.owed[path] & set().union(*compose.read[name, path])
            replicas = cluster.read[name, path]
            lacked = owed - set.intersection(*replicas or [set()])
            if new := sorted(word for word in lacked if (name, path, word) not in self.reported):
                self.reported |= {(name, path, word) for word in new}
                where = f"{sum(not words >= set(new) for words in replicas)} of {len(replicas)} replicas of {name} lack"
                yield f"{where if replicas else f'{name} is down, with'} the writes {', '.join(new)} in {path}"
        for name, path in sorted(marks(compose, is_kept=True) & marks(cluster, is_kept=False)):
            if not is_exempt(project.services[name], path):
                yield f"{name} lacks writes of its earlier runs in {path}"


def marks(seen: Seen, is_kept: bool) -> set[tuple[str, str]]:
    """Returns the services and paths where work has found all its earlier marks, or where it has not."""
    found, events = set(), seen.earlier + seen.events
    for position in range(len(seen.earlier), len(events)):
        kind, name, *rest = events[position].split()
        if kind == "kept" and is_kept == (int(rest[1]) >= events[:position].count(f"wrote {name} {rest[0]} yes")):
            found.add((name, rest[0]))
    return found


def may_be_refused(before: Project, after: Project) -> bool:
    """Says whether the manual lets the cluster refuse this change."""
    for old, new in zip(before.services.values(), after.services.values(), strict=True):
        if new.is_database and new.replicas > 1 and not new.colocate:
            return True
        changes_mount = old.mounts_image_volume != new.mounts_image_volume
        if IMAGE_VOLUME in new.paths and (changes_mount or (old.replicas > 1) != (new.replicas > 1)):
            return True
    return False


def guarantees(project: Project, kind: Kind, seen: Seen) -> Iterator[str]:
    """Yields what has held. Docker starts its containers in no order after a restart."""
    yield from (f"{name} can write to {path}" for (name, path), words in seen.written.items() if words)
    for event, name, *rest in map(str.split, seen.events):
        if event == "wrote" and rest[1] == "yes":
            yield f"{name} can write to {rest[0]}"
        if event == "name" and kind not in RESTARTS and f"name {name} {rest[0]} no" not in seen.events:
            yield f"{name} resolves {rest[0]} at its start"
    for name, service in project.services.items():
        if kind in RESTARTS or f"start {name}" not in seen.events:
            continue
        before = seen.events[: seen.events.index(f"start {name}")]
        for other, condition in service.dependencies.items():
            if REACHED[condition].format(other) in before:
                yield f"{name} starts after {other} has reached {condition}"


def without_repeated_work(project: Project, step: Step, seen: Seen) -> Seen:
    """Each `up` starts the exited containers. Here an unchanged service stays untouched, but for a migration."""
    services = project.services.values()
    migrations = {name for each in services for name, condition in each.dependencies.items() if condition == COMPLETED}
    done = {each.name for each in services if not each.is_server and each.name not in step.edits}
    if any(step.kind == Kind.EDIT or not project.services[name].is_database for name in step.edits):
        done -= migrations  # it is a new version
    return dataclasses.replace(seen, events=[each for each in seen.events if each.split()[1] not in done])


def differences(project: Project, step: Step, compose: Seen, cluster: Seen) -> Iterator[str]:
    """Yields the differences that are not in data."""
    for name in project.services:
        if cluster.running[name] != compose.running[name]:
            yield f"{name} has {cluster.running[name]} containers in the end, and not {compose.running[name]}"
    if step.kind == Kind.BAD_VERSION:  # Compose has no rollback to compare with
        return
    if step.kind == Kind.SCALE:
        for name in {each.name for each in project.servers} - step.edits.keys():
            if f"start {name}" in cluster.events and f"start {name}" not in compose.events:
                yield f"{name} restarts"
        return
    if step.kind in (Kind.EDIT, Kind.MOVED_TAG):
        compose = without_repeated_work(project, step, compose)
    for name, service in project.services.items():
        theirs, ours = compose.events.count(f"start {name}"), cluster.events.count(f"start {name}")
        # A task may move to a worker whose restart is yet to come.
        most = theirs * WORKERS if step.kind in RESTARTS and service.is_server else theirs
        if not theirs <= ours <= most:
            yield f"{name} starts {ours} times, and not {theirs} times"
    for each in sorted(set(guarantees(project, step.kind, compose)) - set(guarantees(project, step.kind, cluster))):
        yield f"only under Compose: {each}"
