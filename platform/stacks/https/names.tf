# The certificate and the DNS records, for each domain and the names directly below it.
locals {
  domains  = var.public_https ? merge(var.more_domains, { (var.domain) = null }) : {}
  external = [for name, zone in local.domains : name if coalesce(zone, var.dns_zone, "own") == "external"]

  # A state holds no output that is null.
  zone_id = lookup(data.terraform_remote_state.route53.outputs, "public_zone_id", null)
  zone_ids = {
    for name, zone in local.domains : name => zone == null ? local.zone_id : module.zone[name].id if !contains(local.external, name)
  }
  in_own_zone = [for name, zone in local.domains : name if zone == null && var.dns_zone == null]

  # In a zone that was there before, the domain itself may be a live site.
  records = !var.public_https ? [] : var.https_records != null ? distinct(var.https_records) : concat(
    local.in_own_zone, [for name in keys(local.zone_ids) : "*.${name}"]
  )

  requests_certificate = var.public_https && var.https_certificate_arn == null
  certificate_arn      = local.requests_certificate ? aws_acm_certificate_validation.this[0].certificate_arn : var.https_certificate_arn

  first     = one(terraform_data.first_domain[*].input)
  validated = { for name in keys(local.zone_ids) : (name == local.first ? "domain" : name) => name if local.requests_certificate }

  # ACM asks for the same record for a domain and its wildcard.
  validations = {
    for name in keys(local.domains) : name => one([
      for option in flatten(aws_acm_certificate.this[*].domain_validation_options) : option if option.domain_name == name
    ]) if local.requests_certificate
  }
}

data "terraform_remote_state" "route53" {
  backend = "local"

  config = {
    path = "${path.module}/../route53/terraform.tfstate"
  }
}

# The records of this domain have the keys "domain" and "wildcard", and all others their names. No record ever changes
# its key, which would delete it before it is created again.
resource "terraform_data" "first_domain" {
  count = var.public_https ? 1 : 0

  input = var.domain

  lifecycle {
    ignore_changes = [input]
  }
}

module "zone" {
  source   = "../../modules/existing-zone"
  for_each = { for name, zone in local.domains : name => zone if zone != null && zone != "external" }

  zone   = each.value
  domain = each.key
}

resource "aws_acm_certificate" "this" {
  count = local.requests_certificate ? 1 : 0

  domain_name               = var.domain
  subject_alternative_names = concat(keys(var.more_domains), [for name in keys(local.domains) : "*.${name}"])
  validation_method         = "DNS"

  lifecycle {
    create_before_destroy = true

    precondition {
      condition     = length(var.domain) <= 64
      error_message = "domain must have at most 64 characters, which is ACM's limit for a certificate's first name."
    }
  }
}

# A domain's validation record is the same for each new certificate. A plan can't know that, and would replace it.
resource "terraform_data" "validation" {
  for_each = toset(values(local.validated))

  input = {
    name  = local.validations[each.key].resource_record_name
    value = local.validations[each.key].resource_record_value
  }

  lifecycle {
    ignore_changes = [input]
  }
}

# ACM renews the certificate for as long as these records exist.
resource "aws_route53_record" "validation" {
  for_each = local.validated

  zone_id = local.zone_ids[each.value]
  name    = terraform_data.validation[each.value].input.name
  type    = "CNAME"
  ttl     = 300
  records = [terraform_data.validation[each.value].input.value]

  # Every certificate for the domain has the same record. So terrace deletes it only with its zone.
  allow_overwrite = true
}

moved {
  from = aws_route53_record.validation[0]
  to   = aws_route53_record.validation["domain"]
}

# "terrace up" first checks that the DNS lets ACM issue the certificate.
resource "aws_acm_certificate_validation" "this" {
  count = local.requests_certificate ? 1 : 0

  certificate_arn         = aws_acm_certificate.this[0].arn
  validation_record_fqdns = length(local.external) > 0 ? null : [for record in aws_route53_record.validation : record.fqdn]

  # ACM takes up to 30 minutes once the records exist, and longer if it has looked for them before.
  timeouts {
    create = "2h"
  }
}

resource "aws_route53_record" "public" {
  for_each = { for name in local.records : lookup({ (local.first) = "domain", "*.${local.first}" = "wildcard" }, name, name) => name }

  zone_id         = local.zone_ids[contains(keys(local.zone_ids), each.value) ? each.value : regex("\\.(.*)", each.value)[0]]
  name            = each.value
  type            = "A"
  allow_overwrite = var.https_records == null ? null : true

  alias {
    name                   = aws_lb.this[0].dns_name
    zone_id                = aws_lb.this[0].zone_id
    evaluate_target_health = false
  }

  # A live name changes over only when the load balancer can serve it.
  depends_on = [aws_autoscaling_attachment.workers]
}
