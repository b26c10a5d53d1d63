variable "admiral_size" {
  description = "Number of admiral nodes: minimum, desired and maximum. Changes a running cluster: in place."
  type = object({
    min     = optional(number, 1)
    desired = optional(number, 1)
    max     = optional(number, 1)
  })
  default = {}

  validation {
    condition     = 0 <= var.admiral_size.min && var.admiral_size.min <= var.admiral_size.desired && var.admiral_size.desired <= var.admiral_size.max
    error_message = "admiral_size must have 0 <= min <= desired <= max."
  }

  validation {
    condition     = alltrue([for size in values(var.admiral_size) : floor(size) == size])
    error_message = "admiral_size must contain whole numbers."
  }
}

variable "admiral_instance_type" {
  description = "Instance type of the admiral nodes, x86-64 or Graviton. Changes a running cluster: with a roll."
  type        = string
  default     = "t3.small"

  validation {
    condition     = can(regex("^[a-z][a-z0-9]*(-[a-z0-9]+)*[.][a-z0-9]+(-[a-z0-9]+)*$", var.admiral_instance_type))
    error_message = "admiral_instance_type must be an instance type, such as t3.micro."
  }
}

variable "admiral_disk_gib" {
  description = "Volume sizes of each admiral node in GiB: root for the operating system, docker for images and containers, data for the services' data. terrace up grows the data disks of running nodes to a larger data. Changes a running cluster: with a roll."
  type = object({
    root   = optional(number, 16)
    docker = optional(number, 12)
    data   = optional(number, 100)
  })
  default = {}

  validation {
    condition     = var.admiral_disk_gib.root >= 13 && var.admiral_disk_gib.docker >= 1 && var.admiral_disk_gib.data >= 1
    error_message = "admiral_disk_gib.root must be at least 13 GiB, the size of the image. docker and data must be at least 1 GiB each."
  }

  validation {
    condition     = alltrue([for size in values(var.admiral_disk_gib) : floor(size) == size])
    error_message = "admiral_disk_gib must contain whole numbers of GiB."
  }
}
