"""Nodes fall silent and return, on real Docker Engines. A short silence restarts nothing, and no silence gives a volume
to two tasks."""

import contextlib
import os
import signal
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager

import lab
from data_labs import DataCase, with_deploy
from polling import until

Fault = Callable[[str], AbstractContextManager[None]]
# Like a database, it needs time to stop.
WRITER = {
    "image": "box:1",
    "command": ["sh", "-c", "echo start >>/data/log; trap 'sleep 8; echo end >>/data/log' TERM; sleep 9999 & wait"],
    "stop_grace_period": "1m",
    "deploy": {"endpoint_mode": "dnsrr", "update_config": {"monitor": "5s"}},
}
WRITERS = {
    "plain": WRITER,
    "host": WRITER | {"network_mode": "host"},
    "internal": WRITER | {"networks": ["inner"]},
    "global": with_deploy(WRITER, mode="global"),
}
SHORT, LONG = 40, 100  # seconds of silence; a node is down after three heartbeats of 30 seconds


class Silence(DataCase):
    def setUp(self) -> None:
        self.begin_with_image("-workers=1")
        services = {name: service | {"volumes": [f"{name}:/data"]} for name, service in WRITERS.items()}
        self.deploy("shop", services, volumes={name: {} for name in WRITERS}, networks={"inner": {"internal": True}})
        self.until_held("shop_plain")

    @contextlib.contextmanager
    def cut(self, node: str) -> Iterator[None]:
        self.swarm.run("cut", node)
        yield
        self.swarm.run("heal")

    @contextlib.contextmanager
    def frozen(self, node: str) -> Iterator[None]:
        """Stops the node's dockerd. Its containers go on."""
        dockerd = self.swarm.process(node)
        os.kill(dockerd, signal.SIGSTOP)
        try:
            yield
        finally:
            os.kill(dockerd, signal.SIGCONT)

    def tasks(self) -> set[str]:
        return set(self.swarm.docker("worker-1", "ps", "-qf", "name=shop_").split())

    def silence(self, fault: Fault, node: str, seconds: int) -> None:
        with fault(node):
            began = time.monotonic()
            until("the silence is over", lambda: time.monotonic() - began > seconds, seconds + 10)

    def restarts_nothing(self, fault: Fault, node: str) -> None:
        def swarms_tasks() -> str:
            return self.swarm.docker("etcd-1", "stack", "ps", "--format={{.ID}} {{.DesiredState}}", "shop")

        before = self.tasks(), sorted(swarms_tasks().splitlines())
        self.silence(fault, node, SHORT)
        self.swarm.until_joined(1)
        self.until_the_worker_obeys()
        self.assertEqual((self.tasks(), sorted(swarms_tasks().splitlines())), before)

    def until_the_worker_obeys(self) -> None:
        """Runs a job. With its task, the worker gets all that the manager has decided."""
        job = ["--name=probe", "--mode=replicated-job", "--no-resolve-image", "--quiet", "box:1", "sleep", "0"]
        self.swarm.docker("etcd-1", "service", "create", *job)
        self.swarm.docker("etcd-1", "service", "rm", "probe")

    def logs(self) -> dict[str, list[str]]:
        """Returns the log in each volume, from the worker's disk."""
        volumes = self.swarm.folder_of("worker-1") / "disk/var/lib/docker/volumes"
        return {name: (volumes / f"shop_{name}/_data/log").read_text().split() for name in WRITERS}

    def wanted(self) -> dict[str, str]:
        """Returns the task that the manager wants each writer to have."""
        ps = ["service", "ps", "--quiet", "--filter=desired-state=running"]
        return {name: self.swarm.docker("etcd-1", *ps, f"shop_{name}") for name in WRITERS}

    def restarts_in_turn(self, fault: Fault, node: str) -> None:
        before, tasks = self.logs(), self.wanted()
        self.silence(fault, node, LONG)
        began = time.monotonic()

        def changes() -> dict[str, list[str]]:
            return {name: log[len(before[name]) :] for name, log in self.logs().items()}

        def evidence() -> str:
            return f"{self.swarm.logs()}\n{changes()}\n{self.swarm.docker('etcd-1', 'stack', 'ps', 'shop')}"

        replaced = set(WRITERS)
        if (fault, node) == (self.frozen, "etcd-1"):
            # When it wakes, its expired timer races the worker's new session. It replaces no task if the session wins.
            self.swarm.until_joined(1)
            self.until_the_worker_obeys()
            replaced = {name for name, task in self.wanted().items() if task != tasks[name]}
        until("the tasks are replaced", lambda: all(len(changes()[name]) >= 2 for name in replaced), 180, evidence)
        self.assertEqual(changes(), {name: ["end", "start"] if name in replaced else [] for name in WRITERS})
        until("the shop runs", lambda: self.app("shop")["state"] == "running", 120)
        lab.note(f"{node} was {fault.__name__} for {LONG} s", None, time.monotonic() - began)

    def test_each_node_is_cut_off_and_frozen(self) -> None:
        for fault in self.cut, self.frozen:
            self.restarts_nothing(fault, "etcd-1")
        for node in "etcd-1", "worker-1":
            for fault in self.cut, self.frozen:
                self.restarts_in_turn(fault, node)
                self.swarm.until_joined(1)


if __name__ == "__main__":
    lab.main()
