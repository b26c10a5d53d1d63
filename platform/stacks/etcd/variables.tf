variable "etcd_size" {
  description = "Number of etcd members: 1, 3, 5, 7 or 9. Changes a running cluster: in place."
  type        = number
  default     = 1

  validation {
    condition     = contains([1, 3, 5, 7, 9], var.etcd_size)
    error_message = "etcd_size must be 1, 3, 5, 7 or 9. An even size needs a larger quorum than the odd size below it, and survives no more failures."
  }
}

variable "etcd_instance_type" {
  description = "Instance type of the etcd nodes, x86-64 or Graviton. Changes a running cluster: with a roll."
  type        = string
  default     = "t3.micro"

  validation {
    condition     = can(regex("^[a-z][a-z0-9]*(-[a-z0-9]+)*[.][a-z0-9]+(-[a-z0-9]+)*$", var.etcd_instance_type))
    error_message = "etcd_instance_type must be an instance type, such as t3.micro."
  }
}

variable "disk_snapshot_minutes" {
  description = "Minutes between the snapshots of each data disk that holds volumes. If a zone is lost, so are the writes since the last one. 0 takes no regular snapshots. Changes a running cluster: in place."
  type        = number
  default     = 15
  nullable    = false

  validation {
    condition     = floor(var.disk_snapshot_minutes) == var.disk_snapshot_minutes && var.disk_snapshot_minutes >= 0 && var.disk_snapshot_minutes <= 10080
    error_message = "disk_snapshot_minutes must be a whole number from 1 to 10080, or 0 for no regular snapshots."
  }
}

variable "etcd_disk_gib" {
  description = "Volume sizes of each etcd node in GiB: root for the operating system, docker for images and containers, data for etcd's data. Changes a running cluster: with a roll."
  type = object({
    root   = optional(number, 16)
    docker = optional(number, 12)
    data   = optional(number, 100)
  })
  default = {}

  validation {
    condition     = var.etcd_disk_gib.root >= 13 && var.etcd_disk_gib.docker >= 1 && var.etcd_disk_gib.data >= 1
    error_message = "etcd_disk_gib.root must be at least 13 GiB, the size of the image. docker and data must be at least 1 GiB each."
  }

  validation {
    condition     = alltrue([for size in values(var.etcd_disk_gib) : floor(size) == size])
    error_message = "etcd_disk_gib must contain whole numbers of GiB."
  }
}

variable "etcd_apps" {
  description = "Whether etcd nodes also run the scripts of apps_repository. Anyone who can change the repository is then root on those nodes, and can read the private key of etcd's CA. Changes a running cluster: with a roll."
  type        = bool
  default     = false
}

variable "ssh_tunnel" {
  description = "Whether \"terrace ssh\" and \"terrace apps exec\" reach the nodes through an EC2 Instance Connect Endpoint. Nodes then need neither a public address nor allow_ssh_cidr, and operators need version 2 of the AWS CLI. Changes a running cluster: in place."
  type        = bool
  default     = false
  nullable    = false
}

variable "psql_image" {
  description = "Image with PostgreSQL's clients, which manage, dump and load the applications' databases. They must be at least version 17, and at least the server's. null uses public.ecr.aws/docker/library/postgres:17-alpine, and for dumps the server's version. Changes a running cluster: with a roll."
  type        = string
  default     = null

  validation {
    condition     = var.psql_image == null ? true : can(regex("^[a-z0-9][A-Za-z0-9._/:@-]*$", var.psql_image))
    error_message = "psql_image must be the name of an image, such as postgres:17-alpine, or null."
  }
}
