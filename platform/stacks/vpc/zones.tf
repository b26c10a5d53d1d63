# The availability zones of the subnets.
#
# A zone's position decides which quarter of each tier it gets. A position that has a subnet keeps that subnet's zone,
# whatever AWS's list of zones says today. Only the other positions are filled from the list.

data "aws_subnets" "at_position" {
  count = 4

  tags = {
    Cluster = var.cluster_name
  }

  filter {
    name = "cidr-block"
    values = [
      for cidr in setunion(values(local.small_cidrs), values(local.large_cidrs)) : cidrsubnet(cidr, 2, count.index)
    ]
  }
}

data "aws_subnet" "at_position" {
  for_each = {
    for position, found in data.aws_subnets.at_position : position => sort(found.ids)[0] if length(found.ids) > 0
  }

  id = each.value
}

locals {
  kept_zones = { for position, subnet in data.aws_subnet.at_position : position => subnet.availability_zone }

  # Where a region has too few zones, a tag such as "2 of 3" records it. A zone that AWS adds later is then not used
  # until zone_count changes.
  wanted_zones = try(tonumber([
    for subnet in data.aws_subnet.at_position : substr(subnet.tags["Zones"], 0, 1)
    if endswith(lookup(subnet.tags, "Zones", ""), " of ${var.zone_count}")
  ][0]), var.zone_count)
  zone_tags = length(local.zones) < var.zone_count ? { Zones = "${length(local.zones)} of ${var.zone_count}" } : {}

  open_positions = [for position in range(local.wanted_zones) : position if !can(local.kept_zones[position])]
}

data "aws_availability_zones" "available" {
  count = length(local.open_positions) > 0 ? 1 : 0

  state = "available"

  filter {
    name   = "zone-type"
    values = ["availability-zone"]
  }
}

data "aws_ec2_instance_type_offerings" "nodes" {
  count = length(local.open_positions) > 0 ? 1 : 0

  location_type = "availability-zone"

  filter {
    name   = "instance-type"
    values = flatten(local.instance_types)
  }
}

locals {
  # Each group needs one type of its list.
  instance_types = [
    [var.etcd_instance_type],
    [var.admiral_instance_type],
    var.worker_spot == null ? [var.worker_instance_type] : var.worker_spot.instance_types,
  ]

  available_zones = flatten(data.aws_availability_zones.available[*].names)
  suitable_zones = [
    for zone in local.available_zones : zone if alltrue([
      for types in local.instance_types : anytrue([
        for offered in data.aws_ec2_instance_type_offerings.nodes :
        contains(matchkeys(offered.locations, offered.instance_types, types), zone)
      ])
    ])
  ]

  # Where no zone offers all types, the node stacks and "terrace doctor" name the type.
  free_zones = [
    for zone in length(local.suitable_zones) > 0 ? local.suitable_zones : local.available_zones : zone
    if !contains(values(local.kept_zones), zone)
  ]

  zone_by_position = [
    for position in range(local.wanted_zones) :
    try(local.kept_zones[position], local.free_zones[index(local.open_positions, position)], "")
  ]
  zones = compact(local.zone_by_position)
}
