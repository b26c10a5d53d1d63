# The same in every stack: what cluster.tfvars says about the cluster as a whole.
variable "cluster_name" {
  description = "Name of the cluster. It is part of the resources' names, so several clusters can share an account. Changes a running cluster: not at all, a change is refused."
  type        = string

  validation {
    condition     = can(regex("^[a-z]([a-z0-9-]{0,30}[a-z0-9])?$", var.cluster_name))
    error_message = "cluster_name must be 1 to 32 lower-case letters, digits and hyphens, because it becomes part of bucket and role names. It must begin with a letter and must not end with a hyphen."
  }
}

variable "region" {
  description = "AWS region that the cluster runs in, such as us-west-2. Changes a running cluster: not at all, a change is refused."
  type        = string

  validation {
    condition     = can(regex("^[a-z]{2,}(-[a-z]+)+-[0-9]+$", var.region))
    error_message = "region must be the name of an AWS region, such as us-west-2."
  }
}

variable "profile" {
  description = "Profile of the AWS configuration files to use. null uses credentials from the environment. Changes a running cluster: not at all."
  type        = string
  default     = null
}

variable "allowed_account_ids" {
  description = "AWS accounts that terrace may change. An empty list allows every account. Changes a running cluster: not at all."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for id in var.allowed_account_ids : can(regex("^[0-9]{12}$", id))])
    error_message = "allowed_account_ids must be AWS account IDs: twelve digits in quotes."
  }
}

variable "internal_domain" {
  description = "Private DNS domain inside the VPC, such as harbor.internal. After a change, run terrace certs renew. Changes a running cluster: with a roll."
  type        = string
  default     = "cluster.local"

  validation {
    condition = can(
      regex("^([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?[.])+[a-z]([a-z0-9-]{0,61}[a-z0-9])?$", var.internal_domain)
    )
    error_message = "internal_domain must be a domain name in lower case, such as harbor.internal, without a trailing dot."
  }
}

variable "tags" {
  description = "Tags for all resources, in addition to Cluster and Stack. Changes a running cluster: with a roll."
  type        = map(string)
  default     = {}

  validation {
    condition = alltrue([
      for name, value in coalesce(var.tags, {}) :
      !startswith(lower(name), "aws:") &&
      !(contains(["cluster", "stack"], lower(name)) && !contains(["Cluster", "Stack"], name))
    ])
    error_message = "tags must not have keys that begin with \"aws:\", or that differ only in case from terrace's own tags Cluster and Stack."
  }

  # The lengths have patterns of their own, because a counted \p{L} is slow to compile.
  validation {
    condition = alltrue([
      for name, value in coalesce(var.tags, {}) :
      can(regex("^[\\p{L}\\p{Z}\\p{N}_.:/=+@-]*$", "${name}=${value}")) &&
      can(regex("^.{1,128}$", name)) && can(regex("^.{0,256}$", value))
    ])
    error_message = "tags must have keys of 1 to 128 characters and values of at most 256. Both may contain only letters, digits, spaces and _ . : / = + - @."
  }
}

# No stack uses it: terrace reads it.
variable "protect_data" {
  description = "If true, -auto-approve and saved plans also need -allow-data-loss to delete or replace data, such as a bucket, a database, the file system, etcd's Auto Scaling group, or nodes with volumes. down and destroy do not. terrace new sets it to true. Changes a running cluster: not at all."
  type        = bool
  default     = false
  nullable    = false
}
