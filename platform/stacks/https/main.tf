# Public HTTPS: an Application Load Balancer in front of the workers' proxies, which know the applications.
locals {
  stack = "https"
  count = var.public_https ? 1 : 0
  name  = "${var.cluster_name}-https"
  vpc   = data.terraform_remote_state.vpc.outputs

  # The agent's proxy listens on these.
  proxy_port  = 9980
  health_port = 9981
}

data "terraform_remote_state" "vpc" {
  backend = "local"

  config = {
    path = "${path.module}/../vpc/terraform.tfstate"
  }
}

data "terraform_remote_state" "s3" {
  backend = "local"

  config = {
    path = "${path.module}/../s3/terraform.tfstate"
  }
}

data "terraform_remote_state" "worker" {
  backend = "local"

  config = {
    path = "${path.module}/../worker/terraform.tfstate"
  }
}

resource "aws_security_group" "this" {
  count = local.count

  name        = local.name
  description = "Load balancer ${local.name}"
  vpc_id      = local.vpc.vpc_id

  tags = {
    Name = local.name
  }
}

resource "aws_vpc_security_group_ingress_rule" "public" {
  for_each = var.public_https ? { http = 80, https = 443 } : {}

  security_group_id = aws_security_group.this[0].id
  description       = "${each.key} from everywhere"
  cidr_ipv4         = "0.0.0.0/0"
  ip_protocol       = "tcp"
  from_port         = each.value
  to_port           = each.value
}

resource "aws_vpc_security_group_egress_rule" "proxies" {
  count = local.count

  security_group_id = aws_security_group.this[0].id
  description       = "to the proxies"
  cidr_ipv4         = local.vpc.vpc_cidr
  ip_protocol       = "tcp"
  from_port         = local.proxy_port
  to_port           = local.health_port
}

resource "aws_lb" "this" {
  count = local.count

  name                       = local.name
  load_balancer_type         = "application"
  subnets                    = local.vpc.subnet_ids["elb"]
  security_groups            = [aws_security_group.this[0].id]
  drop_invalid_header_fields = true
  idle_timeout               = var.https_idle_timeout

  lifecycle {
    precondition {
      condition     = length(local.vpc.subnet_cidrs["elb"]) >= 2
      error_message = "An Application Load Balancer needs two zones. Set zone_count to 2 or more."
    }

    precondition {
      condition     = alltrue([for cidr in local.vpc.subnet_cidrs["elb"] : split("/", cidr)[1] <= 27])
      error_message = "An Application Load Balancer needs subnets of /27 or larger, and subnets cannot be resized. Create a new cluster, which gets larger subnets."
    }
  }
}

resource "aws_lb_target_group" "workers" {
  count = local.count

  name                 = local.name
  vpc_id               = local.vpc.vpc_id
  protocol             = "HTTP"
  port                 = local.proxy_port
  deregistration_delay = 60

  # A leaving node fails this check for 15 seconds before its proxy stops.
  health_check {
    port                = local.health_port
    path                = "/"
    interval            = 5
    timeout             = 3
    healthy_threshold   = 2
    unhealthy_threshold = 2
  }
}

resource "aws_autoscaling_attachment" "workers" {
  count = local.count

  autoscaling_group_name = data.terraform_remote_state.worker.outputs.autoscaling_group_name
  lb_target_group_arn    = aws_lb_target_group.workers[0].arn

  # Without a listener, all targets are unused, and no new worker would count as ready.
  depends_on = [aws_lb_listener.https]
}

resource "aws_lb_listener" "https" {
  count = local.count

  load_balancer_arn = aws_lb.this[0].arn
  protocol          = "HTTPS"
  port              = 443
  ssl_policy        = "ELBSecurityPolicy-TLS13-1-2-2021-06"
  certificate_arn   = local.certificate_arn

  default_action {
    type             = "forward"
    target_group_arn = aws_lb_target_group.workers[0].arn
  }
}

resource "aws_lb_listener" "http" {
  count = local.count

  load_balancer_arn = aws_lb.this[0].arn
  protocol          = "HTTP"
  port              = 80

  default_action {
    type = "redirect"

    redirect {
      protocol    = "HTTPS"
      port        = "443"
      status_code = "HTTP_301"
    }
  }
}

# The workers run their proxies while this object or a public service exists.
resource "aws_s3_object" "settings" {
  count = local.count

  bucket       = data.terraform_remote_state.s3.outputs.bucket_names["cloudinit"]
  key          = "etcd/settings/https.json"
  content_type = "application/json"

  content = jsonencode({ domain = var.domain, more_domains = keys(var.more_domains), idle_timeout = var.https_idle_timeout })

  override_provider {
    default_tags {
      tags = {}
    }
  }
}
