variable "deployment_user" {
  description = "Whether to create an IAM user for deployments from outside AWS. You create and rotate its access keys. Delete them before you turn it off. Changes a running cluster: in place."
  type        = bool
  default     = false
}
