"""What goes wrong. Each fault lasts as long as its context, and allows what docs/operate/failures.md says under "Lost
requests"."""

import contextlib
import itertools
import os
import signal
import subprocess
import time
from collections.abc import Iterable, Iterator
from contextlib import AbstractContextManager

from plan import Step
from polling import until
from scene import LAST_WRITTEN, ON_VOLUMES, REPLICATED, STREAMS, Scene

HARMLESS_SILENCE = 40  # seconds
DISK_SIZE = "4G"


class Faults:
    def __init__(self, scene: Scene) -> None:
        self.scene, self.lab = scene, scene.lab

    def node(self, step: Step, role: str | None = None, but: Iterable[str] = ()) -> str:
        names = sorted(set(self.lab.nodes(role) if role else self.lab.all_nodes()) - set(but))
        return names[step.choice // 7 % len(names)]

    def silence(self, step: Step, node: str) -> AbstractContextManager[None]:
        is_only_manager = list(self.lab.nodes("etcd")) == [node]
        hurts = node.startswith("worker") or (is_only_manager and step.seconds > HARMLESS_SILENCE)
        return self.scene.outage(STREAMS if hurts else [], 90)

    @contextlib.contextmanager
    def power_cut(self, step: Step, node: str = "") -> Iterator[None]:
        node = node or self.node(step)
        with self.scene.outage(self.scene.streams_on(node), 90):
            with self.scene.outage(STREAMS if node.startswith("worker") else [], 30):
                self.lab.run("kill", "-stay", node)
            yield
            self.lab.run("boot", node, expect=None)  # a roll may have terminated it

    @contextlib.contextmanager
    def cut_network(self, step: Step) -> Iterator[None]:
        with self.silence(step, node := self.node(step)):
            self.lab.run("cut", node)
            yield
            with self.scene.outage(ON_VOLUMES.values(), 60):  # these streams need the name of another service
                self.lab.run("heal")

    @contextlib.contextmanager
    def freeze_docker(self, step: Step) -> Iterator[None]:
        with self.silence(step, node := self.node(step)):
            os.kill(dockerd := self.lab.process(node), signal.SIGSTOP)
            yield
            with contextlib.suppress(ProcessLookupError):
                os.kill(dockerd, signal.SIGCONT)

    @contextlib.contextmanager
    def lose_gossip(self, step: Step) -> Iterator[None]:
        node = self.node(step, "worker")

        def change(flag: str) -> None:
            for chain, protocol in itertools.product(("INPUT", "OUTPUT"), ("tcp", "udp")):
                rule = flag, chain, "-p", protocol, "--dport", "7946", "-j", "DROP"
                self.lab.run("exec", f"-node={node}", "iptables", *rule, expect=0 if flag == "-I" else None)

        with self.scene.outage(STREAMS, 90):
            change("-I")
            yield
            change("-D")

    @contextlib.contextmanager
    def lose_aws(self, _: Step) -> Iterator[None]:
        """The registry and RDS are gone, too."""
        with self.scene.outage(["rds"], 30):
            self.lab.run("cut", "api")
            self.scene.history.aws_lost.append(time.time())
            yield
            self.lab.run("heal")

    @contextlib.contextmanager
    def kill_agent(self, step: Step) -> Iterator[None]:
        os.kill(self.lab.process(self.node(step), "-root"), signal.SIGKILL)
        yield

    @contextlib.contextmanager
    def kill_proxy(self, step: Step) -> Iterator[None]:
        with self.scene.outage(STREAMS, 30):
            self.lab.docker(self.node(step, "worker"), "kill", "terrace-proxy")
        yield

    @contextlib.contextmanager
    def kill_task(self, step: Step) -> Iterator[None]:
        services = "notes_web.", "notes_live.", "notes_store.", "shop_web.", "shop_upload.", "shop_files."
        tasks = sorted(
            (name, node) for node, own in self.scene.containers().items() for name in own if name.startswith(services)
        )
        name, node = tasks[step.choice % len(tasks)]
        stopped = [] if name.startswith(REPLICATED) else [ON_VOLUMES[name.partition("_")[0]]]
        with self.scene.outage(STREAMS, 1), self.scene.outage(stopped, 90):
            self.lab.docker(node, "kill", name)
        yield

    @contextlib.contextmanager
    def fill_disk(self, step: Step) -> Iterator[None]:
        """A plain node's disk is a folder. The first time, the node is turned off to give it a file system."""
        node = self.node(step)
        disk = f"nodes/{self.lab.all_nodes()[node]['id']}/disk"
        folder, image = self.lab.directory / disk, self.lab.directory / f"{disk}.ext4"
        if not image.exists():
            with self.power_cut(step, node):
                subprocess.run(["mkfs.ext4", "-q", "-m0", "-d", folder, image, DISK_SIZE], check=True)
                mount = "mount", "-o", "loop", image, folder
                subprocess.run(["nsenter", "--mount", "--pid", f"--target={self.lab.hub()}", *mount], check=True)
            until(f"{node} is back", lambda: self.lab.all_nodes().get(node, {"state": "well"})["state"] == "well", 180)
        if node not in self.lab.all_nodes():  # a roll or a resize has terminated it
            yield
            return
        filler = self.scene.as_mounted() / disk / "filler"
        with self.scene.outage(STREAMS if node.startswith("worker") else [], 90):
            subprocess.run(["fallocate", "-l", DISK_SIZE, filler], capture_output=True)  # it takes what there is
            if os.statvfs(filler).f_bavail > 0:
                raise AssertionError(f"the disk of {node} could not be filled")
            yield
            filler.unlink(missing_ok=True)

    @contextlib.contextmanager
    def terminate(self, step: Step) -> Iterator[None]:
        """Spares the volumes. The operations lose_node and lose_home do not."""
        self.lab.run("replace", self.node(step, but=map(self.scene.home, LAST_WRITTEN)))
        yield
