"""What operators do. Each operation checks its exit codes, and tells the scene which version must answer afterwards."""

import concurrent.futures
import itertools
import json
import shutil
import time
from collections.abc import Collection
from typing import Any

from judges import Outage
from plan import BROKEN, Step
from polling import until
from scene import LAST_WRITTEN, ON_VOLUMES, STREAMS, STREAMS_OF, WRITES_OF, Scene, Violation

STILL_RUNNING = 2
COMING_BACK = 300  # seconds for each part of the way back after a termination
SETTLING = 20  # seconds after the first answer, until all proxies have the new tasks


class Operations:
    def __init__(self, scene: Scene) -> None:
        self.scene = scene
        self.numbers = itertools.count(2)
        self.good = {"notes": ["1"], "shop": ["1"]}  # the versions that have run, in the order of their deploys
        self.running = {"notes": "1", "shop": "1"}
        self.backups: dict[str, tuple[str, float]] = {}  # each application's last one, and when it began

    def check(self, step: Step, code: int, expected: int) -> None:
        """During a fault, a good command may fail or stop waiting."""
        if code != expected and not (step.fault and code in (1, STILL_RUNNING)):
            raise Violation(f"the exit code is {code}, not {expected}:\n{self.scene.history.commands[-1]}")

    def change(self, step: Step, app: str, version: str, expected: int, *words: str, text: str = "") -> int:
        """Runs a command after which `version` answers if it exits with 0, and else the one before."""
        self.scene.unsettle(app)
        code = self.scene.terrace("apps", *words, text=text)[0]
        self.check(step, code, expected)
        while code == STILL_RUNNING and words[0] != "rollback":  # as an operator would
            code = self.scene.terrace("apps", *words, text=text)[0]
            self.check(step, code, expected)
        if code == 0:
            self.running[app] = version
            self.good[app] += [version] * (version not in self.good[app])
        if code != STILL_RUNNING:
            self.scene.settle(app, self.running[app])
        return code

    def new_version(self, app: str, broken: str = "") -> tuple[str, str]:
        version = str(next(self.numbers))
        return version, self.scene.write(app, version, broken)

    def deploy(self, step: Step) -> None:
        app = ("notes", "notes", "shop")[step.choice % 3]
        version, folder = self.new_version(app)
        self.change(step, app, version, 0, "deploy", folder)

    def deploy_broken(self, step: Step) -> None:
        broken = BROKEN[step.choice % len(BROKEN)]
        app = "shop" if broken == "lacks its login" else "notes"
        version, folder = self.new_version(app, broken)
        self.change(step, app, version, 1, "deploy", folder)

    def rollback(self, step: Step) -> None:
        index = self.good["notes"].index(self.running["notes"])
        if (
            self.change(step, "notes", self.good["notes"][index - 1], int(index == 0), "rollback", "notes")
            == STILL_RUNNING
        ):
            self.deploy(Step(None, step.fault, 0, 0))

    def scale(self, step: Step) -> None:
        self.change(step, "notes", self.running["notes"], 0, "scale", "notes", f"web={2 + step.choice % 2}")

    def restart(self, step: Step) -> None:
        app = ("notes", "shop")[step.choice % 2]
        self.change(step, app, self.running[app], 0, "restart", app)

    def maintenance(self, step: Step) -> None:
        with self.scene.outage(STREAMS_OF["shop"], 0, is_removal=True):
            code = self.scene.terrace("apps", "maintenance", "shop", "on")[0]
            self.check(step, code, 0)
            if code == 0 and not step.fault and any(self.scene.get("shop", "") for _ in range(10)):
                raise Violation("shop answers during its maintenance")
            while (code := self.scene.terrace("apps", "maintenance", "shop", "off")[0]) != 0:
                self.check(step, code, 0)

    def good_secret(self, step: Step) -> None:
        self.change(
            step, "notes", self.running["notes"], 0, "secret", "set", "notes", "key", text=f"good {step.choice}"
        )

    def bad_secret(self, step: Step) -> None:
        self.change(step, "notes", self.running["notes"], 1, "secret", "set", "notes", "key", text="bad")

    def rotate(self, step: Step) -> None:
        self.check(step, self.scene.terrace("apps", "secret", "rotate", "notes", "database_url")[0], 0)

    def run(self, step: Step) -> None:
        code = step.choice % 2 * 7
        self.check(
            step,
            self.scene.terrace("apps", "run", "notes", "tick", "--", "busybox", "sh", "-c", f"exit {code}")[0],
            code,
        )

    def remove_and_deploy(self, step: Step) -> None:
        with self.scene.outage(STREAMS_OF["shop"], 15, is_removal=True):
            self.check(step, self.scene.terrace("apps", "remove", "-auto-approve", "shop")[0], 0)
            version, folder = self.new_version("shop")
            while self.change(step, "shop", version, 0, "deploy", folder) != 0:
                self.scene.unsettle("shop")

    def roll(self, step: Step) -> None:
        role = ("etcd", "worker")[step.choice % 2]
        with self.scene.outage(ON_VOLUMES.values() if role == "worker" else [], 90 if step.fault else 0):
            self.check(step, self.scene.terrace("roll", "-auto-approve", "-all", role)[0], 0)

    def some_home(self, step: Step) -> str:
        return self.scene.home(list(LAST_WRITTEN)[step.choice // 13 % len(LAST_WRITTEN)])

    def lose_home(self, step: Step) -> None:
        """AWS terminates a worker with a volume. In half of the steps, it has lost power before."""
        self.terminate(self.some_home(step), has_crashed=step.choice % 2 == 1)

    def lose_node(self, step: Step) -> None:
        names = sorted(self.scene.lab.all_nodes())
        self.terminate(names[step.choice // 7 % len(names)], has_crashed=False)

    def lose_member(self, step: Step) -> None:
        """An etcd node dies. If it was the only one, etcd restores itself, and each task restarts."""
        scene, names = self.scene, sorted(self.scene.lab.nodes("etcd"))
        if len(names) > 1:
            self.terminate(names[step.choice // 7 % len(names)], has_crashed=True)
            return
        before = scene.tasks()
        with scene.outage(STREAMS, SETTLING):
            self.terminate(names[0], has_crashed=True)
            until("each task has stopped", lambda: not before & scene.tasks(), COMING_BACK, pause=2)
            self.until_answered(STREAMS)

    def terminate(self, node: str, has_crashed: bool) -> None:
        """Nobody acts, and there is no backup before it. No write may be lost."""
        scene, streams = self.scene, self.scene.streams_on(node)
        scene.history.faults.append(fault := Outage([], time.time()))
        with scene.outage(streams, SETTLING):
            if has_crashed:
                with scene.outage(STREAMS if node.startswith("worker") else [], 30):
                    scene.lab.run("kill", "-stay", node)
            scene.lab.run("replace", node)
            if streams:
                until(f"{node} has ended", lambda: node not in scene.lab.all_nodes(), COMING_BACK, pause=2)
                self.until_answered(streams)
        fault.ended = time.time()

    def until_answered(self, streams: Collection[str]) -> None:
        since = time.time()
        until(f"{', '.join(streams)} answer", lambda: self.scene.answered(since) >= set(streams), COMING_BACK, pause=2)

    def move(self, step: Step) -> None:
        home = self.some_home(step)
        instance = self.scene.lab.nodes("worker")[home]["id"]
        with self.scene.outage(self.scene.streams_on(home), 90 if step.fault else 0):
            self.check(step, self.scene.terrace("autorepair", "replace", "-auto-approve", instance)[0], 0)
            self.until_no_job_runs()

    def until_no_job_runs(self) -> list[dict[str, Any]]:
        """A job goes on after its command has lost AWS. Returns the jobs."""
        jobs: list[dict[str, Any]] = []

        def have_ended() -> bool:
            code, said = self.scene.terrace("apps", "volumes", "-json")
            jobs[:] = json.loads(said)["jobs"] if code == 0 else []
            return code == 0 and all(each["state"] != "active" for each in jobs)

        until("no job runs", have_ended, 900, pause=2)
        return jobs

    def data_job(self, step: Step, *words: str, killed_after: float = 0) -> dict[str, Any]:
        """Returns the job's end, or nothing if the command has requested none."""
        before = {each["id"] for each in self.until_no_job_runs()}
        if killed_after:
            self.scene.terrace("apps", *words, before=f"timeout -s KILL {killed_after}")
        code = self.scene.terrace("apps", *words)[0]
        self.check(step, code, 0)
        jobs = [each for each in self.until_no_job_runs() if each["id"] not in before]
        job = jobs[-1] | {"replaced": any(each.get("replaced") for each in jobs)} if jobs else {}
        if code == 0 and job.get("state") != "succeeded":
            raise Violation(f"the exit code is 0, and the job is {job}")
        return job

    def back_up(self, step: Step) -> None:
        app, began = step.app, time.time()
        with self.scene.outage([ON_VOLUMES[app]], 0):
            job = self.data_job(step, "backup", app)
        if job.get("state") == "succeeded":
            self.backups[app] = job["backup"], began

    def restore(self, step: Step) -> None:
        """An incomplete restore is repeated, as its message says."""
        if step.app not in self.backups:
            self.back_up(step)
        if step.app not in self.backups:
            return
        backup, began = self.backups[step.app]
        words = "restore", "-auto-approve", step.app, backup
        with self.scene.outage(STREAMS_OF[step.app], 90 if step.fault else 20):
            jobs = [self.data_job(step, *words, killed_after=(0, 0, 0.2, 1, 5, 15)[step.choice % 6])]
            while jobs[-1].get("replaced") and jobs[-1]["state"] == "failed":
                jobs.append(self.data_job(step, *words))
        if any(each.get("replaced") for each in jobs):
            self.scene.history.undone.append(Outage(WRITES_OF[step.app], began, time.time()))
            if step.choice % 2:
                del self.backups[step.app]

    def reboot(self, step: Step) -> None:
        nodes = self.scene.lab.all_nodes()
        name = sorted(nodes)[step.choice % len(nodes)]
        with self.scene.outage(self.scene.streams_on(name), 90):
            self.scene.lab.run("reboot", name)
            boots = nodes[name]["boots"]
            until(f"{name} has rebooted", lambda: self.scene.lab.all_nodes().get(name, {}).get("boots") != boots, 600)

    def resize(self, _: Step) -> None:
        members = 4 - len(self.scene.lab.nodes("etcd"))
        self.scene.lab.run("scale", str(members if members in (1, 3) else 3))

    def deploy_from_two_clones(self, step: Step) -> None:
        """The later deploy wins. The earlier one fails, unless it has ended by then."""
        clone = shutil.copytree(self.scene.cluster, self.scene.folder / f"clone-{next(self.numbers)}", symlinks=True)
        (first, folder), (second, other) = self.new_version("shop"), self.new_version("shop")
        self.scene.unsettle("shop")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            theirs = pool.submit(self.scene.terrace, "apps", "deploy", other, before=f"cd {clone} &&")
            codes = {first: self.scene.terrace("apps", "deploy", folder)[0], second: theirs.result()[0]}
        if step.fault:
            self.deploy(Step(None, step.fault, 2, 0))
            return
        winner = self.scene.get("shop", "cgi-bin/slow").split()[-1]
        if codes.get(winner) != 0:
            raise Violation(f"version {winner} answers, and the exit codes are {codes}")
        self.running["shop"] = winner
        self.scene.settle("shop", winner)

    def kill_and_repeat_a_deploy(self, step: Step) -> None:
        version, folder = self.new_version("notes")
        self.scene.unsettle("notes")
        self.scene.terrace("apps", "deploy", folder, before=f"timeout -s KILL {(0.2, 1, 5, 15)[step.choice % 4]}")
        self.change(step, "notes", version, 0, "deploy", folder)
