# The blocks of the tiers.
#
# In a new VPC each tier is a /24, and the workers get the second /19: over 2,000 addresses in each zone. Earlier
# versions gave each tier 1/256 of the VPC. Subnets cannot grow, so a VPC that has such subnets keeps that layout.

locals {
  vpc_bits = tonumber(split("/", var.vpc_cidr)[1])

  small_cidrs = { for name, tier in local.tiers : name => cidrsubnet(var.vpc_cidr, 8, tier.number) }
  large_cidrs = merge(
    { for name, tier in local.tiers : name => cidrsubnet(var.vpc_cidr, 24 - local.vpc_bits, tier.number) },
    { worker = cidrsubnet(var.vpc_cidr, 19 - local.vpc_bits, 1) },
  )

  only_small      = [for name, cidr in local.small_cidrs : name if cidr != local.large_cidrs[name]]
  has_small_tiers = length(data.aws_subnets.small.ids) > 0
}

data "aws_subnets" "small" {
  tags = {
    Cluster = var.cluster_name
  }

  filter {
    name   = "tag:Name"
    values = [for name in local.only_small : "${var.cluster_name}-${name}-*"]
  }

  filter {
    name   = "cidr-block"
    values = flatten([for name in local.only_small : cidrsubnets(local.small_cidrs[name], 2, 2, 2, 2)])
  }
}
