# The cluster's buckets: <account>-<cluster>-<purpose>, private, versioned, encrypted, reached over TLS only.
locals {
  stack = "s3"

  purposes = toset([
    "cloudinit", # configuration that nodes fetch when they boot, and etcd's membership
    "config",    # configuration of the applications
    "jenkins",   # the continuous-integration server's backups
    "dockerhub", # the private registry's images
    "logs",      # access logs
  ])

  # What the agents rewrite or delete all the time. The other old versions under etcd/ are a safety net, and stay for
  # 30 days: etcd's marker, the nodes' reports on their data, configurations, agents, and the applications' versions.
  short_lived = formatlist("etcd/%s", [
    "snapshots/", "status.json", "machines.json", "backup.json", "upgrade.json", "requests/", "certificates/",
    "apps/status.json", "apps/bell.json", "apps/requests/", "apps/answers/", "apps/runs", "problems/", "apps/load/",
  ])
}

data "aws_caller_identity" "current" {}

module "bucket" {
  source   = "../../modules/bucket"
  for_each = local.purposes

  name          = "${data.aws_caller_identity.current.account_id}-${var.cluster_name}-${each.key}"
  force_destroy = var.buckets_force_destroy

  # The config bucket keeps every version: they are small, and show the history.
  noncurrent_days = each.key == "config" ? null : 30
  expiration_days = each.key == "logs" ? var.logs_days : null

  short_lived_prefixes = each.key == "cloudinit" ? local.short_lived : []
}
