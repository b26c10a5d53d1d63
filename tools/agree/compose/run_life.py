"""Generates a project's life: its first start, four changes, a restart of Docker, and a reboot."""

from __future__ import annotations

import dataclasses
import enum
import random
from typing import Any

from compose import run_generator
from compose.run_generator import IMAGE_VOLUME, Project, Service

CHANGES = 4


class Kind(enum.Enum):
    START = "the first start"
    EDIT = "an edit"
    MOVED_TAG = "a moved tag"
    BAD_VERSION = "a bad version"
    SCALE = "other replicas"
    DOCKER = "a restart of Docker"
    REBOOT = "a reboot"


RESTARTS = Kind.DOCKER, Kind.REBOOT  # in this order in each life, so that the lives of a lab can share them


@dataclasses.dataclass
class Step:
    kind: Kind
    edits: dict[str, dict[str, Any]] = dataclasses.field(default_factory=dict)  # new values of the services' fields

    def __str__(self) -> str:
        edits = [f"{name}.{key}={value}" for name, fields in self.edits.items() for key, value in fields.items()]
        return f"{self.kind.value} ({', '.join(edits)})" if edits else self.kind.value

    def applied(self, project: Project) -> Project:
        services = [dataclasses.replace(each, **self.edits.get(name, {})) for name, each in project.services.items()]
        return Project(project.seed, {each.name: each for each in services})


@dataclasses.dataclass
class Life:
    project: Project
    steps: list[Step]
    scales_by_command: bool  # or else by an edit of the file


def repaired(project: Project) -> Project:
    """Returns the project after its team has taken back the edit that broke a service."""
    return Step(Kind.EDIT, {name: {"is_broken": False} for name in project.services}).applied(project)


def edit(draw: random.Random, project: Project, number: int) -> Step:
    services = list(project.services.values())
    step = Step(Kind.EDIT)
    for service in draw.sample(services, draw.randint(1, len(services))):
        step.edits[service.name] = fields = {"revision": number}
        if draw.random() < 0.3:
            fields |= {"tag": number, "release": number}
        if IMAGE_VOLUME in service.paths and draw.random() < 0.3:
            fields["mounts_image_volume"] = not service.mounts_image_volume
    return step


def move_tag(draw: random.Random, project: Project, number: int) -> Step:
    databases = [each for each in project.servers if each.is_database]
    moved = [draw.choice(list(project.services.values())), *databases]
    return Step(Kind.MOVED_TAG, {each.name: {"release": number} for each in moved})


def break_server(draw: random.Random, project: Project, number: int) -> Step:
    """The same version may upgrade the server's databases, or their tags may have moved."""

    def databases_of(service: Service) -> list[str]:
        return [name for name in service.dependencies if project.services[name].is_database]

    broken = draw.choice([each for each in project.servers if databases_of(each)] or project.servers)
    upgrade = draw.choice([{"release": number}, {"release": number, "tag": number}])
    return Step(Kind.BAD_VERSION, {broken.name: {"is_broken": True}} | dict.fromkeys(databases_of(broken), upgrade))


def scale(draw: random.Random, project: Project, number: int) -> Step:
    servers = [each for each in project.servers if "container_name" not in each.names]
    if not servers:
        return edit(draw, project, number)
    service = draw.choice([each for each in servers if each.replicas > 1] or servers)
    replicas = draw.choice([each for each in (1, 1, 2, 2, 3) if each != service.replicas])
    return Step(Kind.SCALE, {service.name: {"replicas": replicas}})


def generate(seed: int) -> Life:
    draw = random.Random(f"life {seed}")
    life = Life(run_generator.generate(seed), [], draw.random() < 0.5)
    project = life.project
    for number, change in enumerate(draw.sample([edit, edit, scale, scale, move_tag, break_server], CHANGES), 2):
        life.steps.append(change(draw, project, number))
        project = repaired(life.steps[-1].applied(project))
    # All lives wait for each restart, so each has one or two changes before it.
    docker = draw.choice([1, 2])
    life.steps.insert(docker + draw.choice([1, 2]), Step(Kind.REBOOT))
    life.steps.insert(docker, Step(Kind.DOCKER))
    life.steps.insert(0, Step(Kind.START))
    return life
