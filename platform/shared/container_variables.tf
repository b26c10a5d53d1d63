# The same in iam and in the stacks of nodes: the network of the containers that "terrace apps" runs.
variable "container_network" {
  description = "Addresses for the networks of containers, such as 10.240.0.0/13; each network takes a 256th of it, from a /24 to a /20. Nodes then form a Docker swarm, and \"terrace apps\" runs applications on it. null for no swarm. It can be turned on and off, but not changed to another block. Changes a running cluster: with a roll."
  type        = string
  default     = null

  validation {
    condition = var.container_network == null ? true : can(cidrnetmask(var.container_network)) && try(
      cidrhost(var.container_network, 0) == split("/", var.container_network)[0] &&
      tonumber(split("/", var.container_network)[1]) <= 20,
      false
    )
    error_message = "container_network must be an IPv4 block of /20 or larger that begins with its first address, such as 10.240.0.0/13, or null."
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
    error_message = "container_network must not overlap 172.16.0.0/12 or 192.168.0.0/16: Docker uses them for the networks of single nodes."
  }
}
