"""A project whose files say nothing about deploys, and a client that counts what they cost. It is built from source,
for a lab with -https and -applications. Its image has no /bin/sh."""

import contextlib
import dataclasses
import json
import pathlib
import shutil
import sys
import tempfile
from collections.abc import Iterator
from typing import Any

import lab
import source_shop
import swarm
from polling import until

Service = dict[str, Any]
DOCKERFILE = """FROM scratch AS plain
COPY busybox /busybox
COPY www /www
FROM plain AS checked
HEALTHCHECK --interval=5m CMD ["/busybox", "wget", "-qO-", "http://127.0.0.1:8080/"]
"""
SIZE = (
    "#!/busybox sh\nprintf 'Content-Type: text/plain\\r\\n\\r\\n'\n/busybox head -c $CONTENT_LENGTH | /busybox wc -c\n"
)
# Each open request is a process, and -1 stands for all others in the container.
FINISH = "kill $$!; /busybox sleep 1; while kill -0 -1 2>&-; do /busybox sleep 0.1; done"
SERVE = f"/busybox httpd -f -p 8080 -h /www & trap '{FINISH}' TERM; wait"
CHECK = {"test": ["CMD", "/busybox", "wget", "-qO-", "http://127.0.0.1:8080/"]}


def service(script: str, version: int, target: str = "plain") -> Service:
    return {
        "build": {"context": ".", "target": target},
        "command": ["/busybox", "sh", "-c", script],
        "environment": {"VERSION": str(version)},
        "restart": "always",
        "deploy": {"endpoint_mode": "dnsrr"},
    }


def site(name: str, version: int, start: str = ":", target: str = "plain") -> Service:
    """It listens after the command `start`, and finishes its requests on SIGTERM."""
    web = service(f"{start}; {SERVE}", version, target)
    web["deploy"]["labels"] = {"terrace.https": f"{name}.lab.localhost:8080"}
    return web


def worker(version: int, job_seconds: int) -> Service:
    """On SIGTERM it finishes its job."""
    script = f"trap '/busybox sleep {job_seconds}; echo finished; exit' TERM; /busybox sleep 99999 & wait"
    return service(script, version) | {"stop_grace_period": "20m"}


def write(folder: pathlib.Path, services: dict[str, Service]) -> str:
    """A volume has the name of its path."""
    volumes = {entry.partition(":")[0]: None for each in services.values() for entry in each.get("volumes", [])}
    files = {
        "compose.yaml": json.dumps({"services": services, "volumes": volumes}),
        "Dockerfile": DOCKERFILE,
        ".dockerignore": "compose.yaml",
        "www/index.html": "up",
        "www/cgi-bin/size": SIZE,
    }
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    (folder / "www/cgi-bin/size").chmod(0o755)
    shutil.copy("/bin/busybox", folder)
    return str(folder)


def run(cluster: swarm.Swarm, *words: str, expect: int | None = 0) -> str:
    return str(cluster.run("exec", *words, expect=expect, DOCKER_CONFIG=str(source_shop.DOCKER_SETTINGS)))


@contextlib.contextmanager
def small_lab(*options: str) -> Iterator[tuple[swarm.Swarm, pathlib.Path]]:
    """Yields a lab of one member and one worker, and the folder of its confined application "site"."""
    cluster = swarm.Swarm("-size=1", "-workers=1", "-https", "-applications", *options)
    with contextlib.closing(cluster), tempfile.TemporaryDirectory(prefix="lab-") as temporary:
        with (cluster.directory / "lab/cluster.tfvars").open("a") as values:
            values.write("applications = { site = {} }\n")
        run(cluster, "terrace", "up", "-auto-approve", "applications")
        yield cluster, pathlib.Path(temporary, "site")


@dataclasses.dataclass
class Requests:
    count: int = 0
    failed: list[tuple[float, str]] = dataclasses.field(default_factory=list)  # when each began, and its result
    longest: float = 0  # of those that succeeded, in seconds

    def __str__(self) -> str:
        times = [began for began, _ in self.failed]
        kinds = ", ".join(sorted({result for _, result in self.failed}))
        outage = f" within {max(times) - min(times):.1f} s ({kinds})" if times else ""
        return f"{len(times)} of {self.count} failed{outage}, longest wait {self.longest:.1f} s"


@contextlib.contextmanager
def counted(cluster: swarm.Swarm, url: str) -> Iterator[Requests]:
    """Counts from an answer before the block to an answer after it. The result is complete after the block."""

    def answers() -> bool:
        return run(cluster, "curl", "-sm50", url, expect=None) == "up"

    until(f"{url} answers", answers, 300, cluster.logs)
    cluster.start_asking(url, sys.executable, str(pathlib.Path(lab.__file__).with_name("timed_client.py")), url)
    requests = Requests()
    yield requests
    until(f"{url} answers again", answers, 300, cluster.logs)
    for began, seconds, result in map(str.split, cluster.answers(only=url)[1]):
        requests.count += 1
        if result == "200":
            requests.longest = max(requests.longest, float(seconds))
        else:
            requests.failed.append((float(began), result))
