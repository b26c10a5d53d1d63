"""Seeded lives of files through backups, restores and moves, with restic.sh and the real restic. A full disk or a kill
strikes at any step, and the job is repeated. Even seeds live on btrfs. TERRACE_LIVES=FIRST-LAST chooses other seeds."""

import contextlib
import itertools
import mmap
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
import time
import unittest
from collections.abc import Callable

import data_scripts
import missing
from file_trees import Editor, acl_for, describe
from polling import until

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
        self.mount_volume(cleanups)

    def mount_volume(self, cleanups: contextlib.ExitStack) -> None:
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={ROOM}", "none", self.volume], check=True)
        cleanups.callback(subprocess.run, ["umount", "--lazy", self.volume], check=True)

    def leave_room(self, size: int) -> None:
        size += shutil.disk_usage(self.volume).used
        subprocess.run(["mount", "-o", f"remount,size={size}", self.volume], check=True)


class BtrfsWorker(Worker):
    """Has the layout of Docker's volumes on a new node."""

    def mount_volume(self, cleanups: contextlib.ExitStack) -> None:
        self.disk = self.root / "disk"
        script = """truncate -s 600M image && mkfs.btrfs --quiet image >/dev/null && mkdir disk snapshot
            mount -o loop image disk && chattr +C disk && mkdir -p disk/shop_data/_data disk/own/_data
            mount --bind disk/shop_data/_data volumes/shop_data && mount --bind disk/own/_data snapshot"""
        subprocess.run(["sh", "-ec", script], cwd=self.root, check=True)
        cleanups.callback(subprocess.run, ["umount", "--lazy", self.volume, self.root / "snapshot", self.disk])

    def leave_room(self, size: int) -> None:
        filler = self.disk / "filler"
        filler.unlink(missing_ok=True)
        self.btrfs("filesystem", "sync", self.disk)
        if size < ROOM:
            length = shutil.disk_usage(self.disk).free - size
            subprocess.run(["fallocate", f"--length={length}", filler], capture_output=True)  # it takes what there is

    def btrfs(self, *words: object) -> None:
        subprocess.run(["btrfs", "--quiet", *map(str, words)], check=True)

    def take_snapshot(self) -> None:
        snapshot = self.disk / "own/_data/disk"
        if snapshot.exists():
            self.btrfs("subvolume", "delete", snapshot)
        self.btrfs("subvolume", "snapshot", self.disk, snapshot)


class Life:
    def __init__(self, seed: int, template: pathlib.Path, cleanups: contextlib.ExitStack) -> None:
        folder = pathlib.Path(cleanups.enter_context(tempfile.TemporaryDirectory(prefix="files-")))
        self.repository = shutil.copytree(template, folder / "repository")
        kind = Worker if seed % 2 else BtrfsWorker
        self.home, self.other = (kind(folder / name, self.repository, cleanups) for name in "ab")
        self.dice, self.fault_dice = random.Random(seed), random.Random(f"faults {seed}")
        self.faults = FAULTS_IN_A_LIFE
        self.dead_runs: list[str] = []
        self.before_pause: Callable[[], None] = lambda: self.edit(5)
        self.answer, self.after_snapshot = signal.SIGUSR2, lambda _: self.edit(5)

    def edit(self, count: int) -> None:
        Editor(self.home.volume, self.dice).edit(count)

    def start(self, worker: Worker, step: str, **variables: str) -> subprocess.Popen[str]:
        variables |= {"RESTIC_REPOSITORY": "/shared", "RESTIC_PASSWORD_FILE": "/run/secrets/password"}
        variables |= {"RESTIC_CACHE_DIR": "/tmp/cache", "NODE": worker.root.name, "DEAD_RUNS": " ".join(self.dead_runs)}
        return worker.start(step, RESTIC.parents[1], **variables)

    def act_as_agent(self, worker: Worker, run: subprocess.Popen[str], takes_snapshot: bool) -> None:
        worker.leave_room(ROOM)
        self.before_pause()
        self.paused = describe(worker.volume)
        run.send_signal(signal.SIGUSR1)
        if takes_snapshot:
            worker.take_snapshot()
            run.send_signal(self.answer)
            if self.answer == signal.SIGUSR2:
                self.after_snapshot(run)

    def step(self, worker: Worker, step: str, **variables: str) -> dict[str, str]:
        """Returns the run's result."""
        fault = self.fault_dice.choice(("kill", "full", "", "", "", "")) if self.faults else ""
        if fault == "full":
            worker.leave_room(self.fault_dice.choice((4096, 50_000, 2_000_000)))

        def kill() -> None:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(run.pid, signal.SIGKILL)

        lines = self.lines = []
        with self.start(worker, step, **variables) as run:
            timer = threading.Timer(0.6 * self.fault_dice.random() ** 2 if fault == "kill" else STEP_TIMEOUT, kill)
            timer.start()
            for line in run.stdout or []:
                lines.append(line)
                if line in ("pause\n", "snapshot\n"):
                    self.act_as_agent(worker, run, takes_snapshot=line == "snapshot\n")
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
        self.saved, self.expected = self.paused, describe(self.home.volume)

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
        self.step(self.home, "check", SNAPSHOTS=self.snapshot, SUBSET="1/10", TRIED=self.snapshot)
        self.expected = describe(self.home.volume)


class Files(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls) -> None:
        cls.template = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="files-")))
        data_scripts.create_quick_repository(cls.template)

    def calm_life(self, on_btrfs: bool = False) -> Life:
        life = Life(0 if on_btrfs else 1, self.template, self.enterContext(contextlib.ExitStack()))
        life.faults = 0
        life.before_pause = lambda: None
        return life

    def test_generated_lives(self) -> None:
        first, last = map(int, os.environ.get("TERRACE_LIVES", "1-6").split("-"))
        for seed in range(first, last + 1):
            with self.subTest(seed=seed), contextlib.ExitStack() as cleanups:
                life = Life(seed, self.template, cleanups)
                life.edit(25)
                for job in life.back_up, life.back_up, *life.dice.sample([life.move, life.restore, life.prune], 3):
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
        # BusyBox can be built without -cmin. A static one prefers its own find to a file, but not to a function.
        life.home.script = 'find() { case $* in *-cmin*) return 1 ;; esac; command find "$@"; }\n' + life.home.script
        with self.assertRaisesRegex(AssertionError, "during the pause"):
            life.back_up()

    def test_a_write_through_mmap_that_changes_no_time_is_saved_whatever_has_read_the_file_before(self) -> None:
        """Only the first write to a page changes its file's time, until the page is on the disk. tmpfs has no disk."""
        lives = []
        for step in "warm-up", "save", "copy-out":
            life = self.calm_life()
            path = life.home.volume / "mapped"
            path.write_bytes(b"0")
            mapped = self.enterContext(mmap.mmap(self.enterContext(path.open("r+b")).fileno(), 0))
            mapped[:] = b"1"
            life.step(life.home, step, TAG="earlier", MAX_PAUSE="600", SINCE="")
            mapped[:] = b"2"
            lives.append((step, life, path))
        written = path.stat().st_mtime
        until("no draft takes the files for recent", lambda: time.time() > written + 3, 10)
        for step, life, path in lives:
            with self.subTest(step):
                life.back_up()
                life.restore()
                self.assertEqual(path.read_bytes(), b"2")

    def assert_saved(self, life: Life) -> None:
        life.edit(5)
        life.restore()
        self.assertEqual(describe(life.home.volume), life.saved)

    def test_the_second_snapshot_reads_only_what_has_changed_and_nothing_pauses_for_restic(self) -> None:
        life = self.calm_life(on_btrfs=True)
        life.after_snapshot = lambda _: None
        for name in "ab":
            (life.home.volume / name).write_text("first")
        life.back_up()
        Editor(life.home.volume, life.dice).overwrite(life.home.volume / "a")
        life.back_up()
        self.assertRegex("".join(life.lines), r"Files: +0 new, +1 changed, +1 unmodified")
        self.assertNotIn("pause\n", life.lines)
        self.assert_saved(life)

    def test_without_a_snapshot_of_all_files_restic_reads_them_in_the_pause(self) -> None:
        for cause in "refused", "subvolume":
            with self.subTest(cause):
                life = self.calm_life(on_btrfs=True)
                inner = life.home.volume / "inner"
                if cause == "refused":
                    life.answer = signal.SIGHUP
                    inner.mkdir()
                else:
                    life.home.btrfs("subvolume", "create", inner)
                (inner / "file").write_text("inside")
                life.back_up()
                self.assertIn("pause\n", life.lines)
                self.assert_saved(life)

    def test_a_folder_of_the_node_is_saved_in_the_pause_and_a_single_file_is_named(self) -> None:
        life = self.calm_life(on_btrfs=True)
        name = "%2Fopt%2Fdata%2Fa%20b"
        folder = life.home.root / "volumes" / name
        folder.mkdir()
        Editor(folder, life.dice).edit(15)
        file = folder.with_name("%2Fopt%2Fdata%2Fa.db")
        file.write_text("rows")
        saved = describe(folder)
        life.back_up()
        self.assertLessEqual({"pause\n", f"files={file.name}\n"}, set(life.lines))
        file.unlink()
        Editor(folder, life.dice).edit(15)
        life.step(life.home, "fetch", SNAPSHOT=life.snapshot, SOURCES=f"{name}={name} shop_data=shop_data")
        life.step(life.home, "swap")
        self.assertEqual(describe(folder), saved)

    def test_a_claim_creates_a_folder_and_refuses_one_with_files(self) -> None:
        life = self.calm_life()
        claim = {"UNKNOWN": "", "FOLDERS": "/opt/data/a b/c\n/opt/data/d"}
        life.step(life.home, "claim", **claim)
        (life.home.root / "opt/data/a b/c/file").write_text("another's")
        self.assertTrue((life.home.root / "opt/data/d").is_dir())
        with self.assertRaisesRegex(AssertionError, "/opt/data/a b/c is not empty"):
            life.step(life.home, "claim", **claim)

    def test_a_fetch_refuses_a_folder_that_a_link_shares(self) -> None:
        """The judge is the kernel, in the node's root."""
        life = self.calm_life()
        life.edit(5)
        life.back_up()
        node = life.home.root / "node"
        folders = ["/var/opt/data/a", "/var/opt/data/a/in", "/var/opt/data/a b", "/var/opt/data/c*", "/srv"]
        for folder in folders:
            (node / folder[1:]).mkdir(parents=True)
        (node / "opt").symlink_to("var/opt")
        paths = [each.removeprefix("/var") for each in folders]
        for number in range(8):
            link, target = life.dice.choice(["/opt/data", "/srv"]) + f"/link{number}", life.dice.choice(paths)
            relative = "../" * (3 if link.startswith("/opt") else 1) + f".{target}/"
            (node / link[1:]).symlink_to(life.dice.choice([target, relative]))
            paths.append(link)
        resolve = "import os, sys; os.chroot(sys.argv[1]); print(*map(os.path.realpath, sys.argv[2:]), sep='\\n')"
        lines = subprocess.check_output([sys.executable, "-c", resolve, node, *paths], text=True).splitlines()
        real = dict(zip(paths, lines, strict=True))

        def overlap(*pair: str) -> bool:
            return os.path.commonpath(pair) in pair

        outcomes = set()
        for folder, other in life.dice.sample(list(itertools.permutations(paths, 2)), 16):
            is_shared = overlap(real[folder], real[other]) and not overlap(folder, other)
            outcomes.add(is_shared)
            with self.assertRaisesRegex(AssertionError, "symbolic link") if is_shared else contextlib.nullcontext():
                written = f"{folder}\n{other}"
                life.step(life.home, "fetch", SNAPSHOT=life.snapshot, SOURCES="", FOLDERS=folder, WRITTEN=written)
        self.assertEqual(outcomes, {True, False})

    def test_a_snapshot_that_is_dropped_gives_no_backup_of_what_was_left(self) -> None:
        life = self.calm_life(on_btrfs=True)
        life.edit(25)

        def drop(run: subprocess.Popen[str]) -> None:
            self.assertEqual(run.stdout.readline(), "resume\n")
            run.send_signal(signal.SIGHUP)
            life.home.btrfs("subvolume", "delete", life.home.disk / "own/_data/disk")

        life.after_snapshot = drop
        with self.assertRaisesRegex(AssertionError, "nearly full"):
            life.back_up()

    def test_a_restore_brings_back_the_attributes_of_the_volume_itself(self) -> None:
        life = self.calm_life(on_btrfs=True)
        life.after_snapshot = lambda _: None
        acl = acl_for(33)
        saved = {"system.posix_acl_access": acl, "system.posix_acl_default": acl, "user.mark": b"saved"}
        (life.home.volume / "file").write_text("without an ACL")
        for name, value in saved.items():
            os.setxattr(life.home.volume, name, value)
        life.back_up()
        os.removexattr(life.home.volume, "system.posix_acl_access")
        os.setxattr(life.home.volume, "user.mark", b"later")
        self.assert_saved(life)
        self.assertEqual({name: os.getxattr(life.home.volume, name) for name in saved}, saved)

    def test_a_restore_brings_back_the_capabilities_of_a_program(self) -> None:
        life = self.calm_life()
        (life.home.volume / "server").write_text("binds to port 80")
        os.setxattr(life.home.volume / "server", "security.capability", bytes.fromhex("0100000200040000") + bytes(12))
        life.back_up()
        self.assert_saved(life)

    def test_attributes_that_no_run_may_set_stop_a_move_but_no_restore(self) -> None:
        for name in "security.NTACL", "trusted.overlay.opaque":
            with self.subTest(name):
                life = self.calm_life(on_btrfs=True)
                life.after_snapshot = life.edit = lambda _: None
                file = life.home.volume / "file"
                file.write_text("saved")
                os.setxattr(file, name, b"y")
                with self.assertRaisesRegex(AssertionError, "copy-in exited"):
                    life.move()
                life.back_up()
                file.write_text("changed")
                life.restore()
                self.assertEqual((file.read_text(), os.listxattr(file)), ("saved", []))

    def test_only_a_folder_of_dockers_is_erased(self) -> None:
        for is_dockers in True, False:
            life = self.calm_life(on_btrfs=is_dockers)
            (life.home.volume / "file").write_text("data")
            life.step(life.home, "erase")
            self.assertEqual((life.home.volume / "file").exists(), not is_dockers)

    def test_a_trial_fetches_no_dump_that_the_disk_has_little_room_for(self) -> None:
        life = self.calm_life()
        room = shutil.disk_usage(life.home.root).free
        with self.assertRaisesRegex(AssertionError, "exited with 71"):
            life.step(life.home, "fetch-dump", SNAPSHOT="latest", TRIAL_BYTES=str(room))

    def test_only_the_lock_of_a_dead_run_is_removed(self) -> None:
        life = self.calm_life()
        life.back_up()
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
