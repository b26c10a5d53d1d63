# What each listed application has in AWS: an image repository, a log group, and perhaps a bucket.
locals {
  stack = "applications"
  count = length(var.applications) > 0 ? 1 : 0
  iam   = data.terraform_remote_state.iam.outputs
  s3    = data.terraform_remote_state.s3.outputs

  # From a role's ARN, so that the empty stack asks AWS nothing.
  partition = split(":", local.iam.role_arns["etcd"])[1]
  account   = split(":", local.iam.role_arns["etcd"])[4]
  arns = {
    for service in ["ec2", "ecr", "logs", "rds", "secretsmanager", "sns"] :
    service => "arn:${local.partition}:${service}:${var.region}:${local.account}"
  }

  # A bucket's name is free again once the bucket is gone: these permissions apply only while this account owns it.
  own_buckets = { StringEquals = { "aws:ResourceAccount" = local.account } }

  with_bucket   = toset([for name, app in var.applications : name if app.bucket])
  with_database = [for name, app in var.applications : name if app.database]
  database      = "${var.cluster_name}-postgres"

  # CloudWatch takes only these periods, so logs_days is rounded up. 0 is for ever.
  log_periods = [1, 3, 5, 7, 14, 30, 60, 90, 120, 150, 180, 365, 400, 545, 731, 1096, 1827, 2192, 2557, 2922, 3288, 3653]
  log_days    = try([for days in local.log_periods : days if days >= var.logs_days][0], 0)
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

# It has no lifecycle policy, which could delete the image that runs. The swarm leader deletes the old images that
# terrace has built. terrace asks before it deletes a repository.
resource "aws_ecr_repository" "this" {
  for_each = var.applications

  name         = "${var.cluster_name}/${each.key}"
  force_delete = true
}

resource "aws_cloudwatch_log_group" "this" {
  for_each = var.applications

  name              = "/${var.cluster_name}/apps/${each.key}"
  retention_in_days = local.log_days
}

module "bucket" {
  source   = "../../modules/bucket"
  for_each = local.with_bucket

  name          = "${local.account}-${var.cluster_name}-app-${each.key}"
  force_destroy = var.buckets_force_destroy
}

# The swarm's leader reads this object, and redeploys an application whose entry has changed.
resource "aws_s3_object" "settings" {
  count = local.count

  bucket       = local.s3.bucket_names["cloudinit"]
  key          = "etcd/settings/applications.json"
  content_type = "application/json"

  content = jsonencode({
    applications = {
      for name, app in var.applications : name => {
        role        = aws_iam_role.application[name].arn
        repository  = aws_ecr_repository.this[name].repository_url
        log_group   = aws_cloudwatch_log_group.this[name].name
        bucket      = app.bucket ? module.bucket[name].name : ""
        database    = app.database
        host_access = app.host_access
      }
    }
  })

  override_provider {
    default_tags {
      tags = {}
    }
  }

  depends_on = [aws_iam_role_policy.managers, aws_iam_role_policy.hosts, aws_iam_role_policy.bucket, aws_iam_role_policy.own]
}

# It notifies the topic of the stack alarms.
resource "aws_cloudwatch_metric_alarm" "database_storage" {
  count = length(local.with_database) > 0 && length(var.alarm_emails) > 0 ? 1 : 0

  alarm_name          = "${var.cluster_name}-database-storage"
  alarm_description   = "The database ${local.database} has less than 2 GiB of free storage. Raise rds_storage_gib."
  namespace           = "AWS/RDS"
  metric_name         = "FreeStorageSpace"
  dimensions          = { DBInstanceIdentifier = local.database }
  statistic           = "Minimum"
  period              = 60
  evaluation_periods  = 5
  comparison_operator = "LessThanThreshold"
  threshold           = 2 * 1024 * 1024 * 1024
  treat_missing_data  = "ignore"
  alarm_actions       = ["${local.arns.sns}:${var.cluster_name}-alarms"]
  ok_actions          = ["${local.arns.sns}:${var.cluster_name}-alarms"]
}
