variable "allow_ssh_cidr" {
  description = "CIDR blocks that may reach the unencrypted port 80, such as [\"203.0.113.7/32\"]. Changes a running cluster: in place."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for cidr in var.allow_ssh_cidr : can(cidrnetmask(cidr)) && !endswith(cidr, "/0")])
    error_message = "allow_ssh_cidr must contain IPv4 blocks, such as 203.0.113.7/32. The whole internet (0.0.0.0/0) is refused."
  }
}
