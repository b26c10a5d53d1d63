output "autoscaling_group_name" {
  description = "Name of the autoscaling group."
  value       = aws_autoscaling_group.this.name
}

output "security_group_id" {
  description = "Security group of the nodes."
  value       = aws_security_group.this.id
}

output "launch_template_id" {
  description = "Launch template of the nodes."
  value       = aws_launch_template.this.id
}

output "image_id" {
  description = "AMI that new nodes are launched from."
  value       = aws_launch_template.this.image_id
}

output "node_config_url" {
  description = "S3 URL of the Ignition configuration of the nodes."
  value       = local.config_url
}

output "architecture" {
  description = "Architecture of new nodes: x86_64 or arm64."
  value       = local.architecture
}

output "first_os" {
  description = "Operating system with which the group began."
  value       = local.first_os
}
