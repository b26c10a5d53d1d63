# A public zone that the cluster uses and does not own.
locals {
  is_id = !strcontains(var.zone, ".")
}

data "aws_route53_zone" "this" {
  zone_id = local.is_id ? var.zone : null
  name    = local.is_id ? null : var.zone

  lifecycle {
    postcondition {
      condition     = !self.private_zone && endswith(".${var.domain}", ".${trimsuffix(self.name, ".")}")
      error_message = "The zone ${var.zone} can't have the records of ${var.domain}. Name a public zone of that domain or of a parent."
    }
  }
}
