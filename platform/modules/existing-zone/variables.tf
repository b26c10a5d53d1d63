variable "zone" {
  description = "Name or ID of the zone."
  type        = string
}

variable "domain" {
  description = "Domain that must be in the zone."
  type        = string
}
