"""Configurations as widely used modules write them, each applied, planned again without a change, and destroyed.

usage: patterns_test.py [PatternsTest.test_NAME...]"""
import pathlib
import tempfile
import unittest

import world


class PatternsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.moto = world.Moto()

    @classmethod
    def tearDownClass(cls):
        cls.moto.close()

    def setUp(self):
        self.folder = tempfile.TemporaryDirectory(prefix="terrace-patterns-")
        self.directory = pathlib.Path(self.folder.name)
        self.terrace = world.Terrace(self.directory, world.environment(self.moto.endpoint))

    def tearDown(self):
        self.folder.cleanup()

    def write(self, **files):
        for name, text in files.items():
            path = self.directory / name.replace("__", "/")
            path.parent.mkdir(parents=True, exist_ok=True)
            path.with_suffix(".tf").write_text(text)

    def lives(self):
        self.terrace("init")
        self.terrace("validate")
        self.terrace("apply", "-auto-approve")
        self.assertIn("No changes.", self.terrace("plan", "-detailed-exitcode"))
        self.terrace("destroy", "-auto-approve")

    def test_what_is_left_out_has_a_value(self):
        """Arguments left out are false or "", blocks that AWS fills in can be read, and a certificate tells the names that it will
        prove before it exists."""
        self.write(main="""
            resource "aws_vpc" "main" { cidr_block = "10.0.0.0/16" }
            resource "aws_subnet" "a" {
              vpc_id     = aws_vpc.main.id
              cidr_block = "10.0.1.0/24"
            }
            resource "aws_instance" "web" {
              ami           = "ami-0f1a7ca4000000001"
              instance_type = "t3.micro"
              subnet_id     = aws_subnet.a.id
              tags          = { Tier = aws_subnet.a.map_public_ip_on_launch ? "public" : "private" }
            }
            resource "aws_cloudwatch_metric_alarm" "disk" {
              alarm_name          = "disk"
              comparison_operator = "GreaterThanThreshold"
              evaluation_periods  = 1
              metric_name         = "VolumeQueueLength"
              namespace           = "AWS/EBS"
              period              = 60
              statistic           = "Average"
              threshold           = 10
              dimensions          = { VolumeId = aws_instance.web.root_block_device[0].volume_id }
            }
            resource "aws_route53_zone" "main" { name = "example.com" }
            resource "aws_acm_certificate" "site" {
              domain_name               = "example.com"
              subject_alternative_names = ["www.example.com"]
              validation_method         = "DNS"
            }
            resource "terraform_data" "names" { input = ["a.example.org", "b.example.org"] }
            resource "aws_acm_certificate" "later" {
              domain_name               = "example.org"
              subject_alternative_names = terraform_data.names.output
              validation_method         = "DNS"
            }
            output "proofs" { value = [for option in aws_acm_certificate.later.domain_validation_options : option.domain_name] }
            resource "aws_route53_record" "proof" {
              for_each = { for option in aws_acm_certificate.site.domain_validation_options : option.domain_name => option }
              zone_id  = aws_route53_zone.main.zone_id
              name     = each.value.resource_record_name
              type     = each.value.resource_record_type
              records  = [each.value.resource_record_value]
              ttl      = 60
            }
            output "words" { value = "${aws_instance.web.tags.Tier}" }
        """)
        self.terrace("init")
        plan = self.terrace("plan")
        self.assertIn('aws_route53_record.proof["www.example.com"] will be created', plan)
        self.assertIn("+ root_block_device (known after apply)", plan)
        self.assertIn("+ proofs = (known after apply)", plan)
        self.lives()

    def test_empty_texts_and_lists_stand_for_nothing(self):
        """What modules pass on from variables whose default is empty."""
        self.write(main="""
            variable "names" { default = ["a", "b"] }
            resource "aws_vpc" "main" { cidr_block = "10.0.0.0/16" }
            resource "aws_subnet" "a" {
              vpc_id            = aws_vpc.main.id
              cidr_block        = "10.0.1.0/24"
              availability_zone = ""
            }
            resource "aws_ebs_volume" "data" {
              availability_zone = aws_subnet.a.availability_zone
              size              = 8
              type              = ""
            }
            resource "aws_ssm_parameter" "each" {
              for_each = length(var.names) > 0 ? toset(var.names) : []
              name     = "/${each.key}"
              type     = "SecureString"
              value    = "x"
              key_id   = ""
            }
            resource "aws_sqs_queue" "jobs" {
              name   = ""
              policy = data.aws_iam_policy_document.send.json
            }
            data "aws_iam_policy_document" "send" {
              statement {
                sid       = "Eu-West-1"
                actions   = ["sqs:SendMessage"]
                resources = ["*"]
                principals {
                  type        = "AWS"
                  identifiers = ["arn:aws:iam::123456789012:root"]
                }
              }
            }
        """)
        self.lives()

    def test_a_device_of_an_instance_says_what_it_was_made_with(self):
        """Its volume is changed elsewhere, so another size in the block is nothing to do."""
        def configuration(size):
            self.write(main=f"""
                resource "aws_instance" "main" {{
                  ami           = "ami-0f1a7ca4000000001"
                  instance_type = "m5.large"
                  ebs_block_device {{
                    device_name = "/dev/sdf"
                    volume_size = {size}
                  }}
                }}
            """)
        configuration(5)
        self.terrace("init")
        self.terrace("apply", "-auto-approve")
        configuration(6)
        self.assertIn("No changes.", self.terrace("plan", "-detailed-exitcode"))

    def test_an_instance_goes_with_its_template(self):
        """Another version of the template means another instance, another name for the version that it runs does not."""
        def configuration(type, version):
            self.write(main=f"""
                resource "aws_launch_template" "web" {{
                  name          = "web"
                  image_id      = "ami-0f1a7ca4000000001"
                  instance_type = "{type}"
                }}
                resource "aws_instance" "web" {{
                  launch_template {{
                    id      = aws_launch_template.web.id
                    version = {version}
                  }}
                }}
            """)
        configuration("t3.micro", "aws_launch_template.web.latest_version")
        self.terrace("init")
        self.terrace("apply", "-auto-approve")
        configuration("t3.small", "aws_launch_template.web.latest_version")
        plan = self.terrace("plan")
        self.assertIn("aws_instance.web must be replaced", plan)
        self.assertIn("1 to add, 1 to change, 1 to destroy", plan)
        self.terrace("apply", "-auto-approve")
        configuration("t3.small", '"$Latest"')
        self.assertIn("0 to add, 1 to change, 0 to destroy", self.terrace("plan"))
        self.terrace("apply", "-auto-approve")
        self.assertIn("No changes.", self.terrace("plan", "-detailed-exitcode"))
        configuration("t3.medium", '"$Latest"')
        self.terrace("apply", "-auto-approve")
        self.assertIn("aws_instance.web must be replaced", self.terrace("plan"))

    def test_files_lie_in_the_home_directory(self):
        self.terrace.environment = {**self.terrace.environment, "HOME": str(self.directory)}
        (self.directory / "page").write_text("words")
        self.write(main="""
            resource "aws_s3_bucket" "pages" { bucket = "pages" }
            resource "aws_s3_object" "page" {
              bucket = aws_s3_bucket.pages.id
              key    = "page"
              source = "~/page"
            }
            output "same" { value = fileexists("~/page") && aws_s3_object.page.etag == md5(file("~/page")) }
        """)
        self.terrace("init")
        self.assertIn("same = true", self.terrace("apply", "-auto-approve"))

    def test_a_module_has_blocks_of_types_that_its_caller_leaves_out(self):
        self.write(main="""
            module "bucket" {
              source = "./bucket"
              name   = "left-out"
            }
            output "bucket" { value = module.bucket }
        """, bucket__main="""
            terraform {
              required_providers {
                aws     = { source = "hashicorp/aws", version = ">= 5.0" }
                archive = { source = "hashicorp/archive" }
              }
            }
            variable "name" { type = string }
            variable "website" {
              type    = any
              default = {}
            }
            variable "directory" {
              type    = bool
              default = false
            }
            resource "aws_s3_bucket" "this" {
              count  = var.directory ? 0 : 1
              bucket = var.name
            }
            resource "aws_s3_directory_bucket" "this" {
              count  = var.directory ? 1 : 0
              bucket = "${var.name}--x-s3"
              location { name = "usw2-az1" }
            }
            resource "aws_s3_bucket_website_configuration" "this" {
              count  = length(keys(var.website)) > 0 ? 1 : 0
              bucket = aws_s3_bucket.this[0].id
              dynamic "index_document" {
                for_each = try([var.website["index_document"]], [])
                content { suffix = index_document.value }
              }
            }
            resource "kubernetes_namespace" "this" {
              for_each = {}
            }
            output "id" { value = try(aws_s3_bucket.this[0].id, aws_s3_directory_bucket.this[0].id, "") }
            output "endpoint" { value = try(aws_s3_bucket_website_configuration.this[0].website_endpoint, "") }
            output "sites" { value = compact(aws_s3_bucket_website_configuration.this[*].website_endpoint) }
        """)
        self.lives()
        (self.directory / "main.tf").write_text('module "bucket" {\n  source    = "./bucket"\n  name      = "x"\n  directory = true\n}\n')
        message = self.terrace("plan", expect=1)
        self.assertIn('does not support resource type "aws_s3_directory_bucket"', " ".join(message.split()))
        self.assertIn("on bucket/main.tf line 21", message)

    def test_rules_and_routes_settle_however_they_are_spelled(self):
        self.write(main="""
            resource "aws_vpc" "main" { cidr_block = "10.0.0.0/16" }
            resource "aws_internet_gateway" "main" { vpc_id = aws_vpc.main.id }
            resource "aws_route_table" "main" {
              vpc_id = aws_vpc.main.id
              route {
                cidr_block = "10.0.0.0/16"
                gateway_id = "local"
              }
              route {
                cidr_block = "0.0.0.0/0"
                gateway_id = aws_internet_gateway.main.id
              }
            }
            resource "aws_security_group" "main" {
              vpc_id = aws_vpc.main.id
              ingress {
                from_port   = 0
                to_port     = 65535
                protocol    = "TCP"
                cidr_blocks = ["10.0.0.0/8"]
              }
              ingress {
                from_port   = 53
                to_port     = 53
                protocol    = 17
                cidr_blocks = ["10.0.0.0/8"]
              }
            }
        """)
        self.lives()

    def test_blocks_settle_that_say_little_or_nothing(self):
        self.write(main="""
            resource "aws_vpc" "main" { cidr_block = "10.0.0.0/16" }
            resource "aws_subnet" "main" {
              vpc_id     = aws_vpc.main.id
              cidr_block = "10.0.1.0/24"
            }
            resource "aws_instance" "main" {
              ami           = "ami-0f1a7ca4000000001"
              instance_type = "m5.large"
              subnet_id     = aws_subnet.main.id
              metadata_options { http_tokens = "required" }
              credit_specification { cpu_credits = null }
            }
            resource "aws_launch_template" "main" {
              image_id      = "ami-0f1a7ca4000000001"
              instance_type = "t3.micro"
              network_interfaces {
                ipv4_addresses = []
                ipv6_addresses = []
              }
            }
            resource "aws_autoscaling_group" "main" {
              vpc_zone_identifier  = [aws_subnet.main.id]
              min_size             = 0
              max_size             = 1
              termination_policies = []
              launch_template { id = aws_launch_template.main.id }
            }
            resource "aws_db_instance" "main" {
              allocated_storage   = 20
              engine              = "mysql"
              instance_class      = "db.t3.micro"
              username            = "admin"
              password            = "correct-horse"
              maintenance_window  = "Mon:00:00-Mon:03:00"
              skip_final_snapshot = true
            }
            resource "aws_route53_zone" "main" { name = "example.com" }
            resource "aws_route53_record" "main" {
              zone_id        = aws_route53_zone.main.zone_id
              name           = "geo"
              type           = "CNAME"
              ttl            = 5
              records        = ["europe.example.com"]
              set_identifier = "europe"
              geolocation_routing_policy { continent = "EU" }
            }
            resource "aws_lb_target_group" "main" {
              name_prefix = "h1"
              port        = 80
              protocol    = "HTTP"
              vpc_id      = aws_vpc.main.id
              dynamic "health_check" {
                for_each = try([var.nothing.health_check], [])
                content { path = health_check.value.path }
              }
            }
            variable "nothing" { default = {} }
            resource "aws_elb" "main" {
              name_prefix = "h1"
              internal    = true
              subnets     = [aws_subnet.main.id]
              listener {
                instance_port     = 80
                instance_protocol = "http"
                lb_port           = 80
                lb_protocol       = "http"
              }
            }
        """)
        self.lives()

    def test_a_data_source_waits_for_what_it_names(self):
        self.write(main="""
            resource "aws_iam_role" "made" {
              name               = "made"
              assume_role_policy = jsonencode({ Version = "2012-10-17", Statement = [] })
            }
            data "aws_iam_role" "made" { name = aws_iam_role.made.name }
            output "arn" { value = data.aws_iam_role.made.arn }
        """)
        self.assertIn("(depends on a resource or a module with changes pending)", self.terrace("plan"))
        self.lives()

    def test_a_balancer_sends_hosts_and_paths_to_groups_of_instances(self):
        """Listeners, rules and target groups out of maps, with what each leaves out."""
        self.write(main="""
            data "aws_ami" "main" {
              most_recent = true
              owners      = ["amazon"]
            }
            resource "aws_vpc" "main" { cidr_block = "10.0.0.0/16" }
            resource "aws_subnet" "main" {
              for_each          = { a = 0, b = 1 }
              vpc_id            = aws_vpc.main.id
              cidr_block        = cidrsubnet(aws_vpc.main.cidr_block, 8, each.value)
              availability_zone = "us-west-2${each.key}"
            }
            resource "aws_instance" "web" {
              count         = 2
              ami           = data.aws_ami.main.id
              instance_type = "t3.micro"
              subnet_id     = aws_subnet.main["a"].id
            }
            module "balancer" {
              source  = "./balancer"
              name    = "web"
              vpc_id  = aws_vpc.main.id
              subnets = [for subnet in aws_subnet.main : subnet.id]
              groups = {
                site = { port = 80, targets = { for index, each in aws_instance.web : "web-${index}" => { id = each.id } } }
                api  = { port = 8080, path = "/health", targets = { first = { id = aws_instance.web[0].id, port = 8081 } } }
              }
              rules = {
                old = { priority = 5, hosts = ["old.example.com"], redirect = { host = "www.example.com", status_code = "HTTP_301" } }
                api = { hosts = ["api.example.com"], paths = ["/v1/*", "/v2/*"], group = "api" }
                try = { paths = ["/try/*"], weights = { site = 90, api = 10 } }
                off = { paths = ["/admin"], methods = ["POST"], answer = { status_code = "403" } }
              }
            }
            output "priorities" { value = module.balancer.priorities }
        """, balancer__main="""
            variable "name" { type = string }
            variable "vpc_id" { type = string }
            variable "subnets" { type = list(string) }
            variable "groups" { type = any }
            variable "rules" { type = any }
            locals {
              targets = merge([for key, group in var.groups : {
                for name, target in try(group.targets, {}) : "${key}/${name}" => merge({ group = key }, target)
              }]...)
            }
            resource "aws_lb" "this" {
              name            = var.name
              internal        = true
              subnets         = var.subnets
              security_groups = null
            }
            resource "aws_lb_target_group" "this" {
              for_each    = var.groups
              name        = try(each.value.name, "${var.name}-${each.key}")
              port        = each.value.port
              protocol    = try(each.value.protocol, "HTTP")
              target_type = try(each.value.target_type, null)
              vpc_id      = var.vpc_id
              dynamic "health_check" {
                for_each = can(each.value.path) ? [each.value.path] : []
                content {
                  path    = health_check.value
                  matcher = "200-299"
                }
              }
              lifecycle { create_before_destroy = true }
            }
            resource "aws_lb_target_group_attachment" "this" {
              for_each          = local.targets
              target_group_arn  = aws_lb_target_group.this[each.value.group].arn
              target_id         = each.value.id
              port              = try(each.value.port, null)
              availability_zone = try(each.value.availability_zone, null)
            }
            resource "aws_lb_listener" "http" {
              load_balancer_arn = aws_lb.this.arn
              port              = 80
              protocol          = "HTTP"
              default_action {
                type             = "forward"
                target_group_arn = aws_lb_target_group.this["site"].arn
              }
            }
            resource "aws_lb_listener_rule" "this" {
              for_each     = var.rules
              listener_arn = aws_lb_listener.http.arn
              priority     = try(each.value.priority, null)
              tags         = { Name = each.key }
              dynamic "action" {
                for_each = can(each.value.group) ? [each.value.group] : []
                content {
                  type             = "forward"
                  target_group_arn = aws_lb_target_group.this[action.value].arn
                }
              }
              dynamic "action" {
                for_each = can(each.value.weights) ? [each.value.weights] : []
                content {
                  type = "forward"
                  forward {
                    dynamic "target_group" {
                      for_each = action.value
                      content {
                        arn    = aws_lb_target_group.this[target_group.key].arn
                        weight = target_group.value
                      }
                    }
                  }
                }
              }
              dynamic "action" {
                for_each = can(each.value.redirect) ? [each.value.redirect] : []
                content {
                  type = "redirect"
                  redirect {
                    host        = try(action.value.host, null)
                    path        = try(action.value.path, null)
                    port        = try(action.value.port, null)
                    status_code = action.value.status_code
                  }
                }
              }
              dynamic "action" {
                for_each = can(each.value.answer) ? [each.value.answer] : []
                content {
                  type = "fixed-response"
                  fixed_response {
                    content_type = "text/plain"
                    message_body = try(action.value.message_body, null)
                    status_code  = try(action.value.status_code, null)
                  }
                }
              }
              dynamic "condition" {
                for_each = can(each.value.hosts) ? [each.value.hosts] : []
                content {
                  host_header { values = condition.value }
                }
              }
              dynamic "condition" {
                for_each = can(each.value.paths) ? [each.value.paths] : []
                content {
                  path_pattern { values = condition.value }
                }
              }
              dynamic "condition" {
                for_each = can(each.value.methods) ? [each.value.methods] : []
                content {
                  http_request_method { values = condition.value }
                }
              }
            }
            output "priorities" { value = { for key, rule in aws_lb_listener_rule.this : key => rule.priority } }
        """)
        self.lives()

    def test_groups_of_both_generations_tell_what_they_do(self):
        """Launch configurations with names of their own that are made before the old ones go, groups behind balancers, events and
        alarms on their way to queues and people."""
        def configuration(size):
            self.write(main=f"""
                locals {{ size = "{size}" }}
                resource "aws_vpc" "main" {{ cidr_block = "10.0.0.0/16" }}
                resource "aws_subnet" "main" {{
                  count             = 2
                  vpc_id            = aws_vpc.main.id
                  cidr_block        = cidrsubnet(aws_vpc.main.cidr_block, 8, count.index)
                  availability_zone = "us-west-2${{element(["a", "b"], count.index)}}"
                }}
                resource "aws_security_group" "main" {{ vpc_id = aws_vpc.main.id }}
                resource "aws_launch_configuration" "main" {{
                  name_prefix                 = "web-"
                  image_id                    = "ami-0f1a7ca4000000001"
                  instance_type               = local.size
                  iam_instance_profile        = ""
                  key_name                    = ""
                  security_groups             = [aws_security_group.main.id]
                  associate_public_ip_address = false
                  user_data                   = "#!/bin/sh\\necho ${{local.size}}\\n"
                  root_block_device {{
                    volume_size           = "10"
                    volume_type           = "gp2"
                    iops                  = 0
                    delete_on_termination = true
                  }}
                  lifecycle {{ create_before_destroy = true }}
                }}
                resource "aws_autoscaling_group" "main" {{
                  name_prefix               = "${{aws_launch_configuration.main.name}}-"
                  launch_configuration      = aws_launch_configuration.main.name
                  vpc_zone_identifier       = aws_subnet.main[*].id
                  min_size                  = 0
                  max_size                  = 2
                  wait_for_capacity_timeout = "0"
                  lifecycle {{ create_before_destroy = true }}
                }}
                resource "aws_lb_target_group" "main" {{
                  name     = "web"
                  port     = 80
                  protocol = "HTTP"
                  vpc_id   = aws_vpc.main.id
                }}
                resource "aws_autoscaling_attachment" "main" {{
                  autoscaling_group_name = aws_autoscaling_group.main.id
                  lb_target_group_arn    = aws_lb_target_group.main.arn
                }}
                resource "aws_sqs_queue" "events" {{ name = "events" }}
                data "aws_iam_policy_document" "events" {{
                  statement {{
                    actions   = ["sqs:SendMessage"]
                    resources = [aws_sqs_queue.events.arn]
                    principals {{
                      type        = "Service"
                      identifiers = ["events.amazonaws.com", "sns.amazonaws.com"]
                    }}
                    condition {{
                      test     = "ArnEquals"
                      variable = "aws:SourceArn"
                      values   = [aws_cloudwatch_event_rule.main["launch"].arn, aws_cloudwatch_event_rule.main["interruption"].arn]
                    }}
                  }}
                }}
                resource "aws_sqs_queue_policy" "events" {{
                  queue_url = aws_sqs_queue.events.id
                  policy    = data.aws_iam_policy_document.events.json
                }}
                locals {{
                  events = {{
                    launch       = {{ source = ["aws.autoscaling"], detail-type = ["EC2 Instance Launch Successful"] }}
                    interruption = {{ source = ["aws.ec2"], detail-type = ["EC2 Spot Instance Interruption Warning"] }}
                  }}
                }}
                resource "aws_cloudwatch_event_rule" "main" {{
                  for_each      = local.events
                  name_prefix   = "${{each.key}}-"
                  description   = "Events <${{each.key}}> & others of ${{aws_autoscaling_group.main.name}}"
                  event_pattern = jsonencode(merge(each.value, {{ detail = {{ AutoScalingGroupName = [aws_autoscaling_group.main.name] }} }}))
                }}
                resource "aws_cloudwatch_event_target" "main" {{
                  for_each  = aws_cloudwatch_event_rule.main
                  rule      = each.value.name
                  target_id = "queue"
                  arn       = aws_sqs_queue.events.arn
                }}
                resource "aws_sns_topic" "people" {{ name = "people" }}
                resource "aws_sns_topic_subscription" "people" {{
                  for_each               = {{ queue = ["sqs", aws_sqs_queue.events.arn], ops = ["email", "ops@example.com"] }}
                  topic_arn              = aws_sns_topic.people.arn
                  protocol               = each.value[0]
                  endpoint               = each.value[1]
                  endpoint_auto_confirms = each.value[0] == "sqs"
                }}
                resource "aws_cloudwatch_metric_alarm" "busy" {{
                  alarm_name          = "busy"
                  comparison_operator = "GreaterThanThreshold"
                  evaluation_periods  = 1
                  metric_name         = "CPUUtilization"
                  namespace           = "AWS/EC2"
                  period              = 60
                  statistic           = "Average"
                  threshold           = 80
                  alarm_actions       = [aws_sns_topic.people.arn]
                  dimensions          = {{ AutoScalingGroupName = aws_autoscaling_group.main.name }}
                }}
            """)
        configuration("t2.micro")
        self.terrace("init")
        self.terrace("apply", "-auto-approve")
        self.assertIn("No changes.", self.terrace("plan", "-detailed-exitcode"))
        configuration("t2.small")
        self.assertIn("aws_launch_configuration.main must be replaced", self.terrace("plan"))
        self.lives()

    def test_rules_make_room_for_one_another(self):
        """Each takes the priority that the next one gives up in the same run."""
        def configuration(first):
            self.write(main=f"""
                resource "aws_vpc" "main" {{ cidr_block = "10.0.0.0/16" }}
                resource "aws_subnet" "main" {{
                  vpc_id            = aws_vpc.main.id
                  cidr_block        = "10.0.1.0/24"
                  availability_zone = "us-west-2a"
                }}
                resource "aws_subnet" "other" {{
                  vpc_id            = aws_vpc.main.id
                  cidr_block        = "10.0.2.0/24"
                  availability_zone = "us-west-2b"
                }}
                resource "aws_lb" "main" {{
                  internal = true
                  subnets  = [aws_subnet.main.id, aws_subnet.other.id]
                }}
                resource "aws_lb_listener" "main" {{
                  load_balancer_arn = aws_lb.main.arn
                  port              = 80
                  default_action {{
                    type = "fixed-response"
                    fixed_response {{
                      content_type = "text/plain"
                      status_code  = "404"
                    }}
                  }}
                }}
                resource "aws_lb_listener_rule" "main" {{
                  count        = 3
                  listener_arn = aws_lb_listener.main.arn
                  priority     = {first} + count.index
                  action {{
                    type = "redirect"
                    redirect {{ status_code = "HTTP_302" }}
                  }}
                  condition {{
                    path_pattern {{ values = ["/${{count.index}}"] }}
                  }}
                }}
            """)
        configuration(1)
        self.terrace("init")
        self.terrace("apply", "-auto-approve")
        configuration(2)
        self.lives()


if __name__ == "__main__":
    unittest.main(verbosity=2)
