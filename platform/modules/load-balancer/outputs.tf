output "name" {
  description = "Name of the load balancer; null if none was created because certs/ has no certificate."
  value       = one(aws_elb.this[*].name)
}

output "id" {
  description = "ID of the load balancer; null if there is none."
  value       = one(aws_elb.this[*].id)
}

output "dns_name" {
  description = "DNS name of the load balancer; null if there is none."
  value       = one(aws_elb.this[*].dns_name)
}

output "security_group_id" {
  description = "Security group of the load balancer."
  value       = aws_security_group.this.id
}
