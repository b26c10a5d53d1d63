"""The one way in which tests wait."""

import time
from collections.abc import Callable
from typing import TypeVar

T = TypeVar("T")


def until(
    what: str,
    condition: Callable[[], T],
    seconds: float = 60,
    details: Callable[[], str] | None = None,
    pause: float = 0,
) -> T:
    """Polls `condition`, at least `pause` seconds apart, and returns its first true value. On a timeout, fails with
    `what` and the text of `details`."""
    began = time.monotonic()
    interval = 0.02
    while not (value := condition()):
        waited = time.monotonic() - began
        if waited > seconds:
            raise AssertionError(f"not within {seconds} s: {what}" + (f"\n{details()}" if details else ""))
        time.sleep(max(interval, pause))
        # A long wait leaves the processors to other tests.
        interval = min(interval * 1.2, max(0.25, waited / 60), 2)
    return value
