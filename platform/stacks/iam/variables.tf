variable "deployment_user" {
  description = "Whether to create an IAM user for deployments from outside AWS. You create and rotate its access keys. Delete the keys before you set this to false. Changes a running cluster: in place."
  type        = bool
  default     = false
}
