# The etcd cluster: a fixed, odd number of members in an autoscaling group of their own.
locals {
  stack = "etcd"
  role  = "etcd"

  cloudinit_bucket = data.terraform_remote_state.s3.outputs.bucket_names["cloudinit"]

  # Members publish themselves here; nodes of other kinds read it to find them.
  initial_cluster_url = "s3://${local.cloudinit_bucket}/etcd/initial-cluster"
}

data "terraform_remote_state" "vpc" {
  backend = "local"

  config = {
    path = "${path.module}/../vpc/terraform.tfstate"
  }
}

data "terraform_remote_state" "s3" {
  backend = "local"

  config = {
    path = "${path.module}/../s3/terraform.tfstate"
  }
}

data "terraform_remote_state" "iam" {
  backend = "local"

  config = {
    path = "${path.module}/../iam/terraform.tfstate"
  }
}

# Without this object the swarm's leader uses the default, and an idle cluster makes no request for it.
resource "aws_s3_object" "disks" {
  count = var.disk_snapshot_minutes == 15 ? 0 : 1

  bucket       = local.cloudinit_bucket
  key          = "etcd/settings/disks.json"
  content      = jsonencode({ snapshot_minutes = var.disk_snapshot_minutes })
  content_type = "application/json"

  override_provider {
    default_tags {
      tags = {}
    }
  }
}

module "node_config" {
  source = "../../modules/node-config"

  cluster_name     = var.cluster_name
  role             = local.role
  os               = var.os
  first_os         = module.nodes.first_os
  os_version       = var.os_version
  internal_domain  = var.internal_domain
  architecture     = module.nodes.architecture
  update_channel   = var.update_channel
  cloudinit_bucket = local.cloudinit_bucket
  registries       = contains(var.admiral_load_balancers, "dockerhub") ? formatlist("dockerhub.%s", compact([var.internal_domain, var.domain])) : []

  environment = {
    TERRACE_REGION               = var.region
    TERRACE_ETCD_INITIAL_CLUSTER = local.initial_cluster_url
  }

  settings = {
    reboot_window = var.reboot_window
    time_zone     = var.time_zone
    flannel       = var.flannel_network
    containers    = var.container_network
    apps          = var.etcd_apps || var.container_network != null ? var.apps_repository : null
    apps_hooks    = var.etcd_apps || var.container_network == null || var.apps_repository == null ? null : "off"
    apps_branch   = var.apps_branch
    psql_image    = var.psql_image
  }
}

module "nodes" {
  source = "../../modules/node-group"

  cluster_name          = var.cluster_name
  role                  = local.role
  vpc_id                = data.terraform_remote_state.vpc.outputs.vpc_id
  vpc_cidr              = data.terraform_remote_state.vpc.outputs.vpc_cidr
  flannel_network       = var.flannel_network
  container_network     = var.container_network
  subnet_ids            = data.terraform_remote_state.vpc.outputs.subnet_ids["etcd"]
  subnet_cidrs          = data.terraform_remote_state.vpc.outputs.subnet_cidrs["etcd"]
  instance_profile_name = data.terraform_remote_state.iam.outputs.instance_profile_names["etcd"]
  cloudinit_bucket      = local.cloudinit_bucket
  node_config           = module.node_config.json
  agent                 = module.node_config.agent

  size           = { min = var.etcd_size, desired = var.etcd_size, max = var.etcd_size }
  instance_type  = var.etcd_instance_type
  disk_gib       = var.etcd_disk_gib
  cpu_credits    = var.cpu_credits
  os             = var.os
  update_channel = var.update_channel
  image_id       = var.image_id
  image_days     = var.image_days
  os_version     = var.os_version
  ssh_public_key = var.ssh_public_key
  allow_ssh_cidr = var.allow_ssh_cidr
  tags           = local.tags

  # Members of etcd manage the swarm. They run no containers of it, so its data port, 4789, stays closed.
  vpc_ingress = merge(
    {
      "etcd clients" = { protocol = "tcp", from_port = 2379, to_port = 2379 }
      "etcd peers"   = { protocol = "tcp", from_port = 2380, to_port = 2380, own_group = true }
    },
    {
      for name, rule in {
        "swarm managers"    = { protocol = "tcp", from_port = 2377, to_port = 2377 }
        "swarm nodes"       = { protocol = "tcp", from_port = 7946, to_port = 7946 }
        "swarm nodes (udp)" = { protocol = "udp", from_port = 7946, to_port = 7946 }
        "metrics"           = { protocol = "tcp", from_port = 9978, to_port = 9978 }
      } : name => rule if var.container_network != null
    },
  )

  # A member leaves etcd before its instance is terminated; terraced says when it has.
  leaves_gracefully = true

  # Moving a member to another zone for balance alone would cost the cluster a member and its data.
  suspended_processes = ["AZRebalance"]
}
