variable "backups" {
  description = "Backups of the applications' volumes, databases, versions and secrets, which also let volumes move between nodes. schedule is a cron line in UTC, @hourly, @daily, @weekly or off. keep is both the number of backups of each kind and the days of history. max_pause limits how many seconds a volume's writers are paused. region is that of the bucket, and can't be changed later. restic_image has restic 0.18 and BusyBox. null deletes the bucket. Changes a running cluster: in place."
  type = object({
    schedule     = optional(string, "@daily")
    keep         = optional(number, 14)
    max_pause    = optional(number, 60)
    region       = optional(string)
    restic_image = optional(string)
  })
  default = null

  # terrace checks the schedule itself, with the parser of the nodes.
  validation {
    condition     = var.backups == null ? true : alltrue([for each in [var.backups.keep, var.backups.max_pause] : each >= 1 && each <= 1000 && floor(each) == each])
    error_message = "backups.keep and backups.max_pause must be whole numbers from 1 to 1000."
  }

  validation {
    condition     = try(var.backups.region, null) == null ? true : can(regex("^[a-z]{2,}(-[a-z]+)+-[0-9]+$", var.backups.region))
    error_message = "backups.region must be the name of an AWS region, such as us-east-2."
  }

  validation {
    condition     = try(var.backups.restic_image, null) == null ? true : can(regex("^[a-z0-9][A-Za-z0-9._/:@-]*$", var.backups.restic_image))
    error_message = "backups.restic_image must be the name of an image, such as restic/restic:0.18.1."
  }
}
