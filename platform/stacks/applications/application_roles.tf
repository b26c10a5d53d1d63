# The role of each application's tasks. The agent of a task's node assumes it.
resource "aws_iam_role" "application" {
  for_each = var.applications

  name                 = "${var.cluster_name}-app-${each.key}"
  path                 = "/"
  description          = "What application ${each.key} of cluster ${var.cluster_name} may do"
  max_session_duration = 3600
  permissions_boundary = var.permissions_boundary

  assume_role_policy = jsonencode({
    Version = "2012-10-17"
    Statement = [
      for host in local.hosts : { Effect = "Allow", Action = "sts:AssumeRole", Principal = { AWS = local.iam.role_arns[host] } }
    ]
  })
}

resource "aws_iam_role_policy" "bucket" {
  for_each = local.with_bucket

  name = "bucket"
  role = aws_iam_role.application[each.key].id

  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [
      {
        Effect    = "Allow"
        Action    = ["s3:GetBucketLocation", "s3:ListBucket", "s3:ListBucketMultipartUploads"]
        Resource  = [module.bucket[each.key].arn]
        Condition = local.own_buckets
      },
      # It cannot delete old versions, so they outlive a mistake.
      {
        Effect    = "Allow"
        Action    = ["s3:AbortMultipartUpload", "s3:DeleteObject", "s3:GetObject", "s3:ListMultipartUploadParts", "s3:PutObject"]
        Resource  = ["${module.bucket[each.key].arn}/*"]
        Condition = local.own_buckets
      },
    ]
  })
}

resource "aws_iam_role_policy" "own" {
  for_each = { for name, app in var.applications : name => app.policy if length(app.policy) > 0 }

  name = "policy"
  role = aws_iam_role.application[each.key].id

  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [
      for statement in each.value : merge(
        { Effect = statement.effect, Action = statement.actions, Resource = statement.resources },
        length(statement.conditions) > 0 ? { Condition = statement.conditions } : {},
      )
    ]
  })
}
