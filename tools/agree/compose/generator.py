"""Generates seeded Compose projects with override files, include, extends, profiles, env files, builds and mounts."""

from __future__ import annotations

import dataclasses
import itertools
import json
import posixpath
import random
import re
from collections.abc import Callable
from typing import Any

from compose import texts
from compose.readers import Document

VARIABLES = ["V1", "V2", "V3", "V4"]
ALIAS = "*common"
MISTAKES: list[Document] = [
    {"enviroment": {"A": "1"}},
    {"volumes": ["undefined:/u"]},
    {"networks": ["undefined"]},
    {"secrets": ["undefined"]},
    {"depends_on": ["undefined"]},
    {"env_file": "missing.env"},
    {"ports": ["80:eighty"]},
    {"user": "${UNSET:?why}"},
    {"user": "${A"},
    {"user": "${A%x}"},
    {"deploy": {"replicas": "many"}},
    {"healthcheck": {"interval": "soon"}},
    {"command": "sh -c 'open"},
]


@dataclasses.dataclass
class Tagged:
    tag: str  # or an anchor
    value: Any


def to_yaml(value: Any, indent: str = "") -> str:
    """Returns what follows a key's colon. Mappings are in block style, lists in flow style."""
    if value == ALIAS or isinstance(value, str) and re.fullmatch(r"[a-z$/][^:#\n]*[a-z}]", value):
        return f" {value}\n"
    if value == "l1\nl2":
        return f" |-\n{indent}l1\n{indent}l2\n"
    if isinstance(value, Tagged):
        return f" {value.tag}{to_yaml(value.value, indent)}"
    if not isinstance(value, dict) or not value:
        return f" {json.dumps(value, ensure_ascii=False)}\n"
    return "\n" + "".join(f"{indent}{key}:{to_yaml(each, indent + '  ')}" for key, each in value.items())


class Generator:
    def __init__(self, seed: int) -> None:
        self.rng = random.Random(seed)
        self.files: dict[str, str] = {}
        self.folders = itertools.count()
        self.options: list[str] = []  # for both programs

    def chance(self, probability: float) -> bool:
        return self.rng.random() < probability

    def one(self, *choices: Any) -> Any:
        return self.rng.choice(choices)

    def some(self, *choices: Any) -> list[Any]:
        return self.rng.sample(choices, self.rng.randint(1, min(3, len(choices))))

    def subset(self, **members: Any) -> Document:
        return dict(self.some(*members.items()))

    def file(self, directory: str, content: str) -> str:
        """Adds a file, and returns its path from `directory`."""
        name = f"{self.one('', 'data/')}f{len(self.files)}"
        self.files[posixpath.join(directory, name)] = content
        return str(self.one(name, "./" + name))

    def pairs(self, names: list[str], bare: tuple[str, ...] = ()) -> Any:
        found = {name: self.one(*3 * [texts.text(self.rng)], 7, "", "l1\nl2", "{{x}}") for name in self.some(*names)}
        if bare and self.chance(0.4):
            found[self.one(*bare)] = None
        return self.one(found, [name if value is None else f"{name}={value}" for name, value in found.items()])

    def env_files(self, directory: str) -> Any:
        plain = self.file(directory, texts.env_file(self.rng, [*VARIABLES, "B"]))
        raw = {"path": self.file(directory, texts.raw_env_file(self.rng, VARIABLES)), "format": "raw"}
        more = {"path": self.file(directory, texts.env_file(self.rng, VARIABLES))}
        return self.one(plain, self.some(plain, raw, more, {"path": "none.env", "required": False}))

    def ports(self, base: int) -> list[Any]:
        return self.some(
            f"{base}:80",
            {"target": 80, "published": str(base)},
            f"127.0.0.1:{base + 1}:81/udp",
            f"{base + 2}-{base + 3}:82-83",
            f"${{UNSET:-{base + 4}}}:84",
            {"target": "85", "published": base + 5, "mode": "host", "protocol": "udp"},
            {"target": 86, "published": f"{base + 6}-{base + 7}"},
            87,
        )

    def folder(self, directory: str, files: dict[str, str]) -> str:
        """Adds a folder, and returns its path from `directory`."""
        name = f"d{next(self.folders)}"
        self.files |= {posixpath.join(directory, name, path): text for path, text in files.items()}
        return name

    def build(self, directory: str) -> Any:
        context = self.one("", "./") + self.folder(directory, {"Dockerfile": "FROM a", "other": "FROM b"})
        more = self.subset(dockerfile="other", target="${B}", args=self.pairs(["X", "Y"], ("A", "UNSET")))
        return self.one(context, {"context": context} | more)

    def volumes(self, directory: str) -> list[Any]:
        file = "./" + self.file(directory, "mounted $A\n")
        folder = self.folder(directory, self.one({"a": "1", "sub/b": "2"}, {".gitkeep": ""}, {}))
        return self.some(
            self.one(f"{file}:/p", f"{file}:/p:ro", {"type": "bind", "source": file, "target": "/p"}),
            self.one(f"./{folder}:/q", f"./{folder}/:/q:ro,z", {"type": "bind", "source": folder, "target": "/q"}),
            f"data:/a{self.one('', ':ro', ':rw,nocopy')}",
            f"/srv:{self.one('/a', '/b')}{self.one('', ':ro', ':z', ':ro,rslave', ':cached')}",
            "/anonymous",
            {"type": "volume", "source": "logs", "target": "/b", "read_only": self.one(True, "false")},
            {"type": "tmpfs", "target": "/c", "tmpfs": {"size": self.one(4096, "64m")}},
        )

    def grants(self, first: str, second: str) -> list[Any]:
        long = {"source": self.one(first, second), "target": "/etc/x", "uid": "1", "mode": self.one(288, "0400", "440")}
        return self.some(first, {"source": second}, long)

    def deploy(self) -> Document:
        return self.subset(
            replicas=self.one(2, "${UNSET:-3}"),
            labels=self.pairs(["d1", "d2"]),
            placement={"constraints": self.some("node.labels.role == worker", "node.labels.zone != a")},
            resources={"reservations": self.subset(cpus=self.one(0.25, "0.5"), memory=self.one("64M", "0.5gb"))},
            update_config=self.subset(order="start-first", delay="1m30s", parallelism=2, max_failure_ratio=0.5),
            restart_policy=self.subset(condition="on-failure", max_attempts=4, window="1d"),
        )

    def service(self, directory: str, port: int | None = None) -> Document:
        """Returns some settings. Only a service that no other extends can publish ports, from `port` on."""
        rng, one, some = self.rng, self.one, self.some
        makers: dict[str, Callable[[], Any]] = {
            "command": lambda: one(texts.command_line(rng), texts.command_line(rng), ["a", texts.text(rng)], [], None),
            "entrypoint": lambda: one(texts.command_line(rng), ["/init"], ""),
            "environment": lambda: self.pairs(VARIABLES, ("A", "V1", "UNSET")),
            "env_file": lambda: self.env_files(directory),
            "labels": lambda: self.pairs(["l1", "l2", "com.example.l3"], ("bare",)),
            "label_file": lambda: [self.file(directory, f"l1={one('a', 'b')}\nl4='x y'\nl5=${{l1}}\n")],
            "sysctls": lambda: one({"net.core.somaxconn": one(1, 2)}, ["net.ipv4.ip_forward=0"]),
            "user": lambda: texts.text(rng),
            "working_dir": lambda: one("/a", "/b"),
            "init": lambda: one(True, False, "${UNSET:-true}"),
            "cap_add": lambda: some("NET_ADMIN", "SYS_TIME", "CHOWN"),
            "dns": lambda: one("10.0.0.2", some("10.0.0.2", "10.0.0.3")),
            "extra_hosts": lambda: one(some("a:10.0.0.1", "b=10.0.0.2", "c=[::1]"), {"a": "10.0.0.3"}),
            "tmpfs": lambda: one("/t1", some("/t1", "/t2:size=1m")),
            "shm_size": lambda: one("64m", 1048576),
            "group_add": lambda: some("mail", "1001"),
            "security_opt": lambda: some("no-new-privileges:true", "label=disable", "seccomp=unconfined"),
            "volumes": lambda: self.volumes(directory),
            "build": lambda: self.build(directory),
            "configs": lambda: self.grants("page", "inline"),
            "secrets": lambda: self.grants("token", "key"),
            "networks": lambda: one(some("front", "back"), {"back": {"aliases": some("n1", "n2")}, "default": None}),
            "healthcheck": lambda: self.subset(test=one("a || b", ["CMD", "c"]), interval=one("5s", "1.5m"), retries=3),
            "logging": lambda: self.subset(driver=one("local", "syslog"), options={one("tag", "mode"): one("x", "y")}),
            "ulimits": lambda: {one("nofile", "nproc"): one(1024, {"soft": 10, "hard": 20})},
            "restart": lambda: one("no", "always", "on-failure:3", "unless-stopped"),
            "stop_grace_period": lambda: one("20s", "1h2m"),
            "deploy": self.deploy,
        }
        keys = rng.sample(sorted(makers), rng.randint(1, 7)) + [key for key in makers if "env" in key and one(0, 1)]
        found = {key: makers[key]() for key in dict.fromkeys(keys)}
        return found | ({"ports": self.ports(port)} if port and self.chance(0.5) else {})

    def tagged(self, service: Document) -> Document:
        for key in self.some("ports", "environment", "volumes", "command", "labels", "deploy", "cap_add", "env_file"):
            if key in service and self.chance(0.7):
                service[key] = Tagged("!override", service[key] or [] if key == "command" else service[key])
            elif self.chance(0.5):
                service[key] = Tagged("!reset", self.one(None, []))
        return service

    def resources(self, directory: str) -> Document:
        return {
            "networks": {"front": None, "back": self.subset(internal=True, labels=self.pairs(["n"]), name="shared")},
            "volumes": {"data": None, "logs": self.one({"external": True}, {"labels": self.pairs(["v"])})},
            "configs": {
                "page": {"file": self.file(directory, "$A\n")},
                "inline": {"content": "c" + texts.text(self.rng)},
            },
            "secrets": {"token": {"external": True}, "key": {"file": self.file(directory, "the key")}},
        }

    def write(self, path: str, *documents: Document) -> None:
        self.files[path] = "---".join(to_yaml(each) for each in documents)

    def extends(self, directory: str) -> Document:
        """Adds a file with two services, one extending the other, and returns a reference to the second."""
        name = f"{self.one('', 'base/')}b{len(self.files)}.yaml"
        path = posixpath.join(directory, name)
        self.files[path] = ""
        inner = posixpath.dirname(path)
        second = self.service(inner) | {"extends": self.one("first", {"service": "first"})}
        # Compose loses a list's entry that equals one which is already overridden: docs/terraform/differences.md.
        first = {key: each for key, each in self.service(inner).items() if key not in second}
        self.write(path, {"services": {"first": first | {"image": "team/base:1"}, "second": second}})
        return {"file": name, "service": "second"}

    def include(self, directory: str) -> Any:
        """Adds a project with the service "included", and returns its entry under `include`."""
        entry: Document = {"path": ["sub/compose.yaml"]}
        inner = posixpath.join(directory, "sub")
        if self.chance(0.2):
            entry["project_directory"], inner = "other", posixpath.join(directory, "other")
        variables = texts.env_file(self.rng, ["INNER", "B"])
        if self.chance(0.3):
            entry["env_file"] = self.file(directory, variables)
        else:
            self.files[posixpath.join(inner, ".env")] = variables
        service = self.service(inner, 9000) | {"image": "team/included:${A}"}
        self.write(posixpath.join(directory, "sub/compose.yaml"), {"services": {"included": service}})
        if self.chance(0.3):
            entry["path"].append("sub/more.yaml")
            self.write(posixpath.join(directory, "sub/more.yaml"), {"services": {"included": self.service(inner)}})
        return self.one(entry, entry["path"][0]) if entry == {"path": ["sub/compose.yaml"]} else entry

    def project(self) -> dict[str, str]:
        is_listed = self.chance(0.3)
        directory = "deploy" if is_listed and self.chance(0.3) else ""
        ports = {"web": 8000, "db": 8100}
        services = {
            name: self.service(directory, port) | {"image": f"team/{name}:${{A}}"} for name, port in ports.items()
        }
        main = {"x-common": Tagged("&common", self.service(directory)), "services": services}
        main |= self.resources(directory)
        if self.chance(0.4):
            services["db"]["<<"] = ALIAS
        fixed = {"A": "a1", "B": "b 2", "EMPTY": ""}
        if self.chance(0.4):
            services["web"] = self.tagged(services["web"]) | {"extends": self.extends(directory)}
        if self.chance(0.3):
            services["web"]["depends_on"] = self.one(["db"], {"db": {"condition": "service_completed_successfully"}})
        if self.chance(0.4):
            services["extra"] = self.service(directory) | {"image": "team/extra", "profiles": self.some("p", "q")}
            fixed["COMPOSE_PROFILES"] = self.one("", "p", "r,q", "*")
        if self.chance(0.35):
            main["include"] = [self.include(directory)]
        if self.chance(0.3):
            variables = {"URL": "secret://url"}
            services["own"] = {"build": self.build(directory), "environment": variables, "links": ["db:store"]}
            services["own"]["container_name"] = "site"
        if directory or self.chance(0.3):  # without a name, terrace takes that of its own folder
            main["name"] = self.one("named", "${A}-x")
        if self.chance(0.08):
            services["wrong"] = {"image": "wrong"} | self.one(*MISTAKES)
        overrides = [
            {"services": {name: self.tagged(self.service(directory, ports[name])) for name in self.some(*ports)}}
            for _ in range(self.one(0, 1, 1, 2))
        ]
        name = self.one("compose", "docker-compose")
        first = posixpath.join(directory, f"{name}.{self.one('yaml', 'yml')}")
        self.write(first, main)
        if is_listed:
            names = [first, *(f"more/o{i}.yaml" for i in range(len(overrides)))]
            for path, override in zip(names[1:], overrides, strict=True):
                self.write(path, override)
            if self.chance(0.5):
                fixed["COMPOSE_FILE"] = ":".join(names)
            else:
                self.options = [f"-f={each}" for each in names] + (["--env-file=.env"] if self.chance(0.7) else [])
        elif overrides:
            self.write(f"{name}.override.{self.one('yaml', 'yml')}", *overrides)
        if directory:
            self.files[f"{directory}/.env"] = "INNER=deploy\nA=ignored\n"
        self.files[".env"] = texts.env_file(self.rng, ["B", "V1"], fixed)
        return self.files


def generate(seed: int) -> dict[str, str]:
    """Returns the contents of a project's files by path."""
    return Generator(seed).project()
