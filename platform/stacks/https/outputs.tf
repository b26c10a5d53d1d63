output "dns_name" {
  description = "DNS name of the load balancer; null without public_https."
  value       = one(aws_lb.this[*].dns_name)
}

output "listener_arn" {
  description = "ARN of the listener on port 443; null without public_https."
  value       = one(aws_lb_listener.https[*].arn)
}

output "external_records" {
  description = "Records to create for the domains whose DNS is external. Keep those that begin with _, for renewals."
  value = flatten([
    for name in local.external : [
      local.requests_certificate ? ["${local.validations[name].resource_record_name} CNAME ${local.validations[name].resource_record_value}"] : [],
      "${name}. ALIAS ${aws_lb.this[0].dns_name}.",
      "*.${name}. CNAME ${aws_lb.this[0].dns_name}.",
    ]
  ])
}
