"""`status` names each record that can't be used, and no command takes one for absent. The tests play the nodes."""

import datetime
import json
import re
import unittest
from typing import Any

import cluster
import reports
import world

BUCKET = f"{world.ACCOUNT}-harbor-cloudinit"
CONFIG = f"{world.ACCOUNT}-harbor-config"
SAMPLES = world.ROOT / "tests/fixtures/records"
# Their readers delete them or check them by other means.
PASSING = re.compile(r".*/(requests|answers|jobs|output|input-\w+|tags|digests|load)/.*|.*(?<!\.json)$")
SHOWN_AT_ONCE = 8


def manual() -> dict[str, int]:
    """Returns the limit of each record by its key. A unit test keeps that table in step with the catalog."""
    page = (world.ROOT / "docs/internals/bucket.md").read_text()
    rows = re.findall(r"^\| `(\S+)` \|.*\| (\d+) ([KM])iB \|", page, re.M)
    return {key: int(size) << {"K": 10, "M": 20}[unit] for key, size, unit in rows}


def sample(pattern: str) -> bytes:
    return (SAMPLES / re.sub("[{}]", "", pattern).replace("/", "-")).read_bytes()


class Records(cluster.AppliedCase):
    def setUp(self) -> None:
        super().setUp()
        client = world.session(self.moto.endpoint)
        self.s3 = client("s3")
        groups = client("autoscaling").describe_auto_scaling_groups(AutoScalingGroupNames=["harbor-etcd"])
        self.member = groups["AutoScalingGroups"][0]["Instances"][0]["InstanceId"]

    def key_of(self, pattern: str) -> str:
        return pattern.format(ID=self.member, ROLE="worker", APP="shop", VERSION="v1", RUN="0123abcd")

    def put(self, key: str, body: bytes) -> None:
        self.s3.put_object(Bucket=BUCKET, Key=key, Body=body)

    def get(self, key: str) -> Any:
        return json.load(self.s3.get_object(Bucket=BUCKET, Key=key)["Body"])

    def problems(self, code: str = "unreadable") -> str:
        health = json.loads(self.terrace("status", "-json", "-check", expect=None))["health"]
        return "\n".join(f"{each['summary']}: {each['cause']}" for each in health["problems"] if each["code"] == code)

    def report(self, **more: object) -> None:
        """Reports that version v1 of shop runs, with three tasks of web."""
        report = json.loads(sample("etcd/apps/status.json")) | reports.SUPPORTED
        report["time"] = f"{datetime.datetime.now(datetime.UTC):%Y-%m-%dT%H:%M:%SZ}"
        report["applications"][0].update(more)
        self.put("etcd/apps/status.json", json.dumps(report).encode())

    def test_status_names_each_damage_of_each_record(self) -> None:
        limits = {pattern: limit for pattern, limit in manual().items() if not PASSING.fullmatch(pattern)}
        self.assertGreater(len(limits), 25)
        for pattern in limits:
            for app in ("shop", "blog"):  # the sample of the records names both
                self.put(self.key_of(pattern.replace("{APP}", app)), sample(pattern))
        self.assertEqual(self.problems(), "")
        # Only the records tell which versions are in use, and the report of etcd is read before its marker.
        alone = ["etcd/apps/records.json", "etcd/status.json"]
        others = [pattern for pattern in limits if pattern not in alone]
        groups = [alone, *(others[at : at + SHOWN_AT_ONCE] for at in range(0, len(others), SHOWN_AT_ONCE))]
        damages = {
            "emptied": lambda _: b"",
            "cut off": lambda pattern: sample(pattern)[:-3],
            "a wrong type": lambda _: b"[]",
            "too large": lambda pattern: sample(pattern) + b" " * limits[pattern],
        }
        for group in groups:
            keys = [self.key_of(pattern) for pattern in group]
            for name, damage in damages.items():
                for pattern in group:
                    self.put(self.key_of(pattern), damage(pattern))
                found = self.problems()
                self.assertEqual([key for key in keys if f"{key} is damaged" not in found], [], name)
            for pattern in group:
                self.put(self.key_of(pattern), sample(pattern))
            paths = tuple(f"/{key}" for key in keys)
            self.proxy.before = lambda _, request, paths=paths: world.DENIED if request.path.endswith(paths) else None
            found = self.problems()
            self.assertEqual([key for key in keys if f"{key} may not be read" not in found], [])
            self.proxy.before = None

    def test_status_names_records_that_others_show_to_have_existed(self) -> None:
        self.put("etcd/apps/records.json", sample("etcd/apps/records.json"))
        self.put("etcd/apps/status.json", b'{"time": "", "objects": ["etcd/apps/volumes.json"]}')
        found = self.problems()
        for key in ("wanted/shop.json", "versions/shop/v1.json", "volumes.json"):
            self.assertIn(f"etcd/apps/{key} has been deleted", found)

    def test_a_lost_request_is_made_up_only_from_a_recent_report(self) -> None:
        key = "etcd/apps/wanted/shop.json"
        self.put(key, b"{")
        self.put("etcd/apps/status.json", sample("etcd/apps/status.json").replace(b"2026-12-01", b"2020-12-01"))
        self.terrace("apps", "scale", "-detach", "shop", "web=4", expect=1)
        for lose in (lambda: self.put(key, b"{"), lambda: self.s3.delete_object(Bucket=BUCKET, Key=key)):
            lose()
            self.report()
            self.terrace("apps", "remove", "-detach", "-auto-approve", "shop")
            self.assertEqual(
                [self.get(key)[name] for name in ("version", "scales", "removed")], ["v1", {"web": 3}, True]
            )

    def test_a_failure_names_the_request(self) -> None:
        key = "etcd/apps/wanted/shop.json"

        def roll_back(_: int, request: Any) -> None:
            if request.method == "PUT" and key in request.path:
                self.report(request=self.get(key)["request"], failed={"version": "v1"}, runs=[])

        self.report()
        self.proxy.after = roll_back
        self.assertIn("Failed to scale shop", self.terrace("apps", "scale", "shop", "web=4", expect=1))

    def test_a_deploy_that_waits_can_be_withdrawn(self) -> None:
        self.terrace("apps", "deploy", "-detach", "apps/example")
        self.assertIn("not responding", self.terrace("apps", "status", "example", expect=1))
        self.terrace("apps", "remove", "-detach", "-auto-approve", "example")
        self.assertTrue(self.get("etcd/apps/wanted/example.json")["removed"])
        self.terrace("apps", "remove", "-detach", "-auto-approve", "other", expect=1)

    def test_only_the_directory_confirms_that_the_list_is_gone(self) -> None:
        self.report(name="example", lost_listing=True, scales={})
        self.terrace("apps", "deploy", "-detach", "-cluster=harbor", "apps/example", expect=1)
        self.terrace("apps", "deploy", "-detach", "apps/example")
        self.assertTrue(self.get("etcd/apps/wanted/example.json")["unlist"])

    def test_a_damaged_record_stops_a_roll(self) -> None:
        for key in ("worker/roll.json", "etcd/apps/status.json", "etcd/apps/volumes.json", "etcd/repairs.json"):
            self.put(key, b"{")
            self.proxy.clear()
            self.assertIn(key, self.terrace("roll", "-auto-approve", "-all", "worker", expect=1))
            self.assertEqual([each for each in self.proxy.requests if re.match("Terminate|Update", each.operation)], [])
            self.s3.delete_object(Bucket=BUCKET, Key=key)

    def test_stored_certificates(self) -> None:
        self.terrace.environment["TERRACE_CA_PASSPHRASE"] = "a-passphrase-for-tests"
        self.terrace("certs", "create")
        index, version = (
            each["Key"] for each in self.s3.list_objects_v2(Bucket=CONFIG, Prefix="terrace/certs/")["Contents"]
        )
        for key in (version, index):
            self.s3.delete_object(Bucket=CONFIG, Key=key)
            self.assertIn("The stored certificates", self.problems())
            self.terrace("up", "-auto-approve", "s3")
            self.assertEqual(self.problems(), "")
        self.s3.put_object(Bucket=CONFIG, Key=index, Body=b"{")
        self.assertIn(index, self.problems())

    def test_an_erased_state(self) -> None:
        place = {"Bucket": f"{world.ACCOUNT}-harbor-states", "Key": "worker/terraform.tfstate"}
        self.terrace("backend", "s3", "-auto-approve")
        self.s3.delete_object(**place)
        for _ in ("deleted", "emptied"):
            self.assertIn("worker", self.problems("state_missing"))
            self.assertIn("emptied or deleted", self.terrace("down", "-auto-approve", "worker", expect=1))
            self.s3.put_object(**place, Body=b"")


if __name__ == "__main__":
    unittest.main()
