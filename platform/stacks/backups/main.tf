# The bucket with the applications' backups. No stack reads this one and it reads none, so that it can outlive the
# cluster. The stack iam has the nodes' permissions and settings.

locals {
  stack = "backups"
  count = var.backups == null ? 0 : 1
}

data "aws_caller_identity" "current" {
  count = local.count
}

module "bucket" {
  source = "../../modules/bucket"
  count  = local.count

  name          = "${data.aws_caller_identity.current[0].account_id}-${var.cluster_name}-backups"
  region        = coalesce(var.backups.region, var.region)
  force_destroy = var.buckets_force_destroy

  expires_delete_markers = true # each lock of restic leaves one
}
