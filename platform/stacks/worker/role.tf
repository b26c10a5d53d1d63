# The workers: an elastic group of nodes that host the containers.
locals {
  stack = "worker"
  role  = "worker"

  size           = var.worker_size
  instance_type  = var.worker_instance_type
  disk_gib       = var.worker_disk_gib
  spot           = var.worker_spot
  load_balancers = []
  proxy_image    = var.proxy_image
}
