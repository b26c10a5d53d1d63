"""An emulated AWS that needs no time for its work, for critical_path.py.

While the emulator works on a request, terrace is stopped, and so is the clock that delays responses and times the run.
All of terrace's own time counts."""

import os
import signal
import threading
import time
from typing import Any


class InstantAws:
    """The hooks of a world.Proxy: each answer comes `delay` seconds after its request, by now()."""

    def __init__(self, proxy: Any, delay: float) -> None:
        self.delay = delay
        self.process = 0  # terrace, once it is started
        self.started = threading.Event()
        self.calls: list[tuple[float, float, str]] = []
        self.working = threading.Lock()
        self.stopped_at = self.left_out = 0.0
        proxy.before, proxy.after = self.stop, self.go_on

    def now(self) -> float:
        with self.working:
            return time.monotonic() - self.left_out

    def stop(self, *_: Any) -> None:
        self.started.wait()
        self.working.acquire()
        os.kill(self.process, signal.SIGSTOP)
        self.stopped_at = time.monotonic()

    def go_on(self, _: int, request: Any) -> None:
        begun = self.stopped_at - self.left_out
        self.left_out += time.monotonic() - self.stopped_at
        os.kill(self.process, signal.SIGCONT)
        self.working.release()
        while (left := begun + self.delay - self.now()) > 0:
            time.sleep(left)
        self.calls.append((begun, self.now(), repr(request)))
