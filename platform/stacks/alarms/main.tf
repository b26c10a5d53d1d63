# Alarms on the metrics that etcd's leader sends each minute. CloudWatch evaluates them, so they fire with all nodes down.
locals {
  stack     = "alarms"
  enabled   = length(var.alarm_emails) > 0
  namespace = "Terrace"

  # An alarm fires when its metric has passed the threshold for `minutes`. `missing` is what a minute without data means.
  cluster_alarms = {
    quorum = {
      metric = "Quorum", comparison = "LessThanThreshold", threshold = 1, minutes = 5, missing = "breaching"
      text   = "etcd has no quorum, or its nodes are down."
    }
    disk = {
      metric = "DiskPercent", comparison = "GreaterThanThreshold", threshold = 85, minutes = 10, missing = "ignore"
      text   = "A disk of a node is over 85% full."
    }
    certificates = {
      metric = "CertificatesDue", comparison = "GreaterThanThreshold", threshold = 0, minutes = 1, missing = "ignore"
      text   = "A node's certificate expires within 12 hours, or etcd's CA within 30 days."
    }
    backup = {
      metric = "BackupAgeMinutes", comparison = "GreaterThanThreshold", threshold = 150, minutes = 1, missing = "ignore"
      text   = "The newest snapshot of etcd is over 150 minutes old."
    }
    updates = {
      metric = "FailedUpdates", comparison = "GreaterThanThreshold", threshold = 0, minutes = 1, missing = "notBreaching"
      text   = "An update of a node's operating system has failed."
    }
  }

  application_alarms = {
    failures = {
      metric = "Failures", comparison = "GreaterThanThreshold", threshold = 0, minutes = 1, missing = "notBreaching"
      text   = "A deploy or a scheduled run has failed."
    }
    degraded = {
      metric = "Degraded", comparison = "GreaterThanThreshold", threshold = 0, minutes = 10, missing = "breaching"
      text   = "An application lacks tasks, its backups fail, or the swarm has no leader."
    }
  }

  alarms = merge(local.cluster_alarms, { for name, each in local.application_alarms : name => each if var.container_network != null })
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

# Not encrypted: CloudWatch cannot publish to a topic with AWS's own key.
resource "aws_sns_topic" "this" {
  count = local.enabled ? 1 : 0

  name = "${var.cluster_name}-alarms"
}

resource "aws_sns_topic_subscription" "email" {
  for_each = toset(var.alarm_emails)

  topic_arn = aws_sns_topic.this[0].arn
  protocol  = "email"
  endpoint  = each.key
}

resource "aws_iam_role_policy" "metrics" {
  count = local.enabled ? 1 : 0

  name = "alarms"
  role = data.terraform_remote_state.iam.outputs.role_names["etcd"]

  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Effect    = "Allow"
      Action    = "cloudwatch:PutMetricData"
      Resource  = "*"
      Condition = { StringEquals = { "cloudwatch:namespace" = local.namespace } }
    }]
  })
}

# etcd's leader sends metrics while this object exists.
resource "aws_s3_object" "settings" {
  count = local.enabled ? 1 : 0

  bucket       = data.terraform_remote_state.s3.outputs.bucket_names["cloudinit"]
  key          = "etcd/settings/alarms.json"
  content      = jsonencode({ namespace = local.namespace })
  content_type = "application/json"

  override_provider {
    default_tags {
      tags = {}
    }
  }

  depends_on = [aws_iam_role_policy.metrics]
}

resource "aws_cloudwatch_metric_alarm" "this" {
  for_each = { for name, each in local.alarms : name => each if local.enabled }

  alarm_name          = "${var.cluster_name}-${each.key}"
  alarm_description   = "${each.value.text} Run \"terrace status\" in the directory of ${var.cluster_name}."
  namespace           = local.namespace
  metric_name         = each.value.metric
  dimensions          = { Cluster = var.cluster_name }
  statistic           = "Maximum"
  period              = 60
  evaluation_periods  = each.value.minutes
  comparison_operator = each.value.comparison
  threshold           = each.value.threshold
  treat_missing_data  = each.value.missing
  alarm_actions       = [aws_sns_topic.this[0].arn]
  ok_actions          = [aws_sns_topic.this[0].arn]

  depends_on = [aws_s3_object.settings]
}
