variable "cluster_name" {
  description = "Name of the cluster; the load balancer is called CLUSTER-SERVICE."
  type        = string
}

variable "service" {
  description = "Service behind the load balancer: ci or dockerhub."
  type        = string
}

variable "vpc_id" {
  description = "VPC that the instances run in."
  type        = string
}

variable "vpc_cidr" {
  description = "CIDR block of the instances' VPC."
  type        = string
}

variable "subnet_ids" {
  description = "Public subnets, one per Availability Zone."
  type        = list(string)
}

variable "subnet_cidrs" {
  description = "CIDR blocks of the subnets. AWS requires a /27 or larger."
  type        = list(string)
  default     = []
}

variable "instance_port" {
  description = "Instance port that the load balancer forwards to."
  type        = number
}

variable "health_check" {
  description = "Health check of the instances, such as TCP:8080 or HTTP:5080/_ping."
  type        = string
}

variable "http_cidr" {
  description = "CIDR blocks that may reach the unencrypted port 80. null disables port 80. Port 443 is open to everyone once certs/site.pem exists."
  type        = list(string)
  default     = null
}

variable "tls_policy" {
  description = "AWS's security policy for port 443: which TLS versions and ciphers it accepts. null uses AWS's default, which still accepts TLS 1.0."
  type        = string
  default     = null
}

variable "record" {
  description = "Name of the DNS record in each zone."
  type        = string
}

variable "zones" {
  description = "IDs and domains of the Route 53 zones that get the record. public may be null."
  type = object({
    private = object({ id = string, domain = string })
    public  = optional(object({ id = string, domain = string }))
  })
}
