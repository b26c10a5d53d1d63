"""The conditions of strict_rules.py. Each takes a request, reads moto's state, and returns a true value if AWS rejects
the request. A string or number that it returns goes into the error message."""

import base64
import ipaddress
import json
import re

from moto import backends
from moto.core import DEFAULT_ACCOUNT_ID
from moto.ec2.models.instance_types import INSTANCE_TYPES

from .calls import objects
from .deferred_changes import is_optimizing
from .volumes import has_ended

GLOBAL = ("iam", "route53", "s3")


def aws(call, service):
    """Returns moto's backend of a service in the request's region."""
    return backends.get_backend(service)[DEFAULT_ACCOUNT_ID]["aws" if service in GLOBAL else call.region]


def values(call, paths):
    """Returns all values at these paths of the request, such as "Tags.Key TagSpecifications.Tags.Key"."""
    return [value for path in paths.split() for value in objects(call.asked, path)]


def first(call, path):
    return next(iter(values(call, path)), None)


# --- of any service


def longer(paths, limit):
    return lambda call: next((f"{value[:20]}..." for value in values(call, paths) if len(value) > limit), None)


def unlike(paths, pattern):
    return lambda call: next(
        (value or "(empty)" for value in values(call, paths) if not re.fullmatch(pattern, value)), None
    )


def like(paths, pattern):
    return lambda call: next((value for value in values(call, paths) if re.fullmatch(pattern, value)), None)


def outside(paths, smallest, largest):
    return lambda call: next((str(value) for value in values(call, paths) if not smallest <= value <= largest), None)


def not_in(paths, *words):
    return lambda call: next((value or "(empty)" for value in values(call, paths) if value not in words), None)


def many(path, limit):
    return lambda call: len(values(call, path)) > limit


def twice(path):
    """Finds a value that occurs twice."""

    def condition(call):
        found = values(call, path)
        return next((value for value in found if found.count(value) > 1), None)

    return condition


def together(*members):
    return lambda call: all(call.asked.get(member) for member in members)


def without(member, *needed):
    """Rejects `member` unless one of `needed` is set."""
    return lambda call: call.asked.get(member) and not any(call.asked.get(other) for other in needed)


def several(*members):
    return lambda call: sum(member in call.asked for member in members) > 1


def none_of(*members):
    return lambda call: not any(call.asked.get(member) for member in members)


# --- EC2

TARGETS = (
    "CarrierGatewayId",
    "CoreNetworkArn",
    "EgressOnlyInternetGatewayId",
    "GatewayId",
    "InstanceId",
    "LocalGatewayId",
    "LocalTarget",
    "NatGatewayId",
    "NetworkInterfaceId",
    "OdbNetworkArn",
    "TransitGatewayId",
    "VpcEndpointId",
    "VpcPeeringConnectionId",
)
DESTINATIONS = ("DestinationCidrBlock", "DestinationIpv6CidrBlock", "DestinationPrefixListId")
MAPPED = "BlockDeviceMappings.Ebs LaunchTemplateData.BlockDeviceMappings.Ebs"
# The minimum and maximum size in GiB, then the minimum and maximum IOPS.
VOLUMES = {
    "gp2": (1, 16384),
    "gp3": (1, 65536, 3000, 80000),
    "io1": (4, 16384, 100, 64000),
    "io2": (4, 65536, 100, 256000),
    "st1": (125, 16384),
    "sc1": (125, 16384),
    "standard": (1, 1024),
}


def subnet_size(call):
    block = call.asked.get("CidrBlock")
    return block if block and not 16 <= int(block.partition("/")[2]) <= 28 else None


def same_group_name(call):
    groups = aws(call, "ec2").groups.get(call.asked.get("VpcId"), {}).values()
    name = call.asked["GroupName"]
    return name if name.lower() in (group.name.lower() for group in groups) else None


def group_of(call):
    return aws(call, "ec2").get_security_group_from_id(call.asked.get("GroupId") or "")


def default_group(call):
    group = group_of(call)
    return group and group.name == "default"


def interfaces(call):
    """Returns the existing network interfaces. moto also keeps those of terminated instances and deleted gateways."""
    ec2 = aws(call, "ec2")
    gone = {gateway._eni.id for gateway in ec2.nat_gateways.values() if gateway.state == "deleted"}
    return [
        one
        for one in ec2.enis.values()
        if one.id not in gone and (not one.instance or not has_ended(one.instance))
    ]


def users_of_group(call, group):
    """Yields everything that has an interface in the security group."""
    ec2 = aws(call, "ec2")
    yield from (one.id for one in interfaces(call) if group in [each.id for each in one.group_set])
    yield from (
        one.id
        for one in ec2.all_instances()
        if not has_ended(one) and group in [each.id for each in one.security_groups]
    )
    yield from (
        one.id for one in ec2.vpc_end_points.values() if one.state != "deleted" and group in one.security_group_ids
    )
    yield from (
        one.name
        for service in ("elb", "elbv2")
        for one in aws(call, service).load_balancers.values()
        if group in one.security_groups
    )
    yield from (
        one.mount_target_id
        for one in aws(call, "efs").mount_targets_by_id.values()
        if group in (one.security_groups or [])
    )
    yield from (
        one.db_instance_identifier for one in aws(call, "rds").databases.values() if group in one.vpc_security_group_ids
    )


def group_in_use(call):
    group = group_of(call)
    return group and next((group.id for _ in users_of_group(call, group.id)), None)


def group_referenced(call):
    group = group_of(call)
    others = [other for other in aws(call, "ec2").groups[group.vpc_id].values() if other is not group] if group else []
    return next(
        (
            group.id
            for other in others
            for rule in (*other.ingress_rules, *other.egress_rules)
            if rule.source_group.get("GroupId") == group.id
        ),
        None,
    )


SOURCES = ("CidrIpv4", "CidrIpv6", "PrefixListId", "ReferencedGroupId")


def other_source(call):
    """Rejects a change of a rule's kind of source, such as from a CIDR block to a group."""
    group = group_of(call)
    for each in call.asked.get("SecurityGroupRules", []):
        rule = group and group.get_rule(each["SecurityGroupRuleId"])
        now = rule and next(
            kind
            for kind, existing in zip(
                SOURCES, (rule.cidr_ipv4, rule.cidr_ipv6, rule.prefix_list_id, rule.source_group), strict=True
            )
            if existing
        )
        requested = next((kind for kind in SOURCES if kind in each["SecurityGroupRule"]), now)
        if requested != now:
            return f"'{rule.id}'. You may not specify a {requested} for an existing {now} rule"
    return None


def ports_reversed(call):
    return any(
        rule["FromPort"] > rule["ToPort"]
        for rule in [call.asked, *values(call, "IpPermissions")]
        if rule.get("IpProtocol") in ("tcp", "udp", "6", "17") and "FromPort" in rule and "ToPort" in rule
    )


def no_ports(call):
    return any(
        rule.get("IpProtocol") in ("tcp", "udp", "6", "17") and not ("FromPort" in rule and "ToPort" in rule)
        for rule in [call.asked, *values(call, "IpPermissions")]
    )


def same_tags(call):
    return next(
        (
            key
            for tags in values(call, "TagSpecifications")
            for key in [tag.get("Key") for tag in tags.get("Tags", [])]
            if [tag.get("Key") for tag in tags["Tags"]].count(key) > 1
        ),
        None,
    )


def launched(call):
    """Returns the parameters of RunInstances merged over those of its launch template."""
    params = {}
    template = call.asked.get("LaunchTemplate")
    if template:
        params = template_data(call, template)
    return {**params, **call.asked}


def template_data(call, template):
    ec2 = aws(call, "ec2")
    found = ec2.launch_templates.get(
        template.get("LaunchTemplateId") or ec2.launch_template_name_to_ids.get(template.get("LaunchTemplateName"))
    )
    if not found:
        return {}
    version = template.get("Version") or "$Default"
    number = {"$Default": found.default_version_number, "$Latest": len(found.versions)}.get(version) or int(version)
    return next((one.data for one in found.versions if one.number == number), {})


def no_credits(name):
    return name in INSTANCE_TYPES and not INSTANCE_TYPES[name].get("BurstablePerformanceSupported")


def credits_without_burst(call):
    params = launched(call)
    return bool(params.get("CreditSpecification")) and no_credits(params.get("InstanceType"))


def instances(call, path):
    requested = values(call, path)
    return [one for one in aws(call, "ec2").all_instances() if one.id in requested]


def credits_requested_without_burst(call):
    return next(
        (
            one.id
            for one in instances(call, "InstanceIds InstanceCreditSpecifications.InstanceId")
            if no_credits(one.instance_type)
        ),
        None,
    )


def image(call, params):
    return aws(call, "ec2").amis.get(params.get("ImageId"))


def no_image(call):
    params = launched(call)
    requested = params.get("ImageId") or ""
    return requested if requested.startswith("ami-") and not image(call, params) else None


def other_architecture(call):
    params = launched(call)
    known, found = INSTANCE_TYPES.get(params.get("InstanceType")), image(call, params)
    return (
        found.architecture
        if known and found and found.architecture not in known["ProcessorInfo"]["SupportedArchitectures"]
        else None
    )


def no_such_key(call):
    name = launched(call).get("KeyName")
    return name if name and name not in aws(call, "ec2").key_pairs else None


def group_of_other_network(call):
    ec2, params = aws(call, "ec2"), launched(call)
    places = [(params.get("SubnetId"), params.get("SecurityGroupIds", []))]
    places += [(card.get("SubnetId"), card.get("Groups", [])) for card in params.get("NetworkInterfaces", [])]
    for subnet, groups in places:
        network = next((zone[subnet].vpc_id for zone in ec2.subnets.values() if subnet in zone), None)
        for group in groups:
            found = ec2.get_security_group_from_id(group)
            if network and found and found.vpc_id != network:
                return group
    return None


def user_data_too_long(call):
    return any(len(base64.b64decode(data)) > 16384 for data in values(call, "UserData LaunchTemplateData.UserData"))


def too_small_for(call, params):
    """Returns the first volume that would be smaller than the image's snapshot."""
    found = image(call, params)
    for device in params.get("BlockDeviceMappings", []) if found else []:
        size = device.get("Ebs", {}).get("VolumeSize")
        needed = found.block_device_mappings[0]["Ebs"]["VolumeSize"]
        if size and device.get("DeviceName") == found.root_device_name and int(size) < needed:
            return (
                f"Volume of size {size}GB is smaller than snapshot '{found.ebs_snapshot.id}', expect size >= {needed}GB"
            )
    return None


def volume_too_small(call):
    return too_small_for(call, launched(call))


def subnet_in_use(call):
    subnet = call.asked["SubnetId"]
    ec2 = aws(call, "ec2")
    used = [one.subnet.id for one in interfaces(call)]
    used += [one.subnet_id for one in ec2.all_instances() if not has_ended(one)]
    used += [each for one in aws(call, "elb").load_balancers.values() for each in one.subnets]
    used += [one.subnet_id for one in aws(call, "efs").mount_targets_by_id.values()]
    used += [each for one in aws(call, "rds").databases.values() for each in subnets_of_database(one)]
    return subnet if subnet in used else None


def subnets_of_database(database):
    """Returns the subnets in which a database has its interface."""
    subnets = database.db_subnet_group._subnets if database.db_subnet_group else []
    return [one.id for one in subnets if one.availability_zone == database.availability_zone][:1]


def network_in_use(call):
    """Finds a gateway or a security group of the VPC. moto itself looks for subnets and route tables."""
    ec2, network = aws(call, "ec2"), call.asked["VpcId"]
    has_gateway = any(one.vpc and one.vpc.id == network for one in ec2.internet_gateways.values())
    # moto adds default_elb_* for a load balancer without groups. AWS does that only in a default VPC.
    names = [one.name for one in ec2.groups.get(network, {}).values()]
    has_group = any(name != "default" and not name.startswith("default_elb") for name in names)
    return network if has_gateway or has_group else None


def public_addresses_left(call):
    network = call.asked["VpcId"]
    gateways = [one for one in aws(call, "ec2").nat_gateways.values() if one.connectivity_type != "private"]
    if any(one.vpc_id == network and one.state != "deleted" for one in gateways):
        return network
    return next(
        (
            network
            for one in aws(call, "ec2").all_instances()
            if one.vpc_id == network and one.state == "running" and one.public_ip
        ),
        None,
    )


def address(call):
    return next(
        (one for one in aws(call, "ec2").addresses if one.allocation_id == call.asked.get("AllocationId")), None
    )


def address_in_use(call):
    found = address(call)
    return found.public_ip if found and found.association_id else None


def subnet_has_table(call):
    subnet = call.asked.get("SubnetId")
    return next(
        (
            table.id
            for table in aws(call, "ec2").route_tables.values()
            if subnet and subnet in table._associations.values()
        ),
        None,
    )


def public_gateway_without_address(call):
    return (
        call.asked.get("ConnectivityType") != "private"
        and call.asked.get("AvailabilityMode") != "regional"
        and not call.asked.get("AllocationId")
    )


def private_gateway_with_address(call):
    return call.asked.get("ConnectivityType") == "private" and call.asked.get("AllocationId")


def many_filter_values(call):
    return call.operation.startswith("Describe") and len(values(call, "Filters.Values")) > 200


STOPPED = ("InstanceType", "UserData", "Kernel", "Ramdisk", "EbsOptimized", "SriovNetSupport", "EnaSupport")
WORDS = {word[0].lower() + word[1:]: word for word in STOPPED}


def must_be_stopped(call):
    params = set(call.asked) | {WORDS.get(call.asked.get("Attribute"))}
    return (
        next((one.id for one in instances(call, "InstanceId") if one.state != "stopped"), None)
        if params & set(STOPPED)
        else None
    )


def volume_of_wrong_size(call):
    for volume in [*([call.asked] if call.operation == "CreateVolume" else []), *values(call, MAPPED)]:
        limits, size = VOLUMES.get(volume.get("VolumeType") or "gp2"), volume.get("Size") or volume.get("VolumeSize")
        if limits and size and not limits[0] <= int(size) <= limits[1]:
            return size
    return None


def volume_of_wrong_speed(call):
    for volume in [*([call.asked] if call.operation == "CreateVolume" else []), *values(call, MAPPED)]:
        limits, speed = VOLUMES.get(volume.get("VolumeType") or "gp2"), volume.get("Iops")
        if limits and speed and (len(limits) < 4 or not limits[2] <= int(speed) <= limits[3]):
            return speed
    return None


def throughput_of_others(call):
    return any(volume.get("Throughput") and volume.get("VolumeType") != "gp3" for volume in values(call, MAPPED))


def volume_in_other_zone(call):
    volume = aws(call, "ec2").volumes.get(call.asked["VolumeId"])
    return next(
        (volume.id for one in instances(call, "InstanceId") if volume and volume.zone.name != one._placement.zone), None
    )


def endpoint_kind(kind, *members):
    """Rejects members that belong to other kinds of endpoints."""
    return lambda call: (
        call.asked.get("VpcEndpointType", "Gateway") == kind and any(call.asked.get(member) for member in members)
    )


def private_names_off(call):
    network = aws(call, "ec2").vpcs.get(call.asked.get("VpcId"))
    return (
        network.id
        if call.asked.get("PrivateDnsEnabled")
        and network
        and not (network.enable_dns_support and network.enable_dns_hostnames)
        else None
    )


def service_elsewhere(call):
    found = re.fullmatch(r"com\.amazonaws\.([a-z]+(?:-[a-z]+)+-\d)\..+", call.asked.get("ServiceName") or "")
    return found[0] if found and found[1] != (call.asked.get("ServiceRegion") or call.region) else None


def table_has_endpoint(call):
    params = call.asked
    return next(
        (
            table
            for one in aws(call, "ec2").vpc_end_points.values()
            if one.state != "deleted" and one.service_name == params.get("ServiceName")
            for table in params.get("RouteTableIds", [])
            if table in (one.route_table_ids or [])
        ),
        None,
    )


# --- EC2 Auto Scaling


def group_now(call):
    return aws(call, "autoscaling").autoscaling_groups.get(call.asked.get("AutoScalingGroupName"))


def sizes(call):
    """Returns the minimum, desired and maximum size after the request."""
    now = group_now(call)
    kept = (now.min_size, now.desired_capacity, now.max_size) if now else (None, None, None)
    smallest, requested, largest = (
        call.asked.get(name, old) for name, old in zip(("MinSize", "DesiredCapacity", "MaxSize"), kept, strict=True)
    )
    return smallest, smallest if requested is None else requested, largest


def min_above_max(call):
    smallest, _, largest = sizes(call)
    return None not in (smallest, largest) and smallest > largest


def desired_out_of_bounds(call):
    smallest, requested, largest = sizes(call)
    if None in (smallest, requested, largest) or "DesiredCapacity" not in call.asked:
        return None
    return (
        None
        if smallest <= requested <= largest
        else f"Desired capacity:{requested} must be between the specified min size:{smallest} and max size:{largest}"
    )


def lifetime_too_short(call):
    return 0 < call.asked.get("MaxInstanceLifetime", 0) < 86400


def group_has_instances(call):
    now = group_now(call)
    return now and now.instance_states and not call.asked.get("ForceDelete")


def not_launchable(call):
    """Validates a launch template when a group gets it."""
    template = call.asked.get("LaunchTemplate") or first(
        call, "MixedInstancesPolicy.LaunchTemplate.LaunchTemplateSpecification"
    )
    params = template_data(call, template) if template else {}
    return too_small_for(call, params)


def managed(call):
    """Returns the group of the instance that the request names."""
    return next(
        (
            group
            for group in aws(call, "autoscaling").autoscaling_groups.values()
            if call.asked["InstanceId"] in [each.instance.id for each in group.instance_states]
        ),
        None,
    )


def not_managed(call):
    return None if managed(call) else call.asked["InstanceId"]


def below_min(call):
    group = managed(call)
    return (
        group
        and call.asked["ShouldDecrementDesiredCapacity"]
        and group.desired_capacity <= group.min_size
        and str(group.min_size)
    )


def no_such_balancer(call):
    return next(
        (name for name in values(call, "LoadBalancerNames") if name not in aws(call, "elb").load_balancers), None
    )


# --- IAM


def same_name(member, attribute, kind):
    """Finds an existing name. IAM ignores case."""
    return lambda call: (
        next(
            (
                one.name
                for one in getattr(aws(call, "iam"), attribute).values()
                if one.name.lower() == call.asked[member].lower()
            ),
            None,
        )
        and f"{kind} with name {call.asked[member]}"
    )


def without_space(text):
    return len(re.sub(r"\s", "", text))


def document_too_long(limit):
    return lambda call: without_space(first(call, "PolicyDocument AssumeRolePolicyDocument")) > limit


def inline_too_long(kind, limit):
    """Checks the total size of an identity's inline policies."""

    def condition(call):
        iam, name = aws(call, "iam"), call.asked[f"{kind}Name"]
        found = next((one for one in getattr(iam, f"{kind.lower()}s").values() if one.name == name), None)
        existing = {} if found is None else found.policies
        return (
            found is not None
            and without_space(call.asked["PolicyDocument"])
            + sum(
                without_space(text if isinstance(text, str) else json.dumps(text))
                for name, text in dict(existing).items()
                if name != call.asked["PolicyName"]
            )
            > limit
        )

    return condition


def statements(text):
    try:
        document = json.loads(text)
    except ValueError:
        return None
    found = document.get("Statement", []) if isinstance(document, dict) else []
    return found if isinstance(found, list) else [found]


def trust_with_resource(call):
    return any("Resource" in one for one in statements(first(call, "AssumeRolePolicyDocument PolicyDocument")) or [])


def policy_attached(call):
    policy = aws(call, "iam").managed_policies.get(call.asked["PolicyArn"])
    return policy and policy.attachment_count > 0


def user_has_dependents(call):
    iam = aws(call, "iam")
    user = iam.users.get(call.asked["UserName"])
    if not user:
        return False
    credentials = user.access_keys, user.password, user.mfa_devices, user.ssh_public_keys, user.signing_certificates
    return any((*credentials, user.policies, user.managed_policies, iam.get_groups_for_user(user.name)))


def group_has_users(call):
    group = aws(call, "iam").groups.get(call.asked["GroupName"])
    return group and (group.users or group.policies or group.managed_policies)


def certificate_in_use(call):
    name = call.asked["ServerCertificateName"]
    return next(
        (
            f"{name} is currently in use by {one.name}"
            for one in aws(call, "elb").load_balancers.values()
            for each in one.listeners
            if (each.ssl_certificate_id or "").endswith("/" + name)
        ),
        None,
    )


# --- S3


def bucket(call):
    return aws(call, "s3").buckets.get(call.asked.get("Bucket"))


def key_too_long(call):
    return len(call.asked.get("Key", "").encode()) > 1024


def acls_disabled(call):
    """Rejects ACLs on a bucket with the default object ownership."""
    found, params = bucket(call), call.asked
    requested = (
        params.get("ACL") not in (None, "private", "bucket-owner-full-control")
        or any(name.startswith("Grant") for name in params)
        or "AccessControlPolicy" in params
    )
    ownership = params.get("ObjectOwnership") if call.operation == "CreateBucket" else found and found.ownership_rule
    return requested and ownership in (None, "BucketOwnerEnforced")


def policy_no_json(call):
    return statements(call.asked.get("Policy") or "") is None


def listed(one):
    return one if isinstance(one, list) else [one]


def policy_of_other_bucket(call):
    name = f"arn:aws:s3:::{call.asked['Bucket']}"
    return any(
        resource != name and not resource.startswith((name + "/", name + "*"))
        for one in statements(call.asked["Policy"]) or []
        for resource in listed(one.get("Resource", name))
    )


def policy_public(call):
    found = bucket(call)
    blocked = (
        found and found.public_access_block and str(found.public_access_block.block_public_policy).lower() == "true"
    )
    return blocked and any(
        one.get("Effect") == "Allow"
        and not one.get("Condition")
        and one.get("Principal") in ("*", {"AWS": "*"}, {"AWS": ["*"]})
        for one in statements(call.asked["Policy"]) or []
    )


def tags_in_header(call):
    return (
        len([each for each in (call.asked.get("Tagging") or "").split("&") if each]) > 10
        if isinstance(call.asked.get("Tagging"), str)
        else False
    )


def rule_does_nothing(call):
    actions = {
        "Expiration",
        "Transitions",
        "NoncurrentVersionTransitions",
        "NoncurrentVersionExpiration",
        "AbortIncompleteMultipartUpload",
    }
    return any(not actions & set(rule) for rule in values(call, "LifecycleConfiguration.Rules"))


def expires_before_move(call):
    return any(
        move.get("Days", -1) >= rule["Expiration"]["Days"]
        for rule in values(call, "LifecycleConfiguration.Rules")
        if rule.get("Expiration", {}).get("Days")
        for move in rule.get("Transitions", [])
    )


def key_without_kms(call):
    defaults = values(call, "ServerSideEncryptionConfiguration.Rules.ApplyServerSideEncryptionByDefault")
    return any(one.get("KMSMasterKeyID") and one.get("SSEAlgorithm") == "AES256" for one in defaults)


def locked_bucket_suspended(call):
    found = bucket(call)
    return found and found.object_lock_enabled and first(call, "VersioningConfiguration.Status") == "Suspended"


def locked_without_checksum(call):
    params = call.asked
    return any(name.startswith("ObjectLock") for name in params) and not any(
        name.startswith(("ContentMD5", "Checksum")) for name in params
    )


# --- Route 53


def zone(call):
    return aws(call, "route53").zones.get(call.asked.get("HostedZoneId", "").rpartition("/")[2])


def changed(call, actions="CREATE UPSERT"):
    return [
        change["ResourceRecordSet"]
        for change in values(call, "ChangeBatch.Changes")
        if change["Action"] in actions.split()
    ]


def texts(record):
    return [one["Value"] for one in record.get("ResourceRecords", [])]


def same_reference(call):
    return next(
        (
            call.asked["CallerReference"]
            for one in aws(call, "route53").zones.values()
            if one.caller_reference == call.asked["CallerReference"]
        ),
        None,
    )


def neither_alias_nor_values(call):
    """Requires either an alias, or values with a TTL."""
    return next(
        (
            f"[Name={one['Name']}, Type={one['Type']}]"
            for one in changed(call)
            if not one.get("TrafficPolicyInstanceId")
            and (
                ("AliasTarget" in one) == ("ResourceRecords" in one and "TTL" in one)
                or "AliasTarget" in one
                and "TTL" in one
            )
        ),
        None,
    )


def no_address(call):
    for version, kind in ((4, "A"), (6, "AAAA")):
        for record in changed(call):
            for text in texts(record) if record["Type"] == kind else []:
                try:
                    wrong = ipaddress.ip_address(text).version != version
                except ValueError:
                    wrong = True
                if wrong:
                    return text
    return None


def cname_at_apex(call):
    existing = zone(call)
    return next(
        (
            one["Name"]
            for one in changed(call)
            if existing and one["Type"] == "CNAME" and one["Name"].rstrip(".") == existing.name.rstrip(".")
        ),
        None,
    )


def cname_with_other_records(call):
    """Rejects a CNAME that shares its name with another record."""
    existing = zone(call)
    batch = [(change["Action"], change["ResourceRecordSet"]) for change in values(call, "ChangeBatch.Changes")]
    gone = {(one["Name"].rstrip("."), one["Type"]) for action, one in batch if action == "DELETE"}
    there = {(one.name.rstrip("."), one.type) for one in existing.rrsets} - gone if existing else set()
    return next(
        (
            one["Name"]
            for one in changed(call)
            for name, kind in there
            if name == one["Name"].rstrip(".") and kind != one["Type"] and "CNAME" in (kind, one["Type"])
        ),
        None,
    )


def text_without_quotes(call):
    return next(
        (
            text
            for one in changed(call)
            if one["Type"] in ("TXT", "SPF")
            for text in texts(one)
            if not re.fullmatch(r'\s*"(?s:.*)"\s*', text)
        ),
        None,
    )


def routed_without_identifier(call):
    kinds = {
        "Weight",
        "Region",
        "GeoLocation",
        "Failover",
        "MultiValueAnswer",
        "CidrRoutingConfig",
        "GeoProximityLocation",
    }
    return next((one["Name"] for one in changed(call) if bool(kinds & set(one)) != ("SetIdentifier" in one)), None)


def several_names(call):
    return next((one["Name"] for one in changed(call) if one["Type"] == "CNAME" and len(texts(one)) > 1), None)


def long_label(call):
    return next((label for one in changed(call) for label in one["Name"].split(".") if len(label) > 63), None)


def same_values(call):
    return next((text for one in changed(call) for text in texts(one) if texts(one).count(text) > 1), None)


def network_knows_name(call):
    network, name = first(call, "VPC.VPCId"), call.asked["Name"].rstrip(".")
    return next(
        (
            network
            for one in aws(call, "route53").zones.values()
            if one.name.rstrip(".") == name and network and network in [each["vpc_id"] for each in one.vpcs]
        ),
        None,
    )


# --- Elastic Load Balancing


def zones_of(call, path="Subnets SubnetMappings.SubnetId"):
    found = aws(call, "ec2").subnets
    return [zone for subnet in values(call, path) for zone, existing in found.items() if subnet in existing]


def same_zone(call):
    return len(zones_of(call)) > len(set(zones_of(call)))


def one_zone(call):
    return call.asked.get("Type", "application") == "application" and len(set(zones_of(call))) < 2


def no_internet_gateway(call):
    """Rejects an internet-facing load balancer in a VPC without an internet gateway."""
    ec2, requested = aws(call, "ec2"), values(call, "Subnets SubnetMappings.SubnetId")
    networks = {
        existing[subnet].vpc_id for existing in ec2.subnets.values() for subnet in requested if subnet in existing
    }
    reached = {one.vpc.id for one in ec2.internet_gateways.values() if one.vpc}
    return call.asked.get("Scheme") != "internal" and next(iter(networks - reached), None)


def listeners(call):
    return [
        (each["Protocol"].upper(), (each.get("InstanceProtocol") or each["Protocol"]).upper(), each)
        for each in values(call, "Listeners")
    ]


def no_certificate(call):
    return any(
        protocol in ("HTTPS", "SSL") and not each.get("SSLCertificateId") for protocol, _, each in listeners(call)
    )


def other_layer(call):
    return any(
        (protocol in ("HTTP", "HTTPS")) != (behind in ("HTTP", "HTTPS")) for protocol, behind, _ in listeners(call)
    )


def slower_than_interval(call):
    check = call.asked["HealthCheck"]
    return check["Timeout"] >= check["Interval"]


def wrong_target(call):
    target = call.asked["HealthCheck"]["Target"]
    return None if re.fullmatch(r"(?i:TCP|SSL):\d{1,5}|(?i:HTTPS?):\d{1,5}/.*", target) else target


def no_running_instance(call):
    running = [one.id for one in instances(call, "Instances.InstanceId") if one.state == "running"]
    return next((each for each in values(call, "Instances.InstanceId") if each not in running), None)


# --- RDS


def passwords_too_short(call):
    return any(len(text) < 8 for text in values(call, "MasterUserPassword"))


def too_little_storage(call):
    """Checks the minimum size of the storage type. Magnetic storage may be smaller."""
    smallest = {"io1": 100, "io2": 100, "standard": 5}.get(call.asked.get("StorageType"), 20)
    storage = call.asked.get("AllocatedStorage")
    return storage is not None and not call.asked["Engine"].startswith("aurora") and storage < smallest and str(storage)


def short_window(call):
    for text in values(call, "PreferredBackupWindow"):
        found = re.fullmatch(r"(\d\d):(\d\d)-(\d\d):(\d\d)", text)
        if found:
            begin, end = (int(found[at]) * 60 + int(found[at + 1]) for at in (1, 3))
            if (end - begin) % 1440 < 30:
                return text
    return None


def monitored_without_role(call):
    return bool(call.asked.get("MonitoringInterval")) != bool(call.asked.get("MonitoringRoleArn"))


def fixed_zone_and_several(call):
    return call.asked.get("MultiAZ") and call.asked.get("AvailabilityZone")


def no_master(call):
    return not call.asked.get("DBClusterIdentifier") and not call.asked.get("MasterUsername")


def too_few_zones(call):
    return len(set(zones_of(call, "SubnetIds"))) < 2


def subnet_group_in_use(call):
    name = call.asked["DBSubnetGroupName"].lower()
    return any(one.db_subnet_group and one.db_subnet_group.name == name for one in aws(call, "rds").databases.values())


def used_subnet_left_out(call):
    name = call.asked["DBSubnetGroupName"].lower()
    databases = [one for one in aws(call, "rds").databases.values() if one.db_subnet_group]
    used = [each for one in databases if one.db_subnet_group.name == name for each in subnets_of_database(one)]
    return next((subnet for subnet in used if subnet not in call.asked["SubnetIds"]), None)


def no_such_group(path):
    return lambda call: next(
        (group for group in values(call, path) if not aws(call, "ec2").get_security_group_from_id(group)), None
    )


def shrinks(call):
    now = aws(call, "rds").databases.get(call.asked["DBInstanceIdentifier"])
    return (
        now
        and call.asked.get("AllocatedStorage") is not None
        and call.asked["AllocatedStorage"] < now.allocated_storage
    )


def grows_too_little(call):
    now = aws(call, "rds").databases.get(call.asked["DBInstanceIdentifier"])
    return now and 10 * now.allocated_storage < 10 * call.asked.get("AllocatedStorage", 0) < 11 * now.allocated_storage


def growing_database(call):
    now = aws(call, "rds").databases.get(call.asked["DBInstanceIdentifier"])
    return now if now and call.asked.get("AllocatedStorage", 0) > now.allocated_storage else None


def grows_too_soon(call):
    now = growing_database(call)
    return now and is_optimizing(now)


def growing_gp3(call):
    """Returns the database if its storage stays gp3, and its engine gets IOPS of its own from 400 GiB on."""
    now = growing_database(call)
    is_gp3 = now and now.storage_type == call.asked.get("StorageType", "gp3") == "gp3"
    return now if is_gp3 and now.engine in ("mariadb", "mysql", "postgres") else None


def grows_without_iops(call):
    now = growing_gp3(call)
    return now and now.allocated_storage >= 400 and "Iops" not in call.asked


def too_small_for_iops(call):
    now = growing_gp3(call)
    return now and call.asked["AllocatedStorage"] < 400 and "Iops" in call.asked and now.engine


def too_few_iops(call):
    iops = call.asked.get("Iops", 12000)
    return growing_gp3(call) and call.asked["AllocatedStorage"] >= 400 and iops < 12000 and str(iops)


def no_final_snapshot(call):
    now = aws(call, "rds").databases.get(call.asked["DBInstanceIdentifier"])
    return (
        now
        and not now.is_replica
        and not call.asked.get("SkipFinalSnapshot")
        and not call.asked.get("FinalDBSnapshotIdentifier")
    )


# --- EFS


def provisioned_without_amount(call):
    return call.asked.get("ThroughputMode") == "provisioned" and not call.asked.get("ProvisionedThroughputInMibps")


def max_io_elsewhere(call):
    return call.asked.get("PerformanceMode") == "maxIO" and (
        call.asked.get("ThroughputMode") == "elastic" or call.asked.get("AvailabilityZoneName")
    )


def two_transitions(call):
    return any(len(policy) > 1 for policy in call.asked.get("LifecyclePolicies", []))


def archive_of_others(call):
    system = aws(call, "efs").file_systems_by_id.get(call.asked["FileSystemId"])
    return (
        system
        and system.throughput_mode != "elastic"
        and any("TransitionToArchive" in each for each in call.asked.get("LifecyclePolicies", []))
    )


# --- CloudTrail


def bucket_closed_to_trails(call):
    """Requires a bucket policy that lets CloudTrail read the ACL and write objects."""
    found = bucket_named(call, call.asked.get("S3BucketName"))
    if not found:
        return None
    allowed = {
        action.lower()
        for one in statements((found.policy or b"{}").decode()) or []
        if one.get("Effect") == "Allow" and "cloudtrail.amazonaws.com" in json.dumps(one.get("Principal", ""))
        for action in listed(one.get("Action", []))
    }
    return found.name if not {"s3:getbucketacl", "s3:putobject"} <= allowed and "s3:*" not in allowed else None


def bucket_named(call, name):
    return aws(call, "s3").buckets.get(name)


def many_trails(call):
    return len([one for one in aws(call, "cloudtrail").trails.values() if one.region_name == call.region]) >= 5


# --- KMS


def key(call):
    return aws(call, "kms").keys.get((call.asked.get("KeyId") or "").rpartition("/")[2])


def key_pending_deletion(call):
    found = key(call)
    return found.arn if found and found.key_state == "PendingDeletion" else None


def key_cannot_rotate(call):
    found = key(call)
    return found and found.key_spec != "SYMMETRIC_DEFAULT"


def key_policy_no_json(call):
    return "Policy" in call.asked and statements(call.asked["Policy"]) is None


def key_policy_locks_out(call):
    actions = [
        action.lower()
        for one in statements(call.asked.get("Policy") or "{}") or []
        if one.get("Effect") == "Allow"
        for action in listed(one.get("Action", []))
    ]
    return (
        "Policy" in call.asked
        and not call.asked.get("BypassPolicyLockoutSafetyCheck")
        and not any(re.fullmatch(action.replace("*", ".*"), "kms:putkeypolicy") for action in actions)
    )


# --- Systems Manager


def parameter(call):
    existing = aws(call, "ssm")._parameters.get(call.asked["Name"])
    return existing[-1] if existing else None


def value_too_long(call):
    existing = parameter(call)
    advanced = call.asked.get("Tier") in ("Advanced", "Intelligent-Tiering") or existing and existing.tier == "Advanced"
    return len(call.asked.get("Value", "").encode()) > (8192 if advanced else 4096)


def name_without_slash(call):
    return "/" in call.asked["Name"] and not call.asked["Name"].startswith(("/", "arn:"))


def too_deep(call):
    return call.asked["Name"].count("/") > 15


def value_unlike_pattern(call):
    pattern = call.asked.get("AllowedPattern")
    return pattern if pattern and not re.search(pattern, call.asked.get("Value", "")) else None


def back_to_standard(call):
    existing = parameter(call)
    return existing and existing.tier == "Advanced" and call.asked.get("Tier") == "Standard"


# --- Secrets Manager


def secret_pending_deletion(call):
    found = aws(call, "secretsmanager").secrets.get(call.asked.get("SecretId") or call.asked.get("Name"))
    return found and found.deleted_date is not None
