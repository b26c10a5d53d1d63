variable "cluster_name" {
  description = "Name of the cluster; the group is called CLUSTER-ROLE."
  type        = string
}

variable "role" {
  description = "Role of the nodes: etcd, worker or admiral."
  type        = string
}

variable "vpc_id" {
  description = "VPC that the nodes run in."
  type        = string
}

variable "vpc_cidr" {
  description = "CIDR block that may reach the ports of vpc_ingress."
  type        = string
}

variable "flannel_network" {
  description = "CIDR block of the flannel network. It must not overlap vpc_cidr. null disables flannel."
  type        = string
  default     = null
}

variable "container_network" {
  description = "CIDR block for the swarm's networks. It must not overlap vpc_cidr or flannel_network. null disables the swarm."
  type        = string
  default     = null
}

variable "subnet_ids" {
  description = "Subnets to spread the nodes over."
  type        = list(string)
}

variable "subnet_cidrs" {
  description = "CIDR blocks of the subnets, which limit the group's size. An empty list sets no limit."
  type        = list(string)
  default     = []
}

variable "size" {
  description = "Minimum, desired and maximum number of nodes. With automatic, the agents on the etcd nodes scale the group as the containers need."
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
  description = "Volume sizes in GiB: root for the operating system, docker for images and containers, data for the role's data."
  type = object({
    root   = optional(number, 16)
    docker = optional(number, 12)
    data   = optional(number, 100)
  })
  default = {}

  validation {
    condition     = var.disk_gib.root >= 13 && var.disk_gib.docker >= 1 && var.disk_gib.data >= 1
    error_message = "disk_gib.root must be at least 13 GiB, the size of the image. docker and data must be at least 1 GiB each."
  }
}

variable "os" {
  description = "Operating system of the nodes: flatcar or fedora-coreos."
  type        = string

  validation {
    condition     = contains(["flatcar", "fedora-coreos"], var.os)
    error_message = "os must be flatcar or fedora-coreos."
  }
}

variable "update_channel" {
  description = "Release channel: stable, beta, alpha or lts for Flatcar; stable, testing or next for Fedora CoreOS."
  type        = string
}

variable "image_id" {
  description = "AMI for new nodes. null uses the channel's newest AMI, and keeps it until it is image_days old."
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
  description = "SSH public key for the user core, in OpenSSH format. null uses the key from terrace keys create, if it exists."
  type        = string
  default     = null
}

variable "allow_ssh_cidr" {
  description = "CIDR blocks that may reach port 22. An empty list closes the port."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for cidr in var.allow_ssh_cidr : can(cidrnetmask(cidr)) && !endswith(cidr, "/0")])
    error_message = "allow_ssh_cidr must contain IPv4 blocks, such as 203.0.113.7/32. The whole internet (0.0.0.0/0) is refused."
  }
}

variable "vpc_ingress" {
  description = "Ingress rules by name, each with a protocol and a port range. A rule admits the VPC, or with own_group only this group's nodes."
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
  description = "The agent's archive: its local path, its key in the bucket and its SHA-512. null for no agent."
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
  description = "Spot Instances: the instance types, the number of nodes that are always On-Demand, and the On-Demand percentage of the others. null uses no Spot Instances."
  type = object({
    instance_types    = list(string)
    on_demand_base    = optional(number, 0)
    on_demand_percent = optional(number, 0)
  })
  default = null
}
