# The certificate and the DNS records, for the domain and each name directly below it.
locals {
  # A state holds no output that is null.
  zone_id = lookup(data.terraform_remote_state.route53.outputs, "public_zone_id", null)

  # ACM asks for the same record for the domain and its wildcard.
  validation = one([
    for option in flatten(aws_acm_certificate.this[*].domain_validation_options) : option if option.domain_name == var.domain
  ])
}

data "terraform_remote_state" "route53" {
  backend = "local"

  config = {
    path = "${path.module}/../route53/terraform.tfstate"
  }
}

resource "aws_acm_certificate" "this" {
  count = local.count

  domain_name               = var.domain
  subject_alternative_names = ["*.${var.domain}"]
  validation_method         = "DNS"

  lifecycle {
    create_before_destroy = true
  }
}

# ACM renews the certificate for as long as this record exists.
resource "aws_route53_record" "validation" {
  count = local.count

  zone_id = local.zone_id
  name    = local.validation.resource_record_name
  type    = "CNAME"
  ttl     = 300
  records = [local.validation.resource_record_value]
}

# This waits until the domain is delegated to its zone: see "terrace doctor".
resource "aws_acm_certificate_validation" "this" {
  count = local.count

  certificate_arn         = aws_acm_certificate.this[0].arn
  validation_record_fqdns = [aws_route53_record.validation[0].fqdn]

  timeouts {
    create = "20m"
  }
}

resource "aws_route53_record" "public" {
  for_each = var.public_https ? { domain = var.domain, wildcard = "*.${var.domain}" } : {}

  zone_id = local.zone_id
  name    = each.value
  type    = "A"

  alias {
    name                   = aws_lb.this[0].dns_name
    zone_id                = aws_lb.this[0].zone_id
    evaluate_target_health = false
  }
}
