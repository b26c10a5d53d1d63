output "vpc_id" {
  description = "Id of the VPC."
  value       = aws_vpc.this.id
}

output "vpc_cidr" {
  description = "CIDR block of the VPC."
  value       = aws_vpc.this.cidr_block
}

output "zones" {
  description = "Availability zones that the subnets are spread over."
  value       = local.zones
}

output "subnet_ids" {
  description = "Subnet ids of each tier (etcd, admiral, elb, rds, worker), in the order of zones."
  value       = { for name, tier in module.tier : name => tier.subnet_ids }
}

output "subnet_cidrs" {
  description = "CIDR blocks of each tier's subnets, in the order of zones."
  value       = { for name, tier in module.tier : name => tier.subnet_cidrs }
}

output "route_table_ids" {
  description = "Route table IDs: public (internet gateway), private (VPC only) and, if topology is private, nat (NAT gateway)."
  value       = local.route_tables
}

output "s3_endpoint_id" {
  description = "Id of the S3 gateway endpoint."
  value       = aws_vpc_endpoint.s3.id
}

output "nat_address" {
  description = "Public address of the NAT gateway; null if nodes have their own addresses."
  value       = one(aws_eip.nat[*].public_ip)
}

output "zone_count" {
  description = "Requested number of Availability Zones. The region may have fewer."
  value       = var.zone_count
}
