"""The memory of plain nodes in a lab with -memory."""

import contextlib
import functools
import os
import pathlib
import threading
from collections.abc import Iterator

# A t3.micro's kernel leaves about 930 MiB. Plain nodes lack the system's own services, which get 130 of them.
NODE_MIB = 800


class Memory:
    """The control group of a node."""

    def __init__(self, instance: str) -> None:
        self.is_v2 = os.path.exists("/sys/fs/cgroup/cgroup.controllers")
        self.group = pathlib.Path("/sys/fs/cgroup", "" if self.is_v2 else "memory", f"terrace-lab-{instance}")
        self.exhausted = 0
        if not self.is_v2:
            # v1 counts a kill only in the victim's own group, which goes with its container.
            with open(self.group / "memory.oom_control") as control:
                self.events = os.eventfd(0, os.EFD_NONBLOCK)
                (self.group / "cgroup.event_control").write_text(f"{self.events} {control.fileno()}")

    def value(self, file: str, key: str) -> int:
        return int(dict(line.split() for line in (self.group / file).read_text().splitlines())[key])

    def kills(self) -> int:
        if self.is_v2:
            return self.value("memory.events", "oom_kill")
        try:
            self.exhausted += os.eventfd_read(self.events)
        except BlockingIOError:
            pass  # nothing new
        return self.exhausted + self.value("system/memory.oom_control", "oom_kill")

    def unreclaimable_mib(self) -> int:
        keys = ("anon", "shmem") if self.is_v2 else ("total_rss", "total_shmem")
        return sum(self.value("memory.stat", key) for key in keys) >> 20

    def programs(self) -> set[str]:
        names = set()
        for members in self.group.rglob("cgroup.procs"):
            try:
                names |= {pathlib.Path("/proc", pid, "comm").read_text().strip() for pid in members.read_text().split()}
            except OSError:
                pass  # it has gone meanwhile
        return names


@contextlib.contextmanager
def watch_peaks(directory: pathlib.Path) -> Iterator[dict[str, int]]:
    """Yields the peak of each instance of the lab, in MiB without the page cache. A thread keeps it up to date."""
    peaks: dict[str, int] = {}
    done, memory_of = threading.Event(), functools.cache(Memory)

    def sample() -> None:
        while not done.wait(0.1):
            for instance in (each.name for each in directory.glob("nodes/*")):
                with contextlib.suppress(OSError):  # it does not run
                    peaks[instance] = max(peaks.get(instance, 0), memory_of(instance).unreclaimable_mib())

    thread = threading.Thread(target=sample)
    thread.start()
    try:
        yield peaks
    finally:
        done.set()
        thread.join()
