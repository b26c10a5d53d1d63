output "id" {
  description = "ID of the zone."
  value       = data.aws_route53_zone.this.zone_id
}
