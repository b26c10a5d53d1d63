"""Tries every key of the Compose specification's schema on terrace.

The schema is by the Compose Specification Authors, under the Apache License 2.0. It is not copied into this project:
it is read from the executable of docker compose, which embeds it."""

from __future__ import annotations

import json
import pathlib
import re
from collections.abc import Iterator
from typing import Any

from compose import readers
from compose.readers import Document

KeyPath = tuple[str, ...]  # "*" stands for a name that the user chooses, "[]" for an entry of a list

# Keys that change nothing in Compose either.
WITHOUT_EFFECT = {"version", "services.*.expose"}
# The value of a key, by the end of its path, where the schema's type does not lead to a valid one.
VALUES: Document = {
    "include": ["other.yaml"],
    "include.[].path": "base.yaml",
    "include.[].env_file": "a.env",
    "include.[].project_directory": "sub",
    "extends": "db",
    "extends.service": "off",
    "extends.file": "base.yaml",
    "*.env_file": "a.env",
    "env_file.[].path": "a.env",
    "env_file.[].format": "raw",
    "env_file.[].required": False,
    "label_file": "a.env",
    "*.file": "a.env",
    "s.*.environment": "V",
    "services.*.environment": ["A=1"],
    "depends_on": ["db"],
    "links": ["db:other"],
    "services.*.networks": ["x"],
    "services.*.configs": ["x"],
    "services.*.secrets": ["x"],
    "services.*.volumes": ["x:/x"],
    "ports": ["81:80"],
    "published": "81",
    "protocol": "udp",
    "host_ip": "127.0.0.1",
    "ports.[].mode": "host",
    "ports.[].target": 81,
    "[].target": "/other",
    "[].source": "y",
    "[].mode": "0400",
    "[].type": "cluster",
    "services.*.tmpfs": "/x",
    "propagation": "rslave",
    "tmpfs.mode": 448,
    "extra_hosts": ["a=10.0.0.1"],
    "build.context": "sub",
    "build.dockerfile": "a.env",
    "build.secrets": ["of-build"],
    "build.secrets.[].source": "other-of-build",
    "restart": "always",
    "pull_policy": "always",
    "pull_refresh_after": "12h",
    "isolation": "default",
    "depends_on.*.restart": True,
    "depends_on.*.required": False,
    "restart_policy.condition": "on-failure",
    "deploy.mode": "global",
    "endpoint_mode": "dnsrr",
    "failure_action": "pause",
    "constraints": ["node.labels.role == worker"],
    "ulimits": {"nofile": 1},
    **dict.fromkeys(["memory", "mem_limit", "mem_reservation", "shm_size", "size"], "64m"),
    **dict.fromkeys(["delay", "window", "monitor", "interval", "timeout", "period"], "5s"),
}
# What the siblings of a key must be, by the end of their parent's path.
SIBLINGS: dict[str, Document] = {
    "services.*": {"image": "a"},
    "include.[]": {"path": "other.yaml"},
    "extends": {"service": "db"},
    "env_file.[]": {"path": "quoted.env"},
    "ports.[]": {"target": 80},
    "volumes.[]": {"type": "volume", "source": "x", "target": "/x"},
    "configs.[]": {"source": "x"},
    "secrets.[]": {"source": "x"},
    "build": {"context": "."},
    "build.secrets.[]": {"source": "of-build"},
    "depends_on.*": {"condition": "service_started"},
    "ulimits.*": {"soft": 2, "hard": 2},
}
# The same for the keys whose effect needs other siblings.
OWN_SIBLINGS: dict[str, Document] = {
    "env_file.[].required": {"path": "missing.env"},
    "pull_refresh_after": {"pull_policy": "refresh"},
}
FILES = {
    ".env": "V=1\n",
    "a.env": "A=1\n",
    "quoted.env": "A='2'\n",
    "sub/.env": "A=3\n",
    "Dockerfile": "FROM a",
    "sub/Dockerfile": "FROM b",
    "base.yaml": "services: {db: {image: b, user: base}}",
    "other.yaml": "services: {other: {image: 'c:${A:-0}'}}",
}


def read_schema(compose: pathlib.Path) -> Document:
    program = compose.read_bytes()
    found = re.search(rb'\{\s*"\$schema": "[^"]*",\s*"\$?id": "compose_spec.json"', program)
    assert found, "docker compose embeds no schema"
    text = program[found.start() : found.start() + (1 << 20)].decode(errors="replace")
    return dict(json.JSONDecoder().raw_decode(text)[0])


def alternatives(schema: Document, node: Document) -> Iterator[Document]:
    if "$ref" in node:
        _, group, name = node["$ref"].split("/")
        yield from alternatives(schema, schema[group][name])
    yield node
    for each in [*node.get("oneOf", []), *node.get("anyOf", []), *node.get("allOf", [])]:
        yield from alternatives(schema, each)


def keys_below(schema: Document, node: Document, path: KeyPath = ()) -> Iterator[tuple[KeyPath, Document]]:
    """Yields the next keys that the schema names below `node`, with their nodes."""
    for each in alternatives(schema, node):
        yield from (((*path, key), child) for key, child in each.get("properties", {}).items())
        for pattern, child in each.get("patternProperties", {}).items():
            if pattern != "^x-":
                yield from keys_below(schema, child, (*path, "*"))
        if "items" in each:
            yield from keys_below(schema, each["items"], (*path, "[]"))


def by_ending(table: Document, path: KeyPath) -> Any:
    endings = [ending for ending in table if ".".join(path).endswith(ending)]
    return table[max(endings, key=len)] if endings else None


def sample(schema: Document, node: Document, path: KeyPath) -> Any:
    """Returns a value that is not the default."""
    if (value := by_ending(VALUES, path)) is not None:
        return value
    nodes = list(alternatives(schema, node))
    if choices := [each["enum"] for each in nodes if "enum" in each]:
        return choices[0][-1]
    types = {name for each in nodes for name in re.findall(r"\w+", str(each.get("type", "")))}
    for kind, value in ("boolean", True), ("integer", 1), ("number", 1), ("string", "xy"), ("array", ["xy"]):
        if kind in types:
            return value
    return {"xy": "1"}


def project_with(path: KeyPath, value: Any) -> Document:
    """Returns a Compose file that has `value` at `path`, or lacks that key if `value` is None."""
    built: Any = (by_ending(OWN_SIBLINGS, path) or {}) | ({} if value is None else {path[-1]: value})
    for end in range(len(path) - 1, 0, -1):
        part = path[end - 1]
        built = (by_ending(SIBLINGS, path[:end]) or {}) | built if isinstance(built, dict) else built
        if part == "[]" and (kind := path[end]) in ("bind", "tmpfs"):
            built |= {"type": kind, "source": "/x" if kind == "bind" else ""}
        name = "x" if path[end - 2] != "depends_on" else "off" if path[-1] == "required" else "db"
        built = [built] if part == "[]" else {name if part == "*" else part: built}
    project: Document = {part: {"x": {}, "y": {}} for part in ("networks", "volumes", "secrets")}
    project["services"] = {"db": {"image": "b", "user": "db"}, "off": {"image": "b", "profiles": ["off"]}}
    project["configs"] = {key: {"content": key} for key in "xy"}
    if "build" in path:
        project["secrets"] |= {key: {"file": "quoted.env"} for key in ("of-build", "other-of-build")}
    if path[0] == "configs" and path[2] in ("file", "environment", "external"):
        project["configs"]["x"] = {}
    for part, entries in built.items():
        if part in project:
            entries = project[part] | {name: project[part].get(name, {}) | each for name, each in entries.items()}
        project[part] = entries
    return project


class Sweep:
    def __init__(self, terrace: pathlib.Path, compose: pathlib.Path, folder: pathlib.Path) -> None:
        self.terrace, self.folder, self.schema = terrace, folder, read_schema(compose)
        self.readings: dict[str, readers.Reading] = {}
        self.stacks: list[Document] = []  # every result of terrace
        for name, text in FILES.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_text(text)

    def read(self, project: Document) -> readers.Reading:
        text = json.dumps(project)
        if text not in self.readings:
            (self.folder / "compose.yaml").write_text(text)
            self.readings[text] = readers.read_with_terrace(self.terrace, self.folder)
            self.stacks += filter(None, [self.readings[text].document])
        return self.readings[text]

    def treatment(self, path: KeyPath, value: Any) -> str:
        """Returns "used", "warned of" or "refused", or else what is wrong."""
        reading, without = self.read(project_with(path, value)), self.read(project_with(path, None))
        if reading.document is None:
            is_deliberate = f"can't use {'.'.join(each for each in path[2:] if each not in '*[]') or path[0]}"
            return "refused" if is_deliberate in reading.messages else f"fails: {reading.messages}"
        if reading._replace(messages="") != without._replace(messages=""):
            return "used"
        return "warned of" if reading.messages != without.messages else "dropped in silence"

    def treatments(self, node: Document | None = None, path: KeyPath = ()) -> Iterator[tuple[str, str]]:
        """Yields each key with its treatment. That of an ignored or refused key also holds for the keys below it."""
        for key, child in dict(keys_below(self.schema, node or self.schema, path)).items():
            name, has_children = ".".join(key), any(keys_below(self.schema, child))
            is_part = len(key) == 1 and key[0] in ("services", "networks", "volumes", "configs", "secrets")
            treatment = "" if is_part else self.treatment(key, sample(self.schema, child, key))
            if has_children and treatment not in ("refused", "warned of") or key[-1] == "depends_on":
                yield from self.treatments(child, key)
            elif name not in WITHOUT_EFFECT:
                yield name, treatment


def as_one_stack(stacks: list[Document]) -> Document:
    """Returns a stack with every different entry of `stacks`, so that one run of docker checks them all."""
    whole: Document = {}
    for stack in stacks:
        for part, entries in stack.items():
            known = whole.setdefault(part, {})
            for entry in entries.values():
                if entry not in known.values():
                    known[f"e{len(known)}"] = entry
    return whole
