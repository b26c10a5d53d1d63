"""The one way in which tests wait."""

import time
from collections.abc import Callable
from typing import TypeVar

T = TypeVar("T")


def until(what: str, condition: Callable[[], T], seconds: float = 60, details: Callable[[], str] | None = None) -> T:
    """Polls `condition` and returns its first true value. On a timeout, fails with `what` and the text of `details`."""
    deadline = time.monotonic() + seconds
    interval = 0.02
    while not (value := condition()):
        if time.monotonic() > deadline:
            raise AssertionError(f"not within {seconds} s: {what}" + (f"\n{details()}" if details else ""))
        time.sleep(interval)
        interval = min(interval * 1.2, 0.25)  # a long wait leaves the processors to other tests
    return value
