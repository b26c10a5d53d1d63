#!/usr/bin/env python3
"""Backs up, moves and restores a volume of random files, next to an SQLite database that is being written, in a lab of
one member and one worker. Compares the backup with restic alone. It needs root. TERRACE names the program."""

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
node_memory, swarm, world, writers_app = map(importlib.import_module, ("node_memory", "swarm", "world", "writers_app"))

FILE_MIB = 16


def peak_memory(stop: threading.Event, peaks: list[int]) -> None:
    while not stop.wait(0.5):
        for pid in swarm.processes_with("comm", "restic"):
            with contextlib.suppress(OSError):
                peaks += map(int, re.findall(r"VmHWM:\s+(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text()))


@contextlib.contextmanager
def measured(name: str, writers: Any) -> Iterator[None]:
    stop, peaks, began = threading.Event(), [0], time.time()
    threading.Thread(target=peak_memory, args=(stop, peaks), daemon=True).start()
    yield
    took = time.time() - began
    stop.set()
    writers.until_written(databases=("sqlite",))
    times = [began, *writers.acknowledged("sqlite", since=began).values()]
    away = max(after - before for before, after in itertools.pairwise(times))
    print(f"{name}: {took:.1f} s; no write for {away:.1f} s; restic used {max(peaks) >> 10} MiB", flush=True)


def measure(lab: Any, folder: pathlib.Path, gib: float, compares: bool) -> None:
    writers = writers_app.Writers(lab)
    compose = {"services": {"sqlite": writers.compose()["services"]["sqlite"]}, "volumes": {"sqlite": {}}}
    (folder / "compose.yaml").write_text(json.dumps(compose))
    lab.run("exec", "terrace", "apps", "deploy", "-name=shop", str(folder))
    volume = lab.docker("worker-1", "volume", "inspect", "--format={{.Mountpoint}}", "shop_sqlite").strip()
    fill = f'for n in $(seq {int(gib * 1024 / FILE_MIB)}); do head -c {FILE_MIB}M /dev/urandom >"$0/$n"; done; sync'
    lab.run("exec", "-node=worker-1", "sh", "-c", fill, volume)
    alone = f"""export RESTIC_PASSWORD=a RESTIC_REPOSITORY=s3:$AWS_ENDPOINT_URL/{world.ACCOUNT}-lab-backups/restic/alone
        export AWS_DEFAULT_REGION={world.REGION}; restic init && restic --no-cache backup "$0" """
    if compares:
        with measured("restic alone", writers):
            lab.run("exec", "-node=worker-1", "sh", "-c", alone, volume)
    for name in "the first backup", "the second backup":
        with measured(name, writers):
            lab.run("exec", "terrace", "apps", "backup", "shop")
    with measured("a roll that moves it", writers):
        lab.run("exec", "terrace", "roll", "-auto-approve", "-all", "worker")
    with measured("a restore", writers):
        lab.run("exec", "terrace", "apps", "restore", "-auto-approve", "shop")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("gib", metavar="GIB", type=float, nargs="?", default=1)
    parser.add_argument("--small", action="store_true", help="give the nodes the memory of a t3.micro; compare nothing")
    options = parser.parse_args()
    limit = [f"-memory={node_memory.NODE_MIB}"] * options.small
    with tempfile.TemporaryDirectory(prefix="lab-") as name:
        image = writers_app.save_image(pathlib.Path(name, "writers.tar"))
        began = time.time()
        with contextlib.closing(swarm.Swarm("-size=1", "-workers=1", "-backups", f"-preload={image}", *limit)) as lab:
            lab.run("exec", "terrace", "status", "-check")
            print(f"a healthy cluster: {time.time() - began:.1f} s", flush=True)
            lab.timeout = 3600
            with node_memory.watch_peaks(lab.directory) if limit else contextlib.nullcontext() as peaks:
                measure(lab, pathlib.Path(name), options.gib, compares=not limit)
            if peaks:
                print(f"the nodes' peaks without the page cache, in MiB: {peaks}")


if __name__ == "__main__":
    main()
