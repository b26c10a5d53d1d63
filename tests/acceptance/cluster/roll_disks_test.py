"""`terrace roll` hands a large data disk over, and `terrace up` grows one. The tests play the swarm leader."""

import datetime
import json
import unittest
from typing import Any

import cluster
import world
from polling import until

BUCKET = f"{world.ACCOUNT}-harbor-cloudinit"
GROUP = "harbor-worker"
DENIED = b"<Response><Errors><Error><Code>UnauthorizedOperation</Code><Message>no</Message></Error></Errors></Response>"


class DiskCase(cluster.AppliedCase):
    def setUp(self) -> None:
        super().setUp()
        client = world.session(self.moto.endpoint)
        self.s3, self.autoscaling, self.ec2 = client("s3"), client("autoscaling"), client("ec2")
        ((self.worker, self.zone),) = self.workers().items()
        self.volume = self.disks()["/dev/xvdc"]["VolumeId"]

    def group(self) -> dict[str, Any]:
        (group,) = self.autoscaling.describe_auto_scaling_groups(AutoScalingGroupNames=[GROUP])["AutoScalingGroups"]
        return dict(group)

    def workers(self) -> dict[str, str]:
        return {each["InstanceId"]: each["AvailabilityZone"] for each in self.group()["Instances"]}

    def disks(self) -> dict[str, dict[str, Any]]:
        found = self.ec2.describe_volumes(Filters=[{"Name": "attachment.instance-id", "Values": [self.worker]}])
        return {each["Attachments"][0]["Device"]: each for each in found["Volumes"]}

    def put(self, name: str, **document: Any) -> None:
        self.s3.put_object(Bucket=BUCKET, Key=f"etcd/apps/{name}.json", Body=json.dumps(document))

    def kept(self, instance: str, **more: Any) -> dict[str, Any]:
        disk = {"volume": self.volume, "instance": instance, "role": "worker", "zone": self.zone, "gib": 100}
        return disk | {"state": "kept", "protected": True} | more


class Handovers(DiskCase):
    def setUp(self) -> None:
        super().setUp()
        self.publish(self.worker)

    def publish(self, holder: str, size: int = 2 << 30, **book: Any) -> None:
        volume = {"name": "shop_data", "app": "shop", "instance": holder, "movable": True, "bytes": size}
        tasks = [{"app": "shop", "task": name, "node": holder} for name in ("db.1", "web.1")]
        self.put(
            "status",
            time=f"{datetime.datetime.now(datetime.UTC):%Y-%m-%dT%H:%M:%SZ}",
            volumes={holder: ["shop_data"]},
            data={"backups": True, "volumes": [volume | {"services": ["db"]}]},
            usage={"tasks": tasks, "nodes": []},
        )
        self.put("disks", version=1, disks=[self.kept(holder)], **book)

    def requests(self) -> list[dict[str, Any]]:
        try:
            stored = self.s3.get_object(Bucket=BUCKET, Key="etcd/apps/disk-requests.json")
        except self.s3.exceptions.NoSuchKey:
            return []
        return list(json.load(stored["Body"])["requests"])

    def plan(self, *words: str) -> dict[str, Any]:
        return dict(json.loads(self.terrace("roll", "-dry-run", "-all", "-json", *words, "worker")))

    def test_the_plan_names_what_stops(self) -> None:
        shown = self.terrace("roll", "-dry-run", "-all", "worker")
        self.assertIn(f"{self.worker} has shop_data\n", shown)
        self.assertIn(f"{self.worker} runs shop web.1\n", shown)
        self.assertNotIn("deletes data", shown)
        volumes = {self.worker: ["shop_data"]}
        plan = self.plan()
        self.assertEqual((plan["handed_volumes"], plan["stopped_tasks"]), (volumes, {self.worker: ["shop web.1"]}))
        plan = self.plan("-max-surge=0")
        self.assertEqual((plan["kept_volumes"], "volumes" in plan), (volumes, False))
        self.publish(self.worker, size=500 << 20)
        plan = self.plan()
        self.assertEqual((plan["moved_volumes"], "stopped_tasks" in plan), (volumes, False))

    def test_a_killed_roll_restores_the_subnets_and_terminates_the_node_without_a_disk(self) -> None:
        subnets = self.group()["VPCZoneIdentifier"]
        self.cluster.set("worker_instance_type", '"t3.small"')
        self.terrace("up", "-auto-approve", "-only", "worker")
        self.publish(self.worker)

        def kill(_: int, request: world.Request) -> None:
            if request.operation == "UpdateAutoScalingGroup":
                first.kill()
                first.wait()

        self.proxy.after = kill
        with self.terrace.start("roll", "-auto-approve", "worker") as first:
            first.communicate(timeout=120)
        self.proxy.after = None
        self.assertNotIn(",", self.group()["VPCZoneIdentifier"])
        self.assertEqual(list(self.workers().values()), [self.zone] * 2)

        with self.terrace.start("roll", "-auto-approve", "worker") as second:
            try:
                (request,) = until("it asks the leader", self.requests)
            finally:
                second.kill()
        (new,) = self.workers().keys() - {self.worker}
        self.assertEqual((request["kind"], request["instance"], request["successor"]), ("hand-over", self.worker, new))
        self.assertEqual(self.group()["VPCZoneIdentifier"], subnets)

        orders = {self.worker: {"number": 2, "volume": ""}, new: {"number": 1, "volume": self.volume}}
        self.publish(new, orders=orders, outcomes={request["id"]: {"ended": True}})
        self.assertIn("no data disk", self.terrace("roll", "-auto-approve", "worker"))
        self.assertEqual((list(self.workers()), self.group()["DesiredCapacity"], len(self.requests())), ([new], 1, 1))

    def test_a_damaged_book_is_not_taken_for_no_disks(self) -> None:
        self.put("disks", version=1, disks="damaged")
        self.assertIn("disks.json is damaged", self.terrace("roll", "-auto-approve", "-all", "worker", expect=1))
        self.assertEqual(list(self.workers()), [self.worker])


class Growth(DiskCase):
    def sizes(self) -> list[int]:
        return [each["Size"] for _, each in sorted(self.disks().items())]

    def outdated(self) -> list[str]:
        return list(json.loads(self.terrace("roll", "-dry-run", "-json", "worker"))["outdated"])

    def test_up_grows_the_data_disk_without_a_roll_and_finishes_after_a_failure(self) -> None:
        self.cluster.set("worker_disk_gib", "{ data = 150 }")
        planned = self.terrace("plan", "-only", "worker")
        self.assertIn(f"{self.volume} of {self.worker}: 100 -> 150 GiB", planned)
        self.assertNotIn("terrace roll", planned)

        self.proxy.before = lambda _, request: (403, DENIED) if request.operation == "ModifyVolume" else None
        self.assertIn("has not grown", self.terrace("up", "-auto-approve", "-only", "worker", expect=1))
        self.proxy.before = None
        self.assertEqual(self.outdated(), [self.worker])
        self.terrace("up", "-only", "worker", expect=1)  # nobody answers its question
        self.assertEqual(self.sizes(), [16, 12, 100])

        self.assertIn("has 150 GiB now", self.terrace("up", "-auto-approve", "-roll", "-only", "worker"))
        self.assertEqual((self.sizes(), self.outdated(), list(self.workers())), ([16, 12, 150], [], [self.worker]))
        self.assertNotIn("GiB", self.terrace("up", "-only", "worker"))

        self.cluster.set("worker_disk_gib", "{ data = 120 }")
        self.assertIn("terrace roll worker", self.terrace("up", "-auto-approve", "-only", "worker"))
        self.assertEqual((self.sizes(), self.outdated()), ([16, 12, 150], [self.worker]))

    def test_the_book_says_which_disks_have_data(self) -> None:
        tags = [{"Key": "Cluster", "Value": "harbor"}, {"Key": "Role", "Value": "worker"}]
        made = {"AvailabilityZone": self.zone, "Size": 100}
        made["TagSpecifications"] = [{"ResourceType": "volume", "Tags": tags}]
        waiting, retiring, stray = (self.ec2.create_volume(**made)["VolumeId"] for _ in range(3))
        disks = [
            self.kept(self.worker, volume=self.disks()["/dev/xvdb"]["VolumeId"]),
            self.kept("i-gone", volume=waiting, state="waiting"),
            self.kept("i-emptied", volume=retiring, state="retiring"),
        ]
        self.put("disks", version=1, disks=disks)
        self.cluster.set("worker_disk_gib", "{ data = 150 }")
        self.terrace("up", "-auto-approve", "-only", "worker")
        loose = self.ec2.describe_volumes(VolumeIds=[waiting, retiring, stray])["Volumes"]
        self.assertEqual({each["VolumeId"]: each["Size"] for each in loose}, {waiting: 150, retiring: 100, stray: 100})
        self.assertEqual(self.sizes(), [16, 150, 100])


if __name__ == "__main__":
    unittest.main()
