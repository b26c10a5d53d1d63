"""The commands that ask for a job on an application's data. The test writes the swarm leader's report."""

import json
import unittest
from typing import Any

import cluster
import reports
import world

JOBS = "etcd/apps/jobs/"
VOLUME = {"name": "shop_data", "app": "shop", "instance": "i-1", "id": "a", "supported": True, "movable": True}


class DataRequests(cluster.AppliedCase, reports.Reports):
    stacks = ("s3",)

    def setUp(self) -> None:
        super().setUp()
        self.s3 = world.session(self.moto.endpoint)("s3")
        self.publish()

    def publish(self, volume: dict[str, Any] = VOLUME, **more: Any) -> None:
        shop = {"name": "shop", "version": "v1", "request": "r1", "state": "running", "ended": True, "runs": []}
        shop |= {"awaited_volumes": ["shop_data"], "services": [{"name": "web", "state": "running"}]}
        report = {"time": reports.ago(0), "applications": [shop]}
        self.put("apps/status", report | {"data": {"backups": True, "volumes": [volume]}} | more)

    def read(self, key: str) -> Any:
        return json.load(self.s3.get_object(Bucket=reports.BUCKET, Key=key)["Body"])

    def request(self, *words: str) -> str:
        return str(json.loads(self.terrace("apps", "volumes", *words, "-detach", "-json"))["id"])

    def test_a_repeated_move_waits_for_the_first(self) -> None:
        first = self.request("move", "shop_data", "i-2")
        self.assertEqual(self.request("move", "shop_data", "i-2"), first)
        self.s3.delete_object(Bucket=reports.BUCKET, Key=f"{JOBS}{first}.json")
        move = {"app": "shop", "id": first, "type": "job", "kind": "move", "subject": "shop_data"}
        move |= {"node": "i-1", "target": "i-2"}
        for instance in "i-1", "i-2":  # before and after the volume is assigned to its new node
            self.publish(VOLUME | {"instance": instance}, requests=[move])
            for options in (), ("-node=i-1",):
                self.assertEqual(self.request("move", *options, "shop_data", "i-2"), first)
        self.assertNotIn("Contents", self.s3.list_objects_v2(Bucket=reports.BUCKET, Prefix=JOBS))

        for requests in (
            [move | {"stopping": True}],
            [move | {"target": "i-3"}],
            [move | {"subject": "shop_other"}],
            [move, move | {"id": "0123abcd", "target": "i-3"}],
        ):
            self.publish(requests=requests)
            other = self.request("move", "shop_data", "i-2")
            self.assertNotEqual(other, first)
            self.s3.delete_object(Bucket=reports.BUCKET, Key=f"{JOBS}{other}.json")

    def test_the_names_of_a_volume(self) -> None:
        """acceptance/backups has `apps restore`, and acceptance/imports `apps copy`."""
        self.put("apps/wanted/shop", {"request": "r1", "version": "v1"})
        self.publish(VOLUME | {"lost": True})
        delete = "delete", "-auto-approve", "-allow-data-loss"
        for name in "shop_data", "shop:data", "shop:shop_data":
            self.assertEqual(self.read(f"{JOBS}{self.request(*delete, name)}.json")["volume"], "shop_data")
        self.publish()
        for name in "shop_data", "shop:data", "shop:shop_data":
            self.assertEqual(self.read(f"{JOBS}{self.request('move', name, 'i-2')}.json")["volume"], "shop_data")
        for name in "shop_data", "shop:data", "shop:shop_data", "data":
            self.put("apps/wanted/shop", {"request": "r1", "version": "v1"})
            self.terrace("apps", "volumes", "create", "-detach", "shop", name)
            self.assertEqual(self.read("etcd/apps/wanted/shop.json")["empty_volumes"]["names"], ["shop_data"])
        for name in "blog:data", "blog:shop_data", "shop:", ":data", "shop", "data":
            said = self.terrace("apps", "volumes", *delete, "-detach", name, expect=1)
            self.assertEqual("shop:data" in said, name == "data", said)

    def test_a_wait_names_its_obstacle_once(self) -> None:
        obstacle, sent = "the node i-1 is down", []

        def report(_: int, request: world.Request) -> None:
            if request.method == "PUT" and JOBS in request.path:
                sent.append(request.path.rpartition("/")[2][:8])
                backup = {"app": "shop", "id": sent[0], "type": "job", "kind": "backup", "doing": "Saving"}
                self.publish(requests=[backup | {"obstacle": obstacle, "stopping": len(sent) > 1}])

        self.proxy.after = report
        for command in "backup", "cancel":
            self.assertEqual(self.terrace("apps", command, "-timeout=1s", "shop", expect=2).count(obstacle), 1)
        self.assertIn(obstacle, self.terrace("apps", "status", "shop"))


if __name__ == "__main__":
    unittest.main()
