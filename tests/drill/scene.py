"""The lab of a drill, and what can be seen there without terrace's reports: by clients, in volumes and from Docker."""

import contextlib
import dataclasses
import json
import pathlib
import subprocess
import sys
import tempfile
import time
from collections.abc import Collection, Iterator

import applications
import notes_app
import swarm
import uploads_site
from judges import Outage, Request, Settled, Verdict
from plan import Plan
from polling import until

STREAMS = ("notes", "slow", "rds", "store", "live", "shop", "uploads")
STREAMS_OF = {"notes": STREAMS[:5], "shop": STREAMS[5:]}
WRITES_OF = {"notes": ("rds", "store"), "shop": ("uploads",)}
ON_VOLUMES = {"notes": "store", "shop": "uploads"}  # the stream that needs each application's volumes
LAST_WRITTEN = {"notes_data": "writers", "shop_uploads": ".", "shop_db": "db"}  # in each volume
COMPOSE = {"notes": applications.notes, "shop": applications.shop}
REPLICATED = ("notes_web", "notes_live", "shop_web")


class Violation(AssertionError):
    pass


@dataclasses.dataclass
class History:
    outages: list[Outage] = dataclasses.field(default_factory=list)
    faults: list[Outage] = dataclasses.field(default_factory=list)
    undone: list[Outage] = dataclasses.field(default_factory=list)  # from a backup to its restore
    aws_lost: list[float] = dataclasses.field(default_factory=list)  # when
    steps: list[float] = dataclasses.field(default_factory=list)  # when each began
    verdicts: list[Verdict] = dataclasses.field(default_factory=list)
    settled: list[Settled] = dataclasses.field(default_factory=list)
    commands: list[str] = dataclasses.field(default_factory=list)  # with their output


class Scene:
    def __init__(self, plan: Plan, cleanups: contextlib.ExitStack) -> None:
        self.plan, self.history = plan, History()
        self.folder = pathlib.Path(cleanups.enter_context(tempfile.TemporaryDirectory(prefix="lab-")))
        sizes = f"-size={plan.members}", f"-workers={plan.workers}"
        image = uploads_site.save_image(self.folder)
        self.lab = swarm.Swarm(*sizes, "-https", "-applications", "-backups", f"-preload={image}")
        cleanups.callback(self.lab.close)
        self.lab.timeout = 1200  # beyond every command's own limit
        self.cluster = self.lab.directory / "lab"
        self.record = self.folder / "requests"
        self.record.touch()

    def set_up(self) -> None:
        with (self.cluster / "cluster.tfvars").open("r+") as file:
            lines = [line for line in file if line.split("=")[0].strip() not in notes_app.VALUES]
            file.seek(0)
            file.truncate()
            file.writelines([*lines, *(f"{name} = {value}\n" for name, value in notes_app.VALUES.items())])
        self.must("up", "-auto-approve", *notes_app.STACKS)
        applications.push(self.lab)
        self.must("apps", "secret", "set", "notes", "key", text="good")
        for app in COMPOSE:
            self.must("apps", "deploy", self.write(app, "1"))
            self.settle(app, "1")
        until("the applications answer", lambda: self.stored("store") is not None and self.get("shop", "") == "up")
        until("the site answers", lambda: self.get("upload", "") == self.get("files", "") == "up")
        clients, harness = pathlib.Path(__file__).with_name("clients.py"), pathlib.Path(swarm.__file__).parent
        self.lab.start_asking("clients", "env", f"PYTHONPATH={harness}", sys.executable, str(clients), str(self.record))

    def write(self, app: str, version: str, broken: str = "") -> str:
        """Each version is another clone of the application's repository."""
        folder = self.folder / version / app
        subprocess.run(["git", "init", "--quiet", "--template=", folder], check=True)
        subprocess.run(["git", "-C", folder, "remote", "add", "origin", f"git@example.com:acme/{app}"], check=True)
        (folder / "compose.yaml").write_text(json.dumps(COMPOSE[app](version, broken)))
        return str(folder)

    def terrace(self, *words: str, text: str = "", before: str = "") -> tuple[int, str]:
        """Runs a command with `text` as its input. `before` are words of the shell in front of it."""
        began = time.time()
        script = f'printf %s "$0" | ({before} terrace "$@"); echo $?'
        *lines, code = self.lab.run("exec", "sh", "-c", script, text, *words).splitlines()
        said = "\n".join(lines)
        if words[0] != "status":
            took = time.time() - began
            self.history.commands.append(f"$ terrace {' '.join(words)}\n{said}\nexit code {code} after {took:.0f} s")
        return int(code), said

    def must(self, *words: str, text: str = "") -> str:
        code, said = self.terrace(*words, text=text)
        if code != 0:
            raise Violation(f"terrace {' '.join(words)} exited with {code}:\n{said}")
        return said

    # ---- What the manual promises --------------------------------------------------------------------------------

    @contextlib.contextmanager
    def outage(self, streams: Collection[str], seconds_after: int, is_removal: bool = False) -> Iterator[None]:
        outage = Outage(streams, time.time(), is_removal=is_removal)
        self.history.outages.append(outage)
        yield
        outage.ended = time.time() + seconds_after

    def unsettle(self, app: str) -> None:
        for each in self.history.settled:
            if each.stream == app:
                each.ended = min(each.ended, time.time())

    def settle(self, app: str, version: str) -> None:
        self.history.settled.append(Settled(app, version, time.time()))

    # ---- What is seen --------------------------------------------------------------------------------------------

    def requests(self) -> list[Request]:
        return [Request(**json.loads(line)) for line in self.record.read_text().split("\n")[:-1]]

    def answered(self, since: float) -> set[str]:
        """Returns the streams in which a later request has succeeded."""
        return {each.stream for each in self.requests() if each.began > since and not each.error}

    def verdict(self, stack: str = "s3") -> Verdict:
        """Any stack gives the cluster's health. A plan of all of them keeps the emulator busy for seconds."""
        began = time.time()
        said = self.terrace("status", "-check", "-json", stack)[1]
        health = json.loads(said[said.index("{") :])["health"]
        self.history.verdicts.append(
            Verdict(began, time.time(), health["status"], tuple(each["code"] for each in health["problems"]))
        )
        return self.history.verdicts[-1]

    def get(self, host: str, path: str) -> str:
        return self.lab.run("exec", "curl", "-fsm10", f"https://{host}.lab.localhost/{path}", expect=None)

    def stored(self, database: str) -> set[int] | None:
        if database == "uploads":
            files, rows = (set(self.get("files", f"cgi-bin/{each}").split()) for each in ("list", "rows"))
            return set(map(int, files & rows))
        answer = self.get("notes", database)
        return set(json.loads(answer)) if answer else None

    def logs_of_writers(self) -> dict[str, pathlib.Path]:
        """Returns the log in each copy of the volume, by its instance."""
        volume = "nodes/*/disk/var/lib/docker/volumes/notes_data/_data/writers"
        return {path.parents[7].name: path for path in self.as_mounted().glob(volume)}

    def writers(self) -> dict[str, list[str]]:
        return {instance: path.read_text().split() for instance, path in self.logs_of_writers().items()}

    def written_since(self, moment: float) -> list[str]:
        """A move that has failed leaves a copy, which nothing may write."""
        return [instance for instance, path in self.logs_of_writers().items() if path.stat().st_mtime > moment]

    def as_mounted(self) -> pathlib.Path:
        """Returns the lab's directory with the mounts that its nodes see."""
        return pathlib.Path(f"/proc/{self.lab.hub()}/root{self.lab.directory}")

    def containers(self) -> dict[str, list[str]]:
        """Returns the names of each worker's running containers."""
        listing = "docker", "ps", "--format={{.Names}}"
        workers = self.lab.nodes("worker")
        return {name: self.lab.run("exec", f"-node={name}", *listing, expect=None).split() for name in workers}

    def tasks(self) -> set[str]:
        """Returns the names of the applications' running containers."""
        return {name for own in self.containers().values() for name in own if name.partition("_")[0] in COMPOSE}

    def crowded(self) -> list[str]:
        """Returns the services that run on fewer than two workers."""
        places = self.containers().values()
        counts = {each: sum(any(name.startswith(f"{each}.") for name in own) for own in places) for each in REPLICATED}
        return [service for service, count in counts.items() if count < 2]

    def home(self, volume: str) -> str:
        """Returns the worker with the volume's latest copy."""

        def find() -> str | None:
            times = {}
            for name, each in self.lab.nodes("worker").items():
                folder = self.as_mounted() / f"nodes/{each['id']}/disk/var/lib/docker/volumes/{volume}/_data"
                with contextlib.suppress(FileNotFoundError):  # a move or a restore may be replacing its files
                    if any(folder.iterdir()):
                        times[name] = (folder / LAST_WRITTEN[volume]).stat().st_mtime
            return max(times, key=lambda name: times[name], default=None)

        return str(until(f"a worker has {volume}", find))

    def apps_on(self, node: str) -> list[str]:
        """Returns the applications that have a volume on the node."""
        return sorted({volume.partition("_")[0] for volume in LAST_WRITTEN if self.home(volume) == node})

    def streams_on(self, node: str) -> list[str]:
        return [ON_VOLUMES[app] for app in self.apps_on(node)]
