variable "load_balancer_tls_policy" {
  description = "AWS's security policy for port 443 of load balancers, such as ELBSecurityPolicy-TLS-1-2-2017-01. null uses AWS's default, which still accepts TLS 1.0. Changes a running cluster: in place."
  type        = string
  default     = null

  validation {
    condition = (
      var.load_balancer_tls_policy == null ||
      can(regex("^ELBSecurityPolicy-[A-Za-z0-9-]+$", var.load_balancer_tls_policy))
    )
    error_message = "load_balancer_tls_policy must be one of AWS's security policies for classic load balancers, such as ELBSecurityPolicy-TLS-1-2-2017-01."
  }
}
