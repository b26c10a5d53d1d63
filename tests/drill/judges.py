"""Checks of a drill's history. Each is a pure function that returns its violations. Times are in seconds since 1970."""

import dataclasses
import time
from collections.abc import Collection, Iterable, Sequence

FAILING_FOR = 60  # and `status -check` must not be healthy
WELL_FOR = 120  # and it must not be critical
REPORT_TIMEOUT = 100  # after which `status` notices that the nodes cannot reach AWS (docs/reference/health.md)


@dataclasses.dataclass(frozen=True)
class Request:
    stream: str
    began: float
    ended: float
    error: str = ""
    version: str = ""  # that answered
    number: int = 0  # of a write

    def __str__(self) -> str:
        return f"{clock(self.began)} to {clock(self.ended)} {self.stream}: {self.error or self.version}"


@dataclasses.dataclass
class Outage:
    """A time in which the manual lets requests of these streams fail."""

    streams: Collection[str]
    began: float
    ended: float = float("inf")
    is_removal: bool = False  # the operator wants no answers

    def covers(self, request: Request) -> bool:
        return request.stream in self.streams and self.began <= request.ended and request.began <= self.ended


@dataclasses.dataclass(frozen=True)
class Verdict:
    began: float
    ended: float
    status: str
    codes: tuple[str, ...] = ()


@dataclasses.dataclass
class Settled:
    """A time between two deploys, in which only this version may answer."""

    stream: str
    version: str
    began: float
    ended: float = float("inf")


def clock(moment: float) -> str:
    return time.strftime("%H:%M:%S", time.gmtime(moment))


def lost_writes(requests: Iterable[Request], stream: str, stored: Collection[int], before: float) -> list[str]:
    acknowledged = (each for each in requests if each.stream == stream and not each.error and each.ended < before)
    return [f"write {each.number} is lost: {each}" for each in acknowledged if each.number not in stored]


def second_writers(log: Sequence[str]) -> list[str]:
    """`log` has a writer's name for each second in which it ran. No writer may return after another."""
    turns = [name for index, name in enumerate(log) if log[index - 1 : index] != [name]]
    return [f"{name} wrote next to {turns[i - 1]}" for i, name in enumerate(turns) if name in turns[:i]]


def failed_requests(requests: Iterable[Request], outages: Sequence[Outage]) -> list[str]:
    failures = (each for each in requests if each.error)
    return [f"a request failed: {each}" for each in failures if not any(outage.covers(each) for outage in outages)]


def not_removed(requests: Iterable[Request], outages: Sequence[Outage]) -> list[Request]:
    """A cluster is healthy without an application that its operator has removed."""
    return [each for each in requests if not any(outage.is_removal and outage.covers(each) for outage in outages)]


def wrong_verdicts(
    requests: Sequence[Request],
    verdicts: Iterable[Verdict],
    faults: Sequence[Outage],
    aws_lost: Sequence[float] = (),
    steps: Sequence[float] = (),
) -> list[str]:
    """A stream has failed for a minute if it had a failure in each ten seconds of it.

    `steps` are the times at which the steps began. A step begins only after all streams have answered, so a minute of
    failures has no beginning of a step or of its fault in it."""
    beginnings = [*steps, *(each.began for each in faults)]
    failures = [each for each in requests if each.error]

    def has_failed(stream: str, until: float) -> bool:
        if any(until - FAILING_FOR < each <= until for each in beginnings):
            return False
        starts = (until - back for back in range(10, FAILING_FOR + 1, 10))
        own = [each for each in failures if each.stream == stream]
        return all(any(each.began <= start + 10 and start <= each.ended for each in own) for start in starts)

    def still_fails(stream: str, verdict: Verdict) -> bool:
        """Only a new request shows that: an older one may wait on a connection that a fault has cut long ago. What a
        later step breaks does not show it either."""
        limit = min((each for each in beginnings if each > verdict.ended), default=float("inf"))
        later = [each for each in requests if each.stream == stream and verdict.began <= each.began]
        soon = max(verdict.ended + 10, min((each.began for each in later), default=0))
        return any(each.error and each.began <= soon and each.ended < limit for each in later)

    def was_well(verdict: Verdict) -> bool:
        troubles: list[Request | Outage] = [*failures, *faults]
        return not any(each.began <= verdict.ended and verdict.began - WELL_FOR <= each.ended for each in troubles)

    wrong = []
    for verdict in verdicts:
        if verdict.status == "healthy":
            if any(0 <= verdict.began - began <= REPORT_TIMEOUT for began in aws_lost):
                continue
            wrong += [
                f"{clock(verdict.began)} status is healthy, and {stream} has failed for a minute"
                for stream in sorted({each.stream for each in failures})
                if has_failed(stream, verdict.began) and still_fails(stream, verdict)
            ]
        elif verdict.status == "critical" and was_well(verdict):
            wrong.append(f"{clock(verdict.began)} status is critical after two good minutes: {verdict.codes}")
    return wrong


def wrong_versions(requests: Sequence[Request], times: Iterable[Settled]) -> list[str]:
    return [
        f"version {settled.version} should answer: {each}"
        for settled in times
        for each in requests
        if each.stream == settled.stream and settled.began < each.began and each.ended < settled.ended
        if not each.error and each.version != settled.version
    ]
