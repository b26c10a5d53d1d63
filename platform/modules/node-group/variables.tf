variable "cluster_name" {
  description = "Name of the cluster; the group is called CLUSTER-ROLE."
  type        = string
}

variable "role" {
  description = "Kind of node: etcd, worker."
  type        = string
}

variable "vpc_id" {
  description = "VPC that the nodes run in."
  type        = string
}

variable "vpc_cidr" {
  description = "Addresses that may reach the ports of vpc_ingress."
  type        = string
}

variable "flannel_network" {
  description = "Addresses of containers across nodes, which must be outside of vpc_cidr. null for none."
  type        = string
  default     = null
}

variable "container_network" {
  description = "Addresses for the networks of the swarm that the nodes form, which must be outside of vpc_cidr and flannel_network. null for no swarm."
  type        = string
  default     = null
}

variable "subnet_ids" {
  description = "Subnets to spread the nodes over."
  type        = list(string)
}

variable "subnet_cidrs" {
  description = "Addresses of these subnets, which limit the size. Empty sets no limit."
  type        = list(string)
  default     = []
}

variable "size" {
  description = "How many nodes the group has, and between which bounds that may be changed; automatic: members of etcd change it as containers need."
  type = object({
    min       = number
    desired   = number
    max       = number
    automatic = optional(bool, false)
  })

  validation {
    condition     = 0 <= var.size.min && var.size.min <= var.size.desired && var.size.desired <= var.size.max
    error_message = "size must have 0 <= min <= desired <= max."
  }
}

variable "instance_type" {
  description = "Instance type of the nodes. It decides their architecture."
  type        = string
}

variable "cpu_credits" {
  description = "CPU credits, standard or unlimited, if all instance types of the group are burstable. null: the account's default."
  type        = string
  default     = null
}

variable "disk_gib" {
  description = "Sizes of the disks in GiB: the system, Docker's data, and the data of the role."
  type = object({
    root   = optional(number, 16)
    docker = optional(number, 12)
    data   = optional(number, 100)
  })
  default = {}

  validation {
    condition     = var.disk_gib.root >= 13 && var.disk_gib.docker >= 1 && var.disk_gib.data >= 1
    error_message = "disk_gib needs at least 13 GiB for root and 1 GiB for docker and data each."
  }
}

variable "os" {
  description = "What the nodes run: flatcar or fedora-coreos."
  type        = string

  validation {
    condition     = contains(["flatcar", "fedora-coreos"], var.os)
    error_message = "os must be flatcar or fedora-coreos."
  }
}

variable "update_channel" {
  description = "Channel of the image: stable, beta, alpha or lts of Flatcar, stable, testing or next of Fedora CoreOS."
  type        = string
}

variable "image_id" {
  description = "Image for new nodes. null: the newest of the channel, kept for image_days."
  type        = string
  default     = null
}

variable "image_days" {
  description = "Days after which new nodes get a newer image of the channel. 0 always takes the newest."
  type        = number
  default     = 60
}

variable "instance_profile_name" {
  description = "Instance profile that gives the nodes their role."
  type        = string
}

variable "ssh_public_key" {
  description = "SSH public key for the user core, in OpenSSH format. null: the cluster's key (terrace keys create), if there is one."
  type        = string
  default     = null
}

variable "allow_ssh_cidr" {
  description = "Addresses that may reach port 22. Empty closes it."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for cidr in var.allow_ssh_cidr : can(cidrnetmask(cidr)) && !endswith(cidr, "/0")])
    error_message = "allow_ssh_cidr must contain IPv4 blocks, such as 203.0.113.7/32. The whole internet (0.0.0.0/0) is refused."
  }
}

variable "vpc_ingress" {
  description = "What may be reached from the VPC, or with own_group from nodes of this group alone, by name: a protocol and a range of ports."
  type = map(object({
    protocol  = string
    from_port = number
    to_port   = number
    own_group = optional(bool, false)
  }))
}

variable "cloudinit_bucket" {
  description = "Bucket that the nodes fetch their configuration from."
  type        = string
}

variable "node_config" {
  description = "The role's Ignition configuration. A node reads it when it first boots."
  type        = string
}

variable "load_balancers" {
  description = "Names of classic load balancers that send requests to the nodes."
  type        = list(string)
  default     = []
}

variable "agent" {
  description = "The agent's archive: its path, the key in the bucket that the configuration names, its sha512. null for none."
  type = object({
    path   = string
    key    = string
    sha512 = string
  })
  default = null
}

variable "leaves_gracefully" {
  description = "Whether a terminating instance gets up to five minutes to leave its cluster first."
  type        = bool
  default     = false
}

variable "suspended_processes" {
  description = "Suspended processes of the autoscaling group."
  type        = list(string)
  default     = []
}

variable "tags" {
  description = "Tags of the instances and their disks, in addition to Name and Role."
  type        = map(string)
  default     = {}
}

variable "os_version" {
  description = "Release to launch. null: the newest of the channel."
  type        = string
  default     = null
}

variable "spot" {
  description = "Spot instances: their types, the cheapest with capacity first, how many nodes are always on-demand, and the on-demand percentage of the rest. null for none."
  type = object({
    instance_types    = list(string)
    on_demand_base    = optional(number, 0)
    on_demand_percent = optional(number, 0)
  })
  default = null
}
