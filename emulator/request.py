"""An HTTP request to AWS. This module needs only the standard library."""

import re
import urllib.parse
from typing import Any


class Request:
    """One request, with the service and operation that its headers and parameters name."""

    def __init__(self, method: str, path: str, headers: Any, body: bytes) -> None:
        self.method, self.path, self.headers = method, path, headers
        scope = re.search(r"Credential=[^/]+/\d+/([^/]+)/([^/]+)/", headers.get("Authorization", ""))
        self.region, self.service = scope.groups() if scope else ("?", "?")
        target = headers.get("X-Amz-Target", "")
        self.body = body
        form = "x-www-form-urlencoded" in headers.get("Content-Type", "")
        params = body.decode("latin-1") if form else path.partition("?")[2]
        self.parameters = urllib.parse.parse_qs(params, keep_blank_values=True)
        action = self.parameters.get("Action")
        self.operation = target.split(".")[-1] if target else action[0] if action else f"{method} {self._shape()}"
        if not scope and self.operation == "AssumeRoleWithWebIdentity":  # its token replaces the signature
            self.region, self.service = "us-east-1", "sts"

    def _shape(self) -> str:
        path, _, query = self.path.partition("?")
        keys = sorted(urllib.parse.parse_qs(query, keep_blank_values=True))
        return ("bucket" if path.strip("/").count("/") == 0 else "object") + ("?" + "&".join(keys) if keys else "")

    def __repr__(self) -> str:
        return f"{self.service}:{self.operation}"
