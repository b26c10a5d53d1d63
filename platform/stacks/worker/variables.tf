variable "worker_size" {
  description = "Number of workers: minimum, desired and maximum. With automatic = true, the cluster scales between min and max as the containers need. Changes a running cluster: in place."
  type = object({
    min       = optional(number, 1)
    desired   = optional(number, 1)
    max       = optional(number, 2)
    automatic = optional(bool, false)
  })
  default = {}

  validation {
    condition     = 0 <= var.worker_size.min && var.worker_size.min <= var.worker_size.desired && var.worker_size.desired <= var.worker_size.max
    error_message = "worker_size must have 0 <= min <= desired <= max."
  }

  validation {
    condition     = alltrue([for size in [var.worker_size.min, var.worker_size.desired, var.worker_size.max] : floor(size) == size])
    error_message = "worker_size must contain whole numbers."
  }

  validation {
    condition     = !var.worker_size.automatic || var.container_network != null
    error_message = "worker_size can't be automatic without container_network: automatic scaling follows the containers' demand."
  }
}

variable "worker_instance_type" {
  description = "Instance type of the workers, x86-64 or Graviton. Changes a running cluster: with a roll."
  type        = string
  default     = "t3.micro"

  validation {
    condition     = can(regex("^[a-z][a-z0-9]*(-[a-z0-9]+)*[.][a-z0-9]+(-[a-z0-9]+)*$", var.worker_instance_type))
    error_message = "worker_instance_type must be an instance type, such as t3.micro."
  }
}

variable "worker_disk_gib" {
  description = "Volume sizes of each worker in GiB: root for the operating system, docker for images and containers, data for the applications' data. terrace up grows the data disks of running nodes to a larger data. Changes a running cluster: with a roll."
  type = object({
    root   = optional(number, 16)
    docker = optional(number, 12)
    data   = optional(number, 100)
  })
  default = {}

  validation {
    condition     = var.worker_disk_gib.root >= 13 && var.worker_disk_gib.docker >= 1 && var.worker_disk_gib.data >= 1
    error_message = "worker_disk_gib.root must be at least 13 GiB, the size of the image. docker and data must be at least 1 GiB each."
  }

  validation {
    condition     = alltrue([for size in values(var.worker_disk_gib) : floor(size) == size])
    error_message = "worker_disk_gib must contain whole numbers of GiB."
  }
}

variable "worker_spot" {
  description = "Spot Instances for the workers: the instance types, the number of workers that are always On-Demand, and the On-Demand percentage of the others. null uses no Spot Instances. If the number of Spot or On-Demand workers changes, AWS replaces running workers to match, and the plan names their volumes. Other instance types reach running workers with terrace roll -all. Changes a running cluster: with a roll."
  type = object({
    instance_types    = list(string)
    on_demand_base    = optional(number, 0)
    on_demand_percent = optional(number, 0)
  })
  default = null

  validation {
    condition     = var.worker_spot == null ? true : length(var.worker_spot.instance_types) > 0 && var.worker_spot.on_demand_percent >= 0 && var.worker_spot.on_demand_percent <= 100
    error_message = "worker_spot needs at least one entry in instance_types, and an on_demand_percent from 0 to 100."
  }

  validation {
    condition     = var.worker_spot == null ? true : alltrue([for type in var.worker_spot.instance_types : can(regex("^[a-z][a-z0-9]*(-[a-z0-9]+)*[.][a-z0-9]+(-[a-z0-9]+)*$", type))])
    error_message = "worker_spot.instance_types must contain instance types, such as t3.medium."
  }
}

variable "proxy_image" {
  description = "Image of HAProxy 2.6.14 or later, which each worker runs with public_https. null uses public.ecr.aws/docker/library/haproxy:3.2-alpine. A worker switches to a new image when it reboots or is replaced. Changes a running cluster: with a roll."
  type        = string
  default     = null

  validation {
    condition     = var.proxy_image == null ? true : can(regex("^[a-z0-9][A-Za-z0-9._/:@-]*$", var.proxy_image))
    error_message = "proxy_image must be the name of an image, such as haproxy:3.2-alpine, or null."
  }
}

variable "optional_stacks" {
  description = "With a list, terrace up creates only the stacks that the values need, your own, and those named here. It also creates the SSH key and the certificates. With null, terrace up creates all stacks. Changes a running cluster: not at all."
  type        = list(string)
  default     = null

  validation {
    condition     = var.optional_stacks == null ? true : length(setsubtract(var.optional_stacks, ["admiral", "cloudtrail", "efs", "elb-ci", "elb-dockerhub"])) == 0
    error_message = "optional_stacks may contain only admiral, cloudtrail, efs, elb-ci and elb-dockerhub."
  }
}
