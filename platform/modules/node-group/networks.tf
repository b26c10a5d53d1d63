# The networks of a node must not overlap. A group that already has such networks gets only a warning.
locals {
  networks = [
    for name, cidr in { vpc_cidr = var.vpc_cidr, flannel_network = var.flannel_network, container_network = var.container_network } :
    { name = name, cidr = cidr, first = split("/", cidr)[0], bits = tonumber(split("/", cidr)[1]) } if cidr != null
  ]

  # The vpc stack compares vpc_cidr with these.
  reserved = [
    { name = "the reserved block", cidr = "0.0.0.0/8", first = "0.0.0.0", bits = 8 },
    { name = "the loopback block", cidr = "127.0.0.0/8", first = "127.0.0.0", bits = 8 },
    { name = "the metadata service's block", cidr = "169.254.0.0/16", first = "169.254.0.0", bits = 16 },
    { name = "Docker's bridge", cidr = "172.17.0.0/16", first = "172.17.0.0", bits = 16 },
    { name = "the swarm's bridge", cidr = "172.18.0.0/16", first = "172.18.0.0", bits = 16 },
    { name = "the multicast and reserved block", cidr = "224.0.0.0/3", first = "224.0.0.0", bits = 3 },
  ]

  # Two blocks overlap where they are the same once both are as large as the larger one.
  overlapping = flatten([
    for index, one in local.networks : [
      for other in concat(slice(local.networks, index + 1, length(local.networks)), one.name == "vpc_cidr" ? [] : local.reserved) :
      "${one.name} ${one.cidr} and ${other.name} ${other.cidr}"
      if cidrhost("${one.first}/${min(one.bits, other.bits)}", 0) == cidrhost("${other.first}/${min(one.bits, other.bits)}", 0)
    ]
  ])
  overlap_message = "Networks must not overlap: ${join("; ", local.overlapping)}. Change one of them in cluster.tfvars; vpc_cidr can't change once the VPC exists."
}

data "aws_s3_object" "applied" {
  count = length(local.overlapping) > 0 || local.flannel_unsupported ? length(data.aws_launch_template.made) : 0

  bucket = var.cloudinit_bucket
  key    = local.config_key
}

locals {
  applied_settings = flatten([
    for object in data.aws_s3_object.applied : [
      for file in jsondecode(object.body).storage.files : jsondecode(base64decode(split(",", file.contents.source)[1]))
      if file.path == "/etc/terrace/node.json"
    ]
  ])
  networks_are_applied = anytrue([
    for settings in local.applied_settings :
    contains(["", lookup(settings, "flannel", "")], var.flannel_network == null ? "" : var.flannel_network) &&
    contains(["", lookup(settings, "containers", "")], var.container_network == null ? "" : var.container_network)
  ])
}

check "networks" {
  assert {
    condition     = length(local.overlapping) == 0
    error_message = local.overlap_message
  }
}
