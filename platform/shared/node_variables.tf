# The same in the stacks of nodes: what cluster.tfvars says about nodes of every kind.
variable "os" {
  description = "Operating system of the nodes: flatcar (Flatcar Container Linux) or fedora-coreos (Fedora CoreOS). Running nodes keep their system and its last configuration. Changes a running cluster: with a roll."
  type        = string
  default     = "flatcar"

  validation {
    condition     = contains(["flatcar", "fedora-coreos"], var.os)
    error_message = "os must be flatcar or fedora-coreos."
  }
}

variable "update_channel" {
  description = "Release channel for the nodes' image and updates: stable, beta, alpha or lts for Flatcar; stable, testing or next for Fedora CoreOS. Changes a running cluster: with a roll."
  type        = string
  default     = "stable"

  validation {
    condition = contains(
      var.os == "fedora-coreos" ? ["stable", "testing", "next"] : ["stable", "beta", "alpha", "lts"],
      var.update_channel
    )
    error_message = "update_channel must be stable, beta, alpha or lts with Flatcar, and stable, testing or next with Fedora CoreOS."
  }
}

variable "image_id" {
  description = "AMI for new nodes. null uses the channel's newest AMI, and keeps it until it is image_days old. Changes a running cluster: with a roll."
  type        = string
  default     = null

  validation {
    condition     = var.image_id == null ? true : can(regex("^ami-([0-9a-f]{8}|[0-9a-f]{17})$", var.image_id))
    error_message = "image_id must be an AMI ID, such as ami-0123456789abcdef0, or null."
  }
}

variable "image_days" {
  description = "Days after which new nodes get a newer image of the channel. Flatcar withdraws its images nine months after their release. Changes a running cluster: with a roll."
  type        = number
  default     = 60

  validation {
    condition     = var.image_days >= 0 && var.image_days <= 240 && floor(var.image_days) == var.image_days
    error_message = "image_days must be a whole number from 0 to 240. With 0, new nodes always get the newest image."
  }
}

variable "cpu_credits" {
  description = "CPU credits of burstable instance types such as t3. unlimited bills a busy node for its extra CPU time; standard slows it down instead. null: the account's default, which is unlimited for t3. Changes a running cluster: with a roll."
  type        = string
  default     = null

  validation {
    condition     = var.cpu_credits == null ? true : contains(["standard", "unlimited"], var.cpu_credits)
    error_message = "cpu_credits must be standard, unlimited or null."
  }
}

variable "ssh_public_key" {
  description = "SSH public key for the user core, in OpenSSH format. null uses the key from terrace keys create, if it exists. Changes a running cluster: with a roll."
  type        = string
  default     = null

  validation {
    condition = var.ssh_public_key == null ? true : can(regex(
      "^(ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI[A-Za-z0-9+/]{43}|ssh-rsa AAAAB3NzaC1yc2E[A-Za-z0-9+/]{100,}={0,2})(\\s.*)?\\s*$",
      var.ssh_public_key
    ))
    error_message = "ssh_public_key must be the text of a public key, not its path. EC2 accepts one line that begins with ssh-ed25519 or ssh-rsa."
  }
}

variable "allow_ssh_cidr" {
  description = "CIDR blocks that may connect to the nodes by SSH, such as [\"203.0.113.7/32\"]. An empty list allows nobody. Changes a running cluster: in place."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for cidr in var.allow_ssh_cidr : can(cidrnetmask(cidr)) && !endswith(cidr, "/0")])
    error_message = "allow_ssh_cidr must contain IPv4 blocks, such as 203.0.113.7/32. The whole internet (0.0.0.0/0) is refused."
  }

  validation {
    condition     = alltrue([for cidr in var.allow_ssh_cidr : try(cidrhost(cidr, 0) == split("/", cidr)[0], true)])
    error_message = "allow_ssh_cidr has a CIDR block with host bits set. Use ${join(", ", [for cidr in var.allow_ssh_cidr : try(split("/", cidr)[1] < 8 ? "${split("/", cidr)[0]}/32" : "${cidrhost(cidr, 0)}/${split("/", cidr)[1]}", cidr)])}."
  }
}

variable "reboot_window" {
  description = "When nodes may reboot to install updates: a start time and a duration, daily (\"05:30 3h\") or weekly (\"Sun 05:30 3h\"). An empty string allows any time. The nodes of a group reboot one at a time. Changes a running cluster: with a roll."
  type        = string
  default     = "05:30 3h"

  validation {
    condition = can(regex(
      "^(((Sun|Mon|Tue|Wed|Thu|Fri|Sat) )?([01][0-9]|2[0-3]):[0-5][0-9] ([0-9]+h)?([0-9]+m)?)?$",
      var.reboot_window
    )) && !endswith(var.reboot_window, " ")
    error_message = "reboot_window must be a start time and a duration, such as \"05:30 3h\" or \"Sun 05:30 90m\", or empty."
  }

  validation {
    condition = var.reboot_window == "" || alltrue([
      for minutes in [sum([
        for part in concat([["0", "m"]], regexall("([0-9]+)([hm])", var.reboot_window)) :
        part[0] * (part[1] == "h" ? 60 : 1)
      ])] :
      minutes > 0 && minutes <= (length(split(" ", var.reboot_window)) == 3 ? 7 * 24 * 60 : 24 * 60)
    ])
    error_message = "reboot_window must last from 1 minute to 24 hours, or up to 7 days if it starts with a weekday."
  }
}

variable "time_zone" {
  description = "Time zone of reboot_window, such as Europe/Berlin. Changes a running cluster: with a roll."
  type        = string
  default     = "UTC"

  validation {
    condition     = var.time_zone == null ? true : can(regex("^((Africa|America|Antarctica|Arctic|Asia|Atlantic|Australia|Brazil|Canada|Chile|Etc|Europe|Indian|Mexico|Pacific|US)/[A-Za-z0-9/_+-]+|[A-Z][A-Z0-9+-]{1,8}|Cuba|Egypt|Eire|GB-Eire|Greenwich|Hongkong|Iceland|Iran|Israel|Jamaica|Japan|Kwajalein|Libya|Navajo|Poland|Portugal|Singapore|Turkey|Universal|Zulu)?$", var.time_zone))
    error_message = "time_zone must be an IANA time zone name, such as Europe/Berlin, America/New_York or UTC."
  }
}

variable "flannel_network" {
  description = "CIDR block of a flannel network for containers, such as 10.1.0.0/16. It must not overlap vpc_cidr. null disables flannel. It can be turned on and off, but not changed to another block. Changes a running cluster: with a roll."
  type        = string
  default     = null

  validation {
    condition = var.flannel_network == null ? true : can(cidrnetmask(var.flannel_network)) && try(
      cidrhost(var.flannel_network, 0) == split("/", var.flannel_network)[0] &&
      tonumber(split("/", var.flannel_network)[1]) <= 22,
      false
    )
    error_message = "flannel_network must be an IPv4 block of /22 or larger with no host bits set, such as 10.1.0.0/16, or null."
  }
}

variable "os_version" {
  description = "Release for new nodes, such as 4757.2.4 (Flatcar) or 43.20251110.3.1 (Fedora CoreOS). It also turns off the updates of running nodes, once they have the new configuration. null: the newest of the channel, with updates. Changes a running cluster: with a roll."
  type        = string
  default     = null

  validation {
    condition     = var.os_version == null ? true : can(regex("^[0-9]+([.][0-9]+){2,3}$", var.os_version))
    error_message = "os_version must be a release, such as 4757.2.4 of Flatcar or 43.20251110.3.1 of Fedora CoreOS."
  }
}

variable "apps_repository" {
  description = "Repository that nodes copy to /var/lib/apps: https://..., git@HOST:PATH with the deploy key in the SSM parameter /CLUSTER/apps/deploy-key, or s3://BUCKET/PREFIX/. null for none. Changes a running cluster: with a roll."
  type        = string
  default     = null

  validation {
    condition = var.apps_repository == null ? true : can(regex(
      "^(https://[^/\\s]+/\\S+|ssh://[^/\\s]+/\\S+|s3://[a-z0-9.-]{3,63}/\\S*|[\\w.-]+@[\\w.-]+:\\S+)$",
      var.apps_repository
    ))
    error_message = "apps_repository must be https://HOST/PATH, git@HOST:PATH, ssh://HOST/PATH or s3://BUCKET/PREFIX/. Plain http is refused, because nodes run the repository's scripts as root."
  }
}

variable "apps_branch" {
  description = "Branch of apps_repository. Changes a running cluster: with a roll."
  type        = string
  default     = "main"

  validation {
    condition     = var.apps_branch == null ? true : can(regex("^[\\w][\\w./+@-]*$", var.apps_branch))
    error_message = "apps_branch must be the name of a branch, such as main."
  }
}
