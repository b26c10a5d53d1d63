variable "public_https" {
  description = "Whether a load balancer serves the applications that have the label terrace.https, at domain and its subdomains. It needs domain and container_network. Changes a running cluster: in place."
  type        = bool
  default     = false
  nullable    = false

  validation {
    condition     = !var.public_https || var.domain != null
    error_message = "public_https needs a domain, such as domain = \"example.com\"."
  }

  validation {
    condition     = !var.public_https || var.container_network != null
    error_message = "public_https needs container_network, such as container_network = \"10.240.0.0/13\"."
  }

  validation {
    condition     = !var.public_https || length(var.cluster_name) <= 26
    error_message = "public_https needs a cluster_name of at most 26 characters: it becomes part of the load balancer's name."
  }
}

variable "more_domains" {
  description = "Further domains that the load balancer serves, each with the names directly below it. The value says where a domain's records go, like dns_zone; null is the place of domain. ACM's default quota allows four. Changes a running cluster: in place."
  type        = map(string)
  default     = {}
  nullable    = false

  validation {
    condition     = alltrue([for name in keys(var.more_domains) : name != var.domain && can(regex("^([a-z0-9]([a-z0-9-]*[a-z0-9])?\\.)+[a-z]{2,}$", name))])
    error_message = "more_domains must have domain names in lower case as its keys, without a wildcard, and without domain itself."
  }

  validation {
    condition     = alltrue([for name, zone in var.more_domains : zone == null ? endswith(name, ".${coalesce(var.domain, "-")}") : zone == "external" || can(regex("^([A-Z0-9]+|([a-z0-9]([a-z0-9-]*[a-z0-9])?\\.)+[a-z]{2,})$", zone))])
    error_message = "more_domains must give each domain a zone's name or ID, or \"external\". Only a subdomain of domain can have null."
  }
}

variable "https_records" {
  description = "Names that get a Route 53 record for the load balancer. An existing A record of such a name is replaced. With null, these are each domain's wildcard, and in the cluster's own zone also the domain; no record is then replaced. Changes a running cluster: in place."
  type        = list(string)
  default     = null

  validation {
    condition = var.https_records == null ? true : alltrue([
      for name in var.https_records : anytrue([
        for domain, zone in merge(var.more_domains, { (coalesce(var.domain, "-")) = null }) :
        coalesce(zone, var.dns_zone, "own") != "external" && (name == domain || can(regex("^(\\*|[a-z0-9-]+)$", trimsuffix(name, ".${domain}"))))
      ])
    ])
    error_message = "https_records must have domains whose DNS is in Route 53, or names directly below them, in lower case."
  }
}

variable "https_certificate_arn" {
  description = "ARN of an ACM certificate in the cluster's region that covers the applications' hosts. With null, the cluster requests one. Changes a running cluster: in place."
  type        = string
  default     = null

  validation {
    condition     = var.https_certificate_arn == null ? true : can(regex("^arn:[a-z-]+:acm:[a-z0-9-]+:[0-9]{12}:certificate/.+$", var.https_certificate_arn))
    error_message = "https_certificate_arn must be the ARN of an ACM certificate."
  }

  validation {
    condition     = try(regex(":acm:([a-z0-9-]+):", var.https_certificate_arn)[0], var.region) == var.region
    error_message = "https_certificate_arn must be in the cluster's region. A load balancer can't use another region's certificate."
  }
}

variable "https_idle_timeout" {
  description = "Seconds after which the load balancer closes a quiet connection. It limits the label terrace.https.timeout. Changes a running cluster: in place."
  type        = number
  default     = 60
  nullable    = false

  validation {
    condition     = var.https_idle_timeout >= 60 && var.https_idle_timeout <= 4000 && floor(var.https_idle_timeout) == var.https_idle_timeout
    error_message = "https_idle_timeout must be a whole number from 60 to 4000."
  }
}
