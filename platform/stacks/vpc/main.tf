# The network that the whole cluster lives in: one VPC, and a tier of subnets for each kind of resource.
locals {
  stack = "vpc"

  # addresses.tf gives each tier its block by this number: with the default vpc_cidr, 10.10.<number>.0/24.
  # Load balancers face the internet; databases have no route to it; nodes face it, or reach it through NAT.
  tiers = {
    etcd    = { number = 1, way = "nodes" }
    admiral = { number = 2, way = "nodes" }
    elb     = { number = 3, way = "public" }
    rds     = { number = 4, way = "private" }
    worker  = { number = 5, way = "nodes" }
  }
  tier_cidrs = local.has_small_tiers ? local.small_cidrs : local.large_cidrs

  # A subnet moves to a route table only when the table has its route to the internet.
  tables_by_way = {
    public  = aws_route.internet.route_table_id
    private = aws_route_table.private.id
    nodes   = local.has_nat ? one(aws_route.nat[*].route_table_id) : aws_route.internet.route_table_id
  }

  # Docker's bridge takes 172.17.0.0/16 on each node, and a swarm 172.18.0.0/16. Further networks take the blocks after
  # those, and then 192.168.0.0/16.
  in_dockers_bridges = can(regex("^172[.]1[78][.]", var.vpc_cidr))
  in_dockers_pools   = can(regex("^(172[.](1[7-9]|2[0-9]|3[01])|192[.]168)[.]", var.vpc_cidr))
  bridge_message     = "vpc_cidr ${var.vpc_cidr} overlaps a bridge that Docker creates on each node, so nodes cannot reach other subnets. For a new cluster, use another block, such as 10.10.0.0/16."

  route_tables = merge(
    { public = aws_route_table.public.id, private = aws_route_table.private.id },
    { for table in aws_route_table.nat : "nat" => table.id },
  )
}

data "aws_region" "current" {}

# A VPC that already has such addresses gets only the warning below.
data "aws_vpcs" "in_dockers_bridges" {
  count = local.in_dockers_bridges ? 1 : 0

  tags = {
    Cluster = var.cluster_name
  }

  filter {
    name   = "cidr"
    values = [var.vpc_cidr]
  }

  lifecycle {
    postcondition {
      condition     = length(self.ids) > 0
      error_message = local.bridge_message
    }
  }
}

check "vpc_cidr" {
  assert {
    condition     = !local.in_dockers_bridges
    error_message = local.bridge_message
  }

  assert {
    condition     = !local.in_dockers_pools || local.in_dockers_bridges
    error_message = "vpc_cidr ${var.vpc_cidr} is in a range that Docker uses for each node's local networks. If Docker creates a network in this block, that node cannot reach other subnets. For a new cluster, use another block, such as 10.10.0.0/16."
  }
}

resource "aws_vpc" "this" {
  cidr_block           = var.vpc_cidr
  instance_tenancy     = "default"
  enable_dns_support   = true
  enable_dns_hostnames = true

  tags = {
    Name = var.cluster_name
  }
}

resource "aws_internet_gateway" "this" {
  vpc_id = aws_vpc.this.id

  tags = {
    Name = var.cluster_name
  }
}

resource "aws_route_table" "public" {
  vpc_id = aws_vpc.this.id

  tags = {
    Name = "${var.cluster_name}-public"
  }
}

resource "aws_route" "internet" {
  route_table_id         = aws_route_table.public.id
  destination_cidr_block = "0.0.0.0/0"
  gateway_id             = aws_internet_gateway.this.id
}

resource "aws_route_table" "private" {
  vpc_id = aws_vpc.this.id

  tags = {
    Name = "${var.cluster_name}-private"
  }
}

# One gateway for all zones: it is cheaper than one for each zone. Losing its zone loses outbound traffic, not
# the cluster.
resource "aws_eip" "nat" {
  count = local.has_nat ? 1 : 0

  domain = "vpc"

  tags = {
    Name = "${var.cluster_name}-nat"
  }

  depends_on = [aws_internet_gateway.this]
}

resource "aws_nat_gateway" "this" {
  count = local.has_nat ? 1 : 0

  allocation_id = aws_eip.nat[0].id
  subnet_id     = module.tier["elb"].subnet_ids[0]

  tags = {
    Name = var.cluster_name
  }

  depends_on = [aws_route.internet]
}

resource "aws_route_table" "nat" {
  count = local.has_nat ? 1 : 0

  vpc_id = aws_vpc.this.id

  tags = {
    Name = "${var.cluster_name}-nat"
  }
}

resource "aws_route" "nat" {
  count = local.has_nat ? 1 : 0

  route_table_id         = aws_route_table.nat[0].id
  destination_cidr_block = "0.0.0.0/0"
  nat_gateway_id         = aws_nat_gateway.this[0].id
}

# Nodes fetch their configuration from S3 through this gateway: free of charge, and never over the internet.
resource "aws_vpc_endpoint" "s3" {
  vpc_id            = aws_vpc.this.id
  service_name      = "com.amazonaws.${data.aws_region.current.region}.s3"
  vpc_endpoint_type = "Gateway"
  route_table_ids   = values(local.route_tables)

  tags = {
    Name = "${var.cluster_name}-s3"
  }
}

module "tier" {
  source   = "../../modules/subnet-tier"
  for_each = local.tiers

  name           = "${var.cluster_name}-${each.key}"
  vpc_id         = aws_vpc.this.id
  cidr           = local.tier_cidrs[each.key]
  zones          = local.zone_by_position
  public         = each.value.way == "public" || (each.value.way == "nodes" && var.topology == "public")
  route_table_id = local.tables_by_way[each.value.way]
  tags           = local.zone_tags
}
