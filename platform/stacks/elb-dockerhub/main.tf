# The load balancer of the private registry: HTTPS only, to port 5080 of the instances.
locals {
  stack = "elb-dockerhub"
  vpc   = data.terraform_remote_state.vpc.outputs
  names = data.terraform_remote_state.route53.outputs

  # A state holds no output that is null, and without a domain these two are.
  domain         = lookup(local.names, "domain", null)
  public_zone_id = lookup(local.names, "public_zone_id", null)
}

data "terraform_remote_state" "vpc" {
  backend = "local"

  config = {
    path = "${path.module}/../vpc/terraform.tfstate"
  }
}

data "terraform_remote_state" "route53" {
  backend = "local"

  config = {
    path = "${path.module}/../route53/terraform.tfstate"
  }
}

module "load_balancer" {
  source = "../../modules/load-balancer"

  cluster_name  = var.cluster_name
  service       = "dockerhub"
  vpc_id        = local.vpc.vpc_id
  vpc_cidr      = local.vpc.vpc_cidr
  subnet_ids    = local.vpc.subnet_ids["elb"]
  subnet_cidrs  = local.vpc.subnet_cidrs["elb"]
  instance_port = 5080
  health_check  = "HTTP:5080/"
  record        = "dockerhub"
  tls_policy    = var.load_balancer_tls_policy

  zones = {
    private = { id = local.names.private_zone_id, domain = local.names.private_domain }
    public  = local.domain == null ? null : { id = local.public_zone_id, domain = local.domain }
  }
}
