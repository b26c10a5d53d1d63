"""Sends requests of the agent's kinds to the Docker Engine at DOCKER_HOST, and prints what the agent would read from
the answers, as JSON. The engine must lead a swarm with one worker, which has the image box:1."""

import http.client
import json
import os
import pathlib
import socket
import subprocess
import tempfile
from typing import Any

from polling import until

HEADERS = {"Content-Type": "application/json", "X-Registry-Auth": "e30="}  # no login


class Connection(http.client.HTTPConnection):
    def connect(self) -> None:
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.connect(os.environ["DOCKER_HOST"].removeprefix("unix://"))


def call(method: str, path: str, body: object = None) -> tuple[int, Any]:
    connection = Connection("docker")
    connection.request(method, path, None if body is None else json.dumps(body), HEADERS)
    response = connection.getresponse()
    return response.status, json.loads(response.read() or "null")


def service() -> dict[str, Any]:
    return next(each for each in call("GET", "/services")[1] if each["Spec"]["Name"] == "shop_web")


def tasks() -> list[dict[str, Any]]:
    own = service()["ID"]
    return [each for each in call("GET", "/tasks")[1] if each["ServiceID"] == own]


def running() -> list[dict[str, Any]]:
    return [each for each in tasks() if each["DesiredState"] == each["Status"]["State"] == "running"]


def deploy(image: str, order: str, version: int, replicas: int = 2) -> dict[str, Any]:
    """Returns what has become of the service when the update has ended."""
    before = {each["ID"] for each in call("GET", "/tasks")[1]}
    update = {"order": order, "delay": "1s", "monitor": "1s"}
    web = {"image": image, "command": ["sleep", f"{version}000"], "stop_signal": "SIGKILL", "secrets": ["key"]}
    web["deploy"] = {"replicas": replicas, "labels": {}, "update_config": update, "endpoint_mode": "dnsrr"}
    compose = {"services": {"web": web}, "configs": {}, "secrets": {"key": {"external": True, "name": "key"}}}
    with tempfile.TemporaryDirectory() as folder:
        pathlib.Path(folder, "config.json").write_text("{}")
        pathlib.Path(folder, "compose.json").write_text(json.dumps({"version": "3.8"} | compose))
        flags = "--resolve-image=never", "--with-registry-auth", "--detach=true", "--compose-file"
        command = ["docker", "--config", folder, "stack", "deploy", *flags, f"{folder}/compose.json", "shop"]
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL)

    def has_ended() -> bool:
        state = service().get("UpdateStatus", {}).get("State")
        if image.startswith("bad"):
            return state == "paused"
        arguments = [each["Spec"]["ContainerSpec"]["Args"] for each in running()]
        return state in (None, "completed") and arguments == [web["command"]] * replicas

    until("the update ends", has_ended, 120)
    status = service().get("UpdateStatus", {})
    message, _, task = status.get("Message", "").partition(" of task ")
    return {
        "state": status.get("State"),
        "message": message,
        "blamed": [(each["Status"]["State"], each["Status"]["Err"]) for each in tasks() if each["ID"] == task],
        "kept": sum(each["ID"] in before for each in running()),
        "new": sum(each["ID"] not in before for each in running()),
    }


def pull(image: str) -> list[Any]:
    """Returns how a task ends whose program does not exist."""
    container = {"Image": image, "Command": ["/proc/terrace-pulls-this-image"]}
    template = {"ContainerSpec": container, "RestartPolicy": {"Condition": "none"}}
    # With the label terrace.pull, the swarm leader would delete it as a leftover.
    spec = {"Name": "terrace-pull-1", "Labels": {}, "TaskTemplate": template}
    own = call("POST", "/services/create", spec)[1]["ID"]

    def errors() -> list[dict[str, Any]]:
        ended = [each for each in call("GET", "/tasks")[1] if each["DesiredState"] == "shutdown"]
        return [each["Status"] for each in ended if each["ServiceID"] == own]

    (status,) = until("the pull ends", errors, 120)
    call("DELETE", f"/services/{own}")
    return [status["State"], status["Err"].partition(":")[0], container["Command"][0] in status["Err"]]


def update_twice(kind: str, one: dict[str, Any]) -> list[int]:
    """The second request has an outdated version."""
    path = f"/{kind}/{one['ID']}/update?version={one['Version']['Index']}"
    return [call("POST", path, one["Spec"])[0] for _ in range(2)]


def main() -> None:
    secret = {"Name": "key", "Data": "YQ=="}
    seen: dict[str, Any] = {"create a secret twice": [call("POST", "/secrets/create", secret)[0] for _ in range(2)]}
    (listed,) = call("GET", "/secrets")[1]
    seen["a listed secret has its value"] = "Data" in listed["Spec"]
    seen["first deploy"] = deploy("box:1", "stop-first", 1)
    seen["scale"] = deploy("box:1", "stop-first", 1, replicas=3)
    seen["update a service twice"] = update_twice("services", service())
    seen["update a node twice"] = update_twice("nodes", call("GET", "/nodes")[1][0])
    for version, order in enumerate(("start-first", "stop-first"), 2):
        seen[f"{order}: update"] = deploy("box:1", order, version, replicas=3)
        seen[f"{order}: missing image"] = deploy("bad:1", order, version, replicas=3)
        seen[f"{order}: back"] = deploy("box:1", order, version, replicas=3)
    seen["pulls"] = [pull("box:1"), pull("bad:1")]
    seen["delete a secret in use"] = call("DELETE", f"/secrets/{listed['ID']}")[0]
    for path in f"/services/{service()['ID']}", f"/secrets/{listed['ID']}":
        seen[f"delete from {path.split('/')[1]} twice"] = [call("DELETE", path)[0] for _ in range(2)]
    print(json.dumps(seen))


if __name__ == "__main__":
    main()
