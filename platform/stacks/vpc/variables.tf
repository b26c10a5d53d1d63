variable "vpc_cidr" {
  description = "CIDR block of the VPC. The workers' subnets share a /19 of it, and each other tier gets a /24. Each zone gets a quarter of a tier. Changes a running cluster: not at all, a change is refused."
  type        = string
  default     = "10.10.0.0/16"

  validation {
    condition     = can(cidrnetmask(var.vpc_cidr)) && try(contains([16, 17, 18], tonumber(split("/", var.vpc_cidr)[1])), false)
    error_message = "vpc_cidr must be an IPv4 block from /16 to /18, such as 10.10.0.0/16: a smaller block has no room for all subnets."
  }

  validation {
    condition     = try(cidrhost(var.vpc_cidr, 0) == split("/", var.vpc_cidr)[0], true)
    error_message = "vpc_cidr has host bits set. Use ${try("${cidrhost(var.vpc_cidr, 0)}/${split("/", var.vpc_cidr)[1]}", "a block such as 10.10.0.0/16")}."
  }

  validation {
    condition     = !can(regex("^(0|127|169[.]254|22[4-9]|23[0-9])[.]", var.vpc_cidr))
    error_message = "vpc_cidr must not be in 0.0.0.0/8, 127.0.0.0/8, 169.254.0.0/16 or 224.0.0.0/4: AWS refuses these blocks."
  }
}

variable "zone_count" {
  description = "Number of Availability Zones. If the region has fewer, all are used. A zone cannot be removed while a node or a database runs in it. Changes a running cluster: in place."
  type        = number
  default     = 3

  validation {
    condition     = contains([1, 2, 3, 4], var.zone_count)
    error_message = "zone_count must be 1, 2, 3 or 4: the subnet layout has room for four Availability Zones."
  }
}

variable "topology" {
  description = "public gives nodes public IP addresses. With private, nodes reach the internet through a NAT gateway. Running nodes keep their addresses until terrace roll -all. Changes a running cluster: with a roll."
  type        = string
  default     = "public"

  validation {
    condition     = contains(["public", "private"], var.topology)
    error_message = "topology must be public or private."
  }
}
