"""The one way in which tests wait."""

import time
from collections.abc import Callable
from typing import TypeVar

T = TypeVar("T")
PAUSE_PER_PROBE = 4
LONGEST_PAUSE = 5  # a slower probe mostly waits, which costs nothing


def until(
    what: str,
    condition: Callable[[], T],
    seconds: float = 60,
    details: Callable[[], str] | None = None,
    pause: float = 0,
    eager: bool = False,
) -> T:
    """Polls `condition`, at least `pause` seconds apart, and returns its first true value. On a timeout, fails with
    `what` and the text of `details`.

    A pause is four times as long as the probe before it, and grows with the wait. That leaves the processors to what is
    awaited. Set `eager` to measure a time, or to see a state that passes."""
    asked = began = time.monotonic()
    interval = 0.02
    while not (value := condition()):
        now = time.monotonic()
        waited = now - began
        if waited > seconds:
            raise AssertionError(f"not within {seconds} s: {what}" + (f"\n{details()}" if details else ""))
        in_proportion = 0 if eager else min(PAUSE_PER_PROBE * (now - asked), LONGEST_PAUSE)
        time.sleep(max(pause, min(max(interval, in_proportion), seconds - waited)))
        interval = min(interval * 1.2, max(0.25, waited / (60 if eager else 12)), 2)
        asked = time.monotonic()
    return value
