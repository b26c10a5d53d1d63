variable "cluster_name" {
  description = "Name of the cluster; the load balancer is called CLUSTER-SERVICE."
  type        = string
}

variable "service" {
  description = "What it leads to: ci, dockerhub."
  type        = string
}

variable "vpc_id" {
  description = "VPC that the instances run in."
  type        = string
}

variable "vpc_cidr" {
  description = "Addresses of the instances."
  type        = string
}

variable "subnet_ids" {
  description = "Public subnets, one a zone."
  type        = list(string)
}

variable "subnet_cidrs" {
  description = "Addresses of these subnets. AWS requires a /27 or larger."
  type        = list(string)
  default     = []
}

variable "instance_port" {
  description = "Port of the instances that it leads to."
  type        = number
}

variable "health_check" {
  description = "Health check of the instances, such as TCP:8080 or HTTP:5080/_ping."
  type        = string
}

variable "http_cidr" {
  description = "Addresses that may reach port 80, where nothing is encrypted. null for no port 80. Port 443 is open to everybody once certs/ holds the site's certificate."
  type        = list(string)
  default     = null
}

variable "tls_policy" {
  description = "AWS's security policy for port 443: which TLS versions and ciphers it accepts. null uses AWS's default, which still accepts TLS 1.0."
  type        = string
  default     = null
}

variable "record" {
  description = "Name in each zone."
  type        = string
}

variable "zones" {
  description = "Zones that get the record: their ids and domains. public may be null."
  type = object({
    private = object({ id = string, domain = string })
    public  = optional(object({ id = string, domain = string }))
  })
}
