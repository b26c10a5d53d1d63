"""The lab in which the lives of `agree up` run side by side."""

from __future__ import annotations

import contextlib
import functools
import json
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import threading

import lab  # type: ignore[import-not-found]
import swarm  # type: ignore[import-not-found]
from compose import run_registry
from compose.run_generator import MOUNTS, PROGRAMS, Project
from compose.run_judge import WORKERS
from compose.run_life import Kind
from polling import until  # type: ignore[import-not-found]

COMPOSE_NODE, MANAGER = "worker-1", "etcd-1"
HUB, REGISTRY_PORT = "169.254.254.1", "5001"
MIRROR = f"http://{HUB}:{REGISTRY_PORT}"
OWN_FOLDER = "var/lib/terrace/bound"  # plain nodes share most other paths with this machine


class Stage:
    def __init__(self, stack: contextlib.ExitStack) -> None:
        # It outlasts a node's reboot. terrace takes it for no data, and so holds no service on a node.
        self.logs = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="lab-", dir="/dev/shm")))
        self.swarm = stack.enter_context(contextlib.closing(swarm.Swarm("-size=1", f"-workers={WORKERS}")))
        self.folder = pathlib.Path(self.swarm.folder.name)
        self.workers = sorted(self.swarm.nodes("worker"))
        self.disks = {name: self.swarm.folder_of(name) / "disk" for name in (MANAGER, *self.workers)}
        (self.folder / "node").symlink_to(f"/{OWN_FOLDER}")
        busybox = pathlib.Path("/bin/busybox").read_bytes()
        self.layer = swarm.tar_of({f"bin/{name}": busybox for name in PROGRAMS} | {"www/index.html": b"up"})
        self.pushing = threading.Lock()
        (self.folder / "registry/v2").mkdir(parents=True)
        server = sys.executable, run_registry.__file__, str(self.folder / "registry"), HUB, REGISTRY_PORT
        self.swarm.start_asking("registry", *server)
        self.swarm.run("exec", "curl", "-s", "--retry", "10", "--retry-all-errors", f"{MIRROR}/v2/")
        self.use_mirror()

    def run(self, *words: str) -> subprocess.CompletedProcess[str]:
        command = [lab.TERRACE, "lab", "exec", f"-dir={self.swarm.directory}", *words]
        return subprocess.run(command, env=lab.environment(), stdin=subprocess.DEVNULL, capture_output=True, text=True)

    def use_mirror(self) -> None:
        for name, disk in self.disks.items():
            info = functools.partial(
                self.run, f"-node={name}", "docker", "info", "--format={{.RegistryConfig.Mirrors}}"
            )
            until(f"Docker runs on {name}", lambda info=info: info().returncode == 0, 400)
            file = disk / "etc/docker/daemon.json"
            file.write_text(json.dumps(json.loads(file.read_text()) | {"registry-mirrors": [MIRROR]}))
            os.kill(self.swarm.process(name), signal.SIGHUP)
            until(f"{name} uses the mirror", lambda info=info: MIRROR in info().stdout)

    def push(self, project: Project) -> None:
        for service in project.services.values():
            volumes: dict[str, object] = {path: {} for path in service.paths if not MOUNTS[path]}
            config = {"Env": [f"RELEASE={service.release}"], "Volumes": volumes}
            with self.pushing:
                run_registry.push(self.folder / "registry", project.image(service), self.layer, config)

    def make_node_folder(self, name: str, project: Project) -> str:
        """Makes the folders that the project mounts on each worker. Returns the path that has them."""
        for worker in self.workers:
            for service in project.services:
                for kind in "bound", "device":
                    (self.disks[worker] / OWN_FOLDER / name / f"{service}-{kind}").mkdir(parents=True)
        return str(self.folder / "node" / name)

    def restart(self, kind: Kind) -> None:
        """In a reboot, one worker shuts down in order, and then the other loses its power."""
        engines = {name: self.swarm.process(name) for name in self.workers}
        if kind == Kind.DOCKER:
            for engine in engines.values():
                os.kill(engine, signal.SIGTERM)
        else:
            for verb, name in zip(("reboot", "kill"), self.workers, strict=True):
                self.swarm.run(verb, name)
                until(
                    f"{name} has booted",
                    lambda name=name: self.swarm.all_nodes()[name]["boots"] > 1,
                    400,
                    self.swarm.logs,
                )
        until("Docker has ended", lambda: not any(os.path.exists(f"/proc/{each}") for each in engines.values()), 400)
        self.use_mirror()
