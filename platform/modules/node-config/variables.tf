variable "cluster_name" {
  description = "Name of the cluster."
  type        = string
}

variable "role" {
  description = "Role of the node. It gets the files and units in nodes/ROLE and nodes/common."
  type        = string
}

variable "os" {
  description = "Operating system of the node: flatcar or fedora-coreos. Its files are in nodes/OS."
  type        = string
  default     = "flatcar"
}

variable "first_os" {
  description = "Operating system with which the node's group began. null: the same as os."
  type        = string
  default     = null
}

variable "os_version" {
  description = "Release that the node stays on. null: the node updates itself."
  type        = string
  default     = null
}

variable "internal_domain" {
  description = "Private DNS domain of the cluster."
  type        = string
  default     = ""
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
  description = "Environment variables about the node and the cluster, written to /etc/terrace/node.env."
  type        = map(string)
  default     = {}
}

variable "settings" {
  description = "Agent settings, written to /etc/terrace/node.json with the cluster's name and the role. Null and empty values are left out."
  type        = map(string)
  default     = {}
}
