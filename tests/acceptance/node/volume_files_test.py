"""Seeded lives of files through backups, restores and moves, with restic.sh and the real restic. A full disk or a kill
strikes at any step, and the job is repeated. TERRACE_LIVES=FIRST-LAST chooses other seeds."""

import contextlib
import os
import pathlib
import random
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import unittest
from collections.abc import Callable

import data_scripts
import missing
from file_trees import Editor, describe

RESTIC = (data_scripts.PROGRAMS / "restic").resolve()
ROOM = 200 << 20
FAULTS_IN_A_LIFE = 3
STEP_TIMEOUT = 600


class StepFailed(AssertionError):
    pass


class Worker(data_scripts.Node):
    def __init__(self, root: pathlib.Path, repository: pathlib.Path, cleanups: contextlib.ExitStack) -> None:
        super().__init__(root, "restic.sh", repository)
        self.volume = root / "volumes/shop_data"
        self.volume.mkdir(parents=True)
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={ROOM}", "none", self.volume], check=True)
        cleanups.callback(subprocess.run, ["umount", "--lazy", self.volume], check=True)

    def leave_room(self, size: int) -> None:
        size += shutil.disk_usage(self.volume).used
        subprocess.run(["mount", "-o", f"remount,size={size}", self.volume], check=True)


class Life:
    def __init__(self, seed: int, template: pathlib.Path, cleanups: contextlib.ExitStack) -> None:
        folder = pathlib.Path(cleanups.enter_context(tempfile.TemporaryDirectory(prefix="files-")))
        self.repository = shutil.copytree(template, folder / "repository")
        self.home, self.other = (Worker(folder / name, self.repository, cleanups) for name in "ab")
        self.dice, self.fault_dice = random.Random(seed), random.Random(f"faults {seed}")
        self.faults = FAULTS_IN_A_LIFE
        self.dead_runs: list[str] = []
        self.before_pause: Callable[[], None] = lambda: self.edit(5)

    def edit(self, count: int) -> None:
        Editor(self.home.volume, self.dice).edit(count)

    def start(self, worker: Worker, step: str, **variables: str) -> subprocess.Popen[str]:
        variables |= {"RESTIC_REPOSITORY": "/shared", "RESTIC_PASSWORD_FILE": "/run/secrets/password"}
        variables |= {"RESTIC_CACHE_DIR": "/tmp/cache", "NODE": worker.root.name, "DEAD_RUNS": " ".join(self.dead_runs)}
        return worker.start(step, RESTIC.parents[1], **variables)

    def step(self, worker: Worker, step: str, **variables: str) -> dict[str, str]:
        """Returns the run's result."""
        fault = self.fault_dice.choice(("kill", "full", "", "", "", "")) if self.faults else ""
        if fault == "full":
            worker.leave_room(self.fault_dice.choice((4096, 50_000, 2_000_000)))

        def kill() -> None:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(run.pid, signal.SIGKILL)

        lines = []
        with self.start(worker, step, **variables) as run:
            timer = threading.Timer(0.6 * self.fault_dice.random() ** 2 if fault == "kill" else STEP_TIMEOUT, kill)
            timer.start()
            for line in run.stdout or []:
                lines.append(line)
                if line == "pause\n":
                    worker.leave_room(ROOM)
                    self.before_pause()
                    run.send_signal(signal.SIGUSR1)
            timer.cancel()
        worker.leave_room(ROOM)
        if run.returncode == 0:
            return dict(re.findall(r"(\w+)=(\w*)", "".join(lines[-1:])))
        self.dead_runs.append(worker.last_run)
        self.faults -= bool(fault)
        raise (StepFailed if fault else AssertionError)(f"{step} exited with {run.returncode}:\n{''.join(lines)}")

    def repeat(self, job: Callable[[], object]) -> None:
        while True:
            with contextlib.suppress(StepFailed):
                job()
                return

    def back_up(self) -> None:
        self.snapshot = self.step(self.home, "save", TAG="backup", MAX_PAUSE="600")["snapshot"]
        self.expected = self.saved = describe(self.home.volume)

    def restore(self) -> None:
        self.step(self.home, "fetch", SNAPSHOT=self.snapshot, SOURCES="shop_data=shop_data")
        self.repeat(lambda: self.step(self.home, "swap"))
        self.expected = self.saved

    def move(self) -> None:
        """Nothing erases what an earlier attempt has left."""
        last = {"snapshot": "", "since": ""}
        for _ in "while the services run", "after they have stopped":
            self.edit(15)
            previous, last = last, self.step(self.home, "copy-out", SINCE=last["since"])
            self.step(self.other, "copy-in", SNAPSHOT=last["snapshot"], PREVIOUS=previous["snapshot"])
        self.expected = describe(self.home.volume)
        self.home, self.other = self.other, self.home

    def prune(self) -> None:
        self.step(self.home, "forget", TAGS="draft")
        self.expected = describe(self.home.volume)


class Files(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls) -> None:
        cls.template = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="files-")))
        data_scripts.create_quick_repository(cls.template)

    def calm_life(self) -> Life:
        life = Life(0, self.template, self.enterContext(contextlib.ExitStack()))
        life.faults = 0
        life.before_pause = lambda: None
        return life

    def test_generated_lives(self) -> None:
        first, last = map(int, os.environ.get("TERRACE_LIVES", "1-6").split("-"))
        for seed in range(first, last + 1):
            with self.subTest(seed=seed), contextlib.ExitStack() as cleanups:
                life = Life(seed, self.template, cleanups)
                life.edit(25)
                for job in life.back_up, *life.dice.sample([life.move, life.restore, life.prune], 3):
                    life.edit(5)
                    life.repeat(job)
                    self.assertEqual(describe(life.home.volume), life.expected, job.__name__)

    def test_a_writer_that_is_not_paused_fails_the_backup_whatever_times_it_sets(self) -> None:
        life = self.calm_life()
        script = "while :; do i=$((i + 1)); touch -d @1 $i; sleep 0.02; done"
        writer = self.enterContext(subprocess.Popen(["sh", "-c", script], cwd=life.home.volume))
        self.addCleanup(writer.kill)
        with self.assertRaisesRegex(AssertionError, "during the pause"):
            life.back_up()

    def test_only_the_lock_of_a_dead_run_is_removed(self) -> None:
        life = self.calm_life()
        script, life.home.script = life.home.script, "restic backup --stdin-from-command -- sh -c 'kill -9 0'"
        life.start(life.home, "").communicate()
        life.home.script, killed = script, life.home.last_run
        with self.assertRaisesRegex(AssertionError, "exited with 11"):
            life.prune()
        life.dead_runs.append(killed)
        life.prune()
        self.assertEqual(list((life.repository / "locks").iterdir()), [])


if __name__ == "__main__":
    missing.require_root()
    if not RESTIC.exists():
        missing.skip_all("restic is not installed")
    if "TERRACE_OWN_MOUNTS" not in os.environ:  # so that a killed test leaves none
        os.execvp("unshare", ["unshare", "--mount", "env", "TERRACE_OWN_MOUNTS=1", sys.executable, "-B", *sys.argv])
    unittest.main()
