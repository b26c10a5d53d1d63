"""Cases of answers_test.py: instances, groups of them, and the network around them."""
import base64

from answers import Case, in_order, keeps, objects, tells

INSTANCE = 'ami = "ami-0f1a7ca4000000001"\ninstance_type = "c5.xlarge"\nsubnet_id = local.subnet_a'
UNTOLD = ("metadata_options", "root_block_device", "ebs_block_device", "credit_specification")  # AWS fills them in by itself
OPTIONS = ("CpuOptions", "EnclaveOptions", "MaintenanceOptions", "PrivateDnsNameOptions", "CapacityReservationSpecification")


def options(threads, recovery, kind, reservation):
    return f"""
      cpu_options {{
        core_count       = 2
        threads_per_core = {threads}
      }}

      maintenance_options {{
        auto_recovery = "{recovery}"
      }}

      private_dns_name_options {{
        hostname_type                        = "{kind}"
        enable_resource_name_dns_a_record    = true
        enable_resource_name_dns_aaaa_record = false
      }}

      capacity_reservation_specification {{
        {reservation}
      }}"""


def keeps_option(option, **renamed):
    """What an operation of one option says, as a launch says it."""
    def rule(mind, asked, _):
        said = {renamed.get(name, name): value for name, value in asked.items() if name != "InstanceId"}
        mind[option] = mind.get(option, {}) | said
    return rule


SECONDARY = 'secondary_subnet_id = "ss-1"\nnetwork_card_index = 1\ndevice_index = 0\ninterface_type = "secondary"\ndelete_on_termination = true'


def in_secondary_network(_mind, _asked, answer):
    for instance in objects(answer, "Reservations.Instances"):
        instance["SecondaryInterfaces"] = [{
            "SecondaryInterfaceId": "si-1", "SecondarySubnetId": "ss-1", "InterfaceType": "secondary", "PrivateIpAddresses": [{"PrivateIpAddress": "10.9.0.4"}],
            "Attachment": {"DeleteOnTermination": True, "DeviceIndex": 0, "NetworkCardIndex": 1}}]


def reserves(mind, asked, _):
    mind["CapacityReservationSpecification"] = asked["CapacityReservationSpecification"]


def network(mind, asked, _):
    """How AWS tells of the interface that a launch describes."""
    one = asked["NetworkInterfaces"][0]
    mind["Addresses"] = [{"PrivateIpAddress": each["PrivateIpAddress"], "Primary": each.get("Primary", False)} for each in one["PrivateIpAddresses"]]
    mind["Ipv6Addresses"] = [{"Ipv6Address": each["Ipv6Address"], "IsPrimaryIpv6": one.get("PrimaryIpv6", False)} for each in one["Ipv6Addresses"]]


def addresses(mind, _, answer):
    for interface in objects(answer, "Reservations.Instances.NetworkInterfaces"):
        interface.update(PrivateIpAddresses=mind["Addresses"], Ipv6Addresses=mind["Ipv6Addresses"])


def assigned(mind, asked, _):
    mind["Addresses"] = mind["Addresses"] + [{"PrivateIpAddress": each, "Primary": False} for each in asked["PrivateIpAddresses"]]


def unassigned(mind, asked, _):
    mind["Addresses"] = [each for each in mind["Addresses"] if each["PrivateIpAddress"] not in asked["PrivateIpAddresses"]]


def under_profile(mind, _, answer):
    for instance in objects(answer, "Reservations.Instances"):
        if "Name" in mind:
            instance["IamInstanceProfile"] = {"Arn": f"arn:aws:iam::123456789012:instance-profile/{mind['Name']}", "Id": "AIPA"}


GROUP = "min_size = 0\nmax_size = 0\nvpc_zone_identifier = [local.subnet_a]"
LAUNCHED = "launch_template {\nid = local.template\n}"
SETTINGS = ("CapacityRebalance", "Context", "DefaultCooldown", "DefaultInstanceWarmup", "InstanceMaintenancePolicy", "MaxInstanceLifetime",
            "PlacementGroup", "TerminationPolicies", "AvailabilityZoneDistribution", "CapacityReservationSpecification")


def settles(mind, asked, _):
    """Members that say what clears a setting clear it."""
    keeps(*SETTINGS)(mind, asked, _)
    for name, cleared in (("DefaultInstanceWarmup", -1), ("MaxInstanceLifetime", 0),
                          ("InstanceMaintenancePolicy", {"MinHealthyPercentage": -1, "MaxHealthyPercentage": -1})):
        if mind.get(name) == cleared:
            del mind[name]


def settings(cooldown, warmup, policy, least, lifetime, strategy, reservation):
    return f"""
      default_cooldown        = {cooldown}
      default_instance_warmup = {warmup}
      max_instance_lifetime   = {lifetime}
      termination_policies    = ["{policy}"]
      capacity_rebalance      = true
      placement_group         = "{policy}"
      context                 = "{policy}"

      instance_maintenance_policy {{
        min_healthy_percentage = {least}
        max_healthy_percentage = 120
      }}

      availability_zone_distribution {{
        capacity_distribution_strategy = "{strategy}"
      }}

      capacity_reservation_specification {{
        {reservation}
      }}"""


def follows(metric):
    return f"target_tracking_configuration {{\ntarget_value = 50\ncustomized_metric_specification {{\n{metric}\n}}\n}}"


def enables(mind, asked, _):
    mind["Metrics"] = sorted({*mind.get("Metrics", []), *asked["Metrics"]})


def disables(mind, asked, _):
    mind["Metrics"] = sorted({*mind["Metrics"]} - {*asked["Metrics"]})


def measured(mind, _, answer):
    for group in answer["AutoScalingGroups"]:
        group["EnabledMetrics"] = [{"Metric": name, "Granularity": "1Minute"} for name in mind.get("Metrics", [])]


def source(identifier):
    return f'traffic_source {{\nidentifier = "{identifier}"\ntype = "vpc-lattice"\n}}'


def attaches(mind, asked, _):
    mind["TrafficSources"] = mind.get("TrafficSources", []) + asked.get("TrafficSources", [])


def detaches(mind, asked, _):
    mind["TrafficSources"] = [each for each in mind["TrafficSources"] if each not in asked["TrafficSources"]]


def mixed(types, base, template='launch_template_id = local.template\nversion = "$Latest"'):
    own = {1: 'launch_template_id = local.template\nversion = "1"', 2: 'launch_template_name = "template"'}
    overrides = "\n".join(f'override {{\ninstance_type = "{kind}"\nweighted_capacity = "{weight}"\nlaunch_template_specification {{\n{own[weight]}\n}}\n}}'
                          for kind, weight in types.items())
    return f"""
      mixed_instances_policy {{
        instances_distribution {{
          on_demand_base_capacity                  = {base}
          on_demand_percentage_above_base_capacity = 0
          on_demand_allocation_strategy            = "prioritized"
          spot_allocation_strategy                 = "lowest-price"
          spot_instance_pools                      = 3
          spot_max_price                           = "0.0{base + 1}"
        }}

        launch_template {{
          launch_template_specification {{
            {template}
          }}

          {overrides}
        }}
      }}"""


def between(least, most, *blocks):
    return "\n".join(f"{block} {{\nmin = {least}\nmax = {most}\n}}" for block in blocks)


def needs(least):
    """Everything that a configuration can ask of instance types."""
    return f"""
      instance_requirements {{
        accelerator_manufacturers                        = ["nvidia"]
        accelerator_names                                = ["t4"]
        accelerator_types                                = ["gpu"]
        bare_metal                                       = "excluded"
        burstable_performance                            = "excluded"
        cpu_manufacturers                                = ["intel", "amd"]
        excluded_instance_types                          = ["t2.*"]
        instance_generations                             = ["current"]
        local_storage                                    = "required"
        local_storage_types                              = ["ssd"]
        on_demand_max_price_percentage_over_lowest_price = 20
        require_hibernate_support                        = true
        spot_max_price_percentage_over_lowest_price      = 50
        {between(least, 8, "vcpu_count", "accelerator_count", "memory_gib_per_vcpu", "network_interface_count")}
        {between(4096, 8192, "memory_mib", "accelerator_total_memory_mib", "baseline_ebs_bandwidth_mbps")}
        {between(0.5, 100.5, "network_bandwidth_gbps", "total_local_storage_gb")}
      }}"""


SIMPLER = """
  instance_requirements {
    allowed_instance_types                                  = ["m5.*"]
    max_spot_price_as_percentage_of_optimal_on_demand_price = 60

    vcpu_count {
      min = 2
    }

    memory_mib {
      min = 1024
    }
  }"""
ASKED = {"VCpuCount": {"Min": 2, "Max": 8}, "MemoryMiB": {"Min": 4096, "Max": 8192}, "MemoryGiBPerVCpu": {"Min": 2, "Max": 8},
         "AcceleratorTotalMemoryMiB": {"Min": 4096, "Max": 8192}, "TotalLocalStorageGB": {"Min": 0.5, "Max": 100.5},
         "CpuManufacturers": ["intel", "amd"]}


def by_needs(requirements, kind):
    return f"""
      desired_capacity_type = "{kind}"

      mixed_instances_policy {{
        launch_template {{
          launch_template_specification {{
            launch_template_id = local.template
          }}

          override {{
            {requirements}
          }}
        }}
      }}"""


def refreshed(template, more=""):
    return f"""
      launch_template {{
        id = local.{template}
      }}

      instance_refresh {{
        strategy = "Rolling"
        triggers = ["tag"]

        preferences {{
          min_healthy_percentage       = 50
          max_healthy_percentage       = 150
          instance_warmup              = "60"
          checkpoint_delay             = "300"
          checkpoint_percentages       = [50, 100]
          scale_in_protected_instances = "Wait"
          standby_instances            = "Terminate"
          skip_matching                = true
          {more}

          alarm_specification {{
            alarms = ["load"]
          }}
        }}
      }}"""


def other_rule(mind, asked, _):
    mind["Rule"] = asked["SecurityGroupRules"][0]["SecurityGroupRule"]


def as_ruled(mind, _, answer):
    for rule in answer["SecurityGroupRules"] if "Rule" in mind else []:
        for name in ("CidrIpv4", "FromPort", "ToPort", "ReferencedGroupInfo", "IpProtocol", "Description"):
            rule.pop(name, None)
        said = dict(mind["Rule"])
        if "ReferencedGroupId" in said:
            rule["ReferencedGroupInfo"] = {"GroupId": said.pop("ReferencedGroupId")}
        rule.update(said)
        if said["IpProtocol"] == "-1":
            rule.update(FromPort=-1, ToPort=-1)


def interface(address, prefix, subnet):
    return f"""
      network_interfaces {{
        device_index                = 0
        subnet_id                   = local.{subnet}
        security_groups             = [local.group]
        associate_public_ip_address = "false"
        delete_on_termination       = "true"
        private_ip_address          = "{address}"
        ipv4_addresses              = ["{address}"]
        ipv6_addresses              = ["2600:1f14::{prefix}"]
        ipv4_prefixes               = ["10.20.{prefix}.16/28"]
      }}"""


def launched(cores, behavior, preference):
    return f"""
      cpu_options {{
        core_count       = {cores}
        threads_per_core = 1
      }}

      instance_market_options {{
        market_type = "spot"

        spot_options {{
          instance_interruption_behavior = "{behavior}"
          max_price                      = "0.05"
        }}
      }}

      capacity_reservation_specification {{
        capacity_reservation_preference = "{preference}"
      }}

      placement {{
        group_name = "{behavior}"
        tenancy    = "default"
      }}"""


def there(answer):
    """The endpoints that are not deleted."""
    return [one for one in answer["VpcEndpoints"] if one["State"].lower() not in ("deleting", "deleted")]


def endpoint(state):
    """A new endpoint waits at first: to be made, or for its service's owner."""
    def rule(mind, _, answer):
        for one in there(answer):
            one["State"] = "available" if mind.get("accepted") or mind.get("asked") and state == "pending" else state
            for name in ("DnsOptions", "IpAddressType", "PrivateDnsEnabled"):
                if name in mind:
                    one[name] = mind[name]
        mind["asked"] = True
    return rule


def dns(kind):
    return f'ip_address_type = "{kind}"\ndns_options {{\ndns_record_ip_type = "{kind}"\n}}'


SUBNET = ("MapCustomerOwnedIpOnLaunch", "CustomerOwnedIpv4Pool", "EnableLniAtDeviceIndex", "EnableDns64")


def keeps_subnet(mind, asked, _):
    for name in SUBNET:
        if name in asked:
            mind[name] = asked[name]["Value"] if isinstance(asked[name], dict) else asked[name]
    if not mind.get("MapCustomerOwnedIpOnLaunch"):
        mind.pop("CustomerOwnedIpv4Pool", None)
    if "DisableLniAtDeviceIndex" in asked:
        mind.pop("EnableLniAtDeviceIndex", None)
    names = mind.setdefault("Names", {"HostnameType": "ip-name", "EnableResourceNameDnsARecord": False, "EnableResourceNameDnsAAAARecord": False})
    names.update({told: asked[said]["Value"] if isinstance(asked[said], dict) else asked[said] for said, told in (
        ("PrivateDnsHostnameTypeOnLaunch", "HostnameType"), ("EnableResourceNameDnsARecordOnLaunch", "EnableResourceNameDnsARecord"),
        ("EnableResourceNameDnsAAAARecordOnLaunch", "EnableResourceNameDnsAAAARecord")) if said in asked})


def as_subnet(mind, _, answer):
    tells("Subnets", *SUBNET)(mind, _, answer)
    for subnet in answer["Subnets"]:
        subnet["PrivateDnsNameOptionsOnLaunch"] = mind.get("Names", {})


FULL_TEMPLATE = f"""
  name_prefix          = "full-"
  kernel_id            = "aki-0123456789abcdef0"
  ram_disk_id          = "ari-0123456789abcdef0"
  security_group_names = ["default"]

  block_device_mappings {{
    device_name  = "/dev/sdb"
    virtual_name = "ephemeral0"
  }}

  block_device_mappings {{
    device_name = "/dev/sdc"
    no_device   = ""
  }}

  block_device_mappings {{
    device_name = "/dev/sdd"

    ebs {{
      encrypted                  = "true"
      kms_key_id                 = local.key
      snapshot_id                = "snap-0123456789abcdef0"
      volume_initialization_rate = 100
      volume_type                = "io2"
      iops                       = 500
    }}
  }}

  capacity_reservation_specification {{
    capacity_reservation_target {{
      capacity_reservation_id = "cr-0123456789abcdef0"
    }}
  }}

  cpu_options {{
    amd_sev_snp = "enabled"
  }}

  enclave_options {{
    enabled = true
  }}

  hibernation_options {{
    configured = true
  }}

  iam_instance_profile {{
    arn = "arn:aws:iam::123456789012:instance-profile/profile"
  }}

  instance_market_options {{
    market_type = "spot"

    spot_options {{
      block_duration_minutes = 60
      spot_instance_type     = "one-time"
      valid_until            = "2040-01-01T00:00:00Z"
    }}
  }}

  {needs(2)}

  license_specification {{
    license_configuration_arn = "arn:aws:license-manager:us-west-2:123456789012:license-configuration:lic-1"
  }}

  maintenance_options {{
    auto_recovery = "disabled"
  }}

  metadata_options {{
    http_protocol_ipv6 = "enabled"
  }}

  network_interfaces {{
    associate_carrier_ip_address = "true"
    description                  = "first"
    interface_type               = "efa"
    ipv4_address_count           = 2
    ipv6_address_count           = 3
    ipv6_prefixes                = ["2600:1f14::/80"]
    network_card_index           = 1
    primary_ipv6                 = "true"

    connection_tracking_specification {{
      tcp_established_timeout = 600
      udp_stream_timeout      = 90
      udp_timeout             = 40
    }}

    ena_srd_specification {{
      ena_srd_enabled = true

      ena_srd_udp_specification {{
        ena_srd_udp_enabled = true
      }}
    }}
  }}

  network_interfaces {{
    network_interface_id = "eni-0123456789abcdef0"
    ipv4_prefix_count    = 1
    ipv6_prefix_count    = 2
  }}

  placement {{
    affinity                = "host"
    availability_zone       = "us-west-2a"
    group_id                = "pg-0123456789abcdef0"
    host_id                 = "h-0123456789abcdef0"
    partition_number        = 2
    spread_domain           = "one"
  }}

  private_dns_name_options {{
    hostname_type                        = "resource-name"
    enable_resource_name_dns_a_record    = true
    enable_resource_name_dns_aaaa_record = true
  }}"""

# Where a route can lead, and what the API calls it.
TARGETS = {"carrier_gateway_id": "CarrierGatewayId", "core_network_arn": "CoreNetworkArn",
           "local_gateway_id": "LocalGatewayId", "network_interface_id": "NetworkInterfaceId", "transit_gateway_id": "TransitGatewayId",
           "vpc_endpoint_id": "VpcEndpointId", "vpc_peering_connection_id": "VpcPeeringConnectionId"}


def routes(mind, asked, _):
    mind["Route"] = {name: value for name, value in asked.items() if name != "RouteTableId"} | {"State": "active", "Origin": "CreateRoute"}


def routed(mind, _, answer):
    for table in answer["RouteTables"] if "Route" in mind else []:
        route = dict(mind["Route"])
        if "VpcEndpointId" in route:
            route["GatewayId"] = route.pop("VpcEndpointId")
        table["Routes"] = table["Routes"] + [route]


def in_pool(mind, asked, answer):
    mind["Block"] = {"AssociationId": f"vpc-cidr-assoc-{len(mind)}", "Ipv6CidrBlock": asked.get("Ipv6CidrBlock", "2600:1f14:2::/56"),
                     "Ipv6CidrBlockState": {"State": "associated"},
                     "Ipv6Pool": "Amazon" if "AmazonProvidedIpv6CidrBlock" in asked else "IPAM Managed",
                     "NetworkBorderGroup": asked.get("Ipv6CidrBlockNetworkBorderGroup", "us-west-2")}
    answer["Ipv6CidrBlockAssociation"] = mind["Block"]


def describes(mind, asked, _):
    mind["Description"] = asked["IpPermissions"][0]["IpRanges"][0].get("Description")


def described(mind, _, answer):
    for source in objects(answer, "SecurityGroups.IpPermissions.IpRanges"):
        if source["CidrIp"] == "10.9.0.0/16":
            tells("", "Description")(mind, _, source)


def team(name):
    return f'tag {{\nkey = "Team"\nvalue = "{name}"\npropagate_at_launch = true\n}}'


DISKS = """
  block_device_mappings {
    device_name = "/dev/xvda"

    ebs {
      volume_type = "gp3"
    }
  }

  metadata_options {
    http_tokens = "required"
  }"""
IMAGE = 'image_id = "ami-0f1a7ca400000000{}"\n{}'

ADDRESS = ("PublicIpv4Pool", "NetworkBorderGroup", "CustomerOwnedIpv4Pool")
HOSTS = "arn:aws:resource-groups:us-west-2:123456789012:group/it"
OUTPOST = "arn:aws:outposts:us-west-2:123456789012:outpost/op-1"
ELSEWHERE = ("AvailabilityZoneId", "OutpostArn", "Ipv6Native")

CASES = {
    "an instance keeps its options": Case(
        "aws_instance", body=INSTANCE + "\nenclave_options {\nenabled = true\n}",
        steps=[(options(1, "default", "ip-name", 'capacity_reservation_preference = "open"'),
                {"RunInstances": {"CpuOptions": {"CoreCount": 2, "ThreadsPerCore": 1}, "EnclaveOptions": {"Enabled": True},
                                  "MaintenanceOptions": {"AutoRecovery": "default"},
                                  "PrivateDnsNameOptions": {"HostnameType": "ip-name", "EnableResourceNameDnsARecord": True},
                                  "CapacityReservationSpecification": {"CapacityReservationPreference": "open"}}}),
               (options(2, "disabled", "resource-name", 'capacity_reservation_target {\ncapacity_reservation_id = "cr-0123456789abcdef0"\n}'),
                {"ModifyInstanceCpuOptions": {"CoreCount": 2, "ThreadsPerCore": 2}, "ModifyInstanceMaintenanceOptions": {"AutoRecovery": "disabled"},
                 "ModifyPrivateDnsNameOptions": {"PrivateDnsHostnameType": "resource-name"},
                 "ModifyInstanceCapacityReservationAttributes": {"CapacityReservationSpecification": {
                     "CapacityReservationTarget": {"CapacityReservationId": "cr-0123456789abcdef0"}}}})],
        lacking="ModifyInstanceCpuOptions ModifyInstanceMaintenanceOptions ModifyPrivateDnsNameOptions ModifyInstanceCapacityReservationAttributes",
        rules={"RunInstances": keeps(*OPTIONS), "ModifyInstanceCpuOptions": keeps_option("CpuOptions"),
               "ModifyInstanceMaintenanceOptions": keeps_option("MaintenanceOptions"),
               "ModifyPrivateDnsNameOptions": keeps_option("PrivateDnsNameOptions", PrivateDnsHostnameType="HostnameType"),
               "ModifyInstanceCapacityReservationAttributes": reserves, "DescribeInstances": tells("Reservations.Instances", *OPTIONS)},
        not_told=UNTOLD),
    "an instance has several addresses": Case(
        "aws_instance", body=INSTANCE + '\nprivate_ip = "10.20.0.50"\nipv6_addresses = ["2600:1f14::50"]\nenable_primary_ipv6 = true',
        steps=[('secondary_private_ips = ["10.20.0.51"]',
                {"RunInstances": {"NetworkInterfaces": [{
                    "PrivateIpAddresses": [{"PrivateIpAddress": "10.20.0.50", "Primary": True}, {"PrivateIpAddress": "10.20.0.51"}],
                    "Ipv6Addresses": [{"Ipv6Address": "2600:1f14::50"}], "PrimaryIpv6": True}]}}),
               ('secondary_private_ips = ["10.20.0.52"]',
                {"UnassignPrivateIpAddresses": {"PrivateIpAddresses": ["10.20.0.51"]},
                 "AssignPrivateIpAddresses": {"PrivateIpAddresses": ["10.20.0.52"]}})],
        lacking="UnassignPrivateIpAddresses AssignPrivateIpAddresses",
        rules={"RunInstances": network, "DescribeInstances": addresses, "AssignPrivateIpAddresses": assigned,
               "UnassignPrivateIpAddresses": unassigned},
        not_told=UNTOLD),
    "an instance is placed": Case(
        "aws_instance", body=INSTANCE,
        steps=[('placement_group = "near"\nplacement_partition_number = 2\ntenancy = "host"\nhost_id = "h-0123456789abcdef0"',
                {"RunInstances": {"Placement": {"GroupName": "near", "PartitionNumber": 2, "Tenancy": "host", "HostId": "h-0123456789abcdef0"}}})],
        spares={"RunInstances": lambda asked: asked.pop("Placement")},
        rules={"RunInstances": keeps("Placement"), "DescribeInstances": lambda mind, _, answer: [
            instance["Placement"].update(mind["Placement"]) for instance in objects(answer, "Reservations.Instances")]},
        not_told=UNTOLD),
    "an instance is told other data": Case(
        "aws_instance", body=INSTANCE,
        steps=[('user_data = "#!/bin/sh\\necho one\\n"', {"RunInstances": {}}),
               ('user_data = "#!/bin/sh\\necho two\\n"', {"StopInstances": {},
                                                          "ModifyInstanceAttribute": {"UserData": {"Value": b"#!/bin/sh\necho two\n"}},
                                                         "StartInstances": {}})],
        spares={"ModifyInstanceAttribute": lambda asked: asked.update(UserData={"Value": base64.b64encode(asked["UserData"]["Value"])})},
        not_told=UNTOLD),
    "an instance stands on an interface of its own": Case(
        "aws_instance", body='ami = "ami-0f1a7ca4000000001"\ninstance_type = "t3.micro"\n'
                             "network_interface {\nnetwork_interface_id = local.interface\ndevice_index = 0\n}",
        steps=[("", {}), ('tags = { Role = "nat" }', {"ModifyInstanceAttribute": None})],
        rules={"DescribeInstances": lambda _, __, answer: [instance.update(SourceDestCheck=False) for instance in objects(
            answer, "Reservations.Instances")]}, not_told=(*UNTOLD, "network_interface")),
    "an instance changes its profile": Case(
        "aws_instance", body=INSTANCE,
        steps=[("iam_instance_profile = local.profile", {"RunInstances": {"IamInstanceProfile": {"Name": "@profile"}}}),
               ("iam_instance_profile = local.other_profile",
                {"ReplaceIamInstanceProfileAssociation": {"IamInstanceProfile": {"Name": "@other_profile"}}})],
        rules={"ReplaceIamInstanceProfileAssociation": keeps("Name", at="IamInstanceProfile"), "DescribeInstances": under_profile},
        not_told=UNTOLD),
    "a group keeps its settings": Case(
        "aws_autoscaling_group", body=f'name = "settled"\n{GROUP}\n{LAUNCHED}',
        steps=[(settings(60, 30, "OldestInstance", 90, 86400, "balanced-only",
                         'capacity_reservation_target {\ncapacity_reservation_resource_group_arns = ["arn:aws:resource-groups:us-west-2:123456789012:group/it"]\n}'),
                {"CreateAutoScalingGroup": {"DefaultCooldown": 60, "DefaultInstanceWarmup": 30, "MaxInstanceLifetime": 86400,
                                            "InstanceMaintenancePolicy": {"MinHealthyPercentage": 90, "MaxHealthyPercentage": 120}}}),
               (settings(120, 40, "NewestInstance", 95, 172800, "balanced-best-effort",
                         'capacity_reservation_preference = "capacity-reservations-first"\ncapacity_reservation_target {\n'
                         'capacity_reservation_ids = ["cr-0123456789abcdef0"]\n}'),
                {"UpdateAutoScalingGroup": {"DesiredCapacity": None, "MinSize": None, "MaxSize": None, "LaunchTemplate": None,
                                            "DefaultCooldown": 120, "DefaultInstanceWarmup": 40, "TerminationPolicies": ["NewestInstance"],
                                            "InstanceMaintenancePolicy": {"MinHealthyPercentage": 95, "MaxHealthyPercentage": 120}}}),
               ("", {"UpdateAutoScalingGroup": {
                   "CapacityRebalance": False, "Context": "", "DefaultInstanceWarmup": -1, "MaxInstanceLifetime": 0, "PlacementGroup": "",
                   "TerminationPolicies": ["Default"], "InstanceMaintenancePolicy": {"MinHealthyPercentage": -1, "MaxHealthyPercentage": -1}}})],
        rules={"CreateAutoScalingGroup UpdateAutoScalingGroup": settles, "DescribeAutoScalingGroups": tells("AutoScalingGroups", *SETTINGS)},
        not_told=("availability_zone_distribution", "capacity_reservation_specification")),  # left out, they stay in the state
    "a group's tags change alone": Case(
        "aws_autoscaling_group", body=f'name = "teams"\n{GROUP}\n{LAUNCHED}',
        beside='provider "aws" {\nignore_tags {\nkey_prefixes = ["cost:"]\n}\n}',
        steps=[(team("build"), {"CreateAutoScalingGroup": {"Tags": [{"Key": "Team", "Value": "build"}]}}),
               (team("web"), {"CreateOrUpdateTags": {"Tags": [{"Key": "Team", "Value": "web"}]}, "DeleteTags": None, "UpdateAutoScalingGroup": None})],
        rules={"DescribeAutoScalingGroups": lambda _, __, answer: [group["Tags"].append(
            {"Key": "cost:center", "Value": "7", "PropagateAtLaunch": False, "ResourceId": "teams", "ResourceType": "auto-scaling-group"})
            for group in answer["AutoScalingGroups"]]}),
    "a group grows with its least size": Case(
        "aws_autoscaling_group", body=f'name = "growing"\nmax_size = 2\nvpc_zone_identifier = [local.subnet_a]\nforce_delete = true\n{LAUNCHED}',
        steps=[("min_size = 0", {}), ("min_size = 1", {"UpdateAutoScalingGroup": {"MinSize": 1, "MaxSize": None, "DesiredCapacity": None}})],
        shows={"desired_capacity": 1}, not_told=("force_delete",)),
    "a group spreads over zones": Case(
        "aws_autoscaling_group", body=f'name_prefix = "spread-"\nmin_size = 0\nmax_size = 0\n{LAUNCHED}',
        steps=[('availability_zones = ["us-west-2a"]', {"CreateAutoScalingGroup": {"AvailabilityZones": ["us-west-2a"]}}),
               ('availability_zones = ["us-west-2a", "us-west-2b"]',
                {"UpdateAutoScalingGroup": {"AvailabilityZones": ["us-west-2a", "us-west-2b"]}})],
        not_told=("name_prefix",)),
    "a group is born with a hook": Case(
        "aws_autoscaling_group", body=f'name = "hooked"\n{GROUP}\n{LAUNCHED}\nservice_linked_role_arn = local.role',
        steps=[("""
          initial_lifecycle_hook {
            name                    = "leave"
            lifecycle_transition    = "autoscaling:EC2_INSTANCE_TERMINATING"
            notification_metadata   = "words"
            notification_target_arn = "arn:aws:sqs:us-west-2:123456789012:leaving"
            role_arn                = local.role
          }""", {"CreateAutoScalingGroup": {"ServiceLinkedRoleARN": "@role", "LifecycleHookSpecificationList": [{
                    "LifecycleHookName": "leave", "NotificationMetadata": "words", "RoleARN": "@role",
                    "NotificationTargetARN": "arn:aws:sqs:us-west-2:123456789012:leaving"}]}})],
        rules={"CreateAutoScalingGroup": keeps("ServiceLinkedRoleARN"),
               "DescribeAutoScalingGroups": tells("AutoScalingGroups", "ServiceLinkedRoleARN")},
        not_told=("initial_lifecycle_hook",)),
    "a group leaves its launch configuration": Case(
        "aws_autoscaling_group", body=f'name = "old"\n{GROUP}',
        steps=[("launch_configuration = local.configuration", {"CreateAutoScalingGroup": {"LaunchConfigurationName": "@configuration"}}),
               (LAUNCHED, {"UpdateAutoScalingGroup": {"LaunchTemplate": {"LaunchTemplateId": "@template"}, "LaunchConfigurationName": None}})],
        rules={"CreateAutoScalingGroup UpdateAutoScalingGroup": lambda mind, asked, _: mind.update(
                   LaunchConfigurationName=asked.get("LaunchConfigurationName")),
               "DescribeAutoScalingGroups": tells("AutoScalingGroups", "LaunchConfigurationName")}),
    "a group is measured": Case(
        "aws_autoscaling_group", body=f'name = "measured"\n{GROUP}\n{LAUNCHED}\nmetrics_granularity = "1Minute"',
        steps=[('enabled_metrics = ["GroupMinSize", "GroupMaxSize"]', {"EnableMetricsCollection": {"Granularity": "1Minute"}}),
               ('enabled_metrics = ["GroupMaxSize", "GroupTotalInstances"]',
                {"DisableMetricsCollection": {"Metrics": ["GroupMinSize"]}, "EnableMetricsCollection": {"Metrics": ["GroupTotalInstances"]}})],
        lacking="DisableMetricsCollection",
        rules={"EnableMetricsCollection": enables, "DisableMetricsCollection": disables, "DescribeAutoScalingGroups": measured}),
    "a group stands behind other balancers": Case(
        "aws_autoscaling_group", body=f'name = "behind"\n{GROUP}\n{LAUNCHED}',
        steps=[("load_balancers = [local.classic]\ntarget_group_arns = [local.targets]",
                {"CreateAutoScalingGroup": {"LoadBalancerNames": ["@classic"], "TargetGroupARNs": ["@targets"]}}),
               ("load_balancers = [local.other_classic]\ntarget_group_arns = [local.other_targets]",
                {"DetachLoadBalancers": {"LoadBalancerNames": ["@classic"]}, "AttachLoadBalancers": {"LoadBalancerNames": ["@other_classic"]},
                 "DetachLoadBalancerTargetGroups": {"TargetGroupARNs": ["@targets"]},
                 "AttachLoadBalancerTargetGroups": {"TargetGroupARNs": ["@other_targets"]}})]),
    "a group has other sources of traffic": Case(
        "aws_autoscaling_group", body=f'name = "sourced"\n{GROUP}\n{LAUNCHED}',
        steps=[(source("arn:one"), {"CreateAutoScalingGroup": {"TrafficSources": [{"Identifier": "arn:one", "Type": "vpc-lattice"}]}}),
               (source("arn:two"), {"DetachTrafficSources": {"TrafficSources": [{"Identifier": "arn:one", "Type": "vpc-lattice"}]},
                                    "AttachTrafficSources": {"TrafficSources": [{"Identifier": "arn:two", "Type": "vpc-lattice"}]}})],
        lacking="AttachTrafficSources DetachTrafficSources DescribeTrafficSources",
        rules={"CreateAutoScalingGroup AttachTrafficSources": attaches, "DetachTrafficSources": detaches,
               "DescribeAutoScalingGroups": tells("AutoScalingGroups", "TrafficSources")},
        not_told=("traffic_source",)),
    "a group keeps instances warm": Case(
        "aws_autoscaling_group", body=f'name = "warm"\n{GROUP}\n{LAUNCHED}',
        steps=[("", {}),
               ("warm_pool {\nmin_size = 1\n}", {"PutWarmPool": {"MinSize": 1, "PoolState": "Stopped"}}),
               ('warm_pool {\npool_state = "Hibernated"\nmax_group_prepared_capacity = 4\ninstance_reuse_policy {\nreuse_on_scale_in = true\n}\n}',
                {"PutWarmPool": {"MinSize": 0, "MaxGroupPreparedCapacity": 4, "PoolState": "Hibernated",
                                 "InstanceReusePolicy": {"ReuseOnScaleIn": True}}}),
               ("", {"DeleteWarmPool": {"ForceDelete": False}}),
               ("force_delete_warm_pool = true\nwarm_pool {\n}", {"PutWarmPool": {"MinSize": 0}})],
        removed={"DeleteWarmPool": {"ForceDelete": True}}, not_told=("force_delete_warm_pool",)),
    "a group is made of several types": Case(
        "aws_autoscaling_group", body=f'name = "mixed"\n{GROUP}',
        steps=[(mixed({"t3.small": 1, "t3.large": 2}, 1),
                {"CreateAutoScalingGroup": {"MixedInstancesPolicy": {
                    "InstancesDistribution": {"OnDemandBaseCapacity": 1, "OnDemandPercentageAboveBaseCapacity": 0},
                    "LaunchTemplate": {"LaunchTemplateSpecification": {"LaunchTemplateId": "@template", "Version": "$Latest"},
                                       "Overrides": [{"InstanceType": "t3.small", "WeightedCapacity": "1"},
                                                     {"InstanceType": "t3.large", "WeightedCapacity": "2"}]}}}}),
               (mixed({"m5.large": 2}, 0),
                {"UpdateAutoScalingGroup": {"MixedInstancesPolicy": {
                    "InstancesDistribution": {"OnDemandBaseCapacity": 0},
                    "LaunchTemplate": {"LaunchTemplateSpecification": {"LaunchTemplateId": "@template", "LaunchTemplateName": None},
                                       "Overrides": [{"InstanceType": "m5.large", "LaunchTemplateSpecification": {
                                           "LaunchTemplateId": None, "LaunchTemplateName": "template"}}]}}}}),
               (mixed({"m5.large": 2}, 0, 'launch_template_name = "other_template"'),
                {"UpdateAutoScalingGroup": {"MixedInstancesPolicy": {"LaunchTemplate": {
                    "LaunchTemplateSpecification": {"LaunchTemplateId": None, "LaunchTemplateName": "other_template"}}}}}),
               (LAUNCHED, {"UpdateAutoScalingGroup": {"MixedInstancesPolicy": None, "LaunchTemplate": {"LaunchTemplateId": "@template"}}})]),
    "a group takes whatever type has enough": Case(
        "aws_autoscaling_group", body=f'name = "needy"\n{GROUP}',
        steps=[(by_needs(needs(2), "vcpu"), {"CreateAutoScalingGroup": {"DesiredCapacityType": "vcpu", "MixedInstancesPolicy": {"LaunchTemplate": {
                   "Overrides": [{"InstanceRequirements": ASKED}]}}}}),
               (by_needs(SIMPLER, "memory-mib"), {"UpdateAutoScalingGroup": {"DesiredCapacityType": "memory-mib", "MixedInstancesPolicy": {
                   "LaunchTemplate": {"Overrides": [{"InstanceRequirements": {
                       "AllowedInstanceTypes": ["m5.*"], "MaxSpotPriceAsPercentageOfOptimalOnDemandPrice": 60}}]}}}})],
        rules={"CreateAutoScalingGroup UpdateAutoScalingGroup": keeps("MixedInstancesPolicy", "DesiredCapacityType"),
               "DescribeAutoScalingGroups": tells("AutoScalingGroups", "MixedInstancesPolicy", "DesiredCapacityType")}),
    "a group is named by its template's name": Case(
        "aws_autoscaling_group", body=f'name = "named"\n{GROUP}',
        steps=[('launch_template {\nname = "template"\n}', {"CreateAutoScalingGroup": {"LaunchTemplate": {"LaunchTemplateName": "template"}}}),
               ('launch_template {\nname = "other_template"\n}',
                {"UpdateAutoScalingGroup": {"LaunchTemplate": {"LaunchTemplateName": "other_template", "LaunchTemplateId": None}}})]),
    "a group replaces its instances after a change": Case(
        "aws_autoscaling_group", body=f'name = "refreshed"\n{GROUP}',
        steps=[(refreshed("template"), {}),
               (refreshed("other_template"),
                {"StartInstanceRefresh": {"Strategy": "Rolling", "Preferences": {
                    "MinHealthyPercentage": 50, "MaxHealthyPercentage": 150, "InstanceWarmup": 60, "CheckpointDelay": 300,
                    "CheckpointPercentages": [50, 100],
                    "ScaleInProtectedInstances": "Wait", "StandbyInstances": "Terminate", "SkipMatching": True,
                    "AlarmSpecification": {"Alarms": ["load"]}},
                                          "DesiredConfiguration": None}}),
               (refreshed("other_template", "auto_rollback = true") + '\ntag {\nkey = "Team"\nvalue = "build"\npropagate_at_launch = true\n}',
                {"StartInstanceRefresh": {"Preferences": {"AutoRollback": True},
                                          "DesiredConfiguration": {"LaunchTemplate": {"LaunchTemplateId": "@other_template",
                                              "LaunchTemplateName": None}}}})],
        not_told=("instance_refresh",)),
    "a rule lets another group in": Case(
        "aws_vpc_security_group_ingress_rule", body="security_group_id = local.group",
        steps=[('referenced_security_group_id = local.group\nip_protocol = "tcp"\nfrom_port = 80\nto_port = 80\ndescription = "web"', {}),
               ('referenced_security_group_id = local.other_group\nip_protocol = "tcp"\nfrom_port = 80\nto_port = 80',
                {"ModifySecurityGroupRules": {"SecurityGroupRules": [{"SecurityGroupRule": {"ReferencedGroupId": "@other_group",
                    "Description": None}}]}}),
               ('referenced_security_group_id = local.other_group\nip_protocol = "-1"',
                {"ModifySecurityGroupRules": {"SecurityGroupRules": [{"SecurityGroupRule": {"IpProtocol": "-1", "FromPort": None}}]}})],
        lacking="ModifySecurityGroupRules", rules={"ModifySecurityGroupRules": other_rule, "DescribeSecurityGroupRules": as_ruled}),
    "a hook tells what it was told": Case(
        "aws_autoscaling_lifecycle_hook", import_id="{autoscaling_group_name}/{name}",
        body='name = "leaving"\nautoscaling_group_name = local.scaled\nlifecycle_transition = "autoscaling:EC2_INSTANCE_TERMINATING"',
        steps=[('notification_metadata = "leave first"\nrole_arn = local.role',
                {"PutLifecycleHook": {"NotificationMetadata": "leave first", "RoleARN": "@role"}}),
               ('notification_metadata = "leave slowly"\nrole_arn = local.role',
                {"PutLifecycleHook": {"NotificationMetadata": "leave slowly"}})],
        rules={"PutLifecycleHook": keeps("NotificationMetadata", "RoleARN"),
               "DescribeLifecycleHooks": tells("LifecycleHooks", "NotificationMetadata", "NotificationTargetARN", "RoleARN")},
        shows={"role_arn": "@role"}),
    "a scaling policy is off": Case(
        "aws_autoscaling_policy", import_id="{autoscaling_group_name}/{name}",
        body='name = "more"\nautoscaling_group_name = local.scaled\nadjustment_type = "ChangeInCapacity"\nscaling_adjustment = 1',
        steps=[("enabled = false", {"PutScalingPolicy": {"Enabled": False}}), ("enabled = true", {"PutScalingPolicy": {"Enabled": True}})],
        rules={"PutScalingPolicy": keeps("Enabled"), "DescribePolicies": tells("ScalingPolicies", "Enabled", "Cooldown")}),
    "a template describes an interface": Case(
        "aws_launch_template", body='name = "interfaced"\nimage_id = "ami-0f1a7ca4000000001"',
        steps=[(interface("10.20.0.60", 0, "subnet_a"), {"CreateLaunchTemplate": {"LaunchTemplateData": {"NetworkInterfaces": [{
                   "DeviceIndex": 0, "AssociatePublicIpAddress": False, "Groups": ["@group"], "SubnetId": "@subnet_a",
                   "PrivateIpAddresses": [{"Primary": True, "PrivateIpAddress": "10.20.0.60"}], "Ipv6Addresses": [{"Ipv6Address": "2600:1f14::0"}],
                   "Ipv4Prefixes": [{"Ipv4Prefix": "10.20.0.16/28"}]}]}}}),
               (interface("10.20.1.61", 1, "subnet_b"), {"CreateLaunchTemplateVersion": {"LaunchTemplateData": {"NetworkInterfaces": [{
                   "PrivateIpAddresses": [{"PrivateIpAddress": "10.20.1.61"}], "Ipv6Addresses": [{"Ipv6Address": "2600:1f14::1"}]}]}}})]),
    "a template describes what it launches": Case(
        "aws_launch_template", body='name = "described"\nimage_id = "ami-0f1a7ca4000000001"',
        steps=[(launched(2, "stop", "open"), {"CreateLaunchTemplate": {"LaunchTemplateData": {
                   "CpuOptions": {"CoreCount": 2, "ThreadsPerCore": 1}, "Placement": {"GroupName": "stop", "Tenancy": "default"},
                   "InstanceMarketOptions": {"MarketType": "spot", "SpotOptions": {"MaxPrice": "0.05", "InstanceInterruptionBehavior": "stop"}},
                   "CapacityReservationSpecification": {"CapacityReservationPreference": "open"}}}}),
               (launched(4, "terminate", "none"), {"CreateLaunchTemplateVersion": {"LaunchTemplateData": {"CpuOptions": {"CoreCount": 4}}}})]),
    "a template is tagged": Case(
        "aws_launch_template", body='name = "tagged"\nimage_id = "ami-0f1a7ca4000000001"',
        steps=[('tags = { Team = "build" }', {"CreateLaunchTemplate": {}}),
               ('tags = { Site = "www" }', {"CreateTags": {"Tags": [{"Key": "Site", "Value": "www"}]}, "DeleteTags": {"Tags": [{"Key": "Team"}]}})],
        lacking="CreateTags DeleteTags",
        rules={"CreateLaunchTemplate": lambda mind, asked, _: mind.update(Tags=asked["TagSpecifications"][0]["Tags"]),
               "CreateTags": lambda mind, asked, _: mind.update(Tags=mind["Tags"] + asked["Tags"]),
               "DeleteTags": lambda mind, asked, _: mind.update(Tags=[tag for tag in mind["Tags"] if tag["Key"] not in [
                   gone["Key"] for gone in asked["Tags"]]]),
               "DescribeLaunchTemplates": tells("LaunchTemplates", "Tags")}),
    "an endpoint answers under private names": Case(
        "aws_vpc_endpoint", body="""
          vpc_id            = local.vpc
          service_name      = "com.amazonaws.us-west-2.ssm"
          vpc_endpoint_type = "Interface"
          subnet_ids        = [local.subnet_a]""",
        steps=[(dns("ipv4") + "\nprivate_dns_enabled = false",
                {"CreateVpcEndpoint": {"IpAddressType": "ipv4", "DnsOptions": {"DnsRecordIpType": "ipv4"}}}),
               (dns("dualstack") + "\nprivate_dns_enabled = true",
                {"ModifyVpcEndpoint": {"PrivateDnsEnabled": True, "IpAddressType": "dualstack", "DnsOptions": {"DnsRecordIpType": "dualstack"}}})],
        lacking="ModifyVpcEndpoint",
        rules={"CreateVpcEndpoint ModifyVpcEndpoint": keeps("DnsOptions", "IpAddressType", "PrivateDnsEnabled"),
               "DescribeVpcEndpoints": endpoint("pending")},
        drifts=False, shows={"state": "available"}, not_told=("dns_options",)),
    "an endpoint of S3 is found by name": Case(
        "aws_vpc_endpoint", body="""
          vpc_id            = local.vpc
          service_name      = "com.amazonaws.us-west-2.s3"
          vpc_endpoint_type = "Interface"
          subnet_ids        = [local.subnet_a]

          dns_options {
            dns_record_ip_type = "ipv4"
          }""",
        steps=[("private_dns_enabled = false", {"CreateVpcEndpoint": {"DnsOptions": {"PrivateDnsOnlyForInboundResolverEndpoint": False}}}),
               ("private_dns_enabled = true",
                {"ModifyVpcEndpoint": {"PrivateDnsEnabled": True, "DnsOptions": {"PrivateDnsOnlyForInboundResolverEndpoint": False}}})],
        lacking="ModifyVpcEndpoint",
        rules={"CreateVpcEndpoint ModifyVpcEndpoint": keeps("DnsOptions", "PrivateDnsEnabled"), "DescribeVpcEndpoints": endpoint("pending")},
        drifts=False, not_told=("dns_options",)),
    "an endpoint of one's own service is accepted": Case(
        "aws_vpc_endpoint", body="""
          vpc_id            = local.vpc
          service_name      = "com.amazonaws.vpce.us-west-2.vpce-svc-0123456789abcdef0"
          vpc_endpoint_type = "Interface"
          subnet_ids        = [local.subnet_a]""",
        steps=[("auto_accept = true", {"AcceptVpcEndpointConnections": {"ServiceId": "vpce-svc-0123456789abcdef0"}})],
        lacking="AcceptVpcEndpointConnections DescribeVpcEndpointServiceConfigurations",
        rules={"AcceptVpcEndpointConnections": lambda mind, *_: mind.update(accepted=True),
               "DescribeVpcEndpointServiceConfigurations": lambda _, __, answer: answer.update(
                   ServiceConfigurations=[{"ServiceId": "vpce-svc-0123456789abcdef0"}]),
               "DescribeVpcEndpoints": endpoint("pendingAcceptance")},
        drifts=False, shows={"state": "available"}, not_told=("auto_accept",)),
    "a subnet names its instances": Case(
        "aws_subnet", body=f'vpc_id = local.vpc\ncidr_block = "10.20.100.0/24"\noutpost_arn = "{OUTPOST}"',
        steps=[("enable_dns64 = true\nenable_resource_name_dns_a_record_on_launch = true\nmap_customer_owned_ip_on_launch = true\n"
                'customer_owned_ipv4_pool = "ipv4pool-coip-1"\nenable_lni_at_device_index = 1\nprivate_dns_hostname_type_on_launch = "resource-name"',
                {"ModifySubnetAttribute": [{"EnableDns64": {"Value": True}}, {"PrivateDnsHostnameTypeOnLaunch": "resource-name"},
                                           {"MapCustomerOwnedIpOnLaunch": {"Value": True}, "CustomerOwnedIpv4Pool": "ipv4pool-coip-1"},
                                           {"EnableLniAtDeviceIndex": 1}]}),
               ('private_dns_hostname_type_on_launch = "ip-name"',
                {"ModifySubnetAttribute": [{"EnableDns64": {"Value": False}}, {"EnableResourceNameDnsARecordOnLaunch": {"Value": False}},
                                           {"MapCustomerOwnedIpOnLaunch": {"Value": False}}, {"DisableLniAtDeviceIndex": {"Value": True}}]})],
        spares={"CreateSubnet": lambda asked: asked.pop("OutpostArn")}, lacking="ModifySubnetAttribute",
        rules={"CreateSubnet": keeps("OutpostArn"), "ModifySubnetAttribute": keeps_subnet, "DescribeSubnets": lambda mind, _, answer: (
            as_subnet(mind, _, answer), tells("Subnets", "OutpostArn")(mind, _, answer))}),
    "an address moves from an instance to a gateway": Case(
        "aws_eip", steps=[("instance = local.instance", {"AssociateAddress": {"InstanceId": "@instance"}}), ("instance = null", {}),
                          ("network_interface = local.interface",
                           {"AssociateAddress": {"NetworkInterfaceId": "@interface", "InstanceId": None}})]),
    "a volume grows as fast as it was": Case(
        "aws_ebs_volume", body='availability_zone = "us-west-2a"\ntype = "gp3"',
        steps=[("size = 10\niops = 4000\nthroughput = 250", {"CreateVolume": {"Iops": 4000, "Throughput": 250}}),
               ("size = 20", {"ModifyVolume": {"Size": 20, "Iops": 4000, "Throughput": 250}})],
        rules={"CreateVolume": keeps("Iops", "Throughput"), "DescribeVolumes": tells("Volumes", "Iops", "Throughput")}),
    "a table's new routes come before its old ones go": Case(
        "aws_route_table", body="vpc_id = local.vpc",
        steps=[('route {\ncidr_block = "0.0.0.0/0"\nnetwork_interface_id = local.interface\n}', {}),
               ('route {\ncidr_block = "0.0.0.0/1"\nnetwork_interface_id = local.interface\n}',
                {"DeleteRoute": {"DestinationCidrBlock": "0.0.0.0/0"}})],
        spares=in_order("CreateRoute", "DeleteRoute", times=2)),
    "a private gateway has as many addresses as are asked for": Case(
        "aws_nat_gateway", body='connectivity_type = "private"\nsubnet_id = local.subnet_a',
        steps=[("secondary_private_ip_address_count = 1", {"CreateNatGateway": {"SecondaryPrivateIpAddressCount": 1}})],
        rules={"DescribeNatGateways": lambda _, __, answer: [gateway.update(NatGatewayAddresses=[
            {"PrivateIp": "10.20.0.73", "IsPrimary": True}, {"PrivateIp": "10.20.0.74", "IsPrimary": False}])
            for gateway in answer["NatGateways"]]}),
    "a private gateway has several addresses": Case(
        "aws_nat_gateway", body='connectivity_type = "private"\nsubnet_id = local.subnet_a',
        steps=[('secondary_private_ip_addresses = ["10.20.0.71"]',
                {"CreateNatGateway": {"ConnectivityType": "private", "SecondaryPrivateIpAddresses": ["10.20.0.71"]}}),
               ('secondary_private_ip_addresses = ["10.20.0.72"]',
                {"AssignPrivateNatGatewayAddress": {"PrivateIpAddresses": ["10.20.0.72"]},
                 "UnassignPrivateNatGatewayAddress": {"PrivateIpAddresses": ["10.20.0.71"]}})],
        lacking="AssignPrivateNatGatewayAddress UnassignPrivateNatGatewayAddress",
        rules={"CreateNatGateway": lambda mind, asked, _: mind.update(More=asked["SecondaryPrivateIpAddresses"]),
               "AssignPrivateNatGatewayAddress": lambda mind, asked, _: mind.update(More=mind["More"] + asked["PrivateIpAddresses"]),
               "UnassignPrivateNatGatewayAddress": lambda mind, asked, _: mind.update(More=[
                   each for each in mind["More"] if each not in asked["PrivateIpAddresses"]]),
               "DescribeNatGateways": lambda mind, _, answer: [gateway.update(NatGatewayAddresses=[
                   {"PrivateIp": "10.20.0.70", "IsPrimary": True}] + [{"PrivateIp": each, "IsPrimary": False} for each in mind["More"]])
                   for gateway in answer["NatGateways"]]}),
    "an instance has disks": Case(
        "aws_instance", body="subnet_id = local.subnet_a\nlaunch_template {\nname = \"template\"\n}",
        steps=[("""
          root_block_device {
            volume_size = 8
            kms_key_id  = local.key
            encrypted   = true
          }

          ebs_block_device {
            device_name = "/dev/sdf"
            snapshot_id = local.snapshot
            volume_type = "gp3"
            iops        = 4000
            throughput  = 200
            encrypted   = true
            kms_key_id  = local.key
          }""", {"RunInstances": {"LaunchTemplate": {"LaunchTemplateName": "template"}, "BlockDeviceMappings": [
                    {"Ebs": {"KmsKeyId": "@key", "Encrypted": True}},
                    {"DeviceName": "/dev/sdf", "Ebs": {"SnapshotId": "@snapshot", "Iops": 4000, "Throughput": 200, "KmsKeyId": "@key"}}]}})],
        rules={"RunInstances": lambda mind, asked, _: mind.update({each["DeviceName"]: each["Ebs"] for each in asked["BlockDeviceMappings"]}),
               "DescribeVolumes": lambda mind, _, answer: [volume.update(mind.get(volume["Attachments"][0]["Device"], {}))
                                                           for volume in answer["Volumes"] if volume["Attachments"]]},
        not_told=(*UNTOLD, "launch_template")),
    "a template has everything": Case(
        "aws_launch_template", steps=[(FULL_TEMPLATE, {"CreateLaunchTemplate": {"LaunchTemplateData": {
            "KernelId": "aki-0123456789abcdef0", "EnclaveOptions": {"Enabled": True}, "HibernationOptions": {"Configured": True},
            "InstanceRequirements": ASKED, "LicenseSpecifications": [{"LicenseConfigurationArn": "arn:aws:license-manager:us-west-2:123456789012:license-configuration:lic-1"}],
            "NetworkInterfaces": [{"DeviceIndex": 0, "InterfaceType": "efa"}, {"DeviceIndex": 0}],
            "PrivateDnsNameOptions": {"HostnameType": "resource-name", "EnableResourceNameDnsAAAARecord": True}}}}),
                                      (FULL_TEMPLATE.replace(needs(2), SIMPLER).replace('_id = "cr-0123456789abcdef0"',
                                          f'_resource_group_arn = "{HOSTS}"').replace(
                                          'host_id                 = "h-0123456789abcdef0"', f'host_resource_group_arn = "{HOSTS}"'),
                                       {"CreateLaunchTemplateVersion": {"LaunchTemplateData": {"InstanceRequirements": {"AllowedInstanceTypes": ["m5.*"]}}}})],
        not_told=("name_prefix",)),
    "a template's default is an older version": Case(
        "aws_launch_template", body='name = "versioned"',
        steps=[(IMAGE.format(1, "update_default_version = true") + DISKS, {}),
               (IMAGE.format(2, "update_default_version = true") + DISKS,
                {"ModifyLaunchTemplate": {"DefaultVersion": "2"}, "CreateLaunchTemplateVersion": {"LaunchTemplateData": {
                    "BlockDeviceMappings": [{"Ebs": {"VolumeType": "gp3", "Iops": None, "Throughput": None, "VolumeSize": None,
                                                     "VolumeInitializationRate": None}}],
                    "MetadataOptions": {"HttpTokens": "required", "HttpPutResponseHopLimit": None}}}}),
               (IMAGE.format(2, "default_version = 1") + DISKS, {"ModifyLaunchTemplate": {"DefaultVersion": "1"}, "CreateLaunchTemplateVersion": None}),
               (IMAGE.format(2, "update_default_version = true") + DISKS,
                {"ModifyLaunchTemplate": {"DefaultVersion": "2"}, "CreateLaunchTemplateVersion": None})],
        not_told=("update_default_version",)),
    "a route leads anywhere": Case(
        "aws_route", body='route_table_id = local.table\ndestination_cidr_block = "192.168.0.0/16"',
        import_id="{route_table_id}_{destination_cidr_block}",
        steps=[(f'{argument} = "target-of-{argument}"' if argument != "vpc_endpoint_id" else 'vpc_endpoint_id = "vpce-0123456789abcdef0"',
                {"ReplaceRoute" if number else "CreateRoute": {member: "vpce-0123456789abcdef0" if member == "VpcEndpointId" else f"target-of-{argument}"}})
               for number, (argument, member) in enumerate(TARGETS.items())],
        lacking="CreateRoute ReplaceRoute DeleteRoute",
        rules={"CreateRoute ReplaceRoute": routes, "DeleteRoute": lambda mind, *_: mind.clear(), "DescribeRouteTables": routed}),
    "a route leads out and not in": Case(
        "aws_route", body='route_table_id = local.table\ndestination_ipv6_cidr_block = "2001:db8:1::/48"',
        import_id="{route_table_id}_{destination_ipv6_cidr_block}",
        steps=[('egress_only_gateway_id = "eigw-1"', {"CreateRoute": {"EgressOnlyInternetGatewayId": "eigw-1"}})],
        lacking="CreateRoute DeleteRoute",
        rules={"CreateRoute": routes, "DeleteRoute": lambda mind, *_: mind.clear(), "DescribeRouteTables": routed}),
    "a route leaves an instance for a gateway": Case(
        "aws_route", body='route_table_id = local.table\ndestination_cidr_block = "192.168.0.0/16"',
        import_id="{route_table_id}_{destination_cidr_block}",
        steps=[("network_interface_id = local.interface", {"CreateRoute": {"NetworkInterfaceId": "@interface"}}),
               ('nat_gateway_id = "nat-1"', {"ReplaceRoute": {"NatGatewayId": "nat-1", "NetworkInterfaceId": None}})],
        lacking="CreateRoute ReplaceRoute DeleteRoute",
        rules={"CreateRoute ReplaceRoute": routes, "DeleteRoute": lambda mind, *_: mind.clear(), "DescribeRouteTables": routed}),
    "a subnet has blocks of pools": Case(
        "aws_subnet", body="vpc_id = local.vpc", steps=[("""
          ipv4_ipam_pool_id   = "ipam-pool-4"
          ipv4_netmask_length = 24
          ipv6_ipam_pool_id   = "ipam-pool-6"
          ipv6_netmask_length = 64""", {"CreateSubnet": {"Ipv4IpamPoolId": "ipam-pool-4", "Ipv4NetmaskLength": 24, "CidrBlock": None,
                                                         "Ipv6IpamPoolId": "ipam-pool-6", "Ipv6NetmaskLength": 64}})],
        spares={"CreateSubnet": lambda asked: [asked.pop(name) for name in ("Ipv4IpamPoolId", "Ipv4NetmaskLength", "Ipv6IpamPoolId",
                                                                            "Ipv6NetmaskLength")] and asked.update(CidrBlock="10.20.102.0/24")},
        not_told=("ipv4_ipam_pool_id", "ipv4_netmask_length", "ipv6_ipam_pool_id", "ipv6_netmask_length")),
    "an instance is in a secondary network": Case(
        "aws_instance", body=INSTANCE,
        steps=[(f"secondary_network_interface {{\n{SECONDARY}\nprivate_ip_address_count = 1\n}}",
                {"RunInstances": {"SecondaryInterfaces": [{"SecondarySubnetId": "ss-1", "NetworkCardIndex": 1, "PrivateIpAddressCount": 1}]}})],
        rules={"DescribeInstances": in_secondary_network}, drifts=False, import_id=None),
    "a template names a secondary network": Case(
        "aws_launch_template",
        steps=[(f'secondary_interfaces {{\n{SECONDARY}\nprivate_ip_addresses = ["10.9.0.4"]\n}}',
                {"CreateLaunchTemplate": {"LaunchTemplateData": {"SecondaryInterfaces": [{"PrivateIpAddresses": [{"PrivateIpAddress": "10.9.0.4"}]}]}}}),
               (f"secondary_interfaces {{\n{SECONDARY}\nprivate_ip_address_count = 2\n}}",
                {"CreateLaunchTemplateVersion": {"LaunchTemplateData": {"SecondaryInterfaces": [{"PrivateIpAddressCount": 2, "PrivateIpAddresses": None}]}}})]),
    "an instance has encoded data": Case(
        "aws_instance", body='ami = "ami-0f1a7ca4000000001"\ninstance_type = "t3.micro"\nsubnet_id = local.subnet_a',
        steps=[('user_data = base64encode("hello")', {"RunInstances": {"UserData": "aGVsbG8="}})],
        not_told=(*UNTOLD, "user_data")),
    "a route leads to a list": Case(
        "aws_route", body="route_table_id = local.table", import_id="{route_table_id}_{destination_prefix_list_id}",
        steps=[('destination_prefix_list_id = "pl-0123456789abcdef0"\ntransit_gateway_id = "tgw-1"',
                {"CreateRoute": {"DestinationPrefixListId": "pl-0123456789abcdef0"}})],
        lacking="CreateRoute DeleteRoute",
        rules={"CreateRoute": routes, "DeleteRoute": lambda mind, *_: mind.clear(), "DescribeRouteTables": routed}),
    "an address comes from a pool": Case(
        "aws_eip", body="""
          address                  = "203.0.113.9"
          customer_owned_ipv4_pool = "ipv4pool-coip-1"
          ipam_pool_id             = "ipam-pool-1"
          network_border_group     = "us-west-2-lax-1"
          public_ipv4_pool         = "ipv4pool-ec2-1\"""",
        steps=[('network_interface = local.interface\nassociate_with_private_ip = "10.20.0.80"',
                {"AllocateAddress": {"Address": "203.0.113.9", "CustomerOwnedIpv4Pool": "ipv4pool-coip-1", "IpamPoolId": "ipam-pool-1",
                                     "NetworkBorderGroup": "us-west-2-lax-1", "PublicIpv4Pool": "ipv4pool-ec2-1"},
                 "AssociateAddress": {"NetworkInterfaceId": "@interface", "PrivateIpAddress": "10.20.0.80"}})],
        rules={"AllocateAddress": keeps(*ADDRESS), "DescribeAddresses": tells("Addresses", *ADDRESS)},
        not_told=("address", "ipam_pool_id", "associate_with_private_ip")),
    "a network has blocks of pools": Case(
        "aws_vpc", body='ipv4_ipam_pool_id = "ipam-pool-4"\nipv4_netmask_length = 16',
        steps=[('assign_generated_ipv6_cidr_block = true\nipv6_cidr_block_network_border_group = "us-west-2-lax-1"',
                {"CreateVpc": {"AmazonProvidedIpv6CidrBlock": True, "Ipv6CidrBlockNetworkBorderGroup": "us-west-2-lax-1"}}),
               ('ipv6_ipam_pool_id = "ipam-pool-6"\nipv6_cidr_block = "2600:1f14:1::/56"',
                {"AssociateVpcCidrBlock": {"Ipv6IpamPoolId": "ipam-pool-6"}}),
               ('ipv6_ipam_pool_id = "ipam-pool-7"\nipv6_netmask_length = 56',
                {"DisassociateVpcCidrBlock": {}, "AssociateVpcCidrBlock": {"Ipv6IpamPoolId": "ipam-pool-7", "Ipv6NetmaskLength": 56}})],
        lacking="DisassociateVpcCidrBlock AssociateVpcCidrBlock",
        spares={"CreateVpc": lambda asked: [asked.pop(name) for name in ("Ipv4IpamPoolId",
                                                                         "Ipv4NetmaskLength")] and asked.update(CidrBlock="10.99.0.0/16")},
        rules={"CreateVpc AssociateVpcCidrBlock": in_pool, "DisassociateVpcCidrBlock": lambda mind, *_: mind.pop("Block"),
               "DescribeVpcs": lambda mind, _, answer: [vpc.update(Ipv6CidrBlockAssociationSet=[mind["Block"]] if "Block" in mind else [])
                                                        for vpc in answer["Vpcs"]]},
        drifts=False, not_told=("ipv4_ipam_pool_id", "ipv4_netmask_length", "ipv6_ipam_pool_id", "ipv6_netmask_length")),
    "a subnet stands elsewhere": Case(
        "aws_subnet", steps=[("""
          vpc_id                                         = local.vpc
          availability_zone_id                           = "usw2-az1"
          ipv6_native                                    = true
          outpost_arn                                    = "arn:aws:outposts:us-west-2:123456789012:outpost/op-1"
          enable_resource_name_dns_aaaa_record_on_launch = true""",
                              {"CreateSubnet": {"AvailabilityZoneId": "usw2-az1", "Ipv6Native": True, "OutpostArn": "arn:aws:outposts:us-west-2:123456789012:outpost/op-1"},
                               "ModifySubnetAttribute": {"EnableResourceNameDnsAAAARecordOnLaunch": {"Value": True}}})],
        spares={"CreateSubnet": lambda asked: [asked.pop(name) for name in ELSEWHERE] and asked.update(CidrBlock="10.20.101.0/24")},
        lacking="ModifySubnetAttribute",
        rules={"CreateSubnet": keeps(*ELSEWHERE), "ModifySubnetAttribute": keeps_subnet, "DescribeSubnets": lambda mind, _, answer: (
            as_subnet(mind, _, answer), tells("Subnets", *ELSEWHERE, "CidrBlock")(mind, _, answer))}),
    "an endpoint leads to a network of services": Case(
        "aws_vpc_endpoint", steps=[("""
          vpc_id              = local.vpc
          vpc_endpoint_type   = "ServiceNetwork"
          service_network_arn = "arn:aws:vpc-lattice:us-west-2:123456789012:servicenetwork/sn-1"
          subnet_ids          = [local.subnet_a]

          subnet_configuration {
            subnet_id = local.subnet_a
            ipv4      = "10.20.0.90"
            ipv6      = "2600:1f14::90"
          }""", {"CreateVpcEndpoint": {"ServiceNetworkArn": "arn:aws:vpc-lattice:us-west-2:123456789012:servicenetwork/sn-1", "SubnetConfigurations": [
                    {"SubnetId": "@subnet_a", "Ipv4": "10.20.0.90", "Ipv6": "2600:1f14::90"}]}})],
        spares={"CreateVpcEndpoint": lambda asked: asked.update(ServiceName="com.amazonaws.us-west-2.ssm", VpcEndpointType="Interface")},
        rules={"CreateVpcEndpoint": keeps("ServiceNetworkArn"), "DescribeVpcEndpoints": lambda mind, _, answer: [one.update(
            State="available", VpcEndpointType="ServiceNetwork", ServiceName="", ServiceNetworkArn="arn:aws:vpc-lattice:us-west-2:123456789012:servicenetwork/sn-1") for one in there(answer)]},
        not_told=("subnet_configuration",)),
    "an endpoint leads to a resource": Case(
        "aws_vpc_endpoint", steps=[("""
          vpc_id                     = local.vpc
          vpc_endpoint_type          = "Resource"
          resource_configuration_arn = "arn:aws:vpc-lattice:us-west-2:123456789012:resourceconfiguration/rcfg-1"
          service_region             = "us-east-1"
          subnet_ids                 = [local.subnet_a]

          dns_options {
            private_dns_only_for_inbound_resolver_endpoint = true
          }""", {"CreateVpcEndpoint": {"ResourceConfigurationArn": "arn:aws:vpc-lattice:us-west-2:123456789012:resourceconfiguration/rcfg-1", "ServiceRegion": "us-east-1",
                                       "DnsOptions": {"PrivateDnsOnlyForInboundResolverEndpoint": True}}})],
        spares={"CreateVpcEndpoint": lambda asked: asked.update(ServiceName="com.amazonaws.us-west-2.ssm", VpcEndpointType="Interface")},
        rules={"DescribeVpcEndpoints": lambda _, __, answer: [one.update(
            State="available", VpcEndpointType="Resource", ServiceName="", ResourceConfigurationArn="arn:aws:vpc-lattice:us-west-2:123456789012:resourceconfiguration/rcfg-1", ServiceRegion="us-east-1")
            for one in there(answer)]}, not_told=("dns_options",)),
    "a gateway serves a whole region": Case(
        "aws_nat_gateway", steps=[("""
          availability_mode = "regional"
          vpc_id            = local.vpc

          availability_zone_address {
            allocation_ids    = [local.address]
            availability_zone = "us-west-2a"
          }""", {"CreateNatGateway": {"AvailabilityMode": "regional", "VpcId": "@vpc", "AvailabilityZoneAddresses": [
                    {"AllocationIds": ["@address"], "AvailabilityZone": "us-west-2a"}]}})],
        lacking="CreateNatGateway DescribeNatGateways DeleteNatGateway",
        rules={"CreateNatGateway": lambda mind, asked, answer: answer.update(NatGateway=mind.setdefault("One", {
                   "NatGatewayId": "nat-1", "State": "available", "VpcId": asked["VpcId"], "AvailabilityMode": asked["AvailabilityMode"],
                   "ConnectivityType": "public"})),
               "DeleteNatGateway": lambda mind, *_: mind["One"].update(State="deleted"),
               "DescribeNatGateways": lambda mind, _, answer: answer.update(NatGateways=[mind["One"]] if "One" in mind else [])},
        not_told=("availability_zone_address",)),
    "a public gateway has several addresses": Case(
        "aws_nat_gateway", body='allocation_id = local.address\nsubnet_id = local.subnet_a\nprivate_ip = "10.20.0.75"',
        steps=[("secondary_allocation_ids = [local.other_address]",
                {"CreateNatGateway": {"PrivateIpAddress": "10.20.0.75", "SecondaryAllocationIds": ["@other_address"]}})],
        rules={"CreateNatGateway": keeps("AllocationId", "SecondaryAllocationIds"), "DescribeNatGateways": lambda mind, _, answer: [gateway.update(
            NatGatewayAddresses=[{"AllocationId": mind["AllocationId"], "PrivateIp": "10.20.0.75", "IsPrimary": True}, {
                "AllocationId": mind["SecondaryAllocationIds"][0], "PrivateIp": "10.20.0.76",
                "IsPrimary": False}]) for gateway in answer["NatGateways"]]}),
    "a rule loses its description": Case(
        "aws_security_group_rule", import_id="{security_group_id}_ingress_tcp_81_81_10.9.0.0/16",
        body='security_group_id = local.group\ntype = "ingress"\nprotocol = "tcp"\nfrom_port = 81\nto_port = 81\ncidr_blocks = ["10.9.0.0/16"]',
        steps=[('description = "office"', {"AuthorizeSecurityGroupIngress": {"IpPermissions": [{"IpRanges": [{"Description": "office"}]}]}}),
               ("", {"UpdateSecurityGroupRuleDescriptionsIngress": {"IpPermissions": [{"IpRanges": [{"CidrIp": "10.9.0.0/16",
                   "Description": None}]}]}})],
        lacking="UpdateSecurityGroupRuleDescriptionsIngress",
        rules={"AuthorizeSecurityGroupIngress UpdateSecurityGroupRuleDescriptionsIngress": describes, "DescribeSecurityGroups": described}),
    "a group waits for its balancer": Case(
        "aws_autoscaling_group", body=f'name = "waiting"\nmin_size = 1\nmax_size = 1\nvpc_zone_identifier = [local.subnet_a]\n{LAUNCHED}\nforce_delete = true',
        steps=[("load_balancers = [local.classic]\nmin_elb_capacity = 1\nwait_for_elb_capacity = 1\nignore_failed_scaling_activities = true\n"
                'suspended_processes = ["AddToLoadBalancer"]\nwait_for_capacity_timeout = "20s"',
                {"DescribeInstanceHealth": {"LoadBalancerName": "@classic"}, "SuspendProcesses": {"ScalingProcesses": ["AddToLoadBalancer"]}})],
        # While the process is suspended no instance comes to the balancer.
        rules={"SuspendProcesses": lambda mind, *_: mind.update(suspended=True),
               "DescribeInstanceHealth": lambda mind, _, answer: [
                   state.update(State="InService" if mind.get("asked") and "suspended" not in mind else "OutOfService")
                   for state in answer["InstanceStates"]] and mind.update(asked=True)},
        drifts=False, not_told=("wait_for_capacity_timeout", "min_elb_capacity", "wait_for_elb_capacity", "ignore_failed_scaling_activities", "force_delete")),
    "a group lets protected instances go": Case(
        "aws_autoscaling_group", steps=[(f'name = "held"\nmin_size = 1\nmax_size = 1\nprotect_from_scale_in = true\nvpc_zone_identifier = [local.subnet_a]\n{LAUNCHED}',
                                         {"CreateAutoScalingGroup": {"NewInstancesProtectedFromScaleIn": True}})],
        removed={"SetInstanceProtection": {"ProtectedFromScaleIn": False}},
        spares={"DeleteAutoScalingGroup": lambda asked: asked.update(ForceDelete=True)},
        rules={"SetInstanceProtection": lambda mind, *_: mind.update(free=True),
               "DescribeAutoScalingGroups": lambda mind, _, answer: [group.update(Instances=[]) for group in answer["AutoScalingGroups"] if "free" in mind]}),
    "a table learns routes from a gateway": Case(
        "aws_route_table", body="vpc_id = local.vpc",
        steps=[('propagating_vgws = ["vgw-1"]', {"EnableVgwRoutePropagation": {"GatewayId": "vgw-1"}}),
               ('propagating_vgws = ["vgw-2"]', {"DisableVgwRoutePropagation": {"GatewayId": "vgw-1"},
                                                 "EnableVgwRoutePropagation": {"GatewayId": "vgw-2"}})],
        lacking="EnableVgwRoutePropagation DisableVgwRoutePropagation",
        rules={"EnableVgwRoutePropagation": lambda mind, asked, _: mind.update({asked["GatewayId"]: True}),
               "DisableVgwRoutePropagation": lambda mind, asked, _: mind.pop(asked["GatewayId"]),
               "DescribeRouteTables": lambda mind, _, answer: [table.update(PropagatingVgws=[{"GatewayId": each} for each in mind])
                                                               for table in answer["RouteTables"]]}),
    "a group follows a metric closely": Case(
        "aws_autoscaling_policy", import_id="{autoscaling_group_name}/{name}",
        body='name = "close"\nautoscaling_group_name = local.scaled\npolicy_type = "TargetTrackingScaling"\n'
             'cooldown = 0\nscaling_adjustment = 0\nadjustment_type = "ChangeInCapacity"\nmetric_aggregation_type = "Average"',
        steps=[(follows('metric_name = "load"\nnamespace = "own"\nstatistic = "Average"\nperiod = 10'), {"PutScalingPolicy": {
                   "Cooldown": None, "ScalingAdjustment": None, "AdjustmentType": None, "MetricAggregationType": None,
                   "TargetTrackingConfiguration": {"CustomizedMetricSpecification": {"MetricName": "load", "Period": 10}}}}),
               (follows('metrics {\nid = "load"\nmetric_stat {\nstat = "Average"\nperiod = 10\nmetric {\nmetric_name = "load"\nnamespace = "own"\n}\n}\n}'),
                {"PutScalingPolicy": {"TargetTrackingConfiguration": {"CustomizedMetricSpecification": {"Metrics": [{"MetricStat": {"Period": 10}}]}}}})],
        rules={"PutScalingPolicy": keeps("TargetTrackingConfiguration"),
               "DescribePolicies": tells("ScalingPolicies", "TargetTrackingConfiguration")},
        not_told=("adjustment_type", "metric_aggregation_type")),
    "a group lets another account's in": Case(
        "aws_security_group", body='name = "friendly"\nvpc_id = local.vpc',
        steps=[('ingress {\nprotocol = "tcp"\nfrom_port = 443\nto_port = 443\nsecurity_groups = ["210987654321/sg-0123456789abcdef0"]\n}',
                {"AuthorizeSecurityGroupIngress": {"IpPermissions": [{"UserIdGroupPairs": [
                    {"UserId": "210987654321", "GroupId": "sg-0123456789abcdef0"}]}]}})],
        lacking="AuthorizeSecurityGroupIngress", rules={
            "AuthorizeSecurityGroupIngress": keeps("IpPermissions"), "DescribeSecurityGroups": tells("SecurityGroups", "IpPermissions")}),
    "a launch configuration leaves devices of its image out": Case(
        "aws_launch_configuration", steps=[("""
          name          = "bare"
          image_id      = "ami-0f1a7ca4000000001"
          instance_type = "m5d.large"

          ebs_block_device {
            device_name = "/dev/sdf"
            snapshot_id = local.snapshot
          }

          ebs_block_device {
            device_name = "/dev/sdg"
            no_device   = true
          }

          ephemeral_block_device {
            device_name = "/dev/sdh"
            no_device   = true
          }""", {"CreateLaunchConfiguration": {"BlockDeviceMappings": [
              {"DeviceName": "/dev/sdf", "Ebs": {"SnapshotId": "@snapshot", "DeleteOnTermination": True}},
              {"DeviceName": "/dev/sdg", "NoDevice": True, "Ebs": None}, {"DeviceName": "/dev/sdh", "NoDevice": True}]}})],
        rules={"CreateLaunchConfiguration": keeps("BlockDeviceMappings"), "DescribeLaunchConfigurations": tells("LaunchConfigurations", "BlockDeviceMappings")},
        not_told=("ebs_block_device", "ephemeral_block_device")),
}
