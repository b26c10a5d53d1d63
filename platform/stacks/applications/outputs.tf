# Without applications all are null, so that the empty stack plans nothing.
output "repository_urls" {
  description = "URL of each application's ECR repository."
  value       = local.count == 0 ? null : { for name, repository in aws_ecr_repository.this : name => repository.repository_url }
}

output "role_arns" {
  description = "ARN of the IAM role of each application's tasks."
  value       = local.count == 0 ? null : { for name, role in aws_iam_role.application : name => role.arn }
}

output "deploy_role_arns" {
  description = "ARN of the role that GitHub assumes, for each application with github."
  value       = local.count == 0 ? null : { for name, role in aws_iam_role.deploy : name => role.arn }
}

output "bucket_names" {
  description = "Name of the bucket of each application that has one."
  value       = local.count == 0 ? null : { for name, bucket in module.bucket : name => bucket.name }
}

output "log_groups" {
  description = "Name of each application's log group in CloudWatch."
  value       = local.count == 0 ? null : { for name, group in aws_cloudwatch_log_group.this : name => group.name }
}
