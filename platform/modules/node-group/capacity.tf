# The subnets must have an address for each node. A group that already has a larger size gets only a warning.
locals {
  # AWS keeps five addresses of a subnet. The file system's mount target takes one of each of the workers' subnets.
  capacity = sum(concat([0], [
    for cidr in var.subnet_cidrs : pow(2, 32 - split("/", cidr)[1]) - (var.role == "worker" ? 6 : 5)
  ]))
  size_fits = length(var.subnet_cidrs) == 0 || var.size.max <= local.capacity
  size_message = join(" ", [
    "The subnets of ${var.role} hold ${local.capacity} nodes, but ${var.role}_size allows ${var.size.max}.",
    "Set min, desired and max to ${local.capacity} at most; a roll also needs one free address.",
    length(var.subnet_cidrs) < 4 ? "A higher zone_count adds subnets." : "Subnets cannot be resized.",
  ])
}

data "aws_autoscaling_group" "applied" {
  count = local.size_fits ? 0 : length(data.aws_launch_template.made)

  name = local.name
}

locals {
  # No number may grow beyond the capacity, and the capacity may not shrink.
  size_is_applied = anytrue([
    for group in data.aws_autoscaling_group.applied : alltrue([
      var.size.max <= group.max_size,
      var.size.min <= max(group.min_size, local.capacity),
      var.size.automatic || var.size.desired <= max(group.desired_capacity, local.capacity),
      length(var.subnet_cidrs) >= length(split(",", group.vpc_zone_identifier)),
    ])
  ])
}

check "size" {
  assert {
    condition     = local.size_fits
    error_message = local.size_message
  }
}

locals {
  # A new swarm cuts container_network into 256 networks, from /24 to /20. Each node takes an address of the first one.
  swarm_capacity = try(pow(2, 32 - max(20, min(24, split("/", var.container_network)[1] + 8))) - 2, null)
  # flannel gives each node a /24, and leaves out the first.
  flannel_capacity = try(pow(2, 24 - split("/", var.flannel_network)[1]) - 1, null)
}

check "size_of_container_networks" {
  assert {
    condition = var.size.max <= coalesce(local.swarm_capacity, var.size.max)
    error_message = join(" ", [
      "container_network has addresses for ${coalesce(local.swarm_capacity, 0)} nodes and published tasks together,",
      "and ${var.role}_size allows ${var.size.max} nodes.",
      "Lower max, or create a cluster with a larger CIDR block, such as 10.240.0.0/13.",
    ])
  }

  assert {
    condition = var.size.max <= coalesce(local.flannel_capacity, var.size.max)
    error_message = join(" ", [
      "flannel_network has subnets for ${coalesce(local.flannel_capacity, 0)} nodes,",
      "and ${var.role}_size allows ${var.size.max}. Lower max, or create a cluster with a larger CIDR block.",
    ])
  }
}

locals {
  small_types = [for name, type in data.aws_ec2_instance_type.this : name if type.memory_size < 1024]
}

check "memory" {
  assert {
    condition = length(local.small_types) == 0
    error_message = join(" ", [
      "${var.role} nodes of the type ${join(", ", local.small_types)} have less than 1 GiB of memory, and may not boot.",
      "Choose a larger type, such as t3.micro.",
    ])
  }
}
