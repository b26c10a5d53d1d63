output "name" {
  description = "Name of the load balancer; null if none was created because certs/ has no certificate."
  value       = module.load_balancer.name
}

output "id" {
  description = "ID of the load balancer; null if there is none."
  value       = module.load_balancer.id
}

output "dns_name" {
  description = "DNS name of the load balancer; null if there is none."
  value       = module.load_balancer.dns_name
}

output "security_group_id" {
  description = "Security group of the load balancer."
  value       = module.load_balancer.security_group_id
}
