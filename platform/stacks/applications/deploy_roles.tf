# The role that a GitHub workflow assumes to deploy one application.
locals {
  deployed = { for name, app in var.applications : name => app.github if app.github != null }

  github_host     = "token.actions.githubusercontent.com"
  github_audience = local.partition == "aws-cn" ? "sts.amazonaws.com.cn" : "sts.amazonaws.com"

  cloudinit_arn = local.s3.bucket_arns["cloudinit"]
  config_arn    = local.s3.bucket_arns["config"]

  # A slash or a dot follows each name, so that the keys of "shop" do not cover those of "shop-eu".
  own_keys = {
    for name in keys(local.deployed) :
    name => ["etcd/apps/versions/${name}/*", "etcd/apps/wanted/${name}.json", "etcd/apps/runs/${name}/*", "etcd/apps/bell.json"]
  }
  readable_keys = ["etcd/apps/history.json", "etcd/apps/status.json", "etcd/settings/*"]
}

resource "aws_iam_openid_connect_provider" "github" {
  count = var.github_provider && length(local.deployed) > 0 ? 1 : 0

  url            = "https://${local.github_host}"
  client_id_list = [local.github_audience]
}

resource "aws_iam_role" "deploy" {
  for_each = local.deployed

  name                 = "${var.cluster_name}-deploy-${each.key}"
  path                 = "/"
  description          = "Deploys application ${each.key} of cluster ${var.cluster_name}"
  max_session_duration = 3600
  permissions_boundary = var.permissions_boundary

  assume_role_policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Effect    = "Allow"
      Action    = "sts:AssumeRoleWithWebIdentity"
      Principal = { Federated = "arn:${local.partition}:iam::${local.account}:oidc-provider/${local.github_host}" }
      Condition = {
        StringEquals = { "${local.github_host}:aud" = local.github_audience, "${local.github_host}:sub" = each.value }
      }
    }]
  })

  depends_on = [aws_iam_openid_connect_provider.github]
}

resource "aws_iam_role_policy" "deploy" {
  for_each = local.deployed

  name = "deploy"
  role = aws_iam_role.deploy[each.key].id

  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [
      {
        Sid      = "GetRegistryToken"
        Effect   = "Allow"
        Action   = ["ecr:GetAuthorizationToken"]
        Resource = ["*"]
      },
      {
        Sid    = "PushImages"
        Effect = "Allow"
        Action = [
          "ecr:BatchCheckLayerAvailability", "ecr:BatchGetImage", "ecr:CompleteLayerUpload", "ecr:GetDownloadUrlForLayer",
          "ecr:InitiateLayerUpload", "ecr:PutImage", "ecr:UploadLayerPart",
        ]
        Resource = [aws_ecr_repository.this[each.key].arn]
      },
      {
        Sid       = "SendRequests"
        Effect    = "Allow"
        Action    = ["s3:GetObject", "s3:PutObject"]
        Resource  = [for key in local.own_keys[each.key] : "${local.cloudinit_arn}/${key}"]
        Condition = local.own_buckets
      },
      {
        Sid       = "ReadStatusAndSessionLock"
        Effect    = "Allow"
        Action    = ["s3:GetObject"]
        Resource  = concat([for key in local.readable_keys : "${local.cloudinit_arn}/${key}"], ["${local.config_arn}/session-lock.json"])
        Condition = local.own_buckets
      },
      {
        Sid       = "FindTheRegion"
        Effect    = "Allow"
        Action    = ["s3:GetBucketLocation"]
        Resource  = [local.cloudinit_arn]
        Condition = local.own_buckets
      },
      # S3 denies it a missing object, as it may not list the whole bucket. terrace then lists that key.
      {
        Sid      = "SeeWhatIsThere"
        Effect   = "Allow"
        Action   = ["s3:ListBucket"]
        Resource = [local.cloudinit_arn, local.config_arn]
        Condition = merge(local.own_buckets, {
          (var.wide_deploy_roles ? "StringLikeIfExists" : "StringLike") = { "s3:prefix" = concat(local.own_keys[each.key], local.readable_keys, ["session-lock.json"]) }
        })
      },
      {
        Sid      = "ReadLogs"
        Effect   = "Allow"
        Action   = ["logs:FilterLogEvents"]
        Resource = ["${aws_cloudwatch_log_group.this[each.key].arn}:*"]
      },
      # etcd's nodes poll the bell rarely while they are idle. A tag wakes them.
      {
        Sid      = "FindManagers"
        Effect   = "Allow"
        Action   = ["autoscaling:DescribeAutoScalingGroups"]
        Resource = ["*"]
      },
      {
        Sid      = "WakeManagers"
        Effect   = "Allow"
        Action   = ["ec2:CreateTags"]
        Resource = ["${local.arns.ec2}:instance/*"]
        Condition = {
          StringEquals                = { "aws:ResourceTag/Cluster" = var.cluster_name, "aws:ResourceTag/Role" = "etcd" }
          "ForAllValues:StringEquals" = { "aws:TagKeys" = ["TerraceWake"] }
        }
      },
    ]
  })
}
