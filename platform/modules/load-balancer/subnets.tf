# AWS requires a /27 for each subnet of a load balancer. One that already runs in smaller subnets gets only a warning.
locals {
  small_subnets = [for cidr in var.subnet_cidrs : cidr if local.is_made && split("/", cidr)[1] > 27]
  subnets_message = join(" ", [
    "The load balancer ${local.name} needs subnets of /27 or larger to scale, but has ${join(", ", local.small_subnets)}.",
    "Subnets cannot be resized. Leave out the stack elb-${var.service}, or create a new cluster.",
  ])
}

# A load balancer cannot be looked up without an error where there is none. Its security group can.
data "aws_security_groups" "applied" {
  count = length(local.small_subnets) > 0 ? 1 : 0

  tags = {
    Cluster = var.cluster_name
    Name    = "${local.name}-elb"
  }

  lifecycle {
    postcondition {
      condition     = length(self.ids) > 0
      error_message = local.subnets_message
    }
  }
}

check "subnets" {
  assert {
    condition     = length(local.small_subnets) == 0
    error_message = local.subnets_message
  }
}
