"""measure.py COMMAND...: runs a test, and prints the processor time of all processes that it starts.

Linux's task clock also counts daemons, and the processes that end with a lab's namespaces. Where the user may not read
it, as on Debian without root, only the processes that somebody waited for are counted."""

import ctypes
import os
import platform
import signal
import struct
import subprocess
import sys

PERF_EVENT_OPEN = {"x86_64": 298, "aarch64": 241}  # the numbers of that system call
SOFTWARE, TASK_CLOCK, INHERIT, CLOSE_ON_EXEC = 1, 1, 2, 8


def open_task_clock() -> int:
    """Returns a descriptor that counts nanoseconds for this process and its descendants, or -1."""
    if platform.machine() not in PERF_EVENT_OPEN:
        return -1
    # The first version of perf_event_attr: type, size, config, three fields for samples, flags, and two more.
    attributes = struct.pack("=IIQ24xQ16x", SOFTWARE, 64, TASK_CLOCK, INHERIT)
    arguments = map(ctypes.c_long, (0, -1, -1, CLOSE_ON_EXEC))  # this process, any processor, no group
    return int(ctypes.CDLL(None).syscall(ctypes.c_long(PERF_EVENT_OPEN[platform.machine()]), attributes, *arguments))


def main() -> int:
    signal.signal(signal.SIGINT, lambda *_: None)  # the test gets Ctrl-C too, and cleans up
    clock = open_task_clock()
    code = subprocess.run(sys.argv[1:], check=False).returncode
    seconds = struct.unpack("=Q", os.read(clock, 8))[0] / 1e9 if clock >= 0 else sum(os.times()[:4])
    print(f"\nProcessor time: {seconds:.1f} s")
    return code if code >= 0 else 128 - code


if __name__ == "__main__":
    sys.exit(main())
