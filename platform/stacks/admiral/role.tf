# Admiral: nodes for shared services, such as CI, a private registry and monitoring.
locals {
  stack = "admiral"
  role  = "admiral"

  size           = var.admiral_size
  instance_type  = var.admiral_instance_type
  disk_gib       = var.admiral_disk_gib
  proxy_image    = null
  spot           = null
  load_balancers = [for service in var.admiral_load_balancers : "${var.cluster_name}-${service}"]
}

# A group can name only load balancers that exist. Reading their states makes this stack depend on theirs.
data "terraform_remote_state" "elb_ci" {
  count = contains(var.admiral_load_balancers, "ci") ? 1 : 0

  backend = "local"

  config = {
    path = "${path.module}/../elb-ci/terraform.tfstate"
  }
}

data "terraform_remote_state" "elb_dockerhub" {
  count = contains(var.admiral_load_balancers, "dockerhub") ? 1 : 0

  backend = "local"

  config = {
    path = "${path.module}/../elb-dockerhub/terraform.tfstate"
  }

  lifecycle {
    postcondition {
      condition     = lookup(self.outputs, "name", null) != null
      error_message = "admiral_load_balancers includes dockerhub, but that load balancer needs the certificate certs/site.pem. Run \"terrace certs create\"."
    }
  }
}
