variable "permissions_boundary" {
  description = "ARN of a managed policy that limits all roles and users that the cluster creates. Some accounts require one. Changes a running cluster: in place."
  type        = string
  default     = null

  validation {
    condition     = var.permissions_boundary == null ? true : can(regex("^arn:[a-z-]+:iam::(aws|[0-9]{12}):policy/.+$", var.permissions_boundary))
    error_message = "permissions_boundary must be the ARN of a policy, such as arn:aws:iam::123456789012:policy/boundary."
  }
}
