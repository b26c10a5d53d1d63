variable "name" {
  description = "Name of the bucket, globally unique."
  type        = string

  validation {
    condition     = can(regex("^[a-z0-9][a-z0-9-]{1,61}[a-z0-9]$", var.name))
    error_message = "A bucket name must have 3 to 63 lower-case letters, digits and hyphens."
  }
}

variable "region" {
  description = "Region of the bucket. null is the provider's."
  type        = string
  default     = null
}

variable "force_destroy" {
  description = "Whether destroying the bucket also deletes all versions of its objects."
  type        = bool
  default     = false
}

variable "policy_statements" {
  description = "Statements of the bucket's policy in addition to the one that refuses plain HTTP."
  type        = any
  default     = []
}

variable "noncurrent_days" {
  description = "Days to keep overwritten or deleted versions. null turns off all expiration."
  type        = number
  default     = 30
}

variable "short_lived_prefixes" {
  description = "Prefixes whose old versions are deleted after one day, along with their delete markers."
  type        = list(string)
  default     = []
}

variable "expires_delete_markers" {
  description = "Whether a delete marker goes once its object has no version left. Many markers make listings slow."
  type        = bool
  default     = false
}

variable "expiration_days" {
  description = "Days after which objects are deleted. null keeps them. Has no effect if noncurrent_days is null."
  type        = number
  default     = null
}
