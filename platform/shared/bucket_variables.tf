variable "buckets_force_destroy" {
  description = "Whether destroying a bucket also deletes its objects. If false, terrace up refuses to delete a bucket that is not empty, and terrace down asks a second question or needs -force. Changes a running cluster: in place."
  type        = bool
  default     = false
}

variable "logs_days" {
  description = "Days to keep logs: in the logs bucket, in CloudTrail's bucket, and in the log groups of applications. Changes a running cluster: in place."
  type        = number
  default     = 365

  validation {
    condition     = var.logs_days >= 1 && floor(var.logs_days) == var.logs_days
    error_message = "logs_days must be at least 1, and a whole number."
  }
}
