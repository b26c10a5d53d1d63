output "autoscaling_group_name" {
  description = "Name of the autoscaling group of the workers."
  value       = module.nodes.autoscaling_group_name
}

output "security_group_id" {
  description = "Security group of the workers."
  value       = module.nodes.security_group_id
}

output "launch_template_id" {
  description = "Launch template of the workers."
  value       = module.nodes.launch_template_id
}

output "image_id" {
  description = "AMI that new workers are launched from."
  value       = module.nodes.image_id
}

output "node_config_url" {
  description = "S3 URL of the Ignition configuration of the workers."
  value       = module.nodes.node_config_url
}
