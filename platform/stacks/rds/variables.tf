variable "rds_instance_class" {
  description = "Instance class of the databases. RDS applies a change in the next maintenance window. Changes a running cluster: in place."
  type        = string
  default     = "db.t3.micro"

  validation {
    condition     = can(regex("^db[.][a-z][a-z0-9-]*[.][a-z0-9-]+$", var.rds_instance_class))
    error_message = "rds_instance_class must be an RDS instance class, such as db.t3.micro."
  }
}

variable "rds_storage_gib" {
  description = "Storage of each database in GiB. It can only grow, by at least 10 percent. terrace up adds it at once, without downtime. Changes a running cluster: in place."
  type        = number
  default     = 20

  validation {
    condition     = var.rds_storage_gib >= 20 && floor(var.rds_storage_gib) == var.rds_storage_gib
    error_message = "rds_storage_gib must be a whole number of at least 20: that is the minimum for gp3 storage in RDS."
  }
}

variable "rds_backup_days" {
  description = "Days that automated backups are kept. AWS's Free plan allows only 1. Changes a running cluster: in place."
  type        = number
  default     = 7

  validation {
    condition     = try(var.rds_backup_days >= 1 && var.rds_backup_days <= 35 && floor(var.rds_backup_days) == var.rds_backup_days, false)
    error_message = "rds_backup_days must be a whole number from 1 to 35."
  }
}

variable "rds_postgres_version" {
  description = "Major version of a new PostgreSQL database. An existing one keeps its version. Changes a running cluster: not at all."
  type        = string
  default     = "17"

  validation {
    condition     = can(regex("^[1-9][0-9]$", var.rds_postgres_version))
    error_message = "rds_postgres_version must be a major version, such as \"17\"."
  }
}

variable "rds_mysql_version" {
  description = "Major version of a new MySQL database. An existing one keeps its version. Changes a running cluster: not at all."
  type        = string
  default     = "8.4"

  validation {
    condition     = can(regex("^[1-9][0-9]?[.][0-9]+$", var.rds_mysql_version))
    error_message = "rds_mysql_version must be a major version, such as \"8.4\"."
  }
}

variable "rds_multi_az" {
  description = "Whether each database has a standby in another zone. RDS applies a change in the next maintenance window. Changes a running cluster: in place."
  type        = bool
  default     = false
}

variable "rds_deletion_protection" {
  description = "Whether AWS refuses to delete the databases. Apply false before you remove an engine. If true, terrace down asks a second question or needs -force. Changes a running cluster: in place."
  type        = bool
  default     = true
}

variable "rds_skip_final_snapshot" {
  description = "Whether a database is destroyed without a final snapshot. Changes a running cluster: in place."
  type        = bool
  default     = false
}
