variable "rds_engines" {
  description = "Database servers that the stack rds runs: postgres, mysql, both or none. Removing one deletes its server. Changes a running cluster: in place."
  type        = list(string)
  default     = ["postgres", "mysql"]
  nullable    = false

  validation {
    condition     = length(setsubtract(var.rds_engines, ["postgres", "mysql"])) == 0
    error_message = "rds_engines may contain only postgres and mysql, such as rds_engines = [\"postgres\"]."
  }
}
