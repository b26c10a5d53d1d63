# The stacks of all nodes read this, for the private registry.
variable "admiral_load_balancers" {
  description = "Load balancers in front of the admiral nodes: ci, dockerhub or both. terrace up creates their stacks first. With dockerhub, all nodes trust the cluster's root CA for the registry. Changes a running cluster: with a roll."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for name in var.admiral_load_balancers : contains(["ci", "dockerhub"], name)])
    error_message = "admiral_load_balancers may contain only ci and dockerhub."
  }
}
