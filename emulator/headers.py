"""Python reads HTTP's headers with its parser of mails, which is slow. This module needs only the standard library."""

import http.client
from typing import Any


def parse_headers(fp: Any, _class: Any = http.client.HTTPMessage) -> Any:
    headers = _class()
    while line := fp.readline().rstrip(b"\r\n"):
        name, _, value = line.decode("latin-1").partition(":")
        headers.set_raw(name, value.lstrip(" \t"))
    return headers


def parse_quickly() -> None:
    """For all servers and clients of this process."""
    http.client.parse_headers = parse_headers
