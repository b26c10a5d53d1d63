# What nodes may do for backups, and the settings that turn them on. No node may delete an object's versions, so the
# bucket keeps whatever a node deletes or overwrites for 30 days.

locals {
  has_backups   = var.backups != null && local.has_containers
  backup_bucket = "${local.account}-${var.cluster_name}-backups"
  backup_arn    = "arn:${local.partition}:s3:::${local.backup_bucket}"

  lists_backups = { Effect = "Allow", Action = "s3:ListBucket", Resource = local.backup_arn, Condition = local.own_buckets }

  # restic runs on the nodes with tasks. They get a repository's password only with a run that needs it.
  runs_restic = jsonencode([local.lists_backups, {
    Effect    = "Allow"
    Action    = ["s3:AbortMultipartUpload", "s3:DeleteObject", "s3:GetObject", "s3:PutObject"]
    Resource  = "${local.backup_arn}/restic/*"
    Condition = local.own_buckets
  }])

  records_backups = jsonencode([
    local.lists_backups,
    {
      Effect    = "Allow"
      Action    = ["s3:DeleteObject", "s3:GetObject", "s3:PutObject"]
      Resource  = [for folder in ["applications", "backups", "passwords"] : "${local.backup_arn}/${folder}/*"]
      Condition = local.own_buckets
    },
    { Effect = "Allow", Action = "ssm:GetParameter", Resource = "${local.parameters}/backups/*" },
    { Effect = "Allow", Action = "ssm:PutParameter", Resource = "${local.parameters}/backups/key" },
  ])
}

resource "aws_iam_role_policy" "backups" {
  for_each = toset(local.has_backups ? keys(local.permissions) : [])

  name = "backups"
  role = aws_iam_role.node[each.key].id
  policy = jsonencode({
    Version   = "2012-10-17"
    Statement = jsondecode(each.key == "etcd" ? local.records_backups : local.runs_restic)
  })
}

# The swarm's leader takes backups while this object exists.
resource "aws_s3_object" "backups" {
  count = local.has_backups ? 1 : 0

  bucket       = data.terraform_remote_state.s3.outputs.bucket_names["cloudinit"]
  key          = "etcd/settings/backups.json"
  content      = jsonencode(merge(var.backups, { bucket = local.backup_bucket, region = coalesce(var.backups.region, var.region) }))
  content_type = "application/json"

  override_provider {
    default_tags {
      tags = {}
    }
  }

  depends_on = [aws_iam_role_policy.backups]
}
