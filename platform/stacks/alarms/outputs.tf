output "topic_arn" {
  description = "ARN of the SNS topic that the alarms notify; null without alarm_emails."
  value       = one(aws_sns_topic.this[*].arn)
}
