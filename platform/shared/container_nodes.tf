# Nodes that use etcd and run containers. What is special about this group is in role.tf.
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

data "terraform_remote_state" "etcd" {
  backend = "local"

  config = {
    path = "${path.module}/../etcd/terraform.tfstate"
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
  cloudinit_bucket = data.terraform_remote_state.s3.outputs.bucket_names["cloudinit"]
  registries       = contains(var.admiral_load_balancers, "dockerhub") ? formatlist("dockerhub.%s", compact([var.internal_domain, var.domain])) : []

  environment = {
    TERRACE_REGION               = var.region
    TERRACE_ETCD_INITIAL_CLUSTER = data.terraform_remote_state.etcd.outputs.initial_cluster_url
  }

  settings = {
    reboot_window = var.reboot_window
    time_zone     = var.time_zone
    flannel       = var.flannel_network
    containers    = var.container_network
    apps          = var.apps_repository
    apps_branch   = var.apps_branch
    proxy_image   = local.proxy_image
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
  subnet_ids            = data.terraform_remote_state.vpc.outputs.subnet_ids[local.role]
  subnet_cidrs          = data.terraform_remote_state.vpc.outputs.subnet_cidrs[local.role]
  instance_profile_name = data.terraform_remote_state.iam.outputs.instance_profile_names[local.role]
  cloudinit_bucket      = data.terraform_remote_state.s3.outputs.bucket_names["cloudinit"]
  node_config           = module.node_config.json
  agent                 = module.node_config.agent

  # To even out zones, AWS would terminate a node with its volumes.
  suspended_processes = var.container_network == null ? [] : ["AZRebalance"]

  size           = local.size
  instance_type  = local.instance_type
  disk_gib       = local.disk_gib
  cpu_credits    = var.cpu_credits
  os             = var.os
  update_channel = var.update_channel
  image_id       = var.image_id
  image_days     = var.image_days
  os_version     = var.os_version
  spot           = local.spot
  ssh_public_key = var.ssh_public_key
  allow_ssh_cidr = var.allow_ssh_cidr
  tags           = local.tags

  load_balancers = local.load_balancers

  # Applications publish whatever port they like, to the VPC only.
  vpc_ingress = {
    tcp = { protocol = "tcp", from_port = 10, to_port = 65535 }
    udp = { protocol = "udp", from_port = 10, to_port = 65535 }
  }
}
