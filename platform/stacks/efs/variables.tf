variable "efs_backups" {
  description = "Whether AWS Backup saves the file system daily, for 35 days. Changes a running cluster: in place."
  type        = bool
  default     = true
}
