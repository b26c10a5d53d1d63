"""Generates small projects of BusyBox services. Each service appends what it does to the file /log/events:

start SERVICE            name SERVICE NAME yes|no       whether NAME resolves at its start
ready SERVICE            kept SERVICE PATH COUNT        how many of its earlier starts have left their mark in PATH
end SERVICE CODE         wrote SERVICE PATH yes|no

Each container holds a pipe /log/SERVICE.ID open. A server reads requests from it, and appends to /log/answers:

NUMBER PATH WORD   ->   NUMBER yes|no      writes the word to PATH
NUMBER PATH        ->   NUMBER WORD...     reads the words in PATH
"""

from __future__ import annotations

import dataclasses
import random
from typing import Any

PROGRAMS = ["sh", "sleep", "cat", "grep", "wc", "httpd", "wget", "mkfifo"]
STARTED, HEALTHY, COMPLETED = "service_started", "service_healthy", "service_completed_successfully"
COLOCATED, SEPARATE = "true", "false"  # of the label terrace.colocate
IMAGE_VOLUME, SHIPPED = "/image", "/shipped"
# What `volumes` has for each path. An image has its own VOLUME at those without an entry.
MOUNTS: dict[str, Any] = {
    "/named": "{name}-data:/named",
    "/common": "common:/common",
    "/anonymous": "/anonymous",
    "/made": "./{name}-made:/made",
    "/uploads": "./uploads:/uploads",
    "/device": "{name}-device:/device",
    "/bound": "{node}/{name}-bound:/bound",
    "/cache": "{name}-cache:/cache",
    "/memory": {"type": "tmpfs", "target": "/memory"},
    SHIPPED: f"./shipped:{SHIPPED}",
    IMAGE_VOLUME: None,
    "/tmp": None,
}
OWN_VOLUMES = ["/named", "/anonymous", "/made", IMAGE_VOLUME]
SCRATCH = {"/cache", "/memory", "/tmp"}
PRELUDE = """note() { echo "$*" >>/log/events; }
look_up() { if wget -qO- "http://$1:1/" 2>&1 | grep -q 'bad address'; then r=no; else r=yes; fi; note name $ME $1 $r; }
append() { if echo $2 >>$1; then echo yes; else echo no; fi; }
mark() { note kept $ME $1 $(cat $1/marks-$ME | wc -l); note wrote $ME $1 $(append $1/marks-$ME x); }
convert() { [ "$(cat $1/format)" -gt $RELEASE ] && { note end $ME 4; exit 4; }; echo $RELEASE >$1/format; }
serve() { while read -r number path word <&3; do
  echo $number $(if [ "$word" ]; then append $path/words $word; else cat $path/words; fi) >>/log/answers; done; }
exec 2>/dev/null
read -r id </proc/sys/kernel/random/uuid; mkfifo /log/$ME.$id; exec 3<>/log/$ME.$id
note start $ME
[ $BROKEN = False ] || { note end $ME 1; exit 1; }"""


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
    paths: list[str] = dataclasses.field(default_factory=list)
    is_exposed: bool = False
    # A database has an official image. It converts the files in its first path, and older releases can't read them.
    is_database: bool = False
    colocate: str | None = None
    # A life changes these.
    replicas: int = 1
    revision: int = 0
    tag: int = 1
    release: int = 1  # that the tag names
    mounts_image_volume: bool = False
    is_broken: bool = False


@dataclasses.dataclass
class Project:
    seed: int
    services: dict[str, Service]

    @property
    def name(self) -> str:
        return f"p{self.seed}"

    @property
    def servers(self) -> list[Service]:
        return [each for each in self.services.values() if each.is_server]

    def image(self, service: Service) -> str:
        if service.is_database:
            return f"redis:{self.name}-{service.name}-{service.tag}"
        return f"team/{self.name}-{service.name}:{service.tag}"

    def script(self, service: Service) -> str:
        lines = [PRELUDE, f"convert {service.paths[0]}"] if service.is_database else [PRELUDE]
        for other in (self.services[name] for name in service.dependencies):
            lines += [f"look_up {name}" for name in (other.name, *other.names.values()) if other.is_server]
        if service.failures:
            lines.append(
                f'[ $(grep -c "^end $ME" /log/events) -ge {service.failures} ] || {{ note end $ME 3; exit 3; }}'
            )
        if not service.is_server:
            marks = [f"mark {path}" for path in service.paths]
            return "\n".join([*lines, *marks, f"sleep {service.seconds}", "note end $ME 0"])
        lines += [f"trap 'exit {service.code}' TERM", f"sleep {service.seconds}"]
        if service.needs_work_of:
            lines.append(f"until grep -q '^end {service.needs_work_of} 0' /log/events; do sleep 1; done")
        return "\n".join([*lines, "note ready $ME", "serve &", "httpd -f -p 8080 -h /www & wait"])

    def definition(self, service: Service, log: str, node: str) -> dict[str, Any]:
        mounts = [MOUNTS[path] for path in service.paths if MOUNTS[path]]
        mounts = [each.format(name=service.name, node=node) if isinstance(each, str) else each for each in mounts]
        settings: dict[str, Any] = {
            "image": self.image(service),
            "command": ["sh", "-c", self.script(service).replace("$", "$$")],
            "environment": {"ME": service.name, "REVISION": str(service.revision), "BROKEN": str(service.is_broken)},
            "volumes": [f"{log}:/log", *mounts, *([IMAGE_VOLUME] if service.mounts_image_volume else [])],
            "depends_on": {other: {"condition": each} for other, each in service.dependencies.items()},
            "deploy": {"endpoint_mode": "dnsrr"},  # for a kernel without IPVS
        }
        if service.replicas > 1:
            settings["deploy"]["replicas"] = service.replicas
        if service.colocate:
            settings["deploy"]["labels"] = {"terrace.colocate": service.colocate}
        if service.restart:
            settings["restart"] = service.restart
        if service.is_exposed:
            settings["expose"] = ["8080"]
        for key, name in service.names.items():
            settings |= {"networks": {"default": {"aliases": [name]}}} if key == "alias" else {key: name}
        if service.checked_host:
            test = ["CMD", "wget", "-qO-", f"http://{service.checked_host}:8080/"]
            settings["healthcheck"] = {"test": test, "start_interval": "2s", "start_period": "90s", "interval": "60s"}
        return settings

    def compose(self, log: str, node: str) -> dict[str, Any]:
        """`log` is the folder for the events, and `node` one that each node has for itself."""
        volumes: dict[str, Any] = {}
        for name, service in self.services.items():
            bound = {"driver_opts": {"type": "none", "o": "bind", "device": f"{node}/{name}-device"}}
            declared: dict[str, dict[str, Any]] = {
                "/named": {f"{name}-data": {}},
                "/common": {"common": {}},
                "/device": {f"{name}-device": bound},
                "/cache": {f"{name}-cache": {"labels": {"terrace.disposable": "true"}}},
            }
            for path in service.paths:
                volumes |= declared.get(path, {})
        services = {name: self.definition(each, log, node) for name, each in self.services.items()}
        return {"services": services, "volumes": volumes}


def make_server(draw: random.Random, project: str, name: str) -> Service:
    restart = draw.choice([None, None, "always", "unless-stopped", "on-failure", "on-failure:2", "no"])
    service = Service(name, True, restart, draw.choice([0, 0, 3, 8]), draw.choice([0, 0, 143]))
    for key in draw.sample(["alias", "hostname", "container_name"], draw.choice([0, 0, 1, 2])):
        service.names[key] = f"{project}-{name}-{key[0]}"
    if draw.random() < 0.7:
        service.checked_host = draw.choice(["127.0.0.1", "127.0.0.1", name, *service.names.values()])
    service.is_exposed = draw.random() < 0.5
    service.is_database = draw.random() < (0.6 if name == "a" else 0.2)
    service.colocate = draw.choice([None, COLOCATED, SEPARATE] if service.is_database else [None] * 7 + [SEPARATE])
    if "container_name" not in service.names and not service.is_database:
        service.replicas = draw.choice([1, 1, 1, 1, 2])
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


def add_paths(draw: random.Random, service: Service, common: str) -> None:
    """`common` is the path that the project's services may share."""
    own = [path for path in MOUNTS if path not in (SHIPPED, "/common", "/uploads")]
    paths = [draw.choice(OWN_VOLUMES)] if service.is_database else []
    paths += draw.sample(own, draw.choice([0, 1, 1, 2]))
    paths += [path for path, share in ((IMAGE_VOLUME, 0.25), (common, 0.3), (SHIPPED, 0.02)) if draw.random() < share]
    service.paths = list(dict.fromkeys(paths))
    service.mounts_image_volume = IMAGE_VOLUME in paths and draw.random() < 0.2


def generate(seed: int) -> Project:
    draw = random.Random(seed)
    project = Project(seed, {})
    common = draw.choice(["/common", "/uploads"])
    names = "abcd"[: draw.choice([2, 2, 3, 3, 4])]
    for name in names:
        is_server = draw.random() < (0.5 if name == "a" else 0.7) or (name == names[-1] and not project.servers)
        service = make_server(draw, project.name, name) if is_server else make_work(draw, name)
        add_dependencies(draw, service, list(project.services.values()))
        add_paths(draw, service, common)
        project.services[name] = service
    return project
