"""Corrects FilterLogEvents: moto ignores logStreamNamePrefix, and sorts by time only on request.

https://docs.aws.amazon.com/AmazonCloudWatchLogs/latest/APIReference/API_FilterLogEvents.html"""

import json
from typing import Any

from moto.logs.exceptions import ResourceNotFoundException
from moto.logs.responses import LogsResponse

from .patching import operation_of

PAGE_EVENTS = 10_000


def place_of(event: dict[str, Any]) -> list[int]:
    return [event["timestamp"], event["ingestionTime"], int(event["eventId"])]


def install() -> None:
    @operation_of(LogsResponse)
    def filter_log_events(response: Any) -> str:
        asked = response._get_param
        group = response.logs_backend.groups.get(asked("logGroupName"))
        if not group:
            raise ResourceNotFoundException()
        after = json.loads(asked("nextToken", "[]"))
        events = [
            event
            for name, stream in group.streams.items()
            if name.startswith(asked("logStreamNamePrefix", "")) and name in asked("logStreamNames", [name])
            for event in stream.filter_log_events(asked("startTime"), asked("endTime"), asked("filterPattern"))
            if place_of(event) > after
        ]
        page = sorted(events, key=place_of)[: asked("limit", PAGE_EVENTS)]
        more = {"nextToken": json.dumps(place_of(page[-1]))} if len(page) < len(events) else {}
        return json.dumps({"events": page, **more})
