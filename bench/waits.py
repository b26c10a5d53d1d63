#!/usr/bin/env python3
"""Measures what a team waits for, and the requests that it loses: terrace in a lab of one member and one worker, next
to `docker compose` on that worker's Docker. It needs root. TERRACE names the program. The arguments choose parts."""

import concurrent.futures
import contextlib
import dataclasses
import importlib
import pathlib
import shlex
import statistics
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(ROOT), str(ROOT / "tests" / "harness"), str(ROOT / "tools" / "agree")]
MODULES = "ordinary_site", "polling", "public_shop", "swarm", "compose.readers"
ordinary_site, polling, public_shop, swarm, readers = map(importlib.import_module, MODULES)
site, worker, CHECK = ordinary_site.site, ordinary_site.worker, ordinary_site.CHECK

Services = dict[str, dict[str, Any]]
ROUNDS = 3
JOB_SECONDS = 150
AT_ONCE = 20


@dataclasses.dataclass
class Way:
    """terrace or Compose. Both get the same files, except that Compose publishes the port."""

    cluster: Any
    top: pathlib.Path
    is_compose: bool

    def __str__(self) -> str:
        return "docker compose" if self.is_compose else "terrace"

    def folder(self, app: str) -> pathlib.Path:
        return self.top / ("local-" + app if self.is_compose else app)

    def run(self, app: str, terrace: str, compose: str, expect: int | None = 0) -> str:
        """Takes the rest of a shell's line for each."""
        program = shlex.quote(str(readers.find_compose())) if self.is_compose else "terrace"
        folder = shlex.quote(str(self.folder(app)))
        line = f"{program} --project-directory {folder} {compose}" if self.is_compose else f"{program} {terrace}"
        place = ["-node=worker-1"] if self.is_compose else []
        line = line.format(app=app, folder=folder)
        words = ["sh", "-c", line] if ">" in line else shlex.split(line)  # the lab gives terrace a Docker for builds
        return str(ordinary_site.run(self.cluster, *place, *words, expect=expect))

    def deploy(self, app: str, services: Services, expect: int | None = 0) -> str:
        if self.is_compose and app == "site":
            services = services | {"web": services["web"] | {"ports": ["8080:8080"]}}
        ordinary_site.write(self.folder(app), services)
        return self.run(app, "apps deploy {folder}", "up --build --detach --remove-orphans", expect)

    def remove(self, app: str) -> None:
        self.run(app, "apps remove -auto-approve {app}", "down")

    @contextlib.contextmanager
    def row(self, title: str) -> Iterator[None]:
        address = self.cluster.nodes("worker")["worker-1"]["address"] if self.is_compose else ""
        url = f"http://{address}:8080/" if self.is_compose else "https://web.lab.localhost/"
        with ordinary_site.counted(self.cluster, url) as requests:
            began = time.monotonic()
            yield
            seconds = time.monotonic() - began
        print(f"{title}; {self}: {seconds:.1f} s; {requests}", flush=True)


def seconds_of(work: Callable[..., object], *arguments: object) -> float:
    began = time.monotonic()
    work(*arguments)
    return time.monotonic() - began


def deploys(ways: list[Way]) -> None:
    def with_volume(version: int) -> Services:
        return {"web": site("web", version, "/busybox sleep 3") | {"volumes": ["data:/data"], "healthcheck": CHECK}}

    def with_worker(version: int, start: str) -> Services:
        return {"web": site("web", version, start), "worker": worker(version, 0) | {"depends_on": ["web"]}}

    for way in ways:
        way.deploy("site", with_worker(1, ":"))
        with way.row("A start of 15 s, without a health check"):
            way.deploy("site", with_worker(2, "/busybox sleep 15"))
        way.deploy("site", with_worker(3, ":"))
        with way.row("A version that crashes after 5 s, until the last one runs again"):
            way.deploy("site", with_worker(4, "/busybox sleep 5; echo crash; exit 3"), expect=None)
            if way.is_compose:  # its operator notices the crash at once
                polling.until("it crashes", lambda w=way: "crash" in w.run("site", "", "logs web"), eager=True)
                way.deploy("site", with_worker(3, ":"))
        way.deploy("site", with_volume(5))
        with way.row("A volume and a default health check, and a start of 3 s"):
            way.deploy("site", with_volume(6))
        way.remove("site")


def jobs(ways: list[Way]) -> None:
    def services(seconds: int) -> Services:
        volume = {"volumes": ["data:/data"]}
        return {"web": site("web", 1, "echo >>/data/starts") | volume, "worker": worker(1, seconds) | volume}

    terrace, compose = ways
    for seconds in 0, JOB_SECONDS:
        compose.deploy("site", services(seconds))
        with compose.row(f"A stop and a start, with a job of {seconds} s"):
            compose.run("site", "", "stop")
            compose.run("site", "", "start")
        compose.run("site", "", "down --timeout 0")  # its volume stays, so a roll hands the disk over
    for seconds in 0, JOB_SECONDS:
        terrace.deploy("site", services(seconds))
        terrace.run("site", "apps backup {app}", "")
        with terrace.row(f"A restore, with a job of {seconds} s"):
            terrace.run("site", "apps restore -auto-approve -allow-data-loss {app}", "")
        with terrace.row(f"A roll, with a job of {seconds} s"):
            terrace.run("site", "roll -all -auto-approve worker", "")


def reboots(ways: list[Way]) -> None:
    for way in ways:
        way.deploy("site", {"web": site("web", 1)})
        boots = way.cluster.nodes("worker")["worker-1"]["boots"]
        with way.row("A planned reboot of the only worker"):  # the lab can't shut Compose's Docker down in order
            way.cluster.run(*(("kill", "worker-1") if way.is_compose else ("reboot", "worker")))
            polling.until("it boots", lambda w=way, n=boots: w.cluster.nodes("worker")["worker-1"]["boots"] > n, 300)
        way.remove("site")


def small_app(name: str, version: int = 1) -> Services:
    web = site(name, version)
    del web["build"]
    return {"web": web | {"image": "shop:1", "command": ["sh", "-c", ordinary_site.SERVE.replace("/busybox ", "")]}}


def everyday_commands(ways: list[Way], apps: int) -> None:
    def edit(way: Way, turn: int) -> None:
        way.deploy("one", small_app("one", 2 + turn))

    def command(terrace: str, compose: str) -> Callable[[Way, int], object]:
        return lambda way, turn: way.run(
            "one", terrace.replace("N", str(2 + turn)), compose.replace("N", str(2 + turn))
        )

    def output(size: int) -> Callable[[Way, int], object]:
        script = f"sh -c 'dd if=/dev/urandom bs=1000000 count={size} 2>/dev/null' >/dev/null </dev/null"
        return command("apps run {app} web -- " + script, "run --rm -T web " + script)

    commands = {
        "check": command("apps check {folder}", "config"),
        "deploy, unchanged": command("apps deploy {folder}", "up --detach"),
        "deploy, an edit": edit,
        "list": command("apps", "ls"),
        "status": command("apps status {app}", "ps"),
        "logs": command("apps logs {app}", "logs"),
        "top": command("apps top", "stats --no-stream"),
        "restart": command("apps restart {app}", "restart"),
        "run, 1 MB": output(1),
        "scale": command("apps scale {app} web=N", "scale web=N"),
    }
    for way in ways:
        way.deploy("one", small_app("one"))
    for title, work in commands.items():
        compare(title, apps, [statistics.median(seconds_of(work, way, n) for n in range(ROUNDS)) for way in ways])
    pairs = [[seconds_of(command(f"apps {verb} {{app}}", verb), way, 0) for verb in ("stop", "start")] for way in ways]
    for verb, times in zip(("stop", "start"), zip(*pairs, strict=True), strict=True):
        compare(verb, apps, list(times))
    if apps == 1:
        compare("run, 500 MB", apps, [seconds_of(output(500), way, 0) for way in ways])
        compare("run, 200 MB of input", apps, [seconds_of(pass_input, way) for way in ways])
    compare("remove", apps, [seconds_of(way.remove, "one") for way in ways])
    if apps == 1:
        secrets_and_data(ways)


def pass_input(way: Way) -> None:
    path = way.top / "input"
    with path.open("wb") as file:
        file.truncate(200_000_000)
    script = f"dd of=/dev/null bs=1000000 <{path} >/dev/null"
    way.run("one", "apps run -stdin {app} web -- " + script, "run --rm -T web " + script)


def secrets_and_data(ways: list[Way]) -> None:
    def write_secrets(way: Way, turn: int) -> None:
        way.folder("two").mkdir(exist_ok=True)
        (way.folder("two") / "keys.env").write_text(f"ID=id{turn}\nKEY=key{turn}\n")

    def change_secrets(way: Way) -> None:
        write_secrets(way, 2)
        way.run("two", "apps secret import {app} {folder}/keys.env", "up --detach")

    for way in ways:
        write_secrets(way, 1)
        secrets = {"environment": {"ID": "secret://ID", "KEY": "secret://KEY"}}
        if not way.is_compose:
            way.run("two", "apps secret import {app} {folder}/keys.env", "")
        web = small_app("two")["web"] | {"volumes": ["data:/data"]}
        way.deploy("two", {"web": web | ({"env_file": "keys.env"} if way.is_compose else secrets)})
    compare("two new secrets", 1, [seconds_of(change_secrets, way) for way in ways])
    remove = "apps remove -delete-data -auto-approve -allow-data-loss {app}"
    compare("remove, with its data", 1, [seconds_of(way.run, "two", remove, "down --volumes") for way in ways])


def compare(title: str, apps: int, times: list[float]) -> None:
    mine, theirs = times
    print(
        f"{title}, of {apps} applications: terrace {mine:.2f} s, Compose {theirs:.2f} s, {mine / theirs:.1f}x",
        flush=True,
    )


def commands(ways: list[Way]) -> None:
    everyday_commands(ways, 1)


def crowd(ways: list[Way]) -> None:
    def deploy_all(way: Way, names: list[str]) -> None:
        with concurrent.futures.ThreadPoolExecutor(len(names)) as pool:
            list(pool.map(lambda name: way.deploy(name, small_app(name)), names))

    terrace, cluster = ways[0], ways[0].cluster
    names = [f"app{number}" for number in range(AT_ONCE)]
    compare(f"{AT_ONCE} deploys at once", AT_ONCE, [seconds_of(deploy_all, way, names) for way in ways])
    everyday_commands(ways, AT_ONCE + 1)
    for name in names:
        ways[1].remove(name)
    terrace.deploy("site", {"web": site("web", 1)})
    terrace.run("site", "etcd backup", "")
    before = cluster.docker("worker-1", "ps", "--quiet", "--filter=name=site_web")
    with terrace.row(f"A rebuilt swarm with {AT_ONCE + 1} applications"):
        cluster.run("kill", "-stay", "etcd-1")
        cluster.run("replace", "etcd-1")
        running = "ps", "--quiet", "--filter=name=site_web"
        polling.until("it runs again", lambda: cluster.docker("worker-1", *running) not in ("", before), 900)


def main() -> None:
    parts = {part.__name__: part for part in (deploys, commands, reboots, jobs, crowd)}
    for name in sys.argv[1:] or parts:
        with contextlib.ExitStack() as stack:
            images = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="lab-")))
            image = swarm.save_image(images / "shop.tar", "shop:1", ["sh", "sleep", "httpd", "dd"], public_shop.FILES)
            cluster, folder = stack.enter_context(ordinary_site.small_lab("-backups", f"-preload={image}"))
            parts[name]([Way(cluster, folder.parent, is_compose) for is_compose in (False, True)])


if __name__ == "__main__":
    main()
