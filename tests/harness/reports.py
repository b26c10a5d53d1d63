"""Writes the reports of a cluster whose instances don't boot."""

import datetime
import json
from collections.abc import Callable
from typing import Any

import world

BUCKET = f"{world.ACCOUNT}-harbor-cloudinit"
SUPPORTED = {"features": ["cancel"]}  # marks a report of the swarm as one of 0.4.0 or later


def ago(seconds: float, form: str = "%Y-%m-%dT%H:%M:%SZ") -> str:
    return (datetime.datetime.now(datetime.UTC) - datetime.timedelta(seconds=seconds)).strftime(form)


class Reports:
    """A base of test cases."""

    terrace: world.Terrace
    s3: Any
    etcd: list[str]
    workers: list[str]

    def nodes(self, role: str) -> list[str]:
        return [node["id"] for node in json.loads(self.terrace("nodes", "-json", role))]

    def put(self, key: str, document: object) -> None:
        if key == "apps/status" and isinstance(document, dict):
            document = SUPPORTED | document
        self.s3.put_object(Bucket=BUCKET, Key=f"etcd/{key}.json", Body=json.dumps(document))

    def report(
        self, healthy: int = 3, age: int = 0, silent: tuple[str, ...] = (), applications: tuple[dict, ...] = ()
    ) -> None:
        members = [
            {
                "id": str(number),
                "name": name,
                "address": f"10.10.1.{number}",
                "learner": False,
                "healthy": number <= healthy,
            }
            for number, name in enumerate(self.etcd, 1)
        ]
        self.put("status", {"time": ago(age), "cluster_id": "1", "leader": "1", "members": members})
        self.put(
            "machines",
            {
                "machines": [
                    {"id": node, "address": "10.10.5.9", "metadata": {"containers": "active"}}
                    for node in self.etcd + self.workers
                    if node not in silent
                ]
            },
        )
        self.put("apps/status", {"time": ago(age), "applications": applications, "problems": [], "instances": []})

    def edit(self, key: str, change: Callable[[dict], object]) -> None:
        document = json.load(self.s3.get_object(Bucket=BUCKET, Key=f"etcd/{key}.json")["Body"])
        change(document)
        self.put(key, document)
