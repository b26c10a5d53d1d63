"""measure.py POOL COMMAND...: runs a test of a pool (scheduling.cmake), and prints the processor time of all processes
that it starts.

Linux's task clock also counts daemons, and the processes that end with a lab's namespaces. Where the user may not read
it, as on Debian without root, only the processes that somebody waited for are counted."""

import contextlib
import ctypes
import os
import platform
import signal
import struct
import subprocess
import sys

PERF_EVENT_OPEN = {"x86_64": 298, "aarch64": 241}  # the numbers of that system call
SOFTWARE, TASK_CLOCK, INHERIT, CLOSE_ON_EXEC = 1, 1, 2, 8
SET_TIMER_SLACK, SLACK_NANOSECONDS = 29, 2_000_000  # prctl(2)
MEMORY_FOLDER, ROOM = "/dev/shm", 8 << 30
# The tests share the processors. With these, Terraform, Docker and etcd wake fewer threads and collect garbage less.
GO_SETTINGS = {"GOMAXPROCS": "1", "GOGC": "400"}


def open_task_clock() -> int:
    """Returns a descriptor that counts nanoseconds for this process and its descendants, or -1."""
    if platform.machine() not in PERF_EVENT_OPEN:
        return -1
    # The first version of perf_event_attr: type, size, config, three fields for samples, flags, and two more.
    attributes = struct.pack("=IIQ24xQ16x", SOFTWARE, 64, TASK_CLOCK, INHERIT)
    arguments = map(ctypes.c_long, (0, -1, -1, CLOSE_ON_EXEC))  # this process, any processor, no group
    return int(ctypes.CDLL(None).syscall(ctypes.c_long(PERF_EVENT_OPEN[platform.machine()]), attributes, *arguments))


def run_computing(command: list[str]) -> int:
    """Runs a test with a low priority, and with its temporary files in memory if there is room for programs."""
    os.nice(10)
    memory = os.statvfs(MEMORY_FOLDER)  # in a container, it is small and allows no programs
    if memory.f_bavail * memory.f_frsize >= ROOM and not memory.f_flag & os.ST_NOEXEC:
        os.environ.setdefault("TMPDIR", MEMORY_FOLDER)
    signal.signal(signal.SIGINT, lambda *_: None)  # the test gets Ctrl-C too, and cleans up
    return subprocess.run(command, check=False).returncode


def run_timed(command: list[str]) -> int:
    """Linux shares the processors among sessions first (sched(7), autogroup), and each node of a lab is one. In ctest's
    session, a test would get less than each of its nodes, which cost time while they wait for it."""
    # Go's runtime sleeps for microseconds at a time. With some slack, Docker and etcd wake far less often.
    ctypes.CDLL(None).prctl(SET_TIMER_SLACK, ctypes.c_ulong(SLACK_NANOSECONDS))
    test = subprocess.Popen(command, start_new_session=True)

    def pass_on(number: int, _: object) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(test.pid, number)

    for number in signal.SIGINT, signal.SIGTERM, signal.SIGHUP:
        signal.signal(number, pass_on)
    return test.wait()


def main() -> int:
    pool, *command = sys.argv[1:]
    os.environ |= GO_SETTINGS
    # The mocks start with this Python. The machine's may be a script of pyenv, which takes ten times as long.
    os.environ["PATH"] = f"{os.path.dirname(sys.executable)}:{os.environ['PATH']}"
    clock = open_task_clock()
    code = run_computing(command) if pool == "computing" else run_timed(command)
    seconds = struct.unpack("=Q", os.read(clock, 8))[0] / 1e9 if clock >= 0 else sum(os.times()[:4])
    print(f"\nProcessor time: {seconds:.1f} s")
    return code if code >= 0 else 128 - code


if __name__ == "__main__":
    sys.exit(main())
