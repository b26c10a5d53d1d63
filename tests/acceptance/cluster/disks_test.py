"""The operator's side of kept disks: the guard, `down`, `status` and `apps volumes recover`. The instances don't boot,
so the test acts as the swarm leader."""

import json
import subprocess
import time
import unittest
from typing import Any

import advice
import cluster
import faults_test
import world
from polling import until
from reports import BUCKET, Reports

SPOT = '{ instance_types = ["t3.micro", "t3.small"] }'
TAGS = [{"Key": "Cluster", "Value": "harbor"}, {"Key": "Role", "Value": "worker"}]
LEADERS = [*TAGS, {"Key": "TerraceSnapshot", "Value": "regular"}]
RECOVER = ("apps", "volumes", "recover")
CONSENT = ("-auto-approve", "-allow-data-loss")


def words(text: str) -> str:
    return " ".join(text.replace("│", " ").split())


class Disks(Reports, cluster.AppliedCase):
    def setUp(self) -> None:
        super().setUp()
        client = world.session(self.moto.endpoint)
        self.s3, self.ec2 = client("s3"), client("ec2")
        client("ssm").put_parameter(Name="/harbor/etcd/ca", Value="a CA", Type="SecureString")
        self.etcd, self.workers = self.nodes("etcd"), self.nodes("worker")
        (self.worker,) = self.workers
        attached = self.ec2.describe_volumes(Filters=[{"Name": "attachment.instance-id", "Values": self.workers}])
        (data,) = (each for each in attached["Volumes"] if each["Attachments"][0]["Device"].endswith("xvdc"))
        self.volume, self.zone = data["VolumeId"], data["AvailabilityZone"]
        self.place("shop_data")

    def place(self, *names: str) -> None:
        copy = {"app": "shop", "instance": self.worker, "state": "in-use", "number": 1, "services": {"db": 1}}
        home = {"app": "shop", "service": "db", "volumes": names, "instances": [self.worker]}
        self.put("apps/volumes", {"copies": [copy | {"name": each, "id": each} for each in names], "homes": [home]})

    def disk(self, **members: Any) -> dict[str, Any]:
        usual = {"volume": self.volume, "instance": self.worker, "role": "worker", "zone": self.zone, "gib": 100}
        return usual | {"state": "kept", "since": int(time.time()), "protected": True} | members

    def book(self, *disks: dict[str, Any], **members: Any) -> None:
        self.put("apps/disks", {"version": 1, "disks": disks} | members)

    def keep(self, *others: dict[str, Any]) -> None:
        mapping = {"DeviceName": "/dev/xvdc", "Ebs": {"VolumeId": self.volume, "DeleteOnTermination": False}}
        self.ec2.modify_instance_attribute(InstanceId=self.worker, BlockDeviceMappings=[mapping])
        self.book(self.disk(), *others)

    def new_volume(self, tags: list[dict[str, str]] = TAGS) -> str:
        tagged = [{"ResourceType": "volume", "Tags": tags}]
        return self.ec2.create_volume(AvailabilityZone=self.zone, Size=100, TagSpecifications=tagged)["VolumeId"]

    def new_snapshot(self, volume: str, tags: list[dict[str, str]] = LEADERS) -> str:
        tagged = [{"ResourceType": "snapshot", "Tags": tags}]
        return self.ec2.create_snapshot(VolumeId=volume, TagSpecifications=tagged)["SnapshotId"]

    def in_ec2(self) -> set[str]:
        filters = [{"Name": "tag:Role", "Values": ["worker"]}]
        volumes = self.ec2.describe_volumes(Filters=filters)["Volumes"]
        snapshots = self.ec2.describe_snapshots(Filters=filters)["Snapshots"]
        return {each["VolumeId"] for each in volumes} | {each["SnapshotId"] for each in snapshots}

    def requests(self) -> list[dict[str, Any]]:
        key = "etcd/apps/disk-requests.json"
        if "Contents" not in self.s3.list_objects_v2(Bucket=BUCKET, Prefix=key):
            return []
        return json.load(self.s3.get_object(Bucket=BUCKET, Key=key)["Body"])["requests"]

    def asked(self) -> list[tuple[str, str]]:
        return [(each["kind"], each["instance"]) for each in self.requests()]

    def deny(self, action: str) -> None:
        self.proxy.before = lambda _, request: faults_test.denied(request) if request.operation == action else None

    def problems(self, expect: int) -> dict[str, dict[str, Any]]:
        self.report()
        found = json.loads(self.terrace("status", "-check", "-json", expect=expect))["health"]["problems"]
        return {each["code"]: each for each in found if each["code"].startswith(("disk", "snapshot_s", "unread"))}

    def test_another_share_of_spot_needs_consent_for_what_is_not_kept(self) -> None:
        up = ("up", "-auto-approve", "-only", "worker")
        self.cluster.set("worker_spot", SPOT.replace(" }", ", on_demand_base = 1 }"))
        self.assertNotIn("shop_data", self.terrace("plan", "-only", "worker"))
        self.cluster.set("worker_spot", SPOT)
        for disks in [], [self.disk(protected=False)], [self.disk(outside=["shop_data"])]:
            self.book(*disks)
            said = self.terrace(*up, expect=1)
            self.assertIn("needs -allow-data-loss", said)
            self.assertIn(f"{self.worker} has shop_data", said)
        self.keep()
        self.place("/srv/files", "shop_data")
        self.assertIn(f"{self.worker} has /srv/files\n", self.terrace(*up, expect=1))
        self.place("shop_data")
        said = self.terrace(*up)
        self.assertIn(f"{self.worker} has shop_data", said)
        self.assertNotIn("deletes data", said)
        self.assertEqual(self.asked(), [])

    def test_a_smaller_group_gives_its_disk_up(self) -> None:
        self.keep()
        self.cluster.set("worker_size", "{ min = 0, desired = 0 }")
        self.assertIn("needs -allow-data-loss", self.terrace("up", "-auto-approve", "-only", "worker", expect=1))
        self.assertEqual(self.asked(), [])
        self.terrace("up", *CONSENT, "-only", "worker")
        self.assertEqual(self.asked(), [("give-up", self.worker)])

    def test_a_replaced_node_keeps_its_disk(self) -> None:
        self.keep()
        said = self.terrace("autorepair", "replace", "-auto-approve", self.worker)
        self.assertIn("stay on their disks", said)
        self.assertNotIn("Its disks are deleted", said)
        self.assertNotIn(self.worker, self.nodes("worker"))
        self.assertEqual(self.asked(), [])

    def test_down_deletes_only_what_is_certainly_its_own(self) -> None:
        waiting, superseded = self.new_volume(), self.new_volume()
        self.keep(
            self.disk(volume=waiting, instance="i-gone", state="waiting"),
            self.disk(volume=superseded, instance="i-old", state="superseded"),
        )
        self.new_snapshot(self.volume)
        users = {
            self.new_volume([*TAGS, {"Key": "TerraceDisk", "Value": self.volume}]),
            self.new_snapshot(self.volume, TAGS),
        }
        before = self.in_ec2()
        for line, code in ("plan -destroy worker", 0), ("down worker", 1):
            said = self.terrace(*line.split(), expect=code)
            for each in f"{waiting} (100 GiB, waiting, of i-gone)", superseded, f"1 snapshot of {self.volume}":
                self.assertIn(each, said)
        self.assertEqual((self.in_ec2(), self.asked()), (before, []))

        late: list[str] = []

        def snapshot_late(_: int, request: Any) -> None:
            if request.operation == "DeleteVolume" and not late:
                late.append(self.new_snapshot(self.volume))

        self.proxy.before = snapshot_late
        said = self.terrace("down", "-auto-approve", "worker")
        self.assertEqual(self.in_ec2(), users)
        for each in *users, *late:
            self.assertIn(each, said)
        self.assertEqual(sorted(self.asked()), sorted([("give-up", self.worker), ("give-up", "i-gone")]))

    def test_down_goes_on_without_the_bucket(self) -> None:
        self.keep()
        self.new_snapshot(self.volume)
        down = ("down", "-auto-approve", "-force", "all")
        self.deny("DescribeSnapshots")
        self.terrace(*down, expect=1)
        self.assertEqual(self.nodes("worker"), self.workers)
        self.deny("DeleteVolume")
        self.assertIn('run the same "terrace down" again', words(self.terrace(*down, expect=1)))
        self.assertNotIn(BUCKET, [each["Name"] for each in self.s3.list_buckets()["Buckets"]])
        self.proxy.before = None
        self.assertIn(self.volume, self.terrace("down", "all", expect=1))  # nobody answers
        self.assertIn(self.volume, self.in_ec2())
        self.terrace(*down)
        self.assertEqual(self.in_ec2(), set())

    def test_down_leaves_the_disks_of_a_group_without_a_state(self) -> None:
        self.keep()
        snapshot = self.new_snapshot(self.volume)
        for each in self.cluster.directory.glob("stacks/worker/terraform.tfstate*"):
            each.unlink()
        self.terrace("down", "-auto-approve", "worker")
        self.assertLessEqual({self.volume, snapshot}, self.in_ec2())

    def test_status_says_where_a_disk_is(self) -> None:
        now, long_ago = int(time.time()), int(time.time()) - 86400
        self.book(self.disk(), self.disk(volume="vol-1", instance="i-old", state="retiring"))
        self.assertEqual(self.problems(0), {})
        move = {"step": "attach", "since": now, "successor": self.worker, "zone": self.zone}
        for code, level, members in [
            ("disk_snapshot_old", "warning", {"since": long_ago}),
            ("disk_snapshot_old", "warning", {"since": long_ago, "snapshot": "snap-1", "snapshot_time": now - 7200}),
            ("disk_waiting", "warning", {"instance": "i-gone"}),  # no leader has noticed it
            ("disk_moving", "warning", {"instance": "i-gone", "state": "moving", "move": move}),
            ("disk_lost", "critical", {"state": "lost"}),
            ("disk_waiting", "critical", {"state": "waiting", "needs_operator": True, "why": "Why.", "command": "do"}),
        ]:
            self.book(self.disk(**members))
            found = self.problems(2)
            self.assertEqual({name: each["severity"] for name, each in found.items()}, {code: level})
        self.assertEqual((found[code]["cause"][:4], found[code]["command"]), ("Why.", "do"))
        event = {"time": now, "kind": "waiting", "volume": self.volume, "instance": self.worker, "text": "It waits."}
        self.book(unkept={self.worker: "IAM denies it."}, events=[event])
        self.assertEqual(self.problems(2)["disk_not_kept"]["cause"], "IAM denies it.")
        self.assertRegex(self.terrace("events"), rf"disk +{self.worker} .*It waits\.")

        self.book(self.disk(since=long_ago))
        self.cluster.set("disk_snapshot_minutes", "0")
        self.terrace("up", "-auto-approve", "-only", "etcd")
        self.assertEqual(self.problems(0), {})

    def test_status_names_what_costs_money_and_what_it_cannot_read(self) -> None:
        superseded, stray = self.new_volume(), self.new_volume()
        snapshot = self.new_snapshot(stray)
        self.new_snapshot(self.volume)
        self.keep(self.disk(volume=superseded, instance="i-old", state="superseded"))
        found = self.problems(0)
        for code, name, price in [
            ("disk_superseded", superseded, "$8.00"),
            ("disk_stray", stray, "$8.00"),
            ("snapshot_stray", snapshot, "$5.00"),
        ]:
            self.assertIn(price, found[code]["cause"])
            self.assertRegex(found[code]["command"], rf"^aws ec2 delete-.* {name}$")
        self.deny("DescribeVolumes")
        self.assertEqual(set(self.problems(1)), {"unreadable", "disk_superseded"})
        self.proxy.before = None
        self.s3.put_object(Bucket=BUCKET, Key="etcd/apps/disks.json", Body=b'{"disks": [')
        self.assertEqual(set(self.problems(1)), {"unreadable"})

    def test_apps_volumes_shows_each_disk(self) -> None:
        self.report()
        volume = {"name": "shop_data", "app": "shop", "instance": self.worker}
        self.edit("apps/status", lambda report: report.update(data={"volumes": [volume]}))
        self.assertRegex(self.terrace("apps", "volumes"), r"shop_data .* not kept\n")
        self.book(self.disk(state="waiting"))
        self.assertIn(f"{self.volume}, waiting for a node\n", self.terrace("apps", "volumes"))
        (listed,) = json.loads(self.terrace("apps", "volumes", "-json"))["volumes"]
        self.assertEqual((listed["disk"]["volume"], listed["disk"]["state"]), (self.volume, "waiting"))

    def test_recover_says_what_is_lost_and_asks(self) -> None:
        self.report()
        self.assertIn("has no kept disk", self.terrace(*RECOVER, *CONSENT, self.worker, expect=1))
        self.book(self.disk(state="waiting", snapshot="snap-1", snapshot_time=1_700_000_000))
        for flags in (), ("-auto-approve",):
            said = words(self.terrace(*RECOVER, *flags, self.worker, expect=1))
            for each in "has shop_data", "All writes since 2023-11-14T22:13:20Z", "Waiting for it loses nothing":
                self.assertIn(each, said)
        self.book(self.disk(state="lost"))
        # "yes" is not the cluster's name.
        said = advice.in_directory(self.terrace).run("disk_lost", "terrace apps volumes recover", expect=1)
        self.assertIn("no complete snapshot. All data of its volumes is lost", said)
        self.report(age=600)
        self.assertIn("The only etcd node is down", words(self.terrace(*RECOVER, *CONSENT, self.worker, expect=1)))
        self.assertEqual((self.asked(), self.nodes("worker")), ([], self.workers))

    def test_recover_is_safe_to_repeat_and_waits_for_the_outcome(self) -> None:
        disk = self.disk(snapshot="snap-1", snapshot_time=int(time.time()))
        self.book(disk)
        self.report()
        self.deny("TerminateInstanceInAutoScalingGroup")
        self.terrace(*RECOVER, *CONSENT, self.worker, expect=2)
        self.proxy.before = None
        self.assertIn("has not ended", self.terrace(*RECOVER, "-timeout=1s", self.worker, expect=2))
        self.assertNotIn(self.worker, self.nodes("worker"))
        (request,) = self.requests()
        self.assertEqual((request["kind"], request["snapshot"]), ("recover", "snap-1"))
        command = [self.terrace.program, *RECOVER, self.worker]
        for error, code in ("No zone has room.", 1), ("", 0):
            self.book(disk, outcomes={request["id"]: {"ended": False}})
            output = self.cluster.directory / "output"
            place: dict[str, Any] = {"cwd": self.terrace.directory, "env": self.terrace.environment}
            with output.open("w") as file, subprocess.Popen(command, stdout=file, stderr=file, **place) as process:
                until("it waits", lambda path=output: "already" in path.read_text(), 120, output.read_text)
                self.book(outcomes={request["id"]: {"ended": True, "error": error}})
                self.assertEqual(process.wait(120), code)
            self.assertIn(error or "are on another node", output.read_text())


if __name__ == "__main__":
    unittest.main()
