"""Plans and agents ask the same again and again. Until something is changed, they get the same response."""

import re
from collections.abc import Callable

from .connections import Response
from .request import Request
from .running_nodes import READING
from .strict import Strict

# What only a request can change. Instances, groups, volumes and a subnet's free addresses also change by themselves.
STEADY = re.compile(
    r"(s3|route53):(GET|HEAD) .*|iam:(Get|List)\w*(Role|Roles|Policy|Policies|InstanceProfile)|sts:GetCallerIdentity"
    r"|autoscaling:DescribeLifecycleHooks|ec2:Describe(AvailabilityZones|Images|InstanceType\w+|InternetGateways"
    r"|KeyPairs|LaunchTemplate\w+|RouteTables|SecurityGroup\w+|Vpcs|VpcAttribute)"
)
OBSERVING_CONTROLS = {"/callers", "/calls", "/disks", "/groups", "/objects", "/strict", "/watch-nodes", "/worlds"}
CHANGING_HEADERS = {"amz-sdk-invocation-id", "amz-sdk-request", "authorization", "x-amz-date"}
LARGEST = 100_000  # bytes of a response


class RepeatedReads:
    def __init__(self, strict: Strict) -> None:
        self.strict = strict
        self.of_s3: dict[object, Response] = {}
        self.of_others: dict[object, Response] = {}
        self.is_seeded = False  # then each request must draw its id, or the later objects get other ones

    def answer(self, request: Request, ask: Callable[[], Response]) -> Response:
        """Returns the response of `ask`, or the one that it has given to the same read."""
        if request.service == "?" or not READING.match(request.operation):
            self.is_seeded |= request.path.startswith("/moto-api/seed")
            self.forget(only_s3=request.service == "s3")
        elif STEADY.fullmatch(repr(request)) and not self.is_seeded and not self.takes_time():
            known, key = self.of_s3 if request.service == "s3" else self.of_others, key_of(request)
            status, _, content = response = known.get(key) or ask()
            if len(content) <= LARGEST and not status.endswith("Refused"):  # strict.py counts its refusals
                known[key] = response
            return response
        return ask()

    def takes_time(self) -> bool:
        """Returns whether changes become visible later, as on AWS."""
        return bool(self.strict.times.second or self.strict.late.enabled)

    def before_control(self, path: str) -> None:
        if path not in OBSERVING_CONTROLS:
            self.forget()

    def forget(self, only_s3: bool = False) -> None:
        self.of_s3.clear()
        if not only_s3:
            self.of_others.clear()


def key_of(request: Request) -> object:
    caller = request.headers["Authorization"].partition(",")[0]  # the access key, the region and the service
    headers = tuple(each for each in request.headers.items() if each[0].lower() not in CHANGING_HEADERS)
    return caller, request.method, request.path, headers, request.body
