output "dns_name" {
  description = "DNS name of the load balancer; null without public_https."
  value       = one(aws_lb.this[*].dns_name)
}

output "listener_arn" {
  description = "ARN of the listener on port 443; null without public_https."
  value       = one(aws_lb_listener.https[*].arn)
}
