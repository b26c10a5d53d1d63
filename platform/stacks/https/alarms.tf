# Alarms on the load balancer and its certificate. They notify the topic of the stack alarms.
locals {
  alarm_count = length(var.alarm_emails) > 0 ? local.count : 0
  advice      = "Run \"terrace status\" in the directory of ${var.cluster_name}."

  # The topic is in the load balancer's partition, region and account.
  topics = [
    for balancer in aws_lb.this :
    format("arn:%[2]s:sns:%[4]s:%[5]s:${var.cluster_name}-alarms", slice(split(":", balancer.arn), 0, 5)...)
  ]
}

resource "aws_cloudwatch_metric_alarm" "workers" {
  count = local.alarm_count

  alarm_name          = "${local.name}-workers"
  alarm_description   = "The load balancer has no healthy worker. ${local.advice}"
  namespace           = "AWS/ApplicationELB"
  metric_name         = "HealthyHostCount"
  dimensions          = { LoadBalancer = aws_lb.this[0].arn_suffix, TargetGroup = aws_lb_target_group.workers[0].arn_suffix }
  statistic           = "Maximum"
  period              = 60
  evaluation_periods  = 3
  comparison_operator = "LessThanThreshold"
  threshold           = 1
  treat_missing_data  = "breaching"
  alarm_actions       = local.topics
  ok_actions          = local.topics

  depends_on = [aws_lb_listener.https, aws_autoscaling_attachment.workers]
}

resource "aws_cloudwatch_metric_alarm" "errors" {
  count = local.alarm_count

  alarm_name          = "${local.name}-errors"
  alarm_description   = "Over 5% of the public requests get a status of 5xx. ${local.advice}"
  evaluation_periods  = 5
  comparison_operator = "GreaterThanThreshold"
  threshold           = 5
  treat_missing_data  = "notBreaching"
  alarm_actions       = local.topics
  ok_actions          = local.topics

  metric_query {
    id          = "percent"
    expression  = "100 * (FILL(balancer, 0) + FILL(targets, 0) * (1 - FILL(maintenance, 0))) / requests"
    return_data = true
  }

  # The load balancer can't tell a maintenance page from an error. The agent sends 1 while an application has one,
  # or has a public service that is stopped.
  metric_query {
    id = "maintenance"

    metric {
      namespace   = "Terrace"
      metric_name = "Maintenance"
      dimensions  = { Cluster = var.cluster_name }
      stat        = "Maximum"
      period      = 60
    }
  }

  dynamic "metric_query" {
    for_each = { balancer = "HTTPCode_ELB_5XX_Count", targets = "HTTPCode_Target_5XX_Count", requests = "RequestCount" }

    content {
      id = metric_query.key

      metric {
        namespace   = "AWS/ApplicationELB"
        metric_name = metric_query.value
        dimensions  = { LoadBalancer = aws_lb.this[0].arn_suffix }
        stat        = "Sum"
        period      = 60
      }
    }
  }
}

resource "aws_cloudwatch_metric_alarm" "certificate" {
  count = local.alarm_count

  alarm_name          = "${local.name}-certificate"
  alarm_description   = "ACM has not renewed the certificate of ${var.domain}, which expires within 21 days. Run \"terrace doctor\" in the directory of ${var.cluster_name}."
  namespace           = "AWS/CertificateManager"
  metric_name         = "DaysToExpiry"
  dimensions          = { CertificateArn = local.certificate_arn }
  statistic           = "Minimum"
  period              = 86400
  evaluation_periods  = 1
  comparison_operator = "LessThanThreshold"
  threshold           = 21
  treat_missing_data  = "ignore"
  alarm_actions       = local.topics
  ok_actions          = local.topics
}
