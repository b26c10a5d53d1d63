variable "name" {
  description = "Name of the tier; each subnet is called NAME-ZONE."
  type        = string
}

variable "vpc_id" {
  description = "VPC that the subnets belong to."
  type        = string
}

variable "cidr" {
  description = "CIDR block of the tier. Each zone gets a quarter of it."
  type        = string

  validation {
    condition     = can(cidrsubnet(var.cidr, 2, 3))
    error_message = "cidr must be an IPv4 CIDR block that can be split into four subnets."
  }
}

variable "zones" {
  description = "At most four Availability Zones. A zone's position in the list selects its quarter of cidr. An empty name leaves that quarter unused."
  type        = list(string)

  validation {
    condition     = length(compact(var.zones)) >= 1 && length(var.zones) <= 4
    error_message = "zones must list one to four Availability Zones."
  }
}

variable "public" {
  description = "Whether instances launched here get a public address."
  type        = bool
}

variable "route_table_id" {
  description = "Route table of every subnet of the tier."
  type        = string
}

variable "tags" {
  description = "Tags of the subnets, in addition to Name."
  type        = map(string)
  default     = {}
}
