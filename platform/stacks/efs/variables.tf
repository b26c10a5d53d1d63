variable "efs_backups" {
  description = "Whether AWS Backup backs up the file system daily. Backups are kept for 35 days. Changes a running cluster: in place."
  type        = bool
  default     = true
}
