variable "domain" {
  description = "Public DNS domain, such as example.com. With null, DNS names exist only in the VPC. After a change, delegate the new domain. The stacks elb-ci and elb-dockerhub then need terrace certs create, and the private registry a roll. Changes a running cluster: in place."
  type        = string
  default     = null

  validation {
    condition     = var.domain == null ? true : can(regex("^([a-z0-9]([a-z0-9-]*[a-z0-9])?\\.)+[a-z]{2,}$", var.domain))
    error_message = "domain must be a domain name in lower case, such as example.com, without a trailing dot."
  }
}
