# The stacks of nodes validate these. Here they only decide which zones new subnets get.
variable "etcd_instance_type" {
  description = "Instance type of the etcd nodes. Zones are chosen among those that offer it. Changes a running cluster: with a roll."
  type        = string
  default     = "t3.micro"
}

variable "worker_instance_type" {
  description = "Instance type of the workers. Zones are chosen among those that offer it. Changes a running cluster: with a roll."
  type        = string
  default     = "t3.micro"
}

variable "admiral_instance_type" {
  description = "Instance type of the admiral nodes. Zones are chosen among those that offer it. Changes a running cluster: with a roll."
  type        = string
  default     = "t3.small"
}

variable "worker_spot" {
  description = "Spot instances for the workers. Zones are chosen among those that offer one of the types. Changes a running cluster: with a roll."
  type = object({
    instance_types    = list(string)
    on_demand_base    = optional(number, 0)
    on_demand_percent = optional(number, 0)
  })
  default = null
}
