"""Reduces the output of docker compose, and a stack of terrace, to one form: what the containers get."""

from __future__ import annotations

import pathlib
import posixpath
import re
from collections.abc import Iterator
from typing import Any

from compose.readers import Document, replaced

PLAIN = "image user hostname working_dir stop_signal init read_only tty stdin_open oom_score_adj logging".split()
DURATIONS = {"stop_grace_period", "interval", "timeout", "start_period", "start_interval", "delay", "window", "monitor"}
SECONDS = {"h": 3600, "m": 60, "s": 1, "ms": 1e-3, "us": 1e-6, "µs": 1e-6, "ns": 1e-9}
MIGRATION_RETRIES = 10  # that terrace gives a plain on-failure
CONDITIONS = {"no": "none", "always": "any", "unless-stopped": "any"}
OWN_LABELS = {"terrace.migration", "terrace.needs", "terrace.dns_opt"}
MOVED = {
    "scale": ["replicas"],
    "cpus": ["resources", "limits", "cpus"],
    "mem_limit": ["resources", "limits", "memory"],
    "pids_limit": ["resources", "limits", "pids"],
    "mem_reservation": ["resources", "reservations", "memory"],
}


def size(text: object) -> int:
    match = re.fullmatch(r"([\d.]+) ?([kmgt]?)i?b?", str(text).lower())
    assert match, text
    return int(float(match[1]) * 1024 ** " kmgt".index(match[2] or " "))


def settings(value: Any, key: str = "") -> Any:
    """Returns settings with their units resolved, and without those that are empty."""
    if isinstance(value, dict):
        found = {name: settings(each, name) for name, each in value.items() if not name.startswith("x-")}
        return {name: each for name, each in found.items() if each not in (None, "", [], {}) and each is not False}
    if key in DURATIONS and value:
        return round(sum(float(n) * SECONDS[unit] for n, unit in re.findall(r"([\d.]+)([a-zµ]+)", value)), 9)
    if key in ("cpus", "max_failure_ratio"):
        return round(float(value), 4) or None
    return size(value) or None if key in ("memory", "size") and value else value


def ports(service: Document) -> Iterator[tuple[int, int, str, str]]:
    """Yields those that other machines can reach."""
    for port in service.get("ports", []):
        if isinstance(port, dict) and port.get("host_ip") == "127.0.0.1":
            continue
        if isinstance(port, str):
            numbers, _, protocol = port.partition("/")
            published, _, target = numbers.rpartition(":")
            port = {"published": published, "target": int(target), "protocol": protocol}
        first, _, last = str(port.get("published") or 0).partition("-")
        for number in range(int(first), int(last or first) + 1):
            yield number, port["target"], (port.get("protocol") or "tcp").lower(), port.get("mode", "ingress")


# terrace names a volume without a name, so that it keeps its data as in Compose.
NAMELESS = re.compile(r"[a-zA-Z0-9-]+-[0-9a-f]{6}")


def mounts(service: Document) -> Document:
    found = {}
    for entry in service.get("tmpfs", []):
        target, _, text = entry.partition(":")
        options = dict(each.partition("=")[::2] for each in text.split(","))
        found[target] = {"type": "tmpfs", "read_only": "ro" in options, "size": options.get("size")}
    if "shm_size" in service:
        found["/dev/shm"] = {"type": "tmpfs", "size": service["shm_size"]}
    for mount in service.get("volumes", []):
        is_named = mount.get("source") and not NAMELESS.fullmatch(mount["source"])
        found[posixpath.normpath(mount["target"])] = {
            "type": mount["type"],
            "source": posixpath.normpath(mount["source"]) if is_named else None,
            "read_only": mount.get("read_only"),
            "nocopy": mount.get("volume", {}).get("nocopy"),
            "subpath": mount.get("volume", {}).get("subpath"),
            "propagation": mount.get("bind", {}).get("propagation"),
            "size": mount.get("tmpfs", {}).get("size"),
        }
    return dict(settings(found))


def grants(service: Document, part: str, folder: str, contents: Document) -> Document:
    found = {}
    for each in service.get(part, []):
        mode = int(each["mode"], 8) if isinstance(each.get("mode"), str) else each.get("mode")
        target = posixpath.join(folder, each.get("target") or each["source"])
        found[target] = [contents.get(each["source"], each["source"]), each.get("uid"), each.get("gid"), mode]
    return found


def deployment(service: Document, is_awaited: bool) -> Document:
    labels = (service.get("deploy") or {}).get("labels", {})
    own = {name: value for name, value in labels.items() if name not in OWN_LABELS}
    deploy = dict(settings(service.get("deploy") or {}), labels=own)
    for key, path in MOVED.items():
        if key in service:
            at = deploy
            for name in path[:-1]:
                at = at.setdefault(name, {})
            at[path[-1]] = settings(service[key], path[-1])
    condition, _, attempts = service.get("restart", "").partition(":")
    policy = deploy.get("restart_policy", {})
    if attempts and "condition" not in policy:
        policy.setdefault("max_attempts", int(attempts))
    condition = policy.get("condition") or condition or ("on-failure" if is_awaited else "any")
    if is_awaited and condition == "on-failure" and policy.get("max_attempts") == MIGRATION_RETRIES:
        del policy["max_attempts"]
    deploy["restart_policy"] = policy | {"condition": CONDITIONS.get(condition, condition)}
    deploy.get("resources", {}).get("reservations", {}).pop("devices", None)
    if "constraints" in deploy.get("placement", {}):
        deploy["placement"]["constraints"] = sorted(set(deploy["placement"]["constraints"]))
    return deploy


def networks(service: Document) -> Document:
    joined = ["host"] if service.get("network_mode") == "host" else service.get("networks") or ["default"]
    attachments = joined if isinstance(joined, dict) else dict.fromkeys(joined)
    return {name: sorted(set((each or {}).get("aliases", []))) for name, each in attachments.items()}


def build_meaning(build: Document) -> Document:
    arguments = {name: value for name, value in build.get("args", {}).items() if value is not None}
    return dict(settings({key: build.get(key) for key in ("context", "dockerfile", "target")}), args=arguments)


def service_meaning(service: Document, is_awaited: bool, configs: Document, internal: set[str]) -> Document:
    found: Document = settings({key: service.get(key) for key in [*PLAIN, "stop_grace_period", "healthcheck"]})
    if found.get("healthcheck", {}).get("disable"):
        found["healthcheck"].pop("test", None)
    command, entrypoint = service.get("command"), service.get("entrypoint")
    if entrypoint in ([], [""]):
        command, entrypoint = None, command
    environment = {name: value for name, value in service.get("environment", {}).items() if value is not None}
    limits = service.get("ulimits", {})
    hosts = [each for each in service.get("extra_hosts", []) if not each.endswith(":0.0.0.0")]  # its own names
    found |= {
        "command": command or None,
        "entrypoint": entrypoint or None,
        "environment": replaced(environment, '{{"{{"}}', "{{"),
        "labels": service.get("labels", {}),
        "sysctls": service.get("sysctls", {}),
        "extra_hosts": sorted({each.replace("=", ":", 1) for each in hosts}),
        "ports": []
        if "host" in networks(service) or internal >= networks(service).keys()
        else sorted(set(ports(service))),
        "mounts": mounts(service),
        "configs": grants(service, "configs", "/", configs),
        "secrets": grants(service, "secrets", "/run/secrets", {}),
        "build": build_meaning(service.get("build", {})),
        "networks": networks(service),
        "ulimits": {name: v if isinstance(v, dict) else {"soft": v, "hard": v} for name, v in limits.items()},
        "deploy": deployment(service, is_awaited),
    }
    found |= {key: sorted(set(service.get(key, []))) for key in ("group_add", "security_opt")}
    return found | {key: service.get(key, []) for key in ("cap_add", "cap_drop", "dns", "dns_search")}


def resource_meaning(part: str, key: str, entry: Document, project: str) -> Document:
    if part == "configs" and not entry.get("external"):
        if "file" in entry:
            return {"content": pathlib.Path(entry["file"]).read_bytes().decode(errors="replace")}
        return {"content": entry.get("content")}
    name = entry.get("name") or (key if entry.get("external") else f"{project}_{key}")
    kept = {key: entry.get(key) for key in ("driver_opts", "labels", "internal", "attachable", "external")}
    driver = None if entry.get("driver") in ("bridge", "default") else entry.get("driver")
    subnets = sorted(each["subnet"] for each in entry.get("ipam", {}).get("config", []))
    return dict(settings(kept | {"name": name, "driver": driver, "subnets": subnets}))


def meaning(document: Document, project: str) -> Document:
    """Returns the services with the contents of their configs, and the networks and volumes that they use."""
    awaited = {
        name
        for service in document["services"].values()
        for name, dependency in service.get("depends_on", {}).items()
        if dependency["condition"] == "service_completed_successfully"
    }
    configs = {
        key: resource_meaning("configs", key, each, project) for key, each in document.get("configs", {}).items()
    }
    internal = {key for key, each in document.get("networks", {}).items() if each and each.get("internal")}
    services = {
        name: service_meaning(each, name in awaited, configs, internal) for name, each in document["services"].items()
    }
    found = {"services": services}
    for service in services.values():
        used = {
            "networks": [name for name in service["networks"] if name != "host"],
            "volumes": [each["source"] for each in service["mounts"].values() if "source" in each],
        }
        for part, keys in used.items():
            for key in keys:
                entry = document.get(part, {}).get(key) or {}
                found.setdefault(part, {})[key] = resource_meaning(part, key, entry, project)
    return found


def differences(compose: Any, terrace: Any, path: str = "") -> Iterator[str]:
    if isinstance(compose, dict) and isinstance(terrace, dict):
        for key in sorted({*compose, *terrace}):
            yield from differences(compose.get(key), terrace.get(key), f"{path}.{key}" if path else key)
    elif compose != terrace:
        yield f"{path}: Compose has {compose!r}, terrace {terrace!r}"
