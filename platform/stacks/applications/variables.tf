variable "applications" {
  description = "Applications by name. Each gets an IAM role, an ECR repository and a log group, and may set database, bucket, policy, host_access and github. Removing an application deletes its images, logs and bucket. Changes a running cluster: in place."
  type = map(object({
    database    = optional(bool, false)
    bucket      = optional(bool, false)
    host_access = optional(bool, false)
    github      = optional(string)
    policy = optional(list(object({
      effect     = optional(string, "Allow")
      actions    = list(string)
      resources  = list(string)
      conditions = optional(map(map(list(string))), {})
    })), [])
  }))
  default  = {}
  nullable = false

  validation {
    condition     = length(var.applications) == 0 || var.container_network != null
    error_message = "applications needs container_network, such as container_network = \"10.240.0.0/13\"."
  }

  validation {
    condition     = alltrue([for app in var.applications : app != null])
    error_message = "Each entry of applications must be an object, such as shop = {} or shop = { bucket = true }."
  }

  # "terrace apps" takes a few more names, but ECR and S3 do not.
  validation {
    condition     = alltrue([for name in keys(var.applications) : length(name) <= 32 && can(regex("^[a-z0-9]+(-[a-z0-9]+)*$", name))])
    error_message = "Each name in applications must have 1 to 32 lower-case letters and digits, with single hyphens between them."
  }

  validation {
    condition     = alltrue([for name in keys(var.applications) : length("${var.cluster_name}-deploy-${name}") <= 64])
    error_message = "With this cluster_name, a name in applications can have at most ${56 - length(var.cluster_name)} characters: both become part of IAM role names."
  }

  validation {
    condition     = alltrue([for name, app in var.applications : length(var.cluster_name) + length(name) <= 45 if try(app.bucket, false)])
    error_message = "With this cluster_name, the name of an application with a bucket can have at most ${45 - length(var.cluster_name)} characters: both become part of the bucket's name."
  }

  validation {
    condition     = alltrue([for name, app in var.applications : !can(regex("(^|-)(s3alias|an)$", name)) if try(app.bucket, false)])
    error_message = "The name of an application with a bucket must not end in the word s3alias or an: S3 reserves these endings."
  }

  validation {
    condition     = contains(var.rds_engines, "postgres") || !anytrue([for app in var.applications : try(app.database, false)])
    error_message = "An application with database = true needs postgres in rds_engines."
  }

  validation {
    condition = !anytrue([
      for name, app in var.applications : try(app.database, false) &&
      contains(["none", "pg", "postgres", "postgresadmin", "postgresdb", "public", "rdsadmin", "template0", "template1"], name)
    ])
    error_message = "An application with database = true must not be named none, pg, postgres, postgresadmin, postgresdb, public, rdsadmin, template0 or template1: PostgreSQL has or reserves these names."
  }

  validation {
    condition = local.room_for_databases >= sum(concat([0], [
      for name, app in var.applications : local.length_per_database + length(name) if try(app.database, false)
    ]))
    error_message = format(
      "Too many applications have database = true. Each adds an ARN to the inline policies of the role %s-etcd, which IAM limits to 10,240 characters. With names of this length, %d databases fit. Move the other applications to a second cluster.",
      var.cluster_name,
      floor(local.room_for_databases / (local.length_per_database + max(0, [
        for name, app in var.applications : length(name) if try(app.database, false)
      ]...))),
    )
  }

  # IAM compares the claim as text, but would read $${...} as a variable.
  validation {
    condition = alltrue([
      for app in var.applications : can(regex("^repo:[\\w.@-]+/[\\w.@-]+:[^*?$\\pC]*[^*?$\\pC\\pZ]$", app.github))
      if try(app.github, null) != null
    ])
    error_message = "github must be the whole sub claim of the workflow's token, without wildcards or a space at its end, such as \"repo:acme@123/shop@456:ref:refs/heads/main\"."
  }

  validation {
    condition = alltrue([
      for statement in flatten([for app in var.applications : try(app.policy, [])]) : try(
        contains(["Allow", "Deny"], statement.effect) && length(statement.actions) > 0 && length(statement.resources) > 0 &&
        alltrue([for action in statement.actions : can(regex("^(\\*|[\\w-]+:[\\w*?]+)$", action))]) &&
        alltrue([for resource in statement.resources : can(regex("^(\\*|arn(:[^:]*){4}:.+)$", resource))]),
        false
      )
    ])
    error_message = "Each statement of a policy needs actions, such as [\"ses:SendEmail\"], and resources, which are ARNs or \"*\". Its effect is Allow or Deny."
  }
}

variable "github_provider" {
  description = "Whether to create the IAM identity provider for GitHub when an application sets github. An account can have only one, so set this to false if yours already has one. Changes a running cluster: in place."
  type        = bool
  default     = true
  nullable    = false
}

variable "wide_deploy_roles" {
  description = "Whether deploy roles may list the names of all objects in the buckets cloudinit and config. CI jobs with terrace 0.1.0 need that. Changes a running cluster: in place."
  type        = bool
  default     = false
  nullable    = false
}
