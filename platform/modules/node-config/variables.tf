variable "cluster_name" {
  description = "Name of the cluster."
  type        = string
}

variable "role" {
  description = "Kind of node. Its own files and units are in nodes/ROLE, those of every node in nodes/common."
  type        = string
}

variable "os" {
  description = "What the node runs: flatcar or fedora-coreos. Its files are in nodes/OS."
  type        = string
  default     = "flatcar"
}

variable "architecture" {
  description = "Architecture of the node, x86_64 or arm64. It chooses the agent's archive."
  type        = string
  default     = "x86_64"
}

variable "update_channel" {
  description = "Channel that the node takes its updates from."
  type        = string
}

variable "cloudinit_bucket" {
  description = "Bucket that nodes of this role fetch the agent from."
  type        = string
}

variable "registries" {
  description = "Host names of registries whose certificates come from the cluster's own root CA."
  type        = list(string)
  default     = []
}

variable "environment" {
  description = "What the node should know about itself and the cluster: written to /etc/terrace/node.env."
  type        = map(string)
  default     = {}
}

variable "settings" {
  description = "What the agent should know in addition to the cluster and the role: keys of /etc/terrace/node.json. Those that are null or empty are left out."
  type        = map(string)
  default     = {}
}
