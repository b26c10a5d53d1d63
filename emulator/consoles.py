"""The console output of instances."""

import base64
import datetime
import os
import pathlib
from typing import Any

from moto.core.responses import ActionResult
from moto.core.types import Base64EncodedString
from moto.ec2.responses import EC2Response

from .patching import operation_of

KEPT = 64 * 1024  # EC2 returns the last 64 KB


class Consoles:
    def __init__(self, nodes: pathlib.Path | None) -> None:
        """In the lab, `nodes`/INSTANCE/log is the console of an instance."""
        self.nodes = nodes
        self.written: dict[str, bytes] = {}  # by instance

    def output(self, instance: str) -> bytes:
        if instance in self.written or not self.nodes:
            return self.written.get(instance, b"")[-KEPT:]
        try:
            with open(self.nodes / instance / "log", "rb") as log:
                log.seek(max(0, log.seek(0, os.SEEK_END) - KEPT))
                return log.read(KEPT)
        except FileNotFoundError:
            return b""

    def install(self) -> None:
        @operation_of(EC2Response)
        def get_console_output(response: Any) -> Any:
            instance = response.ec2_backend.get_instance(response._get_param("InstanceId")).id
            output = self.output(instance)
            return ActionResult(
                {
                    "InstanceId": instance,
                    "Timestamp": datetime.datetime.now(datetime.UTC),
                    "Output": Base64EncodedString(base64.b64encode(output).decode()) if output else None,
                }
            )
