"""A lab whose nodes run Docker Engines, with a service and a client that polls it."""

import contextlib
import hashlib
import io
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tarfile

import lab
from polling import until

COMPOSE = {
    "version": "3.8",
    "services": {
        "web": {
            "image": "web:1",
            "command": ["httpd", "-f", "-p", "8080", "-h", "/"],
            "ports": [{"target": 8080, "published": 8080, "mode": "host"}],
            "deploy": {
                "endpoint_mode": "dnsrr",
                "mode": "global",
                "placement": {"constraints": ["node.labels.role == worker"]},
            },
        }
    },
}
# Sends five requests a second until it is stopped, and prints "ok" or the error for each.
CLIENT = """
import sys, time, urllib.request
while True:
    try:
        urllib.request.urlopen("http://127.0.0.1:8080/etc/answer", timeout=5).read()
        print("ok", flush=True)
    except OSError as error:
        print(error, flush=True)
    time.sleep(0.2)
"""
# The same, but like a load balancer: a request that fails on one worker goes to the next.
BALANCER = """
import time, urllib.request, boto3
ec2 = boto3.client("ec2", region_name="us-west-2")
filters = [{"Name": "tag:aws:autoscaling:groupName", "Values": ["lab-worker"]},
           {"Name": "instance-state-name", "Values": ["running"]}]
while True:
    addresses = [each["PrivateIpAddress"] for group in ec2.describe_instances(Filters=filters)["Reservations"]
                 for each in group["Instances"]]
    for _ in range(5):
        said = "no worker"
        for address in addresses:
            try:
                urllib.request.urlopen(f"http://{address}:8080/etc/answer", timeout=1).read()
                said = "ok"
                break
            except OSError as error:
                said = f"{time.ctime()} {error}"
        print(said, flush=True)
        time.sleep(0.2)
"""


def tar_of(files: dict[str, bytes]) -> bytes:
    content = io.BytesIO()
    with tarfile.open(fileobj=content, mode="w") as archive:
        for name, data in files.items():
            member = tarfile.TarInfo(name)
            member.size, member.mode = len(data), 0o755
            archive.addfile(member, io.BytesIO(data))
    return content.getvalue()


def save_layers(path: pathlib.Path, tag: str, layers: list[bytes], config: dict[str, object]) -> pathlib.Path:
    """Writes an image as `docker save` would. Each layer is a tar archive."""
    files = {hashlib.sha256(layer).hexdigest(): layer for layer in layers}
    rootfs = {"type": "layers", "diff_ids": [f"sha256:{digest}" for digest in files]}
    documents = {
        "config.json": {"architecture": "amd64", "os": "linux", "config": config, "rootfs": rootfs},
        "manifest.json": [{"Config": "config.json", "RepoTags": [tag], "Layers": list(files)}],
    }
    path.write_bytes(tar_of(files | {name: json.dumps(each).encode() for name, each in documents.items()}))
    return path


def save_image(path: pathlib.Path, tag: str, programs: list[str], files: dict[str, bytes]) -> pathlib.Path:
    """Writes an image with these programs of BusyBox, for `lab up -preload`."""
    busybox = pathlib.Path("/bin/busybox").read_bytes()
    return save_layers(path, tag, [tar_of({f"bin/{name}": busybox for name in programs} | files)], {})


def processes_with(file: str, text: str) -> list[int]:
    """Returns the processes of this machine that have `text` in /proc/PID/`file`."""
    found = []
    for path in pathlib.Path("/proc").glob(f"[0-9]*/{file}"):
        with contextlib.suppress(OSError):
            if text.encode() in path.read_bytes():
                found.append(int(path.parent.name))
    return found


class Swarm(lab.Lab):
    def __init__(self, *options):
        super().__init__(*options, "-containers")
        self.clients = {}

    def docker(self, node, *words):
        return self.run("exec", f"-node={node}", "docker", *words)

    def folder_of(self, node: str) -> pathlib.Path:
        return self.directory / "nodes" / self.all_nodes()[node]["id"]

    def process(self, node: str, option: str = "--data-root") -> int:
        """Returns the node's process that has a path of the node in this option: by default, dockerd."""
        return max(processes_with("cmdline", f"\0{option}={self.folder_of(node)}/"))

    def peak_memory(self) -> dict[str, int]:
        """Returns the most KiB that each node's agent has had in memory."""

        def peak(node: str) -> int:
            agent = max(processes_with("cmdline", f"\0run\0-root={self.folder_of(node)}/"))
            return int(pathlib.Path(f"/proc/{agent}/status").read_text().split("VmHWM:")[1].split()[0])

        return {node: peak(node) for node in self.all_nodes()}

    def containers(self):
        """Returns the container status of each reachable node, by name."""
        return {
            name: each["health"]["containers"]
            for name, each in self.all_nodes().items()
            if each["health"] and "containers" in each["health"]
        }

    def until_joined(self, managers, seconds=180):
        """Waits until every node is healthy and has its role in the swarm. Returns the seconds that it took."""

        def joined(status):
            states = [
                (each["state"], each["role"], each["health"]["containers"]["manager"])
                for each in status["nodes"]
                if each["health"]
            ]
            return (
                len(states) == len(status["nodes"])
                and all(state == "well" and (role == "etcd") == manager for state, role, manager in states)
                and sum(manager for *_, manager in states) == managers
                and any(
                    each["health"]["containers"]["action"] == "keep"
                    and each["health"]["containers"]["nodes"] == len(states)
                    for each in status["nodes"]
                )
            )

        return self.until(f"all are in one swarm with {managers} managers", joined, seconds)

    def leader(self):
        return next(name for name, each in self.containers().items() if each["leader"])

    def identity(self):
        """Returns the swarm's id and generation."""
        state = json.loads(self.etcdctl("get", "--print-value-only", "terrace/swarm", node=min(self.nodes("worker"))))
        return state["id"], state["generation"]

    def deploy(self, name, version):
        """Deploys a web server on every worker with `terrace apps deploy`."""
        self.load_image(version)
        self.run("exec", "terrace", "apps", "deploy", self.application(name, version))
        self.until_answers(version)

    def application(self, name, version):
        """Writes an application that runs this version of the web server, and returns its folder."""
        folder = pathlib.Path(self.folder.name, name)
        folder.mkdir(exist_ok=True)
        (folder / "compose.yaml").write_text(json.dumps(COMPOSE).replace("web:1", f"web:{version}"))
        return str(folder)

    def load_image(self, version, onto=None):
        """Loads the image onto the workers that lack it. The lab has no registry."""
        image = pathlib.Path(self.folder.name, "image")
        self.make_image(image, version)
        for worker in onto or self.nodes("worker"):
            if not self.docker(worker, "images", "-q", f"web:{version}"):
                self.run("exec", f"-node={worker}", "sh", "-c", f"tar -C {image} -c . | docker import - web:{version}")

    def until_answers(self, version):
        until(
            "it answers on each worker",
            lambda: all(self.get(worker) == f"version {version}\n" for worker in self.nodes("worker")),
            120,
        )

    def make_image(self, folder, version):
        for name in ("bin", "etc"):
            (folder / name).mkdir(parents=True, exist_ok=True)
        shutil.copy("/bin/busybox", folder / "bin/busybox")
        if not (folder / "bin/httpd").exists():
            (folder / "bin/httpd").symlink_to("busybox")
        (folder / "etc/answer").write_text(f"version {version}\n")

    def get(self, node):
        done = subprocess.run(
            [
                lab.TERRACE,
                "lab",
                "exec",
                f"-dir={self.directory}",
                f"-node={node}",
                "curl",
                "-sm2",
                "http://127.0.0.1:8080/etc/answer",
            ],
            env=lab.environment(),
            capture_output=True,
            text=True,
            timeout=60,
        )
        return done.stdout

    def ask(self):
        """Starts polling the service on each worker."""
        for worker in self.nodes("worker"):
            self.start_asking(worker, f"-node={worker}", sys.executable, "-c", CLIENT)

    def ask_any(self):
        self.start_asking("any", sys.executable, "-c", BALANCER)

    def start_asking(self, name, *words):
        self.clients[name] = subprocess.Popen(
            [lab.TERRACE, "lab", "exec", f"-dir={self.directory}", *words],
            env=lab.environment(),
            stdout=subprocess.PIPE,
            text=True,
            stdin=subprocess.DEVNULL,
            start_new_session=True,
        )

    def answers(self, hurt=(), only=None):
        """Stops the clients, or `only` that one. Returns the number of responses, and the errors on workers that are
        not in `hurt`."""
        lines = []
        for name in [only] if only else list(self.clients):
            client = self.clients.pop(name)
            os.killpg(client.pid, signal.SIGTERM)
            said = client.communicate(timeout=30)[0].splitlines()
            lines += [line for line in said if name not in hurt or line == "ok"]
        return lines.count("ok"), [line for line in lines if line != "ok"]

    def close(self):
        for client in getattr(self, "clients", {}).values():
            os.killpg(client.pid, signal.SIGKILL)
            client.communicate()
        self.clients = {}
        super().close()
