# The same in the stacks that open ports to allow_ssh_cidr: several blocks must not add up to what 0.0.0.0/0 would open.
# A cluster whose security groups already have these blocks gets only the warning.
locals {
  ssh_addresses = sum(concat([0], [for cidr in distinct(var.allow_ssh_cidr) : pow(2, 32 - split("/", cidr)[1])]))
  ssh_too_open  = local.ssh_addresses >= pow(2, 30)
  ssh_message   = "allow_ssh_cidr covers a quarter of the internet or more. List only your own addresses, such as 203.0.113.7/32."
}

data "aws_security_groups" "open_to" {
  for_each = toset(local.ssh_too_open ? var.allow_ssh_cidr : [])

  tags = {
    Cluster = var.cluster_name
  }

  filter {
    name   = "ip-permission.cidr"
    values = [each.value]
  }
}

# Only its precondition matters.
data "aws_partition" "ssh_addresses" {
  count = local.ssh_too_open ? 1 : 0

  lifecycle {
    precondition {
      condition     = local.ssh_already_open
      error_message = local.ssh_message
    }
  }
}

locals {
  # The small blocks, such as an operator's own address, may still change.
  ssh_already_open = pow(2, 24) > sum(concat([0], [
    for cidr, groups in data.aws_security_groups.open_to : pow(2, 32 - split("/", cidr)[1]) if length(groups.ids) == 0
  ]))
}

check "allow_ssh_cidr" {
  assert {
    condition     = !local.ssh_too_open
    error_message = local.ssh_message
  }
}
