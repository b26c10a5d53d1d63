# The way out for nodes without a public address.
#
# A running node never gets a public address. After a change of topology to public, new nodes get one, and the gateway
# stays until the last node without one is gone.

data "aws_eips" "nat" {
  count = var.topology == "public" ? 1 : 0

  tags = {
    Cluster = var.cluster_name
    Name    = "${var.cluster_name}-nat"
  }
}

data "aws_instances" "nodes" {
  count = length(flatten(data.aws_eips.nat[*].allocation_ids)) > 0 ? 1 : 0

  instance_state_names = ["pending", "running"]

  instance_tags = {
    Cluster = var.cluster_name
  }

  filter {
    name   = "tag:Role"
    values = [for name, tier in local.tiers : name if tier.way == "nodes"]
  }
}

locals {
  has_private_nodes = anytrue([for nodes in data.aws_instances.nodes : length(nodes.public_ips) < length(nodes.ids)])
  has_nat           = var.topology == "private" || local.has_private_nodes
}

check "nat_gateway" {
  assert {
    condition     = !local.has_private_nodes
    error_message = "topology is public, but running nodes have no public address, so the NAT gateway stays. Run \"terrace roll -all ROLE\" for each role, then \"terrace up vpc\" to delete it."
  }
}
