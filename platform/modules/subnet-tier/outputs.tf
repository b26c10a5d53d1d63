output "subnet_ids" {
  description = "Subnet ids, in the order of zones."
  value       = [for zone in compact(var.zones) : aws_subnet.this[zone].id]
}

output "subnet_cidrs" {
  description = "CIDR blocks of the subnets, in the order of zones."
  value       = [for zone in compact(var.zones) : aws_subnet.this[zone].cidr_block]
}
