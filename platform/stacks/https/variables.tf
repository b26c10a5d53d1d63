variable "public_https" {
  description = "Whether a load balancer serves the applications that have the label terrace.https, at domain and its subdomains. It needs domain and container_network. Changes a running cluster: in place."
  type        = bool
  default     = false
  nullable    = false

  validation {
    condition     = !var.public_https || var.domain != null
    error_message = "public_https needs a domain, such as domain = \"example.com\"."
  }

  validation {
    condition     = !var.public_https || var.container_network != null
    error_message = "public_https needs container_network, such as container_network = \"10.240.0.0/13\"."
  }

  validation {
    condition     = !var.public_https || length(var.cluster_name) <= 26
    error_message = "public_https needs a cluster_name of at most 26 characters: it becomes part of the load balancer's name."
  }
}
