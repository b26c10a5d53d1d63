# The same in iam and in the stacks of nodes: the network of the containers that "terrace apps" runs.
variable "container_network" {
  description = "CIDR block for container networks, such as 10.240.0.0/13. Each network gets 1/256 of it, between a /24 and a /20. If it is set, the nodes form a Docker swarm for \"terrace apps\". null disables the swarm. It can be turned on and off, but not changed to another block. Changes a running cluster: with a roll."
  type        = string
  default     = null

  validation {
    condition = var.container_network == null ? true : can(cidrnetmask(var.container_network)) && try(
      cidrhost(var.container_network, 0) == split("/", var.container_network)[0] &&
      tonumber(split("/", var.container_network)[1]) <= 20,
      false
    )
    error_message = "container_network must be an IPv4 block of /20 or larger with no host bits set, such as 10.240.0.0/13, or null."
  }

  validation {
    condition = alltrue([
      for used in ["172.16.0.0/12", "192.168.0.0/16"] : try(
        cidrhost(
          "${split("/", var.container_network)[0]}/${min(split("/", var.container_network)[1], split("/", used)[1])}",
          0
        ) !=
        cidrhost("${split("/", used)[0]}/${min(split("/", var.container_network)[1], split("/", used)[1])}", 0),
      true)
    ])
    error_message = "container_network must not overlap 172.16.0.0/12 or 192.168.0.0/16: Docker uses these ranges for each node's local networks."
  }
}
