"""A mock Docker Engine whose runs can wait for input, as src/probe.cpp does."""

import os
import pathlib
from typing import Any

import apps_engine

Json = dict[str, Any]
WAIT = ["/.terrace/probe", "-stdin"]


class InputEngine(apps_engine.Engine):
    """The command "ignore" does not read its input. Any other prints it."""

    def __init__(self, root: pathlib.Path, address: str) -> None:
        super().__init__(root, address)
        self.waiting: dict[pathlib.Path, tuple[Json, Json]] = {}  # containers and tasks, by the volume's folder
        self.rejects = ""  # the error of the next tasks that would wait

    def start_run(self, spec: Json) -> tuple[int, Json]:
        status, created = super().start_run(spec)
        stated = spec["TaskTemplate"]["ContainerSpec"]
        if stated.get("Command", [])[:2] != WAIT:
            return status, created
        container, task = self.containers[created["ID"]], self.tasks[-1]
        if self.rejects:
            task["Status"] = {"State": "rejected", "Err": self.rejects}
            return status, created
        folder = pathlib.Path(self.root, "var/lib/docker/volumes", created["ID"], "_data")
        folder.mkdir(parents=True)
        container["Image"] = "with-input"
        container["Config"] = {"Entrypoint": stated["Command"], "Cmd": stated.get("Args")}
        container["Mounts"] = [{"Type": "volume", "Source": str(folder), "Destination": stated["Mounts"][-1]["Target"]}]
        container["State"]["Status"] = task["DesiredState"] = task["Status"]["State"] = "running"
        self.log_of(container["Id"]).write_bytes(b"")
        self.waiting[folder] = container, task
        return status, created

    def answer(self, method: str, path: str, query: Json, body: Json | None) -> tuple[int, Any]:
        for folder in [each for each in self.waiting if os.path.exists(each / "command")]:
            container, task = self.waiting.pop(folder)
            if (folder / "command").read_bytes() != b"ignore\0":
                printed = apps_engine.log_entries("stdout", (folder / "input").read_bytes())
                self.log_of(container["Id"]).write_bytes(printed)
            container["State"] = {"Status": "exited", "FinishedAt": apps_engine.now()}
            task["DesiredState"], task["Status"]["State"] = "shutdown", "complete"
        if path == "/images/with-input/json":
            return 200, {"Config": {"Cmd": ["cat"]}}
        status, answer = super().answer(method, path, query, body)
        return status, answer
