variable "alarm_emails" {
  description = "Addresses that get a mail when an alarm fires, and when it ends. Each must confirm a first mail from AWS. Empty for no alarms. Changes a running cluster: in place."
  type        = list(string)
  default     = []
  nullable    = false

  validation {
    condition     = alltrue([for each in var.alarm_emails : can(regex("^[^@\\s,;<>]+@[^@\\s,;<>]+\\.[^@\\s,;<>]+$", each))])
    error_message = "Each entry of alarm_emails must be one mail address, such as ops@example.com."
  }
}
