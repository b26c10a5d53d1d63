variable "alarm_emails" {
  description = "Addresses that get an email when an alarm fires or clears. Each recipient must confirm the subscription. An empty list creates no alarms. Changes a running cluster: in place."
  type        = list(string)
  default     = []
  nullable    = false

  validation {
    condition     = alltrue([for each in var.alarm_emails : can(regex("^[^@\\s,;<>]+@[^@\\s,;<>]+\\.[^@\\s,;<>]+$", each))])
    error_message = "Each entry of alarm_emails must be one email address, such as ops@example.com."
  }
}
