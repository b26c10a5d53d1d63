"""Generates small projects of BusyBox services. Each service appends what it does to the file /log/events:

start SERVICE            name SERVICE NAME yes|no       whether NAME resolves at its start
ready SERVICE            kept SERVICE PATH COUNT        how many of its earlier starts have left their mark in PATH
end SERVICE CODE         wrote SERVICE PATH yes|no
"""

from __future__ import annotations

import dataclasses
import random
from typing import Any

IMAGE = "runs:1"
PROGRAMS = ["sh", "sleep", "cat", "grep", "wc", "httpd", "wget"]
STARTED, HEALTHY, COMPLETED = "service_started", "service_healthy", "service_completed_successfully"
MOUNTS = {"/named": "{name}-data:/named", "/anonymous": "/anonymous", "/made": "./{name}-made:/made"}
SHIPPED = "/shipped"
PRELUDE = """note() { echo "$*" >>/log/events; }
look_up() { if wget -qO- "http://$1:1/" 2>&1 | grep -q 'bad address'; then r=no; else r=yes; fi; note name $ME $1 $r; }
mark() { note kept $ME $1 $(cat $1/marks | wc -l)
  if echo x >>$1/marks; then r=yes; else r=no; fi; note wrote $ME $1 $r; }
note start $ME"""


@dataclasses.dataclass
class Service:
    name: str
    is_server: bool
    restart: str | None
    seconds: int  # of a server's start, or of the work
    code: int = 0  # of a server when it is stopped
    failures: int = 0  # of its first starts
    names: dict[str, str] = dataclasses.field(default_factory=dict)  # by the setting that gives each
    checked_host: str | None = None
    needs_work_of: str | None = None
    dependencies: dict[str, str] = dataclasses.field(default_factory=dict)
    mounts: list[str] = dataclasses.field(default_factory=list)
    is_exposed: bool = False
    is_edited: bool = False


@dataclasses.dataclass
class Project:
    seed: int
    services: dict[str, Service]

    @property
    def name(self) -> str:
        return f"p{self.seed}"

    def script(self, service: Service) -> str:
        lines = [PRELUDE, *(f"mark {path}" for path in service.mounts)]
        for other in (self.services[name] for name in service.dependencies):
            lines += [f"look_up {name}" for name in (other.name, *other.names.values()) if other.is_server]
        if service.failures:
            lines.append(
                f'[ $(grep -c "^end $ME" /log/events) -ge {service.failures} ] || {{ note end $ME 3; exit 3; }}'
            )
        if not service.is_server:
            return "\n".join([*lines, f"sleep {service.seconds}", "note end $ME 0"])
        lines += [f"trap 'exit {service.code}' TERM", f"sleep {service.seconds}"]
        if service.needs_work_of:
            lines.append(f"until grep -q '^end {service.needs_work_of} 0' /log/events; do sleep 1; done")
        return "\n".join([*lines, "note ready $ME", "httpd -f -p 8080 -h /www & wait"])

    def definition(self, service: Service, log: str, is_edited: bool) -> dict[str, Any]:
        mounts = [MOUNTS.get(path, f"./shipped:{SHIPPED}").format(name=service.name) for path in service.mounts]
        settings: dict[str, Any] = {
            "image": IMAGE,
            "command": ["sh", "-c", self.script(service).replace("$", "$$")],
            "environment": {"ME": service.name, "EDITED": str(is_edited and service.is_edited)},
            "volumes": [f"{log}:/log", *mounts],
            "depends_on": {other: {"condition": each} for other, each in service.dependencies.items()},
            "deploy": {"endpoint_mode": "dnsrr"},  # for a kernel without IPVS
        }
        if service.restart:
            settings["restart"] = service.restart
        if service.is_exposed:
            settings["expose"] = ["8080"]
        for key, name in service.names.items():
            settings |= {"networks": {"default": {"aliases": [name]}}} if key == "alias" else {key: name}
        if service.checked_host:
            test = ["CMD", "wget", "-qO-", f"http://{service.checked_host}:8080/"]
            settings["healthcheck"] = {"test": test, "start_interval": "1s", "start_period": "90s", "interval": "60s"}
        return settings

    def compose(self, log: str, is_edited: bool) -> dict[str, Any]:
        """`log` is the node's folder for the events."""
        services = self.services.values()
        return {
            "services": {each.name: self.definition(each, log, is_edited) for each in services},
            "volumes": {f"{each.name}-data": {} for each in services if "/named" in each.mounts},
        }


def make_server(draw: random.Random, project: str, name: str) -> Service:
    restart = draw.choice([None, None, "always", "unless-stopped", "on-failure", "on-failure:2", "no"])
    service = Service(name, True, restart, draw.choice([0, 0, 3, 8]), draw.choice([0, 0, 143]))
    for key in draw.sample(["alias", "hostname", "container_name"], draw.choice([0, 0, 1, 2])):
        service.names[key] = f"{project}-{name}-{key[0]}"
    if draw.random() < 0.7:
        service.checked_host = draw.choice(["127.0.0.1", "127.0.0.1", name, *service.names.values()])
    service.is_exposed = draw.random() < 0.5
    return service


def make_work(draw: random.Random, name: str) -> Service:
    restart = draw.choice([None, None, None, "no", "on-failure", "on-failure:3"])
    service = Service(name, False, restart, draw.choice([0, 2, 12]))
    if restart and restart.startswith("on-failure"):
        service.failures = draw.choice([0, 1, 2])
    return service


def add_dependencies(draw: random.Random, service: Service, earlier: list[Service]) -> None:
    for other in draw.sample(earlier, min(len(earlier), draw.choice([0, 1, 1, 2]))):
        stricter = HEALTHY if other.checked_host else STARTED if other.is_server else COMPLETED
        service.dependencies[other.name] = draw.choice([STARTED, stricter, stricter])
    if earlier and earlier[-1].needs_work_of:
        service.dependencies[earlier[-1].name] = HEALTHY
    work = [each for each in earlier if not each.is_server and each.name not in service.dependencies]
    if service.checked_host and work and draw.random() < 0.9:
        service.needs_work_of = draw.choice(work).name


def generate(seed: int) -> Project:
    draw = random.Random(seed)
    project = Project(seed, {})
    for name in "abcd"[: draw.randint(2, 4)]:
        is_server = draw.random() < (0.5 if name == "a" else 0.7)
        service = make_server(draw, project.name, name) if is_server else make_work(draw, name)
        add_dependencies(draw, service, list(project.services.values()))
        service.mounts = draw.sample(list(MOUNTS), draw.choice([0, 0, 1]))
        service.mounts += [SHIPPED] if draw.random() < 0.02 else []
        service.is_edited = draw.random() < 0.5
        project.services[name] = service
    draw.choice(list(project.services.values())).is_edited = True
    return project
