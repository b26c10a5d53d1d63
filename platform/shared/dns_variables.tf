variable "dns_zone" {
  description = "Where the records of domain go: the name or ID of an existing public Route 53 zone of the domain or of a parent, or \"external\" for DNS that you edit yourself. With null, the cluster creates a zone. Changes a running cluster: in place."
  type        = string
  default     = null

  validation {
    condition     = var.dns_zone == null ? true : var.dns_zone == "external" || can(regex("^([A-Z0-9]+|([a-z0-9]([a-z0-9-]*[a-z0-9])?\\.)+[a-z]{2,})$", var.dns_zone))
    error_message = "dns_zone must be a zone's name in lower case, such as example.com, a zone's ID, or \"external\"."
  }

  validation {
    condition     = var.dns_zone == null || var.domain != null
    error_message = "dns_zone needs a domain, such as domain = \"example.com\"."
  }
}

variable "dns_parent_zone" {
  description = "Name or ID of an existing public Route 53 zone in which the cluster delegates domain to its own zone, with one NS record. Changes a running cluster: in place."
  type        = string
  default     = null

  validation {
    condition     = var.dns_parent_zone == null ? true : can(regex("^([A-Z0-9]+|([a-z0-9]([a-z0-9-]*[a-z0-9])?\\.)+[a-z]{2,})$", var.dns_parent_zone))
    error_message = "dns_parent_zone must be a zone's name in lower case, such as example.com, or a zone's ID."
  }

  validation {
    condition     = var.dns_parent_zone == null || (var.domain != null && var.dns_zone == null && var.dns_parent_zone != var.domain)
    error_message = "dns_parent_zone needs a domain below that zone, such as apps.example.com, and excludes dns_zone."
  }
}
