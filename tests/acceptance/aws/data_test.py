"""Every data source once: a configuration that makes what the source reads, applied, and the source's attributes as the
state has them. One test function a data source, named after it.

usage: data_test.py [DataTest.test_NAME...]"""
import base64
import hashlib
import json
import pathlib
import tempfile
import unittest

import world


class DataTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.moto = world.Moto()

    @classmethod
    def tearDownClass(cls):
        cls.moto.close()

    def setUp(self):
        self.moto.reset()
        self.folder = tempfile.TemporaryDirectory(prefix="terrace-data-")
        self.directory = pathlib.Path(self.folder.name)
        self.terrace = world.Terrace(self.directory, world.environment(self.moto.endpoint))

    def tearDown(self):
        self.folder.cleanup()

    def apply(self, configuration):
        """Applies it; the plan after that is empty. Gives the attributes of data sources as {"TYPE.NAME": {...}}."""
        (self.directory / "main.tf").write_text(configuration)
        self.terrace("apply", "-auto-approve")
        self.assertIn("No changes.", self.terrace("plan", "-detailed-exitcode"))
        state = json.loads((self.directory / "terraform.tfstate").read_text())
        return {f"{r['type']}.{r['name']}": r["instances"][0]["attributes"] for r in state["resources"] if r["mode"] == "data"}

    def refused(self, configuration):
        """What a plan says against it."""
        (self.directory / "main.tf").write_text(configuration)
        return self.terrace("plan", expect=1)

    def subset(self, wanted, found):
        self.assertEqual(wanted, {name: found.get(name) for name in wanted})

    def test_elb_service_account(self):
        found = self.apply("""
            data "aws_elb_service_account" "here" {}
            data "aws_elb_service_account" "there" { region = "eu-central-1" }
        """)
        self.subset({"id": "797873946194", "arn": "arn:aws:iam::797873946194:root"}, found["aws_elb_service_account.here"])
        self.subset({"id": "054676820928", "region": "eu-central-1"}, found["aws_elb_service_account.there"])
        message = self.refused('data "aws_elb_service_account" "new" { region = "ap-southeast-5" }')
        self.assertIn("use the service logdelivery.elasticloadbalancing.amazonaws.com", message)

    def test_network(self):
        """aws_vpc, aws_vpcs, aws_subnet, aws_subnets, aws_security_group(s), aws_internet_gateway, aws_availability_zone."""
        found = self.apply("""
            resource "aws_vpc" "made" {
              cidr_block = "10.9.0.0/16"
              tags       = { Name = "made" }
            }
            resource "aws_subnet" "made" {
              for_each          = { a = "10.9.1.0/24", b = "10.9.2.0/24" }
              vpc_id            = aws_vpc.made.id
              cidr_block        = each.value
              availability_zone = "us-west-2${each.key}"
              tags              = { Tier = "web" }
            }
            resource "aws_internet_gateway" "made" { vpc_id = aws_vpc.made.id }
            data "aws_vpc" "tagged" {
              tags       = { Name = "made" }
              depends_on = [aws_vpc.made]
            }
            data "aws_vpc" "default" { default = true }
            data "aws_vpcs" "all" { depends_on = [aws_vpc.made] }
            data "aws_subnets" "web" {
              filter {
                name   = "vpc-id"
                values = [aws_vpc.made.id]
              }
              tags       = { Tier = "web" }
              depends_on = [aws_subnet.made]
            }
            data "aws_subnet" "a" { id = aws_subnet.made["a"].id }
            data "aws_security_group" "default" {
              vpc_id = aws_vpc.made.id
              name   = "default"
            }
            data "aws_security_groups" "of_vpc" {
              filter {
                name   = "vpc-id"
                values = [aws_vpc.made.id]
              }
            }
            data "aws_internet_gateway" "of_vpc" {
              filter {
                name   = "attachment.vpc-id"
                values = [aws_vpc.made.id]
              }
              depends_on = [aws_internet_gateway.made]
            }
            data "aws_availability_zone" "a" { name = "us-west-2a" }
        """)
        state = json.loads((self.directory / "terraform.tfstate").read_text())
        made = {(r["type"], i.get("index_key")): i["attributes"] for r in state["resources"] if r["mode"] == "managed" for i in r["instances"]}
        vpc, group = made["aws_vpc", None], made["aws_vpc", None]["default_security_group_id"]
        same = ("id", "arn", "cidr_block", "main_route_table_id", "enable_dns_support", "owner_id", "instance_tenancy")
        self.subset({name: vpc[name] for name in same} | {"tags": {"Name": "made"}, "default": False, "state": None},
                    found["aws_vpc.tagged"])
        self.assertEqual(found["aws_vpc.tagged"]["cidr_block_associations"][0]["cidr_block"], "10.9.0.0/16")
        self.assertTrue(found["aws_vpc.default"]["default"])
        self.assertEqual(sorted(found["aws_vpcs.all"]["ids"]), sorted([vpc["id"], found["aws_vpc.default"]["id"]]))
        self.assertEqual(sorted(found["aws_subnets.web"]["ids"]), sorted(made["aws_subnet", key]["id"] for key in "ab"))
        self.subset({name: made["aws_subnet", "a"][name] for name in ("id", "arn", "vpc_id", "cidr_block", "availability_zone")}
                    | {"tags": {"Tier": "web"}, "default_for_az": False}, found["aws_subnet.a"])
        self.subset({"id": group, "name": "default", "vpc_id": vpc["id"]}, found["aws_security_group.default"])
        self.subset({"ids": [group], "vpc_ids": [vpc["id"]]}, found["aws_security_groups.of_vpc"])
        self.subset({"attachments": [{"state": "available", "vpc_id": vpc["id"]}]}, found["aws_internet_gateway.of_vpc"])
        self.subset({"id": "us-west-2a", "name_suffix": "a", "zone_id": "usw2-az2", "state": "available"},
                    found["aws_availability_zone.a"])
        self.assertIn("no EC2 VPC matches", self.refused('data "aws_vpc" "none" { cidr_block = "1.2.3.0/24" }'))
        self.assertIn("match; add arguments or filters", self.refused('data "aws_subnet" "any" {}'))

    def test_instances(self):
        """aws_instances, aws_autoscaling_groups."""
        found = self.apply("""
            resource "aws_launch_template" "made" {
              image_id      = "ami-0f1a7ca4000000001"
              instance_type = "t3.micro"
            }
            resource "aws_autoscaling_group" "made" {
              name               = "workers"
              availability_zones = ["us-west-2a"]
              min_size           = 2
              max_size           = 2
              launch_template { id = aws_launch_template.made.id }
              tag {
                key                 = "Role"
                value               = "worker"
                propagate_at_launch = true
              }
            }
            data "aws_instances" "workers" {
              instance_tags = { Role = "worker" }
              depends_on    = [aws_autoscaling_group.made]
            }
            data "aws_instances" "none" { instance_tags = { Role = "nobody" } }
            data "aws_autoscaling_groups" "all" {
              names      = ["workers"]
              depends_on = [aws_autoscaling_group.made]
            }
        """)
        workers = found["aws_instances.workers"]
        self.assertEqual((len(workers["ids"]), len(workers["private_ips"])), (2, 2))
        self.assertEqual(found["aws_instances.none"]["ids"], [])
        self.assertEqual(found["aws_autoscaling_groups.all"]["names"], ["workers"])

    def made(self):
        """Attributes of the objects that the last apply made, by type; one of each."""
        state = json.loads((self.directory / "terraform.tfstate").read_text())
        return {r["type"]: r["instances"][0]["attributes"] for r in state["resources"] if r["mode"] == "managed"}

    def same(self, made, found, *names):
        self.subset({name: made[name] for name in names}, found)

    def test_instance(self):
        """aws_instance, aws_key_pair, aws_launch_template, aws_eip."""
        found = self.apply("""
            resource "aws_key_pair" "made" {
              key_name   = "made"
              public_key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHbPhlyJvSe1sdCD5U3nGDaVGkKv9Gwl1PSq3GTc1Rnk made"
              tags       = { Team = "ops" }
            }
            resource "aws_instance" "made" {
              ami           = "ami-0f1a7ca4000000001"
              instance_type = "t3.micro"
              key_name      = aws_key_pair.made.key_name
              user_data     = "echo hello"
              tags          = { Name = "made" }
              ebs_block_device {
                device_name = "/dev/sdf"
                volume_size = 11
              }
            }
            resource "aws_eip" "made" {
              instance = aws_instance.made.id
              domain   = "vpc"
              tags     = { Name = "front" }
            }
            resource "aws_launch_template" "made" {
              name          = "made"
              image_id      = "ami-0f1a7ca4000000001"
              instance_type = "t3.micro"
              metadata_options { http_tokens = "required" }
              block_device_mappings {
                device_name = "/dev/xvda"
                ebs { volume_size = 20 }
              }
            }
            data "aws_instance" "tagged" {
              instance_tags = { Name = "made" }
              depends_on    = [aws_eip.made]
            }
            data "aws_instance" "whole" {
              instance_id   = aws_instance.made.id
              get_user_data = true
            }
            data "aws_key_pair" "it" { key_name = aws_key_pair.made.key_name }
            data "aws_launch_template" "it" { name = aws_launch_template.made.name }
            data "aws_eip" "it" {
              tags       = { Name = "front" }
              depends_on = [aws_eip.made]
            }
        """)
        made = self.made()
        instance = made["aws_instance"]
        self.same(instance, found["aws_instance.tagged"], "id", "arn", "ami", "instance_type", "private_ip", "subnet_id", "key_name",
                  "availability_zone", "vpc_security_group_ids")
        self.subset({"instance_state": "running", "tags": {"Name": "made"}, "instance_tags": {"Name": "made"}, "user_data_base64": "",
                     "user_data": hashlib.sha1(b"echo hello").hexdigest(), "public_ip": made["aws_eip"]["public_ip"]},
                    found["aws_instance.tagged"])
        for devices in ("root_block_device", "ebs_block_device"):
            self.assertEqual({each["volume_id"] for each in found["aws_instance.tagged"][devices]}, {each["volume_id"] for each in instance[devices]})
        self.assertEqual([each["volume_size"] for each in found["aws_instance.tagged"]["ebs_block_device"]], [11])
        self.assertRegex(found["aws_instance.tagged"]["launch_time"], r"^20\d\d-\d\d-\d\dT")
        self.assertEqual(found["aws_instance.whole"]["user_data_base64"], base64.b64encode(b"echo hello").decode())
        self.same(made["aws_key_pair"], found["aws_key_pair.it"], "arn", "fingerprint", "key_pair_id", "tags")
        self.assertEqual(found["aws_key_pair.it"]["id"], made["aws_key_pair"]["key_pair_id"])
        template = found["aws_launch_template.it"]
        self.same(made["aws_launch_template"], template, "id", "arn", "image_id", "instance_type", "latest_version")
        self.assertEqual(template["metadata_options"][0]["http_tokens"], "required")
        self.assertEqual(template["block_device_mappings"][0]["ebs"][0]["volume_size"], 20)
        self.same(made["aws_eip"], found["aws_eip.it"], "id", "arn", "public_ip", "association_id", "public_dns", "tags")
        self.assertEqual(found["aws_eip.it"]["instance_id"], instance["id"])
        self.assertIn("no instance matches", self.refused('data "aws_instance" "none" { instance_tags = { Name = "nobody" } }'))

    def test_route_table(self):
        found = self.apply("""
            resource "aws_vpc" "made" { cidr_block = "10.9.0.0/16" }
            resource "aws_subnet" "made" {
              vpc_id     = aws_vpc.made.id
              cidr_block = "10.9.1.0/24"
            }
            resource "aws_internet_gateway" "made" { vpc_id = aws_vpc.made.id }
            resource "aws_route_table" "made" {
              vpc_id = aws_vpc.made.id
              tags   = { Name = "public" }
              route {
                cidr_block = "0.0.0.0/0"
                gateway_id = aws_internet_gateway.made.id
              }
            }
            resource "aws_route_table_association" "made" {
              subnet_id      = aws_subnet.made.id
              route_table_id = aws_route_table.made.id
            }
            data "aws_route_table" "it" {
              subnet_id  = aws_subnet.made.id
              depends_on = [aws_route_table_association.made]
            }
        """)["aws_route_table.it"]
        made = self.made()
        self.same(made["aws_route_table"], found, "id", "arn", "vpc_id", "owner_id", "tags")
        self.assertEqual([(r["cidr_block"], r["gateway_id"], r["nat_gateway_id"]) for r in found["routes"]],
                         [("0.0.0.0/0", made["aws_internet_gateway"]["id"], "")])
        self.assertEqual([(a["subnet_id"], a["main"]) for a in found["associations"]], [(made["aws_subnet"]["id"], False)])

    def test_balancers(self):
        """aws_lb, aws_lb_target_group, aws_elb, aws_acm_certificate."""
        found = self.apply("""
            resource "aws_vpc" "made" { cidr_block = "10.9.0.0/16" }
            resource "aws_subnet" "made" {
              count             = 2
              vpc_id            = aws_vpc.made.id
              cidr_block        = "10.9.${count.index}.0/24"
              availability_zone = ["us-west-2a", "us-west-2b"][count.index]
            }
            resource "aws_lb" "made" {
              name     = "made"
              internal = true
              subnets  = aws_subnet.made[*].id
              tags     = { Role = "front" }
            }
            resource "aws_lb_target_group" "made" {
              name     = "made"
              port     = 8080
              protocol = "HTTP"
              vpc_id   = aws_vpc.made.id
              health_check { path = "/health" }
            }
            resource "aws_elb" "made" {
              name               = "classic"
              availability_zones = ["us-west-2a"]
              listener {
                instance_port     = 80
                instance_protocol = "http"
                lb_port           = 80
                lb_protocol       = "http"
              }
            }
            resource "tls_private_key" "made" { algorithm = "RSA" }
            resource "tls_self_signed_cert" "made" {
              private_key_pem       = tls_private_key.made.private_key_pem
              validity_period_hours = 24
              allowed_uses          = ["server_auth"]
              subject { common_name = "made.example.com" }
            }
            resource "aws_acm_certificate" "made" {
              private_key      = tls_private_key.made.private_key_pem
              certificate_body = tls_self_signed_cert.made.cert_pem
              tags             = { Name = "made" }
            }
            data "aws_lb" "named" { name = aws_lb.made.name }
            data "aws_lb" "tagged" {
              tags       = { Role = "front" }
              depends_on = [aws_lb.made]
            }
            data "aws_lb_target_group" "it" { arn = aws_lb_target_group.made.arn }
            data "aws_elb" "it" { name = aws_elb.made.name }
            data "aws_acm_certificate" "it" {
              domain     = "made.example.com"
              depends_on = [aws_acm_certificate.made]
            }
        """)
        made = self.made()
        for way in ("named", "tagged"):
            self.same(made["aws_lb"], found["aws_lb." + way], "id", "arn", "arn_suffix", "dns_name", "zone_id", "internal", "vpc_id", "idle_timeout",
                      "subnets", "load_balancer_type", "tags")
        self.assertEqual(found["aws_lb.named"]["access_logs"], [{"bucket": "", "enabled": False, "prefix": None}])
        self.assertEqual({each["subnet_id"] for each in found["aws_lb.named"]["subnet_mapping"]}, set(made["aws_lb"]["subnets"]))
        self.same(made["aws_lb_target_group"], found["aws_lb_target_group.it"], "id", "name", "arn_suffix", "port", "protocol", "vpc_id",
                  "target_type", "health_check")
        self.assertFalse(found["aws_lb_target_group.it"]["stickiness"][0]["enabled"])
        self.same(made["aws_elb"], found["aws_elb.it"], "id", "arn", "dns_name", "idle_timeout", "health_check")
        self.assertEqual([each["lb_port"] for each in found["aws_elb.it"]["listener"]], [80])
        self.subset({"arn": made["aws_acm_certificate"]["arn"], "status": "ISSUED", "tags": {"Name": "made"}}, found["aws_acm_certificate.it"])
        self.assertIn("BEGIN CERTIFICATE", found["aws_acm_certificate.it"]["certificate"])
        self.assertIn("nothing matches the name", self.refused('data "aws_lb" "none" { name = "none" }'))
        self.assertIn("no certificate matches the domain", self.refused('data "aws_acm_certificate" "none" { domain = "example.org" }'))

    def test_storage(self):
        """aws_db_instance, aws_db_subnet_group, aws_efs_file_system, aws_iam_instance_profile."""
        found = self.apply("""
            resource "aws_vpc" "made" { cidr_block = "10.9.0.0/16" }
            resource "aws_subnet" "made" {
              count             = 2
              vpc_id            = aws_vpc.made.id
              cidr_block        = "10.9.${count.index}.0/24"
              availability_zone = ["us-west-2a", "us-west-2b"][count.index]
            }
            resource "aws_db_subnet_group" "made" {
              name       = "made"
              subnet_ids = aws_subnet.made[*].id
            }
            resource "aws_db_instance" "made" {
              identifier           = "db-made"
              engine               = "postgres"
              instance_class       = "db.t3.micro"
              allocated_storage    = 20
              username             = "admin_of_it"
              password             = "not-for-long"
              db_subnet_group_name = aws_db_subnet_group.made.name
              skip_final_snapshot  = true
              tags                 = { Name = "made" }
            }
            resource "aws_efs_file_system" "made" {
              creation_token = "made"
              encrypted      = true
              tags           = { Name = "made" }
            }
            resource "aws_iam_role" "made" {
              name               = "made"
              assume_role_policy = jsonencode({ Version = "2012-10-17", Statement = [] })
            }
            resource "aws_iam_instance_profile" "made" {
              name = "profile"
              role = aws_iam_role.made.name
            }
            data "aws_db_instance" "it" { db_instance_identifier = aws_db_instance.made.identifier }
            data "aws_db_subnet_group" "it" { name = aws_db_subnet_group.made.name }
            data "aws_efs_file_system" "it" { file_system_id = aws_efs_file_system.made.id }
            data "aws_iam_instance_profile" "it" { name = aws_iam_instance_profile.made.name }
        """)
        made = self.made()
        database = made["aws_db_instance"]
        self.same(database, found["aws_db_instance.it"], "address", "port", "endpoint", "engine", "allocated_storage", "resource_id", "tags")
        self.subset({"id": "db-made", "db_instance_arn": database["arn"], "db_instance_class": "db.t3.micro", "db_subnet_group": "made",
                     "master_username": "admin_of_it"}, found["aws_db_instance.it"])
        self.same(made["aws_db_subnet_group"], found["aws_db_subnet_group.it"], "id", "arn", "vpc_id", "description")
        self.assertEqual(set(found["aws_db_subnet_group.it"]["subnet_ids"]), set(made["aws_db_subnet_group"]["subnet_ids"]))
        self.same(made["aws_efs_file_system"], found["aws_efs_file_system.it"], "id", "arn", "dns_name", "encrypted", "creation_token", "name", "tags")
        self.subset({"role_name": "made", "role_arn": made["aws_iam_role"]["arn"], "arn": made["aws_iam_instance_profile"]["arn"]},
                    found["aws_iam_instance_profile.it"])
        self.assertIn("no DB instance has this identifier", self.refused('data "aws_db_instance" "none" { db_instance_identifier = "none" }'))

    def test_names(self):
        """aws_iam_policy, aws_iam_role, aws_kms_alias, aws_kms_key, aws_route53_zone, aws_secretsmanager_secret,
        aws_ssm_parameter, aws_canonical_user_id, aws_default_tags."""
        found = self.apply("""
            provider "aws" {
              default_tags { tags = { Team = "ops" } }
            }
            resource "aws_iam_role" "made" {
              name               = "made"
              assume_role_policy = jsonencode({ Version = "2012-10-17", Statement = [] })
            }
            resource "aws_iam_policy" "made" {
              name   = "made"
              policy = jsonencode({ Version = "2012-10-17", Statement = [{ Effect = "Allow", Action = "s3:*", Resource = "*" }] })
            }
            resource "aws_kms_key" "made" { description = "made" }
            resource "aws_kms_alias" "made" {
              name          = "alias/made"
              target_key_id = aws_kms_key.made.id
            }
            resource "aws_route53_zone" "made" { name = "example.com" }
            resource "aws_secretsmanager_secret" "made" { name = "made" }
            resource "aws_ssm_parameter" "made" {
              for_each = { String = "seen", SecureString = "hidden value" }
              name     = "/made/${each.key}"
              type     = each.key
              value    = each.value
            }
            data "aws_iam_role" "it" { name = aws_iam_role.made.name }
            data "aws_iam_policy" "it" { name = aws_iam_policy.made.name }
            data "aws_kms_alias" "it" { name = aws_kms_alias.made.name }
            data "aws_kms_key" "it" { key_id = aws_kms_alias.made.name }
            data "aws_route53_zone" "it" {
              name       = "example.com."
              depends_on = [aws_route53_zone.made]
            }
            data "aws_secretsmanager_secret" "it" { name = aws_secretsmanager_secret.made.name }
            data "aws_ssm_parameter" "plain" { name = aws_ssm_parameter.made["String"].name }
            data "aws_ssm_parameter" "secret" { name = aws_ssm_parameter.made["SecureString"].name }
            data "aws_canonical_user_id" "it" {}
            data "aws_default_tags" "it" {}
            output "plain" { value = data.aws_ssm_parameter.plain.insecure_value }
        """)
        state = json.loads((self.directory / "terraform.tfstate").read_text())
        made = {r["type"]: r["instances"][0]["attributes"] for r in state["resources"] if r["mode"] == "managed"}
        for kind, names in {"aws_iam_role": ("arn", "unique_id", "create_date", "path"),
                            "aws_iam_policy": ("arn", "policy_id", "path"),
                            "aws_kms_alias": ("arn", "target_key_arn", "target_key_id"),
                            "aws_route53_zone": ("arn", "zone_id", "name", "name_servers", "comment"),
                            "aws_secretsmanager_secret": ("arn", "name")}.items():
            self.subset({name: made[kind][name] for name in names}, found[kind + ".it"])
        # A data source has the document as IAM returns it. A resource keeps the configuration's text.
        for kind, name in ("aws_iam_role", "assume_role_policy"), ("aws_iam_policy", "policy"):
            self.assertEqual(json.loads(found[kind + ".it"][name]), json.loads(made[kind][name]))
        self.subset({"arn": made["aws_kms_key"]["arn"], "enabled": True, "key_usage": "ENCRYPT_DECRYPT"}, found["aws_kms_key.it"])
        self.assertEqual(found["aws_iam_role.it"]["tags"], {"Team": "ops"})
        self.subset({"value": "seen", "insecure_value": "seen", "type": "String"}, found["aws_ssm_parameter.plain"])
        self.subset({"value": "hidden value", "insecure_value": None}, found["aws_ssm_parameter.secret"])
        self.assertNotIn("hidden value", self.terrace("show"), "a secret is shown")
        self.assertEqual(found["aws_default_tags.it"]["tags"], {"Team": "ops"})
        self.assertRegex(found["aws_canonical_user_id.it"]["id"], "^[0-9a-f]+$")
        self.assertIn("private one is found with private_zone", self.refused('data "aws_route53_zone" "none" { name = "example.org" }'))
        self.assertIn("it does not exist", self.refused('data "aws_ssm_parameter" "none" { name = "/none" }'))

    def test_s3_bucket(self):
        s3 = world.session(self.moto.endpoint)("s3")
        place = {"LocationConstraint": world.REGION}
        for name in ("plain", "site"):
            s3.create_bucket(Bucket=name, CreateBucketConfiguration=place)
        s3.put_bucket_website(Bucket="site", WebsiteConfiguration={"IndexDocument": {"Suffix": "index.html"}})
        found = self.apply("""
            data "aws_s3_bucket" "plain" { bucket = "plain" }
            data "aws_s3_bucket" "site" { bucket = "site" }
        """)
        self.subset({"id": "plain", "arn": "arn:aws:s3:::plain", "bucket_domain_name": "plain.s3.amazonaws.com",
                     "bucket_region": "us-west-2", "bucket_regional_domain_name": "plain.s3.us-west-2.amazonaws.com",
                     "hosted_zone_id": "Z3BJ6K6RIION7M", "website_endpoint": "", "website_domain": ""},
                    found["aws_s3_bucket.plain"])
        self.subset({"website_endpoint": "site.s3-website-us-west-2.amazonaws.com",
                     "website_domain": "s3-website-us-west-2.amazonaws.com"}, found["aws_s3_bucket.site"])
        self.assertIn("there is no bucket of this name", self.refused('data "aws_s3_bucket" "none" { bucket = "none" }'))

    def test_s3_object(self):
        s3 = world.session(self.moto.endpoint)("s3")
        s3.create_bucket(Bucket="files", CreateBucketConfiguration={"LocationConstraint": world.REGION})
        s3.put_bucket_versioning(Bucket="files", VersioningConfiguration={"Status": "Enabled"})
        first = s3.put_object(Bucket="files", Key="a/config.json", Body=b'{"a":1}', ContentType="application/json",
                              CacheControl="no-cache", Metadata={"made": "here"}, Tagging="Name=config")
        s3.put_object(Bucket="files", Key="a/config.json", Body=b'{"a":2}', ContentType="application/json")
        s3.put_object(Bucket="files", Key="binary", Body=b"\xff\x00", ContentType="application/octet-stream")
        found = self.apply(f"""
            data "aws_s3_object" "now" {{
              bucket = "files"
              key    = "a/config.json"
            }}
            data "aws_s3_object" "then" {{
              bucket     = "files"
              key        = "a/config.json"
              version_id = "{first["VersionId"]}"
            }}
            data "aws_s3_object" "part" {{
              bucket = "files"
              key    = "a/config.json"
              range  = "bytes=0-3"
            }}
            data "aws_s3_object" "binary" {{
              bucket = "files"
              key    = "binary"
            }}
        """)
        self.subset({"id": "files/a/config.json", "body": '{"a":2}', "content_length": 7, "tags": {}, "storage_class": "STANDARD",
                     "content_type": "application/json", "arn": "arn:aws:s3:::files/a/config.json"}, found["aws_s3_object.now"])
        then = found["aws_s3_object.then"]
        self.subset({"body": '{"a":1}', "cache_control": "no-cache", "metadata": {"made": "here"}, "tags": {"Name": "config"},
                     "version_id": first["VersionId"], "etag": first["ETag"].strip('"')}, then)
        self.assertRegex(then["last_modified"], r"^\w{3}, \d\d \w{3} \d{4} \d\d:\d\d:\d\d UTC$")
        self.assertEqual(found["aws_s3_object.part"]["body"], '{"a"')
        self.assertIsNone(found["aws_s3_object.binary"]["body"])
        self.assertIn("there is no such object", self.refused('data "aws_s3_object" "none" {\n bucket = "files"\n key = "no"\n}'))

    def test_secretsmanager_secret_version(self):
        secrets = world.session(self.moto.endpoint)("secretsmanager")
        arn = secrets.create_secret(Name="token", SecretString="the first")["ARN"]
        first = secrets.get_secret_value(SecretId=arn)["VersionId"]
        second = secrets.put_secret_value(SecretId=arn, SecretString="the second")["VersionId"]
        secrets.create_secret(Name="bytes", SecretBinary=b"\x01\x02")
        found = self.apply(f"""
            data "aws_secretsmanager_secret_version" "now" {{ secret_id = "token" }}
            data "aws_secretsmanager_secret_version" "stage" {{
              secret_id     = "{arn}"
              version_stage = "AWSPREVIOUS"
            }}
            data "aws_secretsmanager_secret_version" "version" {{
              secret_id  = "{arn}"
              version_id = "{first}"
            }}
            data "aws_secretsmanager_secret_version" "bytes" {{ secret_id = "bytes" }}
            output "shown" {{
              value     = data.aws_secretsmanager_secret_version.now.secret_string
              sensitive = true
            }}
        """)
        now = found["aws_secretsmanager_secret_version.now"]
        self.subset({"arn": arn, "id": "token|AWSCURRENT", "secret_string": "the second", "version_id": second,
                     "version_stages": ["AWSCURRENT"]}, now)
        self.assertRegex(now["created_date"], r"^\d{4}-\d\d-\d\dT")
        self.assertEqual(found["aws_secretsmanager_secret_version.stage"]["secret_string"], "the first")
        self.assertEqual(found["aws_secretsmanager_secret_version.version"]["version_stages"], ["AWSPREVIOUS"])
        self.assertEqual(found["aws_secretsmanager_secret_version.bytes"]["secret_binary"], "AQI=")
        self.assertNotIn("the second", self.terrace("show"), "a secret is shown")
        message = self.refused('data "aws_secretsmanager_secret_version" "none" { secret_id = "none" }')
        self.assertIn("ResourceNotFoundException", message)


    # What is expected in the four tests below is what hashicorp/aws 5.100 wrote for the same objects of the same emulator.

    def test_vpc(self):
        ec2 = world.session(self.moto.endpoint)("ec2")
        tags = [{"ResourceType": "vpc", "Tags": [{"Key": "Kind", "Value": "test"}]}]
        vpc = ec2.create_vpc(CidrBlock="10.9.0.0/16", AmazonProvidedIpv6CidrBlock=True, TagSpecifications=tags)["Vpc"]["VpcId"]
        ec2.modify_vpc_attribute(VpcId=vpc, EnableDnsHostnames={"Value": True})
        found = self.apply(f"""
            data "aws_vpc" "id" {{ id = "{vpc}" }}
            data "aws_vpc" "tags" {{ tags = {{ Kind = "test" }} }}
            data "aws_vpc" "default" {{ default = true }}
            data "aws_vpc" "filtered" {{
              filter {{
                name   = "cidr"
                values = ["10.9.0.0/16"]
              }}
            }}
        """)
        one = found["aws_vpc.id"]
        self.subset({"arn": f"arn:aws:ec2:us-west-2:123456789012:vpc/{vpc}", "cidr_block": "10.9.0.0/16", "default": False,
                     "dhcp_options_id": "default", "enable_dns_hostnames": True, "enable_dns_support": True,
                     "enable_network_address_usage_metrics": False, "id": vpc, "instance_tenancy": "default",
                     "owner_id": "123456789012", "state": None, "tags": {"Kind": "test"}}, one)
        self.assertRegex(one["ipv6_association_id"], "^vpc-cidr-assoc-")
        self.assertRegex(one["ipv6_cidr_block"], "::/56$")
        self.assertRegex(one["main_route_table_id"], "^rtb-")
        self.subset({"cidr_block": "10.9.0.0/16", "state": "associated"}, one["cidr_block_associations"][0])
        self.assertEqual([vpc, vpc], [found["aws_vpc.tags"]["id"], found["aws_vpc.filtered"]["id"]])
        self.subset({"cidr_block": "172.31.0.0/16", "default": True, "ipv6_cidr_block": "", "tags": {}}, found["aws_vpc.default"])
        self.assertIn("no EC2 VPC matches the arguments and filters", self.refused('data "aws_vpc" "none" { id = "vpc-0" }'))
        self.assertIn("2 match; add arguments or filters so that only one matches", self.refused('data "aws_vpc" "all" {}'))

    def test_subnet_and_security_group(self):
        ec2 = world.session(self.moto.endpoint)("ec2")
        vpc = ec2.create_vpc(CidrBlock="10.9.0.0/16")["Vpc"]["VpcId"]
        subnets = [ec2.create_subnet(VpcId=vpc, CidrBlock=f"10.9.{i}.0/24", AvailabilityZone=f"us-west-2{zone}")["Subnet"]["SubnetId"]
                   for i, zone in enumerate("ab")]
        group = ec2.create_security_group(GroupName="one", Description="of one", VpcId=vpc)["GroupId"]
        found = self.apply(f"""
            data "aws_subnet" "id" {{ id = "{subnets[0]}" }}
            data "aws_subnet" "zone" {{
              vpc_id            = "{vpc}"
              availability_zone = "us-west-2b"
            }}
            data "aws_subnets" "all" {{
              filter {{
                name   = "vpc-id"
                values = ["{vpc}"]
              }}
            }}
            data "aws_subnets" "none" {{ tags = {{ a = "b" }} }}
            data "aws_security_group" "id" {{ id = "{group}" }}
            data "aws_security_group" "name" {{
              name   = "one"
              vpc_id = "{vpc}"
            }}
        """)
        self.subset({"arn": f"arn:aws:ec2:us-west-2:123456789012:subnet/{subnets[0]}", "assign_ipv6_address_on_creation": False,
                     "availability_zone": "us-west-2a", "availability_zone_id": "usw2-az2", "available_ip_address_count": 251,
                     "cidr_block": "10.9.0.0/24", "customer_owned_ipv4_pool": "", "default_for_az": False, "enable_dns64": False,
                     "enable_lni_at_device_index": 0, "ipv6_cidr_block": "", "ipv6_cidr_block_association_id": "",
                     "map_public_ip_on_launch": False, "outpost_arn": "", "private_dns_hostname_type_on_launch": "ip-name",
                     "state": "available", "tags": {}, "vpc_id": vpc}, found["aws_subnet.id"])
        self.assertEqual(found["aws_subnet.zone"]["id"], subnets[1])
        self.subset({"id": "us-west-2", "ids": subnets}, found["aws_subnets.all"])
        self.assertEqual(found["aws_subnets.none"]["ids"], [])
        wanted = {"arn": f"arn:aws:ec2:us-west-2:123456789012:security-group/{group}", "description": "of one", "id": group,
                  "name": "one", "tags": {}, "vpc_id": vpc}
        self.subset(wanted, found["aws_security_group.id"])
        self.subset(wanted, found["aws_security_group.name"])

    def test_route53_zone(self):
        route53 = world.session(self.moto.endpoint)("route53")
        vpc = world.session(self.moto.endpoint)("ec2").describe_vpcs()["Vpcs"][0]["VpcId"]
        zone = route53.create_hosted_zone(Name="example.test", CallerReference="1", HostedZoneConfig={"Comment": "mine"})["HostedZone"]
        route53.create_hosted_zone(Name="example.test", CallerReference="2", VPC={"VPCRegion": "us-west-2", "VPCId": vpc},
                                   HostedZoneConfig={"Comment": "inner", "PrivateZone": True})
        zone_id = zone["Id"].split("/")[-1]
        found = self.apply(f"""
            data "aws_route53_zone" "name" {{ name = "example.test." }}
            data "aws_route53_zone" "id" {{ zone_id = "{zone_id}" }}
            data "aws_route53_zone" "private" {{
              name         = "example.test"
              private_zone = true
            }}
            data "aws_route53_zone" "vpc" {{ vpc_id = "{vpc}" }}
        """)
        wanted = {"arn": f"arn:aws:route53:::hostedzone/{zone_id}", "caller_reference": "1", "comment": "mine", "id": zone_id,
                  "linked_service_principal": None, "name": "example.test", "primary_name_server": "ns-2048.awsdns-64.com",
                  "private_zone": False, "resource_record_set_count": 2, "tags": {}, "vpc_id": None, "zone_id": zone_id}
        self.subset(wanted, found["aws_route53_zone.name"])
        self.subset(wanted, found["aws_route53_zone.id"])
        self.assertEqual(len(found["aws_route53_zone.id"]["name_servers"]), 4)
        self.assertEqual(["inner", "inner"], [found[f"aws_route53_zone.{name}"]["comment"] for name in ("private", "vpc")])
        message = self.refused('data "aws_route53_zone" "none" { name = "other.test" }')
        self.assertIn("no zone matches", message)

    def test_autoscaling_group_and_instances(self):
        found = self.apply("""
            data "aws_vpc" "default" { default = true }
            data "aws_subnet" "one" {
              vpc_id            = data.aws_vpc.default.id
              availability_zone = "us-west-2a"
            }
            data "aws_ami" "any" {
              most_recent = true
              owners      = ["amazon"]
            }
            resource "aws_launch_template" "it" {
              name          = "template"
              image_id      = data.aws_ami.any.id
              instance_type = "t3.micro"
            }
            resource "aws_autoscaling_group" "it" {
              name                = "group"
              min_size            = 1
              max_size            = 2
              vpc_zone_identifier = [data.aws_subnet.one.id]
              launch_template {
                id      = aws_launch_template.it.id
                version = "$Latest"
              }
              tag {
                key                 = "Kind"
                value               = "test"
                propagate_at_launch = true
              }
            }
            data "aws_autoscaling_group" "it" { name = aws_autoscaling_group.it.name }
            data "aws_autoscaling_groups" "it" {
              filter {
                name   = "tag:Kind"
                values = [one(aws_autoscaling_group.it.tag).value]
              }
            }
            data "aws_instances" "it" { instance_tags = { Kind = one(aws_autoscaling_group.it.tag).value } }
        """)
        group = found["aws_autoscaling_group.it"]
        self.subset({"availability_zones": ["us-west-2a"], "default_cooldown": 300, "desired_capacity": 1, "desired_capacity_type": "",
                     "enabled_metrics": [], "health_check_grace_period": 300, "health_check_type": "EC2", "id": "group",
                     "instance_maintenance_policy": [], "launch_configuration": "", "load_balancers": [], "max_instance_lifetime": 0,
                     "max_size": 2, "min_size": 1, "mixed_instances_policy": [], "name": "group", "placement_group": "",
                     "new_instances_protected_from_scale_in": False, "predicted_capacity": 0, "status": "", "suspended_processes": [],
                     "tag": [{"key": "Kind", "propagate_at_launch": True, "value": "test"}], "target_group_arns": [],
                     "termination_policies": ["Default"], "traffic_source": [], "warm_pool": [], "warm_pool_size": 0}, group)
        self.subset({"name": "template", "version": "$Latest"}, group["launch_template"][0])
        self.assertEqual(found["aws_subnet.one"]["id"], group["vpc_zone_identifier"])
        self.subset({"id": "us-west-2", "names": ["group"], "arns": [group["arn"]]}, found["aws_autoscaling_groups.it"])
        instances = found["aws_instances.it"]
        self.assertEqual([1, 1], [len(instances["ids"]), len(instances["private_ips"])])
        message = self.refused('data "aws_autoscaling_group" "none" { name = "none" }')
        self.assertIn("it does not exist", message)


    def test_published(self):
        """aws_arn, aws_cloudtrail_service_account, aws_elb_hosted_zone_id, aws_regions, aws_service_principal."""
        found = self.apply("""
            data "aws_arn" "it" { arn = "arn:aws:logs:us-west-2:123456789012:log-group:builds:*" }
            data "aws_cloudtrail_service_account" "here" {}
            data "aws_elb_hosted_zone_id" "here" {}
            data "aws_elb_hosted_zone_id" "there" { region = "eu-central-1" }
            data "aws_regions" "enabled" {}
            data "aws_service_principal" "here" { service_name = "ec2" }
            data "aws_service_principal" "china" {
              service_name = "ec2"
              region       = "cn-north-1"
            }
        """)
        self.assertEqual({"id": "arn:aws:logs:us-west-2:123456789012:log-group:builds:*", "partition": "aws", "service": "logs",
                          "region": "us-west-2", "account": "123456789012", "resource": "log-group:builds:*",
                          "arn": "arn:aws:logs:us-west-2:123456789012:log-group:builds:*"}, found["aws_arn.it"])
        self.subset({"id": "113285607260", "arn": "arn:aws:iam::113285607260:root"}, found["aws_cloudtrail_service_account.here"])
        self.assertEqual(found["aws_elb_hosted_zone_id.here"]["id"], "Z1H1FL5HABSF5")
        self.subset({"id": "Z215JYRZR1TBD5", "region": "eu-central-1"}, found["aws_elb_hosted_zone_id.there"])
        self.assertEqual(found["aws_regions.enabled"]["id"], "aws")
        self.assertLessEqual({"us-west-2", "eu-central-1"}, set(found["aws_regions.enabled"]["names"]))
        self.subset({"name": "ec2.amazonaws.com", "id": "ec2.us-west-2.amazonaws.com"}, found["aws_service_principal.here"])
        self.subset({"name": "ec2.amazonaws.com.cn", "suffix": "amazonaws.com.cn"}, found["aws_service_principal.china"])
        self.assertIn("It must be an ARN", self.refused('data "aws_arn" "none" { arn = "builds" }'))
        self.assertIn("use the service cloudtrail.amazonaws.com",
                      self.refused('data "aws_cloudtrail_service_account" "new" { region = "mx-central-1" }'))

    def test_regions_are_asked_for_by_filters(self):
        """The emulator gives the same ones whatever is asked for."""
        proxy = world.Proxy(self.moto.endpoint)
        self.addCleanup(proxy.close)
        self.terrace = world.Terrace(self.directory, world.environment(proxy.endpoint))
        self.apply("""
            data "aws_regions" "off" {
              all_regions = true

              filter {
                name   = "opt-in-status"
                values = ["not-opted-in"]
              }
            }
        """)
        asked = next(request.parameters for request in proxy.requests if request.operation == "DescribeRegions")
        self.subset({"AllRegions": ["true"], "Filter.1.Name": ["opt-in-status"], "Filter.1.Value.1": ["not-opted-in"]}, asked)

    def test_ip_ranges(self):
        def prefix(version, block, region, service):
            return {f"ip{version}_prefix": block, "region": region, "service": service, "network_border_group": region}
        document = {"syncToken": "1763121962", "createDate": "2025-11-14-12-06-02",
                    "prefixes": [prefix("", "203.0.113.0/24", "us-west-2", "S3"), prefix("", "198.51.100.0/24", "us-west-2", "S3"),
                                 prefix("", "192.0.2.0/24", "eu-central-1", "S3"), prefix("", "192.0.2.0/25", "us-west-2", "EC2")],
                    "ipv6_prefixes": [prefix("v6", "2001:db8::/32", "us-west-2", "S3")]}
        # A proxy with nobody behind it is a server of whatever its first function says.
        server = world.Proxy(self.moto.endpoint)
        self.addCleanup(server.close)
        server.before = lambda _, request: (200, json.dumps(document).encode()) if request.path == "/ranges.json" else (404, b"")
        found = self.apply(f"""
            data "aws_ip_ranges" "here" {{
              url      = "{server.endpoint}/ranges.json"
              services = ["s3"]
              regions  = ["US-west-2"]
            }}
            data "aws_ip_ranges" "everywhere" {{
              url      = "{server.endpoint}/ranges.json"
              services = ["S3", "EC2"]
            }}
        """)
        self.subset({"id": "1763121962", "sync_token": 1763121962, "create_date": "2025-11-14-12-06-02",
                     "cidr_blocks": ["198.51.100.0/24", "203.0.113.0/24"], "ipv6_cidr_blocks": ["2001:db8::/32"]}, found["aws_ip_ranges.here"])
        self.assertEqual(len(found["aws_ip_ranges.everywhere"]["cidr_blocks"]), 4)
        ranges = 'data "aws_ip_ranges" "none" {{\nservices = ["S3"]\nurl = "{}"\n}}'
        self.assertIn("returned status 404", self.refused(ranges.format(server.endpoint + "/other.json")))
        document["syncToken"] = ""
        self.assertIn("not the document that AWS publishes", " ".join(self.refused(ranges.format(server.endpoint + "/ranges.json")).split()))

    def test_ami_ids(self):
        found = self.apply("""
            data "aws_ami_ids" "stable" {
              owners     = ["075585003325"]
              name_regex = "^Flatcar-stable-[0-9.]+-hvm$"
            }
            data "aws_ami_ids" "arm" {
              owners         = ["075585003325", "125523088429"]
              sort_ascending = true

              filter {
                name   = "architecture"
                values = ["x86_64"]
              }
            }
            data "aws_ami_ids" "none" {
              owners     = ["self"]
              name_regex = "nothing"
            }
        """)
        self.assertEqual(found["aws_ami_ids.stable"]["ids"], ["ami-0f1a7ca4000000001"])
        self.assertEqual(len(found["aws_ami_ids.arm"]["ids"]), 7)
        self.assertEqual(found["aws_ami_ids.none"]["ids"], [])
        self.assertIn("It must be a regular expression", self.refused('data "aws_ami_ids" "wrong" {\nowners = ["self"]\nname_regex = "("\n}'))

    def test_eips(self):
        ec2 = world.session(self.moto.endpoint)("ec2")
        made = [ec2.allocate_address(Domain="vpc") for _ in range(2)]
        ec2.create_tags(Resources=[made[0]["AllocationId"]], Tags=[{"Key": "Use", "Value": "gate"}])
        found = self.apply("""
            data "aws_eips" "all" {}
            data "aws_eips" "gate" { tags = { Use = "gate" } }
        """)
        self.assertEqual(sorted(found["aws_eips.all"]["public_ips"]), sorted(each["PublicIp"] for each in made))
        self.subset({"id": "us-west-2", "allocation_ids": [made[0]["AllocationId"]], "public_ips": [made[0]["PublicIp"]]}, found["aws_eips.gate"])

    def test_route53_records(self):
        route53 = world.session(self.moto.endpoint)("route53")
        zone = route53.create_hosted_zone(Name="example.test", CallerReference="1")["HostedZone"]["Id"].split("/")[-1]
        plain = {"Name": "www.example.test.", "Type": "A", "TTL": 60, "ResourceRecords": [{"Value": "10.0.0.1"}, {"Value": "10.0.0.2"}]}
        near = {"Name": "near.example.test.", "Type": "A", "SetIdentifier": "de", "GeoLocation": {"CountryCode": "DE"},
                "AliasTarget": {"HostedZoneId": zone, "DNSName": "www.example.test.", "EvaluateTargetHealth": True}}
        route53.change_resource_record_sets(HostedZoneId=zone, ChangeBatch={"Changes": [
            {"Action": "CREATE", "ResourceRecordSet": record} for record in (plain, near)]})
        found = self.apply(f"""
            data "aws_route53_records" "all" {{ zone_id = "{zone}" }}
            data "aws_route53_records" "some" {{
              zone_id    = "{zone}"
              name_regex = "^(www|near)\\\\."
            }}
        """)
        self.assertEqual(len(found["aws_route53_records.all"]["resource_record_sets"]), 4)
        alias, address = found["aws_route53_records.some"]["resource_record_sets"]
        self.subset({"name": "www.example.test.", "type": "A", "ttl": 60, "alias_target": None, "weight": None,
                     "resource_records": [{"value": "10.0.0.1"}, {"value": "10.0.0.2"}]}, address)
        self.subset({"set_identifier": "de", "geolocation": {"continent_code": None, "country_code": "DE", "subdivision_code": None},
                     "alias_target": {"dns_name": "www.example.test.", "evaluate_target_health": True, "hosted_zone_id": zone}}, alias)

    def test_ec2_instance_type(self):
        found = self.apply("""
            data "aws_ec2_instance_type" "small" { instance_type = "t3.micro" }
            data "aws_ec2_instance_type" "disk" { instance_type = "i3.large" }
            data "aws_ec2_instance_type" "large" { instance_type = "dl1.24xlarge" }
            data "aws_ec2_instance_type" "trained" { instance_type = "inf1.24xlarge" }
        """)
        self.subset({"id": "t3.micro", "default_vcpus": 2, "memory_size": 1024, "burstable_performance_supported": True, "bare_metal": False,
                     "hypervisor": "nitro", "supported_architectures": ["x86_64"], "gpus": [], "instance_disks": [], "total_gpu_memory": None,
                     "ebs_encryption_support": "supported", "maximum_network_interfaces": 2, "valid_threads_per_core": [1, 2]},
                    found["aws_ec2_instance_type.small"])
        self.subset({"instance_disks": [{"count": 1, "size": 475, "type": "ssd"}], "total_instance_storage": 475, "ebs_nvme_support": "supported"},
                    found["aws_ec2_instance_type.disk"])
        self.subset({"gpus": [{"count": 8, "manufacturer": "Habana", "memory_size": 32768, "name": "Gaudi HL-205"}], "total_gpu_memory": 262144,
                     "ebs_performance_baseline_iops": 80000, "ebs_performance_baseline_throughput": 2375, "efa_maximum_interfaces": 4},
                    found["aws_ec2_instance_type.large"])
        self.subset({"baseline_bandwidth": 100, "index": 0, "maximum_interfaces": 15, "peak_bandwidth": 100, "performance": "100 Gigabit"},
                    found["aws_ec2_instance_type.large"]["network_cards"][0])
        self.assertEqual(found["aws_ec2_instance_type.trained"]["neuron_devices"],
                         [{"core_count": 4, "core_version": 1, "count": 16, "memory_size": 8192, "name": "Inferentia"}])
        self.assertIn("has no type with this name", self.refused('data "aws_ec2_instance_type" "none" { instance_type = "t99.micro" }'))

    def test_ec2_instance_type_offerings(self):
        found = self.apply("""
            data "aws_ec2_instance_type_offerings" "old" {
              location_type = "availability-zone"
              filter {
                name   = "instance-type"
                values = ["t2.micro"]
              }
            }
        """)["aws_ec2_instance_type_offerings.old"]
        self.assertEqual(sorted(found["locations"]), ["us-west-2a", "us-west-2b", "us-west-2c"])
        self.assertEqual(found["instance_types"], ["t2.micro"] * 3)


if __name__ == "__main__":
    unittest.main()
