"""EBS volumes and snapshots, and what the end of an instance does to them.

In the lab, the data is in DISKS, a folder next to NODES. DISKS/ID appears when the lab has the data of a snapshot, or
of a volume from a snapshot. Until then it is `pending` or `creating`. DISKS/ID.held is there while a node has the
volume, and its detachment is `busy` for that long. A terminated instance is `shutting-down`, and has its volumes, until
its node has ended.

https://docs.aws.amazon.com/AWSEC2/latest/APIReference/errors-overview.html
https://docs.aws.amazon.com/AWSEC2/latest/UserGuide/preserving-volumes-on-termination.html"""

import pathlib
from collections.abc import Callable
from typing import Any

from moto.core import DEFAULT_ACCOUNT_ID
from moto.core.responses import ActionResult
from moto.core.utils import utcnow
from moto.ec2.exceptions import EC2ClientError, InvalidVolumeAttachmentError, InvalidVolumeDetachmentError
from moto.ec2.models import ec2_backends
from moto.ec2.models.elastic_block_store import EBSBackend, Snapshot, Volume, VolumeAttachment
from moto.ec2.models.instances import Instance, InstanceBackend
from moto.ec2.responses.elastic_block_store import ElasticBlockStore
from moto.ec2.responses.instances import InstanceResponse
from moto.ec2.utils import convert_tag_spec

from .patching import around, operation_of

Original = Callable[..., Any]
SNAPSHOT_SECONDS = 2.0
MODIFICATIONS_A_DAY = 4


def has_ended(instance: Any) -> bool:
    """Returns whether the instance has been terminated, even if it is still shutting down."""
    return instance.state in ("shutting-down", "terminated")


def is_deleted_on_termination(attachment: Any) -> bool:
    mapped = attachment.instance.block_device_mapping.get(attachment.device)
    return bool(mapped and mapped.delete_on_termination)


def wrong_state(volume: Any) -> Exception:
    error: Exception = EC2ClientError("IncorrectState", f"Volume '{volume.id}' is in the '{volume.status}' state.")
    return error


def summary_of(volume: Any) -> dict[str, Any]:
    attachment = volume.attachment if volume.attachment and volume.attachment.status == "attached" else None
    return {
        "VolumeId": volume.id,
        "Size": volume.size,
        "SnapshotId": volume.snapshot_id or "",
        "InstanceId": attachment.instance.id if attachment else "",
        "Device": attachment.device if attachment else "",
    }


def correct_launches() -> None:
    @around(Instance, "add_block_device")
    def instead_of_the_default(add: Original, instance: Any, size: int, device: str, *rest: Any, **named: Any) -> None:
        """moto gives an instance a second root volume if its template names one."""
        if default := instance.block_device_mapping.get(device):
            instance.ec2_backend.detach_volume(default.volume_id, instance.id, device)
            instance.ec2_backend.delete_volume(default.volume_id)
        add(instance, size, device, *rest, **named)

    @around(InstanceBackend, "run_instances")
    def with_volume_tags(run: Original, backend: Any, *arguments: Any, **named: Any) -> Any:
        if template := named.get("launch_template"):
            specified = convert_tag_spec(backend._get_template_from_args(template).data.get("TagSpecifications", []))
            tags = named.get("tags", {})
            named["tags"] = tags | {"volume": specified.get("volume", {}) | tags.get("volume", {})}
        return run(backend, *arguments, **named)


def correct_attachments() -> None:
    VolumeAttachment.delete_on_termination = property(is_deleted_on_termination)

    @around(ElasticBlockStore, "attach_volume")
    def only_if_free(attach: Original, response: Any) -> Any:
        volume = response.ec2_backend.get_volume(response._get_param("VolumeId"))
        instance = response.ec2_backend.get_instance(response._get_param("InstanceId"))
        device = response._get_param("Device")
        if volume.attachment:
            raise EC2ClientError("VolumeInUse", f"{volume.id} is already attached to an instance")
        if volume.status != "available":
            raise wrong_state(volume)
        if instance.state not in ("running", "stopped"):
            raise EC2ClientError("IncorrectState", f"Instance '{instance.id}' is not 'running'.")
        if device in instance.block_device_mapping:
            raise EC2ClientError(
                "InvalidParameterValue",
                f"Invalid value '{device}' for unixDevice. Attachment point {device} is already in use",
            )
        return attach(response)

    @around(InstanceResponse, "_block_device_mapping_handler")
    def only_mapped_devices(modify: Original, response: Any) -> Any:
        for each in response._get_param("BlockDeviceMappings", []):
            instance = response.ec2_backend.get_instance(response._get_param("InstanceId"))
            device, volume = each.get("DeviceName"), each.get("Ebs", {}).get("VolumeId")
            mapped = instance.block_device_mapping.get(device)
            if not mapped or volume not in (None, mapped.volume_id):
                raise EC2ClientError("InvalidInstanceAttributeValue", f"No device is currently mapped at {device}")
        return modify(response)


def correct_modifications() -> None:
    """Limits only the volumes of a group's instances, because types_test.py takes each update of another volume back.
    https://docs.aws.amazon.com/AWSEC2/latest/APIReference/API_ModifyVolume.html"""

    @around(Volume, "modify")
    def within_limits(modify: Original, volume: Any, **targets: Any) -> None:
        is_limited = volume.attachment and hasattr(volume.attachment.instance, "autoscaling_group")
        today = [each for each in volume.modifications if (utcnow() - each.start_time).days == 0]
        if is_limited and (targets["target_size"] or volume.size) < volume.size:
            raise EC2ClientError("InvalidParameterValue", "New size cannot be smaller than existing size")
        if is_limited and len(today) >= MODIFICATIONS_A_DAY:
            raise EC2ClientError(
                "VolumeModificationRateExceeded", "You've reached the maximum modification rate per volume limit."
            )
        modify(volume, **targets)


class Volumes:
    def __init__(self, nodes: pathlib.Path | None) -> None:
        self.nodes, self.disks = nodes, nodes and nodes.parent / "disks"
        self.snapshot_seconds = SNAPSHOT_SECONDS
        self.stuck: set[str] = set()  # instances that don't get past shutting-down
        self.sizes: dict[str, int] = {}  # of the snapshots that clients have taken, in GiB
        self.pending: list[Any] = []  # snapshots
        self.creating: set[str] = set()  # volumes
        self.failed: set[str] = set()  # volumes
        self.detaching: list[Any] = []  # attachments
        self.ending: list[Any] = []  # instances

    def has_data(self, name: str) -> bool:
        return not self.disks or (self.disks / name).exists()

    def is_held(self, volume: str) -> bool:
        return bool(self.disks and (self.disks / f"{volume}.held").exists())

    def lingers(self, instance: Any) -> bool:
        return (
            instance.id in self.stuck
            or bool(self.nodes and (self.nodes / instance.id / "exists").exists())
            or any(self.is_held(each.volume_id) for each in instance.block_device_mapping.values())
        )

    def list_disks(self, region: str) -> dict[str, list[dict[str, Any]]]:
        """Returns what the lab needs to play the volumes and snapshots."""
        backend = ec2_backends[DEFAULT_ACCOUNT_ID][region]
        taken = [backend.snapshots[each] for each in self.sizes if each in backend.snapshots]
        return {
            "Volumes": [summary_of(each) for each in backend.volumes.values()],
            "Snapshots": [{"SnapshotId": each.id, "VolumeId": each.volume_id} for each in taken],
        }

    def advance(self) -> None:
        """Ends the states that have nothing more to wait for. Runs after each request."""
        for snapshot in list(self.pending):
            if (utcnow() - snapshot.start_time).total_seconds() >= self.snapshot_seconds and self.has_data(snapshot.id):
                self.pending.remove(snapshot)
                snapshot.status = "completed"
        self.creating = {each for each in self.creating if not self.has_data(each)}
        for attachment in list(self.detaching):
            if not self.is_held(attachment.volume_id):
                self.detaching.remove(attachment)
                if attachment.volume.attachment is attachment:
                    attachment.volume.ec2_backend.detach_volume(attachment.volume_id, attachment.instance_id, None)
        for instance in list(self.ending):
            if not self.lingers(instance):
                self.ending.remove(instance)
                instance._state.name, instance._state.code = "terminated", 48
                instance.teardown_defaults()

    def install(self) -> None:
        correct_launches()
        correct_attachments()
        correct_modifications()
        self.delay_snapshots()
        self.delay_detachments()
        self.delay_terminations()

    def delay_snapshots(self) -> None:
        status = Volume.status.fget

        def with_more_states(volume: Any) -> Any:
            return "error" if volume.id in self.failed else "creating" if volume.id in self.creating else status(volume)

        Volume.status = property(with_more_states)
        Snapshot.volume_size = property(lambda snapshot: self.sizes.get(snapshot.id, snapshot.volume.size))
        Snapshot.progress = property(lambda snapshot: "0%" if snapshot.status == "pending" else "100%")

        @around(ElasticBlockStore, "create_snapshot")
        def pending_at_first(create: Original, response: Any) -> Any:
            volume = response.ec2_backend.get_volume(response._get_param("VolumeId"))
            if volume.id in self.creating:
                raise wrong_state(volume)
            answer = create(response)
            answer.result.status, self.sizes[answer.result.id] = "pending", volume.size
            self.pending.append(answer.result)
            return answer

        @around(EBSBackend, "create_volume")
        def from_complete_snapshot(create: Original, backend: Any, *arguments: Any, **named: Any) -> Any:
            source = named.get("snapshot_id")
            if source not in self.sizes:
                return create(backend, *arguments, **named)
            if backend.get_snapshot(source).status == "pending":
                raise EC2ClientError("IncorrectState", "Snapshot is in invalid state - pending")
            named["size"] = named["size"] or self.sizes[source]
            if named["size"] < self.sizes[source]:
                raise EC2ClientError(
                    "InvalidParameterValue",
                    f"Volume of {named['size']}GiB is too small; minimum is {self.sizes[source]}GiB.",
                )
            volume = create(backend, *arguments, **named)
            self.creating.add(volume.id)
            return volume

    def delay_detachments(self) -> None:
        @operation_of(ElasticBlockStore)
        def detach_volume(response: Any) -> Any:
            volume = response.ec2_backend.get_volume(response._get_param("VolumeId"))
            attachment, instance, device = volume.attachment, *map(response._get_param, ("InstanceId", "Device"))
            if not attachment:
                raise wrong_state(volume)
            if instance not in (None, attachment.instance_id):
                raise InvalidVolumeAttachmentError(volume.id, instance)
            if device not in (None, attachment.device):
                raise InvalidVolumeDetachmentError(volume.id, attachment.instance_id, device)
            response.error_on_dryrun()
            if attachment not in self.detaching:
                self.detaching.append(attachment)
            attachment.status = "busy"
            attachment.instance.block_device_mapping[attachment.device].status = "detaching"
            return ActionResult(
                {
                    "VolumeId": volume.id,
                    "InstanceId": attachment.instance_id,
                    "Device": attachment.device,
                    "State": "detaching",
                    "AttachTime": attachment.attach_time,
                }
            )

    def delay_terminations(self) -> None:
        @around(Instance, "teardown_defaults")
        def unless_ending(teardown: Original, instance: Any) -> None:
            if instance not in self.ending:
                teardown(instance)

        @around(Instance, "terminate")
        def shutting_down_first(terminate: Original, instance: Any) -> Any:
            if not has_ended(instance) and self.lingers(instance):
                self.ending.append(instance)
            before = terminate(instance)
            if instance in self.ending:
                instance._state.name, instance._state.code = "shutting-down", 32
            return before
