output "domain" {
  description = "Domain whose records are in the public zone; null without one."
  value       = one(concat(aws_route53_zone.public[*].name, [for zone in module.existing : var.domain]))
}

output "public_zone_id" {
  description = "Id of the public zone; null without one."
  value       = one(concat(aws_route53_zone.public[*].zone_id, module.existing[*].id))
}

output "private_zone_id" {
  description = "Id of the private zone."
  value       = aws_route53_zone.private.zone_id
}

output "private_domain" {
  description = "Domain of the private zone."
  value       = aws_route53_zone.private.name
}

output "name_servers" {
  description = "Name servers of the cluster's own public zone, to which the domain must be delegated; empty without one."
  value       = length(aws_route53_zone.public) == 0 ? [] : aws_route53_zone.public[0].name_servers
}
