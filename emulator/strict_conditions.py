"""The conditions of strict_rules.py: each looks at a request, and at what moto holds, and says whether AWS refuses it. What it gives, if it
is a text or a number, stands in the message."""
import base64
import ipaddress
import json
import re

from moto import backends
from moto.core import DEFAULT_ACCOUNT_ID
from moto.ec2.models.instance_types import INSTANCE_TYPES

from .calls import objects

GLOBAL = ("iam", "route53", "s3")


def aws(call, service):
    """What moto holds of a service in the request's region."""
    return backends.get_backend(service)[DEFAULT_ACCOUNT_ID]["aws" if service in GLOBAL else call.region]


def values(call, paths):
    """All values at these paths of the request, through lists: "Tags.Key TagSpecifications.Tags.Key"."""
    return [value for path in paths.split() for value in objects(call.asked, path)]


def first(call, path):
    return next(iter(values(call, path)), None)


# --- of any service

def longer(paths, limit):
    return lambda call: next((f"{value[:20]}..." for value in values(call, paths) if len(value) > limit), None)


def unlike(paths, pattern):
    return lambda call: next((value or "(empty)" for value in values(call, paths) if not re.fullmatch(pattern, value)), None)


def like(paths, pattern):
    return lambda call: next((value for value in values(call, paths) if re.fullmatch(pattern, value)), None)


def outside(paths, smallest, largest):
    return lambda call: next((str(value) for value in values(call, paths) if not smallest <= value <= largest), None)


def not_in(paths, *words):
    return lambda call: next((value or "(empty)" for value in values(call, paths) if value not in words), None)


def many(path, limit):
    return lambda call: len(values(call, path)) > limit


def twice(path):
    """The same value two times."""
    def condition(call):
        found = values(call, path)
        return next((value for value in found if found.count(value) > 1), None)
    return condition


def together(*members):
    return lambda call: all(call.asked.get(member) for member in members)


def without(member, *needed):
    """`member` needs one of the others."""
    return lambda call: call.asked.get(member) and not any(call.asked.get(other) for other in needed)


def several(*members):
    return lambda call: sum(member in call.asked for member in members) > 1


def none_of(*members):
    return lambda call: not any(call.asked.get(member) for member in members)


# --- EC2

TARGETS = ("CarrierGatewayId", "CoreNetworkArn", "EgressOnlyInternetGatewayId", "GatewayId", "InstanceId", "LocalGatewayId", "LocalTarget",
           "NatGatewayId", "NetworkInterfaceId", "OdbNetworkArn", "TransitGatewayId", "VpcEndpointId", "VpcPeeringConnectionId")
DESTINATIONS = ("DestinationCidrBlock", "DestinationIpv6CidrBlock", "DestinationPrefixListId")
MAPPED = "BlockDeviceMappings.Ebs LaunchTemplateData.BlockDeviceMappings.Ebs"
# GiB, then IOPS that may be asked for.
VOLUMES = {"gp2": (1, 16384), "gp3": (1, 65536, 3000, 80000), "io1": (4, 16384, 100, 64000), "io2": (4, 65536, 100, 256000),
           "st1": (125, 16384), "sc1": (125, 16384), "standard": (1, 1024)}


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
    """Those that are there; moto keeps the ones of instances and gateways that are gone."""
    ec2 = aws(call, "ec2")
    gone = {gateway._eni.id for gateway in ec2.nat_gateways.values() if gateway.state == "deleted"}
    return [one for one in ec2.enis.values() if one.id not in gone and (not one.instance or one.instance.state != "terminated")]


def users_of_group(call, group):
    """Everything that has an interface in the group."""
    ec2 = aws(call, "ec2")
    yield from (one.id for one in interfaces(call) if group in [each.id for each in one.group_set])
    yield from (one.id for one in ec2.all_instances() if one.state != "terminated" and group in [each.id for each in one.security_groups])
    yield from (one.id for one in ec2.vpc_end_points.values() if one.state != "deleted" and group in one.security_group_ids)
    yield from (one.name for service in ("elb", "elbv2") for one in aws(call, service).load_balancers.values() if group in one.security_groups)
    yield from (one.mount_target_id for one in aws(call, "efs").mount_targets_by_id.values() if group in (one.security_groups or []))
    yield from (one.db_instance_identifier for one in aws(call, "rds").databases.values() if group in one.vpc_security_group_ids)


def group_in_use(call):
    group = group_of(call)
    return group and next((group.id for _ in users_of_group(call, group.id)), None)


def group_referenced(call):
    group = group_of(call)
    others = [other for other in aws(call, "ec2").groups[group.vpc_id].values() if other is not group] if group else []
    return next((group.id for other in others for rule in (*other.ingress_rules, *other.egress_rules)
                 if rule.source_group.get("GroupId") == group.id), None)


SOURCES = ("CidrIpv4", "CidrIpv6", "PrefixListId", "ReferencedGroupId")


def other_source(call):
    """A rule for addresses stays one for addresses, one for a group one for groups."""
    group = group_of(call)
    for each in call.asked.get("SecurityGroupRules", []):
        rule = group and group.get_rule(each["SecurityGroupRuleId"])
        now = rule and next(kind for kind, held in zip(SOURCES, (rule.cidr_ipv4, rule.cidr_ipv6, rule.prefix_list_id, rule.source_group), strict=True) if held)
        wanted = next((kind for kind in SOURCES if kind in each["SecurityGroupRule"]), now)
        if wanted != now:
            return f"'{rule.id}'. You may not specify a {wanted} for an existing {now} rule"
    return None


def ports_turned_round(call):
    return any(rule["FromPort"] > rule["ToPort"] for rule in [call.asked, *values(call, "IpPermissions")]
               if rule.get("IpProtocol") in ("tcp", "udp", "6", "17") and "FromPort" in rule and "ToPort" in rule)


def no_ports(call):
    return any(rule.get("IpProtocol") in ("tcp", "udp", "6", "17") and not ("FromPort" in rule and "ToPort" in rule)
               for rule in [call.asked, *values(call, "IpPermissions")])


def same_tags(call):
    return next((key for tags in values(call, "TagSpecifications") for key in [tag.get("Key") for tag in tags.get("Tags", [])]
                 if [tag.get("Key") for tag in tags["Tags"]].count(key) > 1), None)


def launched(call):
    """What RunInstances would launch: its own arguments over those of its template."""
    said = {}
    template = call.asked.get("LaunchTemplate")
    if template:
        said = template_data(call, template)
    return {**said, **call.asked}


def template_data(call, template):
    ec2 = aws(call, "ec2")
    found = ec2.launch_templates.get(template.get("LaunchTemplateId") or ec2.launch_template_name_to_ids.get(template.get("LaunchTemplateName")))
    if not found:
        return {}
    version = template.get("Version") or "$Default"
    number = {"$Default": found.default_version_number, "$Latest": len(found.versions)}.get(version) or int(version)
    return next((one.data for one in found.versions if one.number == number), {})


def no_credits(name):
    return name in INSTANCE_TYPES and not INSTANCE_TYPES[name].get("BurstablePerformanceSupported")


def credits_without_burst(call):
    said = launched(call)
    return bool(said.get("CreditSpecification")) and no_credits(said.get("InstanceType"))


def instances(call, path):
    wanted = values(call, path)
    return [one for one in aws(call, "ec2").all_instances() if one.id in wanted]


def credits_asked_without_burst(call):
    return next((one.id for one in instances(call, "InstanceIds InstanceCreditSpecifications.InstanceId") if no_credits(one.instance_type)), None)


def image(call, said):
    return aws(call, "ec2").amis.get(said.get("ImageId"))


def no_image(call):
    said = launched(call)
    wanted = said.get("ImageId") or ""
    return wanted if wanted.startswith("ami-") and not image(call, said) else None


def other_architecture(call):
    said = launched(call)
    known, found = INSTANCE_TYPES.get(said.get("InstanceType")), image(call, said)
    return found.architecture if known and found and found.architecture not in known["ProcessorInfo"]["SupportedArchitectures"] else None


def no_such_key(call):
    name = launched(call).get("KeyName")
    return name if name and name not in aws(call, "ec2").key_pairs else None


def group_of_other_network(call):
    ec2, said = aws(call, "ec2"), launched(call)
    places = [(said.get("SubnetId"), said.get("SecurityGroupIds", []))]
    places += [(card.get("SubnetId"), card.get("Groups", [])) for card in said.get("NetworkInterfaces", [])]
    for subnet, groups in places:
        network = next((zone[subnet].vpc_id for zone in ec2.subnets.values() if subnet in zone), None)
        for group in groups:
            found = ec2.get_security_group_from_id(group)
            if network and found and found.vpc_id != network:
                return group
    return None


def user_data_too_long(call):
    return any(len(base64.b64decode(data)) > 16384 for data in values(call, "UserData LaunchTemplateData.UserData"))


def too_small_for(call, said):
    """The first volume that would be smaller than the image's snapshot."""
    found = image(call, said)
    for device in said.get("BlockDeviceMappings", []) if found else []:
        size = device.get("Ebs", {}).get("VolumeSize")
        needed = found.block_device_mappings[0]["Ebs"]["VolumeSize"]
        if size and device.get("DeviceName") == found.root_device_name and int(size) < needed:
            return f"Volume of size {size}GB is smaller than snapshot '{found.ebs_snapshot.id}', expect size >= {needed}GB"
    return None


def volume_too_small(call):
    return too_small_for(call, launched(call))


def subnet_in_use(call):
    subnet = call.asked["SubnetId"]
    ec2 = aws(call, "ec2")
    used = [one.subnet.id for one in interfaces(call)]
    used += [one.subnet_id for one in ec2.all_instances() if one.state != "terminated"]
    used += [each for one in aws(call, "elb").load_balancers.values() for each in one.subnets]
    used += [one.subnet_id for one in aws(call, "efs").mount_targets_by_id.values()]
    return subnet if subnet in used else None


def public_addresses_left(call):
    network = call.asked["VpcId"]
    return next((network for one in aws(call, "ec2").all_instances()
                 if one.vpc_id == network and one.state == "running" and one.public_ip), None)


def address(call):
    return next((one for one in aws(call, "ec2").addresses if one.allocation_id == call.asked.get("AllocationId")), None)


def address_in_use(call):
    found = address(call)
    return found.public_ip if found and found.association_id else None


def subnet_has_table(call):
    subnet = call.asked.get("SubnetId")
    return next((table.id for table in aws(call, "ec2").route_tables.values() if subnet and subnet in table._associations.values()), None)


def public_gateway_without_address(call):
    return call.asked.get("ConnectivityType") != "private" and call.asked.get("AvailabilityMode") != "regional" and not call.asked.get("AllocationId")


def private_gateway_with_address(call):
    return call.asked.get("ConnectivityType") == "private" and call.asked.get("AllocationId")


def many_filter_values(call):
    return call.operation.startswith("Describe") and len(values(call, "Filters.Values")) > 200


STOPPED = ("InstanceType", "UserData", "Kernel", "Ramdisk", "EbsOptimized", "SriovNetSupport", "EnaSupport")
WORDS = {word[0].lower() + word[1:]: word for word in STOPPED}


def must_be_stopped(call):
    said = set(call.asked) | {WORDS.get(call.asked.get("Attribute"))}
    return next((one.id for one in instances(call, "InstanceId") if one.state != "stopped"), None) if said & set(STOPPED) else None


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
    return next((volume.id for one in instances(call, "InstanceId") if volume and volume.zone.name != one._placement.zone), None)


def endpoint_kind(kind, *members):
    """Members that only endpoints of other kinds have."""
    return lambda call: call.asked.get("VpcEndpointType", "Gateway") == kind and any(call.asked.get(member) for member in members)


def private_names_off(call):
    network = aws(call, "ec2").vpcs.get(call.asked.get("VpcId"))
    return network.id if call.asked.get("PrivateDnsEnabled") and network and not (network.enable_dns_support and network.enable_dns_hostnames) else None


def service_elsewhere(call):
    found = re.fullmatch(r"com\.amazonaws\.([a-z]+(?:-[a-z]+)+-\d)\..+", call.asked.get("ServiceName") or "")
    return found[0] if found and found[1] != (call.asked.get("ServiceRegion") or call.region) else None


def table_has_endpoint(call):
    said = call.asked
    return next((table for one in aws(call, "ec2").vpc_end_points.values() if one.state != "deleted" and one.service_name == said.get("ServiceName")
                 for table in said.get("RouteTableIds", []) if table in (one.route_table_ids or [])), None)


# --- EC2 Auto Scaling

def group_now(call):
    return aws(call, "autoscaling").autoscaling_groups.get(call.asked.get("AutoScalingGroupName"))


def sizes(call):
    """Smallest, wanted and largest, as they will be."""
    now = group_now(call)
    kept = (now.min_size, now.desired_capacity, now.max_size) if now else (None, None, None)
    smallest, wanted, largest = (call.asked.get(name, old) for name, old in zip(("MinSize", "DesiredCapacity", "MaxSize"), kept, strict=True))
    return smallest, smallest if wanted is None else wanted, largest


def smallest_above_largest(call):
    smallest, _, largest = sizes(call)
    return None not in (smallest, largest) and smallest > largest


def wanted_outside(call):
    smallest, wanted, largest = sizes(call)
    if None in (smallest, wanted, largest) or "DesiredCapacity" not in call.asked:
        return None
    return None if smallest <= wanted <= largest else f"Desired capacity:{wanted} must be between the specified min size:{smallest} and max size:{largest}"


def short_life(call):
    return 0 < call.asked.get("MaxInstanceLifetime", 0) < 86400


def group_has_instances(call):
    now = group_now(call)
    return now and now.instance_states and not call.asked.get("ForceDelete")


def not_launchable(call):
    """A group's template is tried out when the group gets it."""
    template = call.asked.get("LaunchTemplate") or first(call, "MixedInstancesPolicy.LaunchTemplate.LaunchTemplateSpecification")
    said = template_data(call, template) if template else {}
    return too_small_for(call, said)


def managed(call):
    """The group of the instance that is named."""
    return next((group for group in aws(call, "autoscaling").autoscaling_groups.values()
                 if call.asked["InstanceId"] in [each.instance.id for each in group.instance_states]), None)


def not_managed(call):
    return None if managed(call) else call.asked["InstanceId"]


def below_smallest(call):
    group = managed(call)
    return group and call.asked["ShouldDecrementDesiredCapacity"] and group.desired_capacity <= group.min_size and str(group.min_size)


def no_such_balancer(call):
    return next((name for name in values(call, "LoadBalancerNames") if name not in aws(call, "elb").load_balancers), None)


# --- IAM

def same_name(member, attribute, kind):
    """IAM does not tell names by case."""
    return lambda call: next((one.name for one in getattr(aws(call, "iam"), attribute).values()
                              if one.name.lower() == call.asked[member].lower()), None) and f"{kind} with name {call.asked[member]}"


def without_space(text):
    return len(re.sub(r"\s", "", text))


def document_too_long(limit):
    return lambda call: without_space(first(call, "PolicyDocument AssumeRolePolicyDocument")) > limit


def inline_too_long(kind, limit):
    """All inline policies of one identity together."""
    def condition(call):
        iam, name = aws(call, "iam"), call.asked[f"{kind}Name"]
        found = next((one for one in getattr(iam, f"{kind.lower()}s").values() if one.name == name), None)
        held = {} if found is None else found.policies
        return found is not None and without_space(call.asked["PolicyDocument"]) + sum(
            without_space(text if isinstance(text, str) else json.dumps(text)) for name, text in dict(held).items() if name != call.asked["PolicyName"]) > limit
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


def user_has_things(call):
    user = aws(call, "iam").users.get(call.asked["UserName"])
    return user and (user.access_keys or user.policies or user.managed_policies)


def group_has_users(call):
    group = aws(call, "iam").groups.get(call.asked["GroupName"])
    return group and (group.users or group.policies or group.managed_policies)


def certificate_in_use(call):
    name = call.asked["ServerCertificateName"]
    return next((f"{name} is currently in use by {one.name}" for one in aws(call, "elb").load_balancers.values() for each in one.listeners
                 if (each.ssl_certificate_id or "").endswith("/" + name)), None)


# --- S3

def bucket(call):
    return aws(call, "s3").buckets.get(call.asked.get("Bucket"))


def key_too_long(call):
    return len(call.asked.get("Key", "").encode()) > 1024


def lists_off(call):
    """A bucket has no access control lists unless its ownership is another than the default."""
    found, said = bucket(call), call.asked
    wanted = said.get("ACL") not in (None, "private", "bucket-owner-full-control") or any(name.startswith("Grant") for name in said) or "AccessControlPolicy" in said
    ownership = said.get("ObjectOwnership") if call.operation == "CreateBucket" else found and found.ownership_rule
    return wanted and ownership in (None, "BucketOwnerEnforced")


def policy_no_json(call):
    return statements(call.asked.get("Policy") or "") is None


def listed(one):
    return one if isinstance(one, list) else [one]


def policy_of_other_bucket(call):
    name = f"arn:aws:s3:::{call.asked['Bucket']}"
    return any(resource != name and not resource.startswith((name + "/", name + "*")) for one in statements(call.asked["Policy"]) or []
               for resource in listed(one.get("Resource", name)))


def policy_public(call):
    found = bucket(call)
    blocked = found and found.public_access_block and str(found.public_access_block.block_public_policy).lower() == "true"
    return blocked and any(one.get("Effect") == "Allow" and not one.get("Condition") and one.get("Principal") in ("*", {"AWS": "*"}, {"AWS": ["*"]})
                           for one in statements(call.asked["Policy"]) or [])


def tags_in_header(call):
    return len([each for each in (call.asked.get("Tagging") or "").split("&") if each]) > 10 if isinstance(call.asked.get("Tagging"), str) else False


def rule_does_nothing(call):
    actions = {"Expiration", "Transitions", "NoncurrentVersionTransitions", "NoncurrentVersionExpiration", "AbortIncompleteMultipartUpload"}
    return any(not actions & set(rule) for rule in values(call, "LifecycleConfiguration.Rules"))


def expires_before_move(call):
    return any(move.get("Days", -1) >= rule["Expiration"]["Days"] for rule in values(call, "LifecycleConfiguration.Rules")
               if rule.get("Expiration", {}).get("Days") for move in rule.get("Transitions", []))


def key_without_kms(call):
    defaults = values(call, "ServerSideEncryptionConfiguration.Rules.ApplyServerSideEncryptionByDefault")
    return any(one.get("KMSMasterKeyID") and one.get("SSEAlgorithm") == "AES256" for one in defaults)


def locked_bucket_suspended(call):
    found = bucket(call)
    return found and found.object_lock_enabled and first(call, "VersioningConfiguration.Status") == "Suspended"


def locked_without_checksum(call):
    said = call.asked
    return any(name.startswith("ObjectLock") for name in said) and not any(name.startswith(("ContentMD5", "Checksum")) for name in said)


# --- Route 53

def zone(call):
    return aws(call, "route53").zones.get(call.asked.get("HostedZoneId", "").rpartition("/")[2])


def changed(call, actions="CREATE UPSERT"):
    return [change["ResourceRecordSet"] for change in values(call, "ChangeBatch.Changes") if change["Action"] in actions.split()]


def texts(record):
    return [one["Value"] for one in record.get("ResourceRecords", [])]


def same_reference(call):
    return next((call.asked["CallerReference"] for one in aws(call, "route53").zones.values() if one.caller_reference == call.asked["CallerReference"]), None)


def neither_alias_nor_values(call):
    """Exactly one of an alias, or values with a time to live."""
    return next((f"[Name={one['Name']}, Type={one['Type']}]" for one in changed(call) if not one.get("TrafficPolicyInstanceId")
                 and (("AliasTarget" in one) == ("ResourceRecords" in one and "TTL" in one) or "AliasTarget" in one and "TTL" in one)), None)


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


def alias_name_at_apex(call):
    held = zone(call)
    return next((one["Name"] for one in changed(call) if held and one["Type"] == "CNAME" and one["Name"].rstrip(".") == held.name.rstrip(".")), None)


def alias_name_beside_others(call):
    """A CNAME stands alone."""
    held = zone(call)
    batch = [(change["Action"], change["ResourceRecordSet"]) for change in values(call, "ChangeBatch.Changes")]
    gone = {(one["Name"].rstrip("."), one["Type"]) for action, one in batch if action == "DELETE"}
    there = {(one.name.rstrip("."), one.type) for one in held.rrsets} - gone if held else set()
    return next((one["Name"] for one in changed(call) for name, kind in there
                 if name == one["Name"].rstrip(".") and kind != one["Type"] and "CNAME" in (kind, one["Type"])), None)


def text_without_quotes(call):
    return next((text for one in changed(call) if one["Type"] in ("TXT", "SPF") for text in texts(one) if not re.fullmatch(r'\s*"(?s:.*)"\s*', text)), None)


def routed_without_identifier(call):
    kinds = {"Weight", "Region", "GeoLocation", "Failover", "MultiValueAnswer", "CidrRoutingConfig", "GeoProximityLocation"}
    return next((one["Name"] for one in changed(call) if bool(kinds & set(one)) != ("SetIdentifier" in one)), None)


def several_names(call):
    return next((one["Name"] for one in changed(call) if one["Type"] == "CNAME" and len(texts(one)) > 1), None)


def long_label(call):
    return next((label for one in changed(call) for label in one["Name"].split(".") if len(label) > 63), None)


def same_values(call):
    return next((text for one in changed(call) for text in texts(one) if texts(one).count(text) > 1), None)


def network_knows_name(call):
    network, name = first(call, "VPC.VPCId"), call.asked["Name"].rstrip(".")
    return next((network for one in aws(call, "route53").zones.values() if one.name.rstrip(".") == name
                 and network and network in [each["vpc_id"] for each in one.vpcs]), None)


# --- Elastic Load Balancing

def zones_of(call, path="Subnets SubnetMappings.SubnetId"):
    found = aws(call, "ec2").subnets
    return [zone for subnet in values(call, path) for zone, held in found.items() if subnet in held]


def same_zone(call):
    return len(zones_of(call)) > len(set(zones_of(call)))


def one_zone(call):
    return call.asked.get("Type", "application") == "application" and len(set(zones_of(call))) < 2


def no_way_out(call):
    """A balancer for the internet in a network without a gateway."""
    ec2, wanted = aws(call, "ec2"), values(call, "Subnets SubnetMappings.SubnetId")
    networks = {held[subnet].vpc_id for held in ec2.subnets.values() for subnet in wanted if subnet in held}
    reached = {one.vpc.id for one in ec2.internet_gateways.values() if one.vpc}
    return call.asked.get("Scheme") != "internal" and next(iter(networks - reached), None)


def listeners(call):
    return [(each["Protocol"].upper(), (each.get("InstanceProtocol") or each["Protocol"]).upper(), each) for each in values(call, "Listeners")]


def no_certificate(call):
    return any(protocol in ("HTTPS", "SSL") and not each.get("SSLCertificateId") for protocol, _, each in listeners(call))


def other_layer(call):
    return any((protocol in ("HTTP", "HTTPS")) != (behind in ("HTTP", "HTTPS")) for protocol, behind, _ in listeners(call))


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
    """For the types of today; magnetic storage may be smaller."""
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


def no_such_group(path):
    return lambda call: next((group for group in values(call, path) if not aws(call, "ec2").get_security_group_from_id(group)), None)


def shrinks(call):
    now = aws(call, "rds").databases.get(call.asked["DBInstanceIdentifier"])
    return now and call.asked.get("AllocatedStorage") is not None and call.asked["AllocatedStorage"] < now.allocated_storage


def no_last_snapshot(call):
    now = aws(call, "rds").databases.get(call.asked["DBInstanceIdentifier"])
    return now and not now.is_replica and not call.asked.get("SkipFinalSnapshot") and not call.asked.get("FinalDBSnapshotIdentifier")


# --- EFS

def provisioned_without_amount(call):
    return call.asked.get("ThroughputMode") == "provisioned" and not call.asked.get("ProvisionedThroughputInMibps")


def max_io_elsewhere(call):
    return call.asked.get("PerformanceMode") == "maxIO" and (call.asked.get("ThroughputMode") == "elastic" or call.asked.get("AvailabilityZoneName"))


def two_transitions(call):
    return any(len(policy) > 1 for policy in call.asked.get("LifecyclePolicies", []))


def archive_of_others(call):
    system = aws(call, "efs").file_systems_by_id.get(call.asked["FileSystemId"])
    return system and system.throughput_mode != "elastic" and any("TransitionToArchive" in each for each in call.asked.get("LifecyclePolicies", []))


# --- CloudTrail

def bucket_closed_to_trails(call):
    """The bucket's policy has to let CloudTrail read the access list and write."""
    found = bucket_named(call, call.asked.get("S3BucketName"))
    if not found:
        return None
    allowed = {action.lower() for one in statements((found.policy or b"{}").decode()) or [] if one.get("Effect") == "Allow"
               and "cloudtrail.amazonaws.com" in json.dumps(one.get("Principal", "")) for action in listed(one.get("Action", []))}
    return found.name if not {"s3:getbucketacl", "s3:putobject"} <= allowed and "s3:*" not in allowed else None


def bucket_named(call, name):
    return aws(call, "s3").buckets.get(name)


def many_trails(call):
    return len([one for one in aws(call, "cloudtrail").trails.values() if one.region_name == call.region]) >= 5


# --- KMS

def key(call):
    return aws(call, "kms").keys.get((call.asked.get("KeyId") or "").rpartition("/")[2])


def key_going(call):
    found = key(call)
    return found.arn if found and found.key_state == "PendingDeletion" else None


def key_does_not_turn(call):
    found = key(call)
    return found and found.key_spec != "SYMMETRIC_DEFAULT"


def key_policy_no_json(call):
    return "Policy" in call.asked and statements(call.asked["Policy"]) is None


def key_policy_locks_out(call):
    actions = [action.lower() for one in statements(call.asked.get("Policy") or "{}") or [] if one.get("Effect") == "Allow" for action in listed(one.get("Action", []))]
    return "Policy" in call.asked and not call.asked.get("BypassPolicyLockoutSafetyCheck") and not any(
        re.fullmatch(action.replace("*", ".*"), "kms:putkeypolicy") for action in actions)


# --- Systems Manager

def parameter(call):
    held = aws(call, "ssm")._parameters.get(call.asked["Name"])
    return held[-1] if held else None


def value_too_long(call):
    held = parameter(call)
    advanced = call.asked.get("Tier") in ("Advanced", "Intelligent-Tiering") or held and held.tier == "Advanced"
    return len(call.asked.get("Value", "").encode()) > (8192 if advanced else 4096)


def name_without_slash(call):
    return "/" in call.asked["Name"] and not call.asked["Name"].startswith(("/", "arn:"))


def too_deep(call):
    return call.asked["Name"].count("/") > 15


def value_unlike_pattern(call):
    pattern = call.asked.get("AllowedPattern")
    return pattern if pattern and not re.search(pattern, call.asked.get("Value", "")) else None


def back_to_standard(call):
    held = parameter(call)
    return held and held.tier == "Advanced" and call.asked.get("Tier") == "Standard"


# --- Secrets Manager

def secret_going(call):
    found = aws(call, "secretsmanager").secrets.get(call.asked.get("SecretId") or call.asked.get("Name"))
    return found and found.deleted_date is not None
