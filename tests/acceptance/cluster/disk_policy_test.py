"""etcd's role can keep, snapshot, copy and delete the disks of workers and admiral nodes, and no others."""

import unittest
from typing import Any

import boto3
import botocore.exceptions
import cluster
import world

DATA = "/dev/xvdc"


def tagged(kind: str, **tags: str) -> dict[str, Any]:
    pairs = [{"Key": key, "Value": value} for key, value in tags.items()]
    return {"TagSpecifications": [{"ResourceType": kind, "Tags": pairs}]}


def keeping(volume: str) -> dict[str, Any]:
    return {"BlockDeviceMappings": [{"DeviceName": DATA, "Ebs": {"VolumeId": volume, "DeleteOnTermination": False}}]}


class DiskPolicyTest(unittest.TestCase):
    owner: Any
    leader: Any

    @classmethod
    def setUpClass(cls) -> None:
        moto = world.Moto()
        cls.addClassCleanup(moto.close)
        moto.set_snapshot_seconds(0)
        harbor = cluster.Cluster(moto.endpoint, stacks=(*cluster.FIVE, "admiral"))
        cls.addClassCleanup(harbor.close)
        harbor.terrace("up", "-auto-approve", "all")
        client = world.session(moto.endpoint)
        role = f"arn:aws:iam::{world.ACCOUNT}:role/harbor-etcd"
        key = client("sts").assume_role(RoleArn=role, RoleSessionName="leader")["Credentials"]
        session = boto3.Session(key["AccessKeyId"], key["SecretAccessKey"], key["SessionToken"], world.REGION)
        cls.owner, cls.leader = client("ec2"), session.client("ec2", endpoint_url=moto.endpoint)

    def data_disk(self, role: str) -> tuple[str, str, str]:
        """Returns a launched volume, its instance and its zone."""
        wanted = {"tag:Cluster": "harbor", "tag:Role": role, "tag:Name": f"harbor-{role}", "attachment.device": DATA}
        filters = [{"Name": name, "Values": [value]} for name, value in wanted.items()]
        volume = self.leader.describe_volumes(Filters=filters)["Volumes"][0]
        return volume["VolumeId"], volume["Attachments"][0]["InstanceId"], volume["AvailabilityZone"]

    def denies(self, operation: str, **params: Any) -> None:
        with self.subTest(operation, **params), self.assertRaisesRegex(botocore.exceptions.ClientError, "Unauthorized"):
            getattr(self.leader, operation)(**params)

    def test_a_disk_is_replaced_by_its_copy(self) -> None:
        for role in "worker", "admiral":
            ec2, tags = self.leader, {"Cluster": "harbor", "Role": role, "Name": f"harbor-{role}"}
            volume, instance, zone = self.data_disk(role)
            ec2.modify_instance_attribute(InstanceId=instance, **keeping(volume))
            ec2.detach_volume(VolumeId=volume, InstanceId=instance)
            snapshot = ec2.create_snapshot(VolumeId=volume, **tagged("snapshot", **tags, TerraceSnapshot="last"))
            source = {"SnapshotId": snapshot["SnapshotId"]}
            self.assertEqual(len(ec2.describe_snapshots(SnapshotIds=[source["SnapshotId"]])["Snapshots"]), 1)
            copy = ec2.create_volume(**source, AvailabilityZone=zone, **tagged("volume", **tags))["VolumeId"]
            ec2.attach_volume(VolumeId=copy, InstanceId=instance, Device=DATA)
            ec2.delete_volume(VolumeId=volume)
            ec2.delete_snapshot(**source)
            self.assertEqual(self.data_disk(role), (copy, instance, zone))

    def test_other_disks_are_out_of_reach(self) -> None:
        own = {"Cluster": "harbor", "Role": "worker"}
        disk, worker, zone = self.data_disk("worker")
        place = {"AvailabilityZone": zone}
        for tags in own | {"Cluster": "other"}, own | {"Role": "etcd"}, {"Name": "untagged"}:
            volume = self.owner.create_volume(**place, Size=1, **tagged("volume", **tags))["VolumeId"]
            snapshot = self.owner.create_snapshot(VolumeId=volume, **tagged("snapshot", **tags))["SnapshotId"]
            self.denies("attach_volume", VolumeId=volume, InstanceId=worker, Device="/dev/xvdf")
            self.denies("modify_instance_attribute", InstanceId=worker, **keeping(volume))
            self.denies("create_snapshot", VolumeId=volume, **tagged("snapshot", **own))
            self.denies("create_snapshot", VolumeId=disk, **tagged("snapshot", **tags))
            self.denies("create_volume", SnapshotId=snapshot, **place, **tagged("volume", **own))
            self.denies("create_volume", Size=1, **place, **tagged("volume", **tags))
            self.denies("create_tags", Resources=[volume], Tags=tagged("volume", **own)["TagSpecifications"][0]["Tags"])
            self.denies("delete_volume", VolumeId=volume)
            self.denies("delete_snapshot", SnapshotId=snapshot)
        self.denies("create_snapshot", VolumeId=disk)
        etcds_disk, member, _ = self.data_disk("etcd")
        self.denies("attach_volume", VolumeId=disk, InstanceId=member, Device="/dev/xvdf")
        self.denies("detach_volume", VolumeId=etcds_disk)
        self.denies("modify_instance_attribute", InstanceId=member, **keeping(etcds_disk))


if __name__ == "__main__":
    unittest.main()
