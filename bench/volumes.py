#!/usr/bin/env python3
"""Backs up, moves and restores a volume in a lab of one member and one worker. The volume has an SQLite database, whose
writes show each pause, and a large file that is written all over. It needs root. TERRACE names the program."""

import argparse
import contextlib
import importlib
import itertools
import json
import pathlib
import re
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(ROOT), str(ROOT / "tests" / "harness")]
lab_booted, node_memory, polling, swarm, writers_app = (
    importlib.import_module(each) for each in ("lab_booted", "node_memory", "polling", "swarm", "writers_app")
)

PARTS = "backups", "move", "restore", "small-files"
SMALL_FILES = 200_000
HANDOVER_GIB = 2, 8
MAX_LONGER_SECONDS = 10  # that the larger file may stop the service
# Overwrites a page at a random place, about 50 times a second.
SCATTER = """while usleep 20000; do
  [ ! -e /data/large ] || dd if=/dev/urandom of=/data/large bs=8k count=1 conv=notrunc status=none \\
    seek=$$(((RANDOM * 32768 + RANDOM) % PAGES))
done"""


def peak_memory(stop: threading.Event, peaks: list[int]) -> None:
    while not stop.wait(0.5):
        for pid in swarm.processes_with("comm", "restic"):
            with contextlib.suppress(OSError):
                peaks += map(int, re.findall(r"VmHWM:\s+(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text()))


@contextlib.contextmanager
def measured(name: str, writers: Any) -> Iterator[list[float]]:
    """Yields a list that gets the longest time without a write."""
    pauses: list[float] = []
    stop, peaks, began = threading.Event(), [0], time.time()
    threading.Thread(target=peak_memory, args=(stop, peaks), daemon=True).start()
    yield pauses
    took = time.time() - began
    stop.set()
    writers.until_written(databases=("sqlite",))
    times = [began, *writers.acknowledged("sqlite", since=began).values()]
    away = max(after - before for before, after in itertools.pairwise(times))
    pauses.append(away)
    print(f"{name}: {took:.1f} s; no write for {away:.1f} s; restic used {max(peaks) >> 10} MiB", flush=True)


def in_volume(lab: Any, script: str) -> None:
    worker = max(lab.nodes("worker"))
    volume = lab.docker(worker, "volume", "inspect", "--format={{.Mountpoint}}", "shop_sqlite").strip()
    lab.run("exec", f"-node={worker}", "sh", "-ec", f'cd "$0"; {script}', volume)


def deploy_busy_file(lab: Any, writers: Any, folder: pathlib.Path, mib: int) -> None:
    def is_measured() -> bool:
        (volume,) = json.loads(lab.run("exec", "terrace", "apps", "volumes", "-json"))["volumes"]
        return bool(volume.get("bytes", 0) >= 0.9 * (mib << 20))

    sqlite = writers.compose()["services"]["sqlite"]
    scatter = sqlite | {"command": ["sh", "-c", SCATTER], "environment": {"PAGES": mib * 128}}
    compose = {"services": {"sqlite": sqlite, "scatter": scatter}, "volumes": {"sqlite": {}}}
    (folder / "compose.yaml").write_text(json.dumps(compose))
    lab.run("exec", "terrace", "apps", "deploy", "-name=shop", str(folder))
    in_volume(lab, f"rm -f large; head -c {mib}M /dev/urandom >new; chmod 666 new; sync -f new; mv new large")
    polling.until("the node has measured the volume", is_measured, 900)  # a roll goes by that size


def compare_handovers(lab: Any, folder: pathlib.Path) -> None:
    writers, away = writers_app.Writers(lab), []
    for gib in HANDOVER_GIB:
        deploy_busy_file(lab, writers, folder, gib * 1024)
        with measured(f"a roll with {gib} GiB", writers) as pauses:
            said = lab.run("exec", "terrace", "roll", "-auto-approve", "-all", "worker")
        if "has the data disk of" not in said:
            sys.exit(f"The roll has handed no disk over:\n{said}")
        away += pauses
    if away[1] - away[0] > MAX_LONGER_SECONDS:
        sys.exit(f"The larger file has stopped the service {away[1] - away[0]:.1f} s longer.")


def measure(lab: Any, folder: pathlib.Path, mib: int, parts: list[str]) -> None:
    def terrace(name: str, *words: str) -> None:
        with measured(name, writers):
            lab.run("exec", "terrace", *words)

    writers = writers_app.Writers(lab)
    deploy_busy_file(lab, writers, folder, mib)
    if "backups" in parts:
        terrace("the first backup", "apps", "backup", "shop")
        terrace("the second backup", "apps", "backup", "shop")
    if "move" in parts:
        with measured("one read of the large file", writers):
            in_volume(lab, "dd if=large of=/dev/null bs=4M iflag=direct")
        terrace("a roll that moves it", "roll", "-auto-approve", "-all", "worker")
    if "restore" in parts:
        terrace("a restore", "apps", "restore", "-auto-approve", "shop")
    if "small-files" in parts:
        in_volume(lab, f"rm large; head -c {SMALL_FILES * 100} /dev/urandom | split -b 100 -a 4; sync -f .")
        for name in "first", "second":
            terrace(f"the {name} backup of {SMALL_FILES:,} small files", "apps", "backup", "shop")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("gib", metavar="GIB", type=float, nargs="?", default=10, help="the size of the large file")
    parser.add_argument("--only", nargs="+", choices=PARTS, default=PARTS, help="a restore needs the backups")
    parser.add_argument("--handovers", action="store_true", help="only compare rolls with 2 GiB and with 8 GiB")
    parser.add_argument("--plain", action="store_true", help="nodes that don't boot, and so take no snapshots")
    parser.add_argument("--small", action="store_true", help="plain nodes with the memory of a t3.micro")
    options = parser.parse_args()
    limit = [f"-memory={node_memory.NODE_MIB}"] * options.small
    is_plain = options.plain or options.small
    with tempfile.TemporaryDirectory(prefix="lab-") as name:
        image = writers_app.save_image(pathlib.Path(name, "writers.tar"))
        words = "-size=1", "-workers=1", "-backups"
        began = time.time()
        lab = swarm.Swarm(*words, f"-preload={image}", *limit) if is_plain else lab_booted.BootedSwarm(*words)
        with contextlib.closing(lab):
            lab.run("exec", "terrace", "status", "-check")
            print(f"a healthy cluster: {time.time() - began:.1f} s", flush=True)
            if not is_plain:
                lab.push(image)
            lab.timeout = 3600
            with node_memory.watch_peaks(lab.directory) if limit else contextlib.nullcontext() as peaks:
                if options.handovers:
                    compare_handovers(lab, pathlib.Path(name))
                else:
                    measure(lab, pathlib.Path(name), int(options.gib * 1024), options.only)
            if peaks:
                print(f"the nodes' peaks without the page cache, in MiB: {peaks}")


if __name__ == "__main__":
    main()
