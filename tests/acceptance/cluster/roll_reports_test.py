"""`terrace roll` acts only on what the nodes have reported, and only one run at a time. The tests play the nodes."""

import datetime
import json
import re
import unittest
from typing import Any

import cluster
import world
from polling import until

BUCKET = f"{world.ACCOUNT}-harbor-cloudinit"


class Reports(cluster.AppliedCase):
    def setUp(self) -> None:
        super().setUp()
        client = world.session(self.moto.endpoint)
        self.s3, self.autoscaling = client("s3"), client("autoscaling")
        self.silent: set[str] = set()

    def nodes(self, role: str) -> list[str]:
        groups = self.autoscaling.describe_auto_scaling_groups(AutoScalingGroupNames=[f"harbor-{role}"])
        return [each["InstanceId"] for each in groups["AutoScalingGroups"][0]["Instances"]]

    def resize(self, role: str, size: int) -> list[str]:
        self.autoscaling.update_auto_scaling_group(
            AutoScalingGroupName=f"harbor-{role}", DesiredCapacity=size, MaxSize=size
        )
        return self.nodes(role)

    def put(self, name: str, document: object) -> None:
        self.s3.put_object(Bucket=BUCKET, Key=f"etcd/{name}.json", Body=json.dumps(document))

    def publish(self, age: int = 0) -> None:
        """Reports every node as working, except the silent ones."""
        etcd, workers = ([each for each in self.nodes(role) if each not in self.silent] for role in ("etcd", "worker"))
        time = datetime.datetime.now(datetime.UTC) - datetime.timedelta(seconds=age)
        members = [
            {"id": str(number), "name": name, "address": "10.10.1.9", "learner": False, "healthy": True}
            for number, name in enumerate(etcd, 1)
        ]
        self.put("machines", {"machines": [{"id": name, "address": "10.10.1.9"} for name in etcd + workers]})
        self.put("status", {"time": f"{time:%Y-%m-%dT%H:%M:%SZ}", "cluster_id": "1", "leader": "1", "members": members})

    def play_nodes(self) -> None:
        self.proxy.before = lambda _, request: self.publish() if request.path.endswith("etcd/status.json") else None

    def roll(self, *words: str) -> list[dict[str, Any]]:
        lines = self.terrace("roll", "-auto-approve", "-json", "-timeout=20s", *words).splitlines()
        return [event for event in map(json.loads, lines) if event["type"] != "wait"]

    def assert_roll_changes_nothing(self, role: str) -> None:
        self.proxy.clear()
        self.terrace("roll", "-auto-approve", "-all", "-max-unavailable=1", "-timeout=0s", role, expect=1)
        self.assertEqual([each for each in self.proxy.requests if re.match("Terminate|Update", each.operation)], [])

    def test_a_broken_worker_goes_first(self) -> None:
        (working,) = self.nodes("worker")
        self.silent = set(self.resize("worker", 2)) - {working}
        self.play_nodes()
        events = self.roll("-all", "worker")
        self.assertEqual([each["instance"] for each in events if each["type"] == "replace"], [*self.silent, working])
        self.assertEqual(events[-1], {"type": "done", "replaced": 2})

    def test_a_second_roll_is_locked_out_and_continues_a_killed_one(self) -> None:
        (working,) = self.nodes("worker")
        self.publish()
        clone = self.cluster.copy(self.proxy.endpoint)
        self.addCleanup(clone.close)
        with self.terrace.start("roll", "-auto-approve", "-all", "worker") as first:
            try:
                until("there is a new node", lambda: len(self.nodes("worker")) == 2)
                both = self.nodes("worker")
                refusal = clone.terrace("roll", "-auto-approve", "-all", "-timeout=0s", "worker", expect=1)
                self.assertEqual(self.nodes("worker"), both)
                self.assertIn("lock.json", refusal)
            finally:
                first.kill()
        clone.terrace("roll", "-auto-approve", "-all", "-timeout=0s", "worker", expect=1)
        self.assertEqual(set(self.nodes("worker")) & set(both), {working})
        self.assertNotIn("Versions", self.s3.list_object_versions(Bucket=BUCKET, Prefix="lock.json"))

    def test_an_old_or_unreadable_report_changes_nothing(self) -> None:
        self.publish(age=600)
        for role in "etcd", "worker":
            self.assert_roll_changes_nothing(role)
        for name in "status", "machines", "apps/status":
            self.publish()
            self.put(name, "damaged")
            for role in "etcd", "worker":
                with self.subTest(name=name, role=role):
                    self.assert_roll_changes_nothing(role)

    def test_health_that_was_not_seen_is_not_reported(self) -> None:
        self.assertEqual(self.roll("-all", "worker")[-1], {"type": "done", "replaced": 1, "verified": False})
        self.silent = set(self.nodes("worker"))
        self.publish()
        self.terrace("roll", "-timeout=0s", "worker", expect=1)

    def test_etcd_nodes_that_never_booted_are_replaced(self) -> None:
        (only,) = self.nodes("etcd")
        self.terrace("autorepair", "replace", "-auto-approve", only)
        self.assertNotIn(only, self.nodes("etcd"))
        for size in 1, 3:
            before = self.resize("etcd", size)
            self.roll("-all", "etcd")
            after = self.nodes("etcd")
            self.assertEqual((len(after), set(after) & set(before)), (size, set()))

    def test_one_of_three_etcd_nodes_never_booted(self) -> None:
        *working, broken = self.resize("etcd", 3)
        self.silent = {broken}
        self.play_nodes()
        replaced = [each["instance"] for each in self.roll("-all", "etcd") if each["type"] == "replace"]
        self.assertEqual((replaced[0], set(replaced[1:])), (broken, set(working)))

    def test_an_etcd_node_that_may_have_data_stays(self) -> None:
        (only,) = self.nodes("etcd")

        def assert_it_stays() -> None:
            self.assert_roll_changes_nothing("etcd")
            self.terrace("autorepair", "replace", "-auto-approve", only, expect=1)

        for name, document in (
            (f"nodes/{only}", {"instance": only, "address": "10.10.1.9", "data": True}),
            (f"nodes/{only}", "damaged"),
            ("cluster", {"state": "formed", "generation": 1, "token": "t", "cluster_id": "1", "seed": only}),
            ("cluster", "damaged"),
            ("status", "damaged"),
        ):
            with self.subTest(name=name, document=document):
                self.put(name, document)
                assert_it_stays()
            self.s3.delete_object(Bucket=BUCKET, Key=f"etcd/{name}.json")
        for name in f"nodes/{only}", "cluster", "status", "machines":
            with self.subTest(denied=name):
                self.proxy.before = lambda _, sent, name=name: world.DENIED if f"/{name}.json" in sent.path else None
                assert_it_stays()

    def test_the_only_member_goes_after_its_successor_has_joined(self) -> None:
        before = self.nodes("etcd")
        self.publish()
        self.terrace("roll", "-auto-approve", "-all", "-timeout=0s", "etcd", expect=1)
        self.assertEqual(self.nodes("etcd"), before)
        self.play_nodes()
        self.assertEqual([each["type"] for each in self.roll("-all", "etcd")], ["plan", "add", "replace", "done"])
        (successor,) = self.nodes("etcd")
        self.assertNotIn(successor, before)
        self.terrace("plan", "-detailed-exitcode", "-only", "etcd")


if __name__ == "__main__":
    unittest.main()
