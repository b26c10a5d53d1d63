variable "buckets_force_destroy" {
  description = "Whether destroying a bucket deletes the objects in it. Otherwise a bucket that is not empty is kept. Changes a running cluster: in place."
  type        = bool
  default     = false
}

variable "logs_days" {
  description = "Days that logs are kept, in the logs bucket, of CloudTrail and of listed applications. Changes a running cluster: in place."
  type        = number
  default     = 365

  validation {
    condition     = var.logs_days >= 1 && floor(var.logs_days) == var.logs_days
    error_message = "logs_days must be at least 1, and a whole number."
  }
}
