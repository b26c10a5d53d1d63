"""States what docs/guides/projects.md makes of builds, mounted paths, aliases and secret variables,
in Compose's output."""

from __future__ import annotations

import copy
import hashlib
import os
import pathlib
import posixpath

from compose.readers import Document

PLACEHOLDERS = {".gitkeep", ".gitignore", ".keep"}


def ship(document: Document, service: Document, mount: Document) -> list[Document]:
    """Returns the mounts that stand for one of the project's paths. Knows nothing of git's rules."""
    source, target = pathlib.Path(mount["source"]), mount["target"]
    files = [source] if source.is_file() else [each for each in sorted(source.rglob("*")) if each.is_file()]
    if not source.is_file() and all(each.name in PLACEHOLDERS for each in files):
        return [{"type": "volume", "target": target, "read_only": mount.get("read_only")}]
    for file in files:
        key = "file-" + hashlib.sha256(bytes(file)).hexdigest()[:6]
        document.setdefault("configs", {})[key] = {"file": str(file)}
        place = posixpath.normpath(posixpath.join(target, file.relative_to(source)))
        service.setdefault("configs", []).append({"source": key, "target": place, "mode": file.stat().st_mode & 0o777})
    return [] if source.is_file() else [{"type": "tmpfs", "target": target, "read_only": True}]


def add_alias(document: Document, name: str, alias: str) -> None:
    if not alias or alias in document["services"]:
        return
    networks = document["services"][name].get("networks", {})
    for network, settings in networks.items():
        if not document["networks"][network].get("external"):
            networks[network] = (settings or {}) | {"aliases": [*(settings or {}).get("aliases", []), alias]}


def with_project_files(output: Document, folder: pathlib.Path) -> Document:
    document = copy.deepcopy(output)
    for name, service in document["services"].items():
        mounts: list[Document] = []
        for mount in service.get("volumes", []):
            is_own = mount["type"] == "bind" and pathlib.Path(mount["source"]).is_relative_to(folder)
            mounts += ship(document, service, mount) if is_own else [mount]
        service["volumes"] = mounts
        if "build" in service:
            service.setdefault("image", f"{document['name']}-{name}")
        for value in service.get("environment", {}).values():
            if (value or "").startswith("secret://"):
                service.setdefault("secrets", []).append({"source": value.removeprefix("secret://")})
        add_alias(document, name, service.get("container_name", ""))
        for link in service.get("links", []):
            add_alias(document, *link.partition(":")[::2])
    return document


def with_builds(stack: Document, builds: Document, folder: pathlib.Path) -> Document:
    """Returns a stack of terrace with its builds, as Compose prints them."""
    document = copy.deepcopy(stack)
    for name, build in builds.items():
        context = os.path.normpath(folder / build["context"])
        document["services"][name]["build"] = {"dockerfile": "Dockerfile"} | build | {"context": context}
    return document
