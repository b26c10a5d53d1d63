"""Adds operations that moto lacks and that whole resource types need. moto_worlds.py installs them."""

import json

from moto.autoscaling.models import AutoScalingBackend
from moto.autoscaling.responses import AutoScalingResponse
from moto.core import DEFAULT_ACCOUNT_ID
from moto.core.responses import ActionResult, EmptyResult
from moto.core.utils import utcnow
from moto.ec2.exceptions import EC2ClientError
from moto.ec2.models import EC2Backend, ec2_backends
from moto.ec2.models.amis import Ami
from moto.ec2.models.core import TaggedEC2Resource
from moto.ec2.models.instances import Instance
from moto.ec2.models.security_groups import SecurityGroupRule
from moto.ec2.responses import EC2Response
from moto.ec2.utils import EC2_RESOURCE_TO_PREFIX, generic_filter, random_id
from moto.efs.models import FileSystem
from moto.efs.responses import EFSResponse
from moto.moto_api._internal import mock_random
from moto.rds import models as rds
from moto.s3.models import FakeDeleteMarker, S3Backend

from .patching import around
from .tuning import REGION

# With versioning suspended, moto calls dispose() on every version of a deleted key. A delete marker lacks that method.
FakeDeleteMarker.dispose = lambda _: None


@around(S3Backend, "list_objects")
def without_deleted_folders(list_objects, backend, bucket, *arguments, **named):
    """S3 does not list a common prefix that has only delete markers."""
    keys, folders, *paging = list_objects(backend, bucket, *arguments, **named)
    current = [name for name, key in bucket.keys.items() if not isinstance(key, FakeDeleteMarker)] if folders else []
    return keys, [folder for folder in folders if any(name.startswith(folder) for name in current)], *paging


class PlacementGroup(TaggedEC2Resource):
    __module__ = "moto.ec2"  # objects() counts only moto's classes
    state = "available"

    def __init__(self, backend, name, strategy, partitions, level):
        self.ec2_backend, self.group_name, self.strategy = backend, name, strategy
        self.id = self.group_id = random_id("pg")
        self.partition_count = int(partitions or 2) if strategy == "partition" else None
        self.spread_level = level or "rack" if strategy == "spread" else None


def create_placement_group(response):
    backend, name = response.ec2_backend, response._get_param("GroupName")
    if name in backend.placement_groups:
        raise EC2ClientError("InvalidPlacementGroup.Duplicate", f"The placement group '{name}' already exists.")
    group = PlacementGroup(backend, name, *map(response._get_param, ("Strategy", "PartitionCount", "SpreadLevel")))
    backend.placement_groups[name] = group
    group.add_tags(response._parse_tag_specification().get("placement-group", {}))
    return ActionResult({"PlacementGroup": group})


def describe_placement_groups(response):
    groups = list(response.ec2_backend.placement_groups.values())
    return ActionResult({"PlacementGroups": generic_filter(response._filters_from_querystring(), groups)})


def delete_placement_group(response):
    name = response._get_param("GroupName")
    if not response.ec2_backend.placement_groups.pop(name, None):
        raise EC2ClientError("InvalidPlacementGroup.Unknown", f"The placement group '{name}' is unknown.")
    return EmptyResult()


def add_placement_groups():
    begin = EC2Backend.__init__

    def with_groups(backend, *arguments, **named):
        begin(backend, *arguments, **named)
        backend.placement_groups = {}

    EC2Backend.__init__ = with_groups
    EC2_RESOURCE_TO_PREFIX["placement-group"] = "pg"
    for operation in (create_placement_group, describe_placement_groups, delete_placement_group):
        setattr(EC2Response, operation.__name__, operation)


def fix_dhcp_options():
    """Creates DHCP options with the request's tags, and detaches them when their VPC gets other options."""
    create, associate = EC2Response.create_dhcp_options, EC2Backend.associate_dhcp_options

    def with_tags(response):
        created = create(response)
        created.result["DhcpOptions"].add_tags(response._parse_tag_specification().get("dhcp-options", {}))
        return created

    def instead(backend, options, vpc):
        backend.disassociate_dhcp_options(vpc)
        associate(backend, options, vpc)

    EC2Response.create_dhcp_options, EC2Backend.associate_dhcp_options = with_tags, instead


def put_backup_policy(response):
    file_system = response.efs_backend.describe_file_systems(file_system_id=response._get_param("FileSystemId"))[1][0]
    file_system._backup = response._get_param("BackupPolicy")["Status"] == "ENABLED"
    file_system._backup_policy = response._get_param("BackupPolicy")
    return json.dumps({"BackupPolicy": {"Status": "ENABLED" if file_system._backup else "DISABLED"}}), {
        "Content-Type": "application/json"
    }


def add_backup_policies():
    """Lets a file system's backups be turned on and off. moto sets them only at creation."""
    EFSResponse.put_backup_policy = put_backup_policy
    FileSystem.backup_policy = property(
        lambda it: {"Status": "ENABLED"} if it._backup else getattr(it, "_backup_policy", None)
    )


def delete_file_system_policy(response):
    response.efs_backend.put_file_system_policy(response._get_param("FileSystemId"), None, False)
    return "{}", {"Content-Type": "application/json"}


def notifications_of(response):
    """Returns {(group, topic): notification types}."""
    return vars(response.autoscaling_backend).setdefault("notifications", {})


def put_notification_configuration(response):
    notifications_of(response)[response._get_param("AutoScalingGroupName"), response._get_param("TopicARN")] = (
        response._get_param("NotificationTypes")
    )
    return EmptyResult()


def delete_notification_configuration(response):
    notifications_of(response).pop((response._get_param("AutoScalingGroupName"), response._get_param("TopicARN")), None)
    return EmptyResult()


def describe_notification_configurations(response):
    names = response._get_param("AutoScalingGroupNames")
    return ActionResult(
        {
            "NotificationConfigurations": [
                {"AutoScalingGroupName": group, "TopicARN": topic, "NotificationType": kind}
                for (group, topic), kinds in notifications_of(response).items()
                if not names or group in names
                for kind in kinds
            ]
        }
    )


def add_operations():
    EFSResponse.delete_file_system_policy = delete_file_system_policy
    for operation in (
        put_notification_configuration,
        delete_notification_configuration,
        describe_notification_configurations,
    ):
        setattr(AutoScalingResponse, operation.__name__, operation)


# The size of an image's root volume in GiB, by the prefix of the image's name.
ROOT_SIZES = {"Flatcar-stable-4593": 13, "Flatcar-": 9, "fedora-coreos-": 10, "": 8}


def size_images():
    """Gives images their real sizes, which are the minimum for their volumes. In moto all have 15 GiB."""
    original = Ami.block_device_mappings.fget

    def with_size(image):
        mappings = original(image)
        size = next(size for start, size in ROOT_SIZES.items() if (image.name or "").startswith(start))
        mappings[0]["Ebs"]["VolumeSize"] = size
        return mappings

    Ami.block_device_mappings = property(with_size)


def date_images():
    """Gives the built-in images one date. moto dates each as it loads it, so the clock would decide which is newest."""
    load, started = EC2Backend._load_amis, utcnow()

    def with_one_date(backend):
        load(backend)
        for image in backend.amis.values():
            image.creation_date = started

    EC2Backend._load_amis = with_one_date


def publish_image(name):
    """Adds a release of Flatcar under this name, newer than all others. Returns its id."""
    backend = ec2_backends[DEFAULT_ACCOUNT_ID][REGION]
    architecture = "arm64" if "-arm64-" in name else "x86_64"
    image = Ami(backend, random_id("ami"), name=name, owner_id="075585003325", public=True, architecture=architecture,
                virtualization_type="hvm", root_device_type="ebs", root_device_name="/dev/xvda")
    backend.amis[image.id] = image
    return image.id


def fix_group_rules():
    """Makes a rule for another group return its description, and lets it change to a third group or to all
    protocols."""
    modify = EC2Backend.modify_security_group_rules

    def with_groups(backend, group_id, rules):
        modify(backend, group_id, {rule: {"FromPort": -1, "ToPort": -1, **params} for rule, params in rules.items()})
        existing = backend.get_security_group_from_id(group_id)
        for rule, params in rules.items():
            changed = existing.get_rule(rule)
            if "ReferencedGroupId" in params:
                changed.source_group = {
                    "GroupId": params["ReferencedGroupId"],
                    "Description": params.get("Description"),
                    "UserId": backend.account_id,
                }
            if params["IpProtocol"] == "-1":
                changed.from_port = changed.to_port = None

    EC2Backend.modify_security_group_rules = with_groups
    SecurityGroupRule.description = property(
        lambda rule: rule.ip_range.get("Description") or rule.source_group.get("Description")
    )


def fix_lifecycle_hooks():
    """Makes a lifecycle hook return its notification target, and none if it has none."""
    put = AutoScalingResponse.put_lifecycle_hook

    def as_requested(response):
        answer = put(response)
        group, name = map(response._get_param, ("AutoScalingGroupName", "LifecycleHookName"))
        (hook,) = response.autoscaling_backend.describe_lifecycle_hooks(group, [name])
        hook.role_arn, hook.notification_target_arn = map(response._get_param, ("RoleARN", "NotificationTargetARN"))
        return answer

    AutoScalingResponse.put_lifecycle_hook = as_requested


def name_secrets_by_seed():
    """Draws the names of databases' secrets from moto's random numbers, so that a seeded emulator repeats them."""
    rds.uuid = mock_random


def name_root_disks():
    """Attaches an instance's root volume at the device that its image names."""

    def with_root_disk(instance):
        volume = instance.ec2_backend.create_volume(size=8, zone_name=instance._placement.zone)
        instance.ec2_backend.attach_volume(volume.id, instance.id, instance.root_device_name, True)

    Instance.setup_defaults = with_root_disk


def end_with_groups():
    """Makes the deletion of a group terminate all its instances, including those protected from scale-in."""
    delete = AutoScalingBackend.delete_auto_scaling_group

    def unprotected(backend, group_name):
        for each in backend.describe_auto_scaling_groups([group_name]):
            for state in each.instance_states:
                state.protected_from_scale_in = False
        delete(backend, group_name)

    AutoScalingBackend.delete_auto_scaling_group = unprotected


def keep_subnet_groups():
    """Keeps a DB subnet group when it is modified. moto forgets it."""
    modify = rds.RDSBackend.modify_db_subnet_group

    def kept(backend, name, description, subnets):
        backend.subnet_groups[name] = modify(backend, name, description, subnets)
        return backend.subnet_groups[name]

    rds.RDSBackend.modify_db_subnet_group = kept


def separate_restored_databases():
    """Gives a restored instance a resource ID of its own, and does not take it for a replica. As in RDS, Secrets
    Manager does not have its password (ManageMasterUserPassword of a restore is only for Oracle)."""

    @around(rds.RDSBackend, "restore_db_instance_to_point_in_time")
    def restored(restore, *arguments, **named):
        instance = restore(*arguments, **named)
        instance.dbi_resource_id = "db-" + mock_random.get_random_hex(26).upper()
        instance.source_db_instance_identifier = None
        instance.update(manage_master_user_password=False)
        return instance
