"""The emulator's volumes and snapshots, and which instances its groups launch and replace."""

import json
import os
import pathlib
import tempfile
import types
import unittest
from typing import Any

import botocore.exceptions
import world

A, B, C = ZONES = [world.REGION + letter for letter in "abc"]
DATA = "/dev/xvdc"
TAGS = [{"Key": "Cluster", "Value": "demo"}, {"Key": "Role", "Value": "worker"}]


class Group(unittest.TestCase):
    """A group of one instance, in three zones."""

    def start_emulator(self) -> Any:
        return world.Moto()

    def setUp(self) -> None:
        self.moto = self.start_emulator()
        self.addCleanup(self.moto.close)
        self.ec2, self.scaling = map(world.session(self.moto.endpoint), ("ec2", "autoscaling"))
        self.subnets = {each["AvailabilityZone"]: each["SubnetId"] for each in self.ec2.describe_subnets()["Subnets"]}
        ebs = {"VolumeType": "gp3", "Encrypted": True, "DeleteOnTermination": True}
        image = next(each for each in self.ec2.describe_images()["Images"] if each["RootDeviceName"] == "/dev/xvda")
        self.ec2.create_launch_template(
            LaunchTemplateName="worker",
            LaunchTemplateData={
                "ImageId": image["ImageId"],
                "InstanceType": "t3.micro",
                "BlockDeviceMappings": [
                    {"DeviceName": name, "Ebs": {**ebs, "VolumeSize": gib}}
                    for name, gib in (("/dev/xvda", 20), (DATA, 30))
                ],
                "TagSpecifications": [{"ResourceType": "volume", "Tags": TAGS}],
            },
        )
        self.template = {"LaunchTemplateName": "worker", "Version": "1"}
        self.moto.set_next_zone("worker", A)
        self.scaling.create_auto_scaling_group(
            AutoScalingGroupName="worker",
            LaunchTemplate=self.template,
            MinSize=1,
            MaxSize=9,
            HealthCheckGracePeriod=300,
            VPCZoneIdentifier=",".join(self.subnets[zone] for zone in ZONES),
        )
        (self.first,) = self.members()
        (self.disk,) = (each["VolumeId"] for each in self.volumes() if each["Size"] == 30)

    def update(self, **changes: Any) -> None:
        self.scaling.update_auto_scaling_group(AutoScalingGroupName="worker", **changes)

    def members(self) -> list[str]:
        (group,) = self.scaling.describe_auto_scaling_groups()["AutoScalingGroups"]
        return [each["InstanceId"] for each in group["Instances"] if each["LifecycleState"] == "InService"]

    def instance(self, name: str) -> Any:
        return self.ec2.describe_instances(InstanceIds=[name])["Reservations"][0]["Instances"][0]

    def zones(self) -> list[str]:
        return [self.instance(each)["Placement"]["AvailabilityZone"] for each in self.members()]

    def volumes(self, *pair: str) -> Any:
        name, value = pair or ("tag:Cluster", "demo")
        return self.ec2.describe_volumes(Filters=[{"Name": name, "Values": [value]}])["Volumes"]

    def volume(self, name: str) -> Any:
        return self.volumes("volume-id", name)[0]

    def snapshot_state(self, name: str) -> Any:
        return self.ec2.describe_snapshots(SnapshotIds=[name])["Snapshots"][0]["State"]

    def keep(self, device: str = DATA) -> None:
        mapping = {"DeviceName": device, "Ebs": {"VolumeId": self.disk, "DeleteOnTermination": False}}
        self.ec2.modify_instance_attribute(InstanceId=self.first, BlockDeviceMappings=[mapping])

    def terminate(self, name: str) -> None:
        self.scaling.terminate_instance_in_auto_scaling_group(InstanceId=name, ShouldDecrementDesiredCapacity=False)

    def refuses(self, code: str, call: Any, **params: Any) -> None:
        with self.assertRaises(botocore.exceptions.ClientError) as caught:
            call(**params)
        self.assertEqual(caught.exception.response["Error"]["Code"], code)


class Volumes(Group):
    def test_launched_disks_follow_the_template_and_end_with_their_instance(self) -> None:
        disks = self.volumes("attachment.instance-id", self.first)
        self.assertEqual(
            [(each["Size"], each["VolumeType"], each["Encrypted"], each["Tags"]) for each in disks],
            [(20, "gp3", True, TAGS), (30, "gp3", True, TAGS)],
        )
        self.assertEqual([each["Attachments"][0]["DeleteOnTermination"] for each in disks], [True, True])
        self.scaling.delete_auto_scaling_group(AutoScalingGroupName="worker", ForceDelete=True)
        self.assertEqual(self.volumes("size", "8") + self.volumes(), [])

    def test_a_kept_disk_goes_to_one_instance_of_its_zone_under_a_free_name(self) -> None:
        self.refuses("InvalidInstanceAttributeValue", self.keep, device="/dev/xvda")
        self.keep()
        self.assertFalse(self.volume(self.disk)["Attachments"][0]["DeleteOnTermination"])
        self.moto.set_next_zone("worker", A)
        self.update(DesiredCapacity=3)
        _, near, far = self.members()
        attach = {"VolumeId": self.disk, "InstanceId": near, "Device": "/dev/xvdf"}
        self.refuses("VolumeInUse", self.ec2.attach_volume, **attach)
        self.refuses("VolumeInUse", self.ec2.delete_volume, VolumeId=self.disk)
        self.refuses("InvalidAttachment.NotFound", self.ec2.detach_volume, VolumeId=self.disk, InstanceId=near)
        self.terminate(self.first)
        self.assertEqual(self.volume(self.disk)["State"], "available")
        self.refuses("IncorrectState", self.ec2.detach_volume, VolumeId=self.disk)
        self.refuses("IncorrectState", self.ec2.attach_volume, **attach | {"InstanceId": self.first})
        self.refuses("InvalidVolume.ZoneMismatch", self.ec2.attach_volume, **attach | {"InstanceId": far})
        self.refuses("InvalidParameterValue", self.ec2.attach_volume, **attach | {"Device": DATA})
        self.ec2.attach_volume(**attach)
        (attachment,) = self.volume(self.disk)["Attachments"]
        self.assertEqual((attachment["State"], attachment["DeleteOnTermination"]), ("attached", False))

    def test_a_stuck_shutdown_keeps_its_disks_until_they_are_detached(self) -> None:
        self.keep()
        self.moto.stick_shutdowns(self.first)
        self.terminate(self.first)
        self.assertEqual(self.instance(self.first)["State"]["Name"], "shutting-down")
        self.assertEqual(len(self.volumes("attachment.instance-id", self.first)), 2)
        self.ec2.detach_volume(VolumeId=self.disk, Force=True)
        self.assertEqual(self.volume(self.disk)["State"], "available")
        self.moto.stick_shutdowns()
        self.assertEqual(self.instance(self.first)["State"]["Name"], "terminated")
        self.assertEqual(self.volumes("attachment.instance-id", self.first), [])

    def test_only_a_complete_snapshot_gives_a_volume_and_a_token_gives_one(self) -> None:
        self.moto.set_snapshot_seconds(3600)
        tags = [{"ResourceType": "snapshot", "Tags": TAGS}]
        snapshot = self.ec2.create_snapshot(VolumeId=self.disk, TagSpecifications=tags)["SnapshotId"]
        self.ec2.modify_volume(VolumeId=self.disk, Size=40)
        for name, value in ("volume-id", self.disk), ("tag:Role", "worker"):
            (found,) = self.ec2.describe_snapshots(Filters=[{"Name": name, "Values": [value]}])["Snapshots"]
            self.assertEqual((found["State"], found["VolumeSize"], found["Tags"]), ("pending", 30, TAGS))
        tags = [{"ResourceType": "volume", "Tags": TAGS}]
        create = {"SnapshotId": snapshot, "AvailabilityZone": B, "ClientToken": "once", "TagSpecifications": tags}
        self.refuses("IncorrectState", self.ec2.create_volume, **create)
        self.moto.set_snapshot_seconds(0)
        self.refuses("InvalidParameterValue", self.ec2.create_volume, **create, Size=29)
        self.ec2.create_volume(**create)
        self.ec2.create_volume(**create)
        (copy,) = self.volumes("snapshot-id", snapshot)
        self.assertEqual((copy["State"], copy["Size"], copy["Encrypted"], copy["Tags"]), ("available", 30, True, TAGS))

    def test_a_volume_grows_four_times_a_day_and_never_shrinks(self) -> None:
        self.refuses("InvalidParameterValue", self.ec2.modify_volume, VolumeId=self.disk, Size=29)
        for gib in range(31, 35):
            self.ec2.modify_volume(VolumeId=self.disk, Size=gib)
        self.refuses("VolumeModificationRateExceeded", self.ec2.modify_volume, VolumeId=self.disk, Size=35)
        self.assertEqual(self.volume(self.disk)["Size"], 34)


class Launches(Group):
    def test_the_emptiest_zone_is_next_and_ties_differ(self) -> None:
        self.update(DesiredCapacity=6)
        self.assertEqual(sorted(self.zones()), [A, A, B, B, C, C])
        self.update(DesiredCapacity=1)
        seen = set()
        for _ in range(8):
            self.terminate(self.members()[0])
            seen.update(self.zones())
        self.assertEqual(seen, set(ZONES))

    def test_narrowed_subnets_apply_to_later_launches_and_wait_for_capacity(self) -> None:
        self.moto.set_full_zones(B)
        self.update(DesiredCapacity=3)
        self.assertEqual(set(self.zones()), {A, C})
        self.update(DesiredCapacity=4, VPCZoneIdentifier=self.subnets[B])
        self.assertEqual(len(self.members()), 3)
        failed = self.scaling.describe_scaling_activities()["Activities"][0]
        self.assertIn(f"capacity in the Availability Zone you requested ({B})", failed["StatusMessage"])
        self.moto.set_full_zones()
        self.assertEqual(self.zones()[3], B)

    def test_a_stopped_instance_is_replaced_within_its_grace_period(self) -> None:
        self.ec2.stop_instances(InstanceIds=[self.first])
        self.assertEqual(self.instance(self.first)["State"]["Name"], "terminated")
        self.assertEqual(len(set(self.members()) - {self.first}), 1)
        self.assertEqual(self.volumes("volume-id", self.disk), [])

    def test_the_successor_of_a_terminated_instance_is_registered_with_the_target_group(self) -> None:
        balancing = world.session(self.moto.endpoint)("elbv2")
        network = self.ec2.describe_subnets()["Subnets"][0]["VpcId"]
        made = balancing.create_target_group(Name="workers", Protocol="HTTP", Port=80, VpcId=network)
        arn = made["TargetGroups"][0]["TargetGroupArn"]
        self.scaling.attach_load_balancer_target_groups(AutoScalingGroupName="worker", TargetGroupARNs=[arn])
        self.ec2.terminate_instances(InstanceIds=[self.first])
        (successor,) = self.members()
        targets = balancing.describe_target_health(TargetGroupArn=arn)["TargetHealthDescriptions"]
        self.assertNotEqual(successor, self.first)
        self.assertIn(successor, [each["Target"]["Id"] for each in targets])

    def test_another_share_of_spot_replaces_the_instances_that_do_not_fit(self) -> None:
        def share(base: int, percent: int) -> list[str]:
            shares = {"OnDemandBaseCapacity": base, "OnDemandPercentageAboveBaseCapacity": percent}
            template = {"LaunchTemplateSpecification": self.template, "Overrides": [{"InstanceType": "t3.micro"}]}
            self.update(MixedInstancesPolicy={"LaunchTemplate": template, "InstancesDistribution": shares})
            return self.members()

        def spot() -> int:
            return sum(self.instance(each).get("InstanceLifecycle") == "spot" for each in self.members())

        self.update(DesiredCapacity=3)
        before = self.members()
        self.assertEqual((share(3, 0), spot()), (before, 0))
        self.assertEqual((len(set(share(1, 0)) - set(before)), spot()), (2, 2))
        self.update(LaunchTemplate=self.template)
        self.assertEqual((len(self.members()), spot()), (3, 0))


class InTheLab(Group):
    def start_emulator(self) -> Any:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.folder / "disks").mkdir()
        process, port = world.start_emulator(os.getpid(), f"--nodes={self.folder / 'nodes'}", "--control=/hold")
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return world.Moto(of=types.SimpleNamespace(port=port, host="127.0.0.1"))

    def poll(self) -> Any:
        return json.loads(world.ask(self.moto.port, f"/disks?{world.REGION}", self.moto.host))

    def attached_to(self) -> Any:
        return next(each["InstanceId"] for each in self.poll()["Volumes"] if each["VolumeId"] == self.disk)

    def test_ebs_waits_for_the_lab(self) -> None:
        disks, exists = self.folder / "disks", self.folder / "nodes" / self.first / "exists"
        exists.parent.mkdir(parents=True)
        exists.touch()
        (disks / f"{self.disk}.held").touch()
        self.moto.set_snapshot_seconds(0)
        snapshot = self.ec2.create_snapshot(VolumeId=self.disk)["SnapshotId"]
        self.assertEqual(self.poll()["Snapshots"], [{"SnapshotId": snapshot, "VolumeId": self.disk}])
        self.assertEqual(self.snapshot_state(snapshot), "pending")
        (disks / snapshot).touch()
        self.poll()
        copy = self.ec2.create_volume(SnapshotId=snapshot, AvailabilityZone=A)["VolumeId"]
        self.refuses("IncorrectState", self.ec2.attach_volume, VolumeId=copy, InstanceId=self.first, Device="/dev/xvdf")
        (disks / copy).touch()
        self.poll()
        self.assertEqual(self.volume(copy)["State"], "available")

        self.terminate(self.first)
        self.assertEqual(self.attached_to(), self.first)
        self.ec2.detach_volume(VolumeId=self.disk, Force=True)
        self.assertEqual(self.attached_to(), "")
        self.assertEqual(self.volume(self.disk)["Attachments"][0]["State"], "busy")
        (disks / f"{self.disk}.held").unlink()
        self.poll()
        self.assertEqual(self.volume(self.disk)["State"], "available")
        self.assertEqual(self.instance(self.first)["State"]["Name"], "shutting-down")
        exists.unlink()
        self.poll()
        self.assertEqual(self.instance(self.first)["State"]["Name"], "terminated")
        self.assertEqual(self.volumes("attachment.instance-id", self.first), [])


if __name__ == "__main__":
    unittest.main()
