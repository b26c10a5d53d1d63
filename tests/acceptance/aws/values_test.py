"""The plan rejects values that AWS would reject or alter. Valid values are applied as written.

usage: values_test.py [ValuesTest.test_NAME...]"""

import json
import pathlib
import tempfile
import unittest

import world


class ValuesTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.moto = world.Moto()

    @classmethod
    def tearDownClass(cls):
        cls.moto.close()

    def setUp(self):
        self.folder = tempfile.TemporaryDirectory(prefix="terrace-values-")
        self.directory = pathlib.Path(self.folder.name)
        self.terrace = world.Terrace(self.directory, world.environment(self.moto.endpoint))
        self.client = world.session(self.moto.endpoint)

    def tearDown(self):
        self.folder.cleanup()
        self.moto.reset()

    def write(self, text, region=world.REGION):
        (self.directory / "main.tf").write_text(f'provider "aws" {{\n  region = "{region}"\n}}\n{text}')
        self.terrace("init")

    def rejected(self, text, *reported):
        """Checks that the plan prints all these texts, in any order, and that nothing is created."""
        self.write(text)
        before = self.moto.objects()
        output = " ".join(self.terrace("plan", expect=1).replace("\u2502", " ").split())
        for words in reported:
            self.assertIn(words, output)
        self.assertEqual(self.moto.objects(), before)
        return output

    def applied(self, text, region=world.REGION):
        self.write(text, region)
        self.terrace("apply", "-auto-approve")
        self.assertIn("No changes.", self.terrace("plan", "-detailed-exitcode"))

    def test_host_bits_in_a_block_of_addresses(self):
        output = self.rejected(
            """
            resource "aws_vpc" "main" { cidr_block = "10.20.1.0/16" }
            resource "aws_route" "out" {
              route_table_id         = "rtb-0123"
              destination_cidr_block = "10.0.0.1/8"
              gateway_id             = "igw-0123"
            }""",
            'The value is "10.20.1.0/16".',
            'Did you mean "10.20.0.0/16"?',
            'Did you mean "10.0.0.0/8"?',
        )
        self.assertIn('resource "aws_vpc" "main"', output)

    def test_a_lifecycle_rule_gets_nothing_of_the_one_that_was_in_its_place(self):
        def rules(*several):
            return (
                'resource "aws_s3_bucket" "it" { bucket = "kept" }\n'
                'resource "aws_s3_bucket_lifecycle_configuration" "it" {\nbucket = aws_s3_bucket.it.id\n'
                + "".join(
                    f'rule {{\nid = "{name}"\nstatus = "Enabled"\nfilter {{ {which} }}\nexpiration {{ {when} }}\n}}\n'
                    for name, which, when in several
                )
                + "}"
            )

        markers = ("markers", 'prefix = "data/"', "expired_object_delete_marker = true")
        self.applied(rules(("temporary", 'prefix = "tmp/"', "days = 1"), markers))
        for rule, prefix in ((markers, "data/"), (("markers", "", markers[2]), "")):
            self.applied(rules(rule))
            (found,) = self.client("s3").get_bucket_lifecycle_configuration(Bucket="kept")["Rules"]
            self.assertEqual(
                (found["Expiration"], found["Filter"].get("Prefix", "")), ({"ExpiredObjectDeleteMarker": True}, prefix)
            )

    def test_another_name_of_a_protocol_is_no_change(self):
        text = (
            'resource "aws_security_group" "it" {\n'
            'ingress {\nfrom_port = 22\nto_port = 22\nself = true\nprotocol = "%s"\n}\n}'
        )
        self.applied(text % "6")
        self.assertIn('"protocol": "tcp"', self.terrace("state", "pull"))
        for name, code in (("tcp", 0), ("TCP", 0), ("6", 0), ("udp", 2)):
            self.write(text % name)
            self.terrace("plan", "-detailed-exitcode", expect=code)

    def test_json_tells_texts_from_numbers_of_any_length(self):
        self.applied('output "o" { value = ["\\u0001number 1", 123456789012345678901234567890, 0.1] }')
        self.assertEqual(
            json.loads(self.terrace("output", "-json"))["o"]["value"],
            ["\x01number 1", 123456789012345678901234567890, 0.1],
        )

    def test_requests_keep_to_the_parallelism_and_carry_the_user_agent(self):
        self.applied('resource "aws_sqs_queue" "it" { count = 12 }')
        (self.directory / "override.tf").write_text('provider "aws" { user_agent = ["pipeline/1.0"] }')
        proxy = world.Proxy(self.moto.endpoint)
        self.addCleanup(proxy.close)
        steps = []
        proxy.before, proxy.after = lambda *_: steps.append(1), lambda *_: steps.append(-1)
        world.Terrace(self.directory, world.environment(proxy.endpoint))("plan", "-parallelism=2")
        self.assertLessEqual(max(sum(steps[:end]) for end in range(len(steps))), 2)
        self.assertEqual({request.headers["User-Agent"] for request in proxy.requests}, {"terrace pipeline/1.0"})
        self.assertIn("Invalid parallelism value", self.terrace("plan", "-parallelism=-1", expect=1))

    def test_one_wrong_value_of_each_kind(self):
        self.rejected(
            """
            resource "aws_sqs_queue" "range" { delay_seconds = 901 }
            resource "aws_iam_role" "length" {
              name               = "${join("", [for i in range(65) : "a"])}"
              assume_role_policy = "{}"
            }
            resource "aws_cloudwatch_log_group" "choice" { retention_in_days = 2 }
            resource "aws_iam_policy" "form" { policy = "no JSON" }
            resource "aws_iam_role_policy_attachment" "arn" {
              role       = "role"
              policy_arn = "arn:aws:iam::1:policy/x"
            }
            resource "aws_key_pair" "both" {
              key_name        = "a"
              key_name_prefix = "b"
              public_key      = "ssh-ed25519 AAAA"
            }
            resource "aws_ebs_volume" "neither" { availability_zone = "us-west-2a" }
            """,
            "Invalid value for delay_seconds",
            "The value is 901. It must be from 0 to 900.",
            "Invalid value for name",
            "It must have 1 to 64 characters.",
            "Invalid value for retention_in_days",
            "Invalid value for policy",
            "Invalid value for policy_arn",
            "key_name_prefix can't be set together with key_name",
            "One of size and snapshot_id must be set.",
        )

    def test_names_that_aws_would_return_in_another_spelling(self):
        self.rejected(
            """
            resource "aws_s3_object" "it" {
              bucket   = "builds"
              key      = "latest"
              metadata = { BuildNumber = "17" }
            }
            resource "aws_acm_certificate" "it" {
              domain_name               = "example.com"
              subject_alternative_names = ["www.example.com."]
            }""",
            "S3 stores the keys in lower case",
            "It must not end with a period.",
        )

    def test_blocks_of_an_attribute_in_the_json_of_a_plan(self):
        self.write("""
            variable "description" { default = "web" }
            resource "aws_security_group" "it" {
              ingress {
                from_port   = 22
                to_port     = "22"
                protocol    = "TCP"
                cidr_blocks = ["0.0.0.0/0"]
              }
              egress {
                from_port   = 0
                to_port     = 0
                protocol    = "-1"
                description = sensitive(var.description)
              }
            }""")
        self.terrace("plan", "-out=saved")
        plan = json.loads(self.terrace("show", "-json", "saved"))
        written = {"from_port": 22, "to_port": 22, "protocol": "TCP", "cidr_blocks": ["0.0.0.0/0"]}
        unset = {"description": "", "ipv6_cidr_blocks": [], "prefix_list_ids": [], "security_groups": [], "self": False}
        self.assertEqual(
            plan["configuration"]["root_module"]["resources"][0]["expressions"],
            {
                "ingress": {"constant_value": [written | dict.fromkeys(unset)]},
                "egress": {"references": ["var.description"]},
            },
        )
        change = plan["resource_changes"][0]["change"]
        self.assertEqual(change["after"]["ingress"], [written | unset | {"protocol": "tcp"}])
        self.assertIs(change["after_sensitive"]["egress"], True)

    def test_a_secret_leaves_the_state_and_keeps_its_version(self):
        text = """
            resource "aws_secretsmanager_secret" "it" { name = "token" }
            resource "aws_secretsmanager_secret_version" "it" {
              secret_id = aws_secretsmanager_secret.it.id
              %s
            }"""
        self.applied(text % 'secret_string = "swordfish"')
        before = self.client("secretsmanager").get_secret_value(SecretId="token")["VersionId"]
        self.applied(text % 'secret_string_wo = "swordfish"\nsecret_string_wo_version = 1')
        self.assertEqual(self.client("secretsmanager").get_secret_value(SecretId="token")["VersionId"], before)
        self.assertNotIn("swordfish", self.terrace("state", "pull"))

    def test_a_check_waits_only_for_what_it_needs(self):
        self.rejected(
            """
            resource "aws_sqs_queue" "dead" { name = "dead.fifo" }
            resource "aws_sqs_queue" "jobs" {
              name           = "jobs"
              fifo_queue     = true
              redrive_policy = jsonencode({ deadLetterTargetArn = aws_sqs_queue.dead.arn, maxReceiveCount = 4 })
            }""",
            "The name of a FIFO queue must end with .fifo",
        )

    def test_members_of_maps_that_are_null(self):
        self.applied("""
            locals { tags = { Name = "shop", Team = null } }
            resource "aws_vpc" "main" {
              cidr_block = "10.9.0.0/16"
              tags       = local.tags
            }
            resource "aws_sqs_queue" "jobs" { tags = local.tags }
            resource "aws_launch_template" "nodes" {
              tag_specifications {
                resource_type = "instance"
                tags          = local.tags
              }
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
              dimensions          = { VolumeId = "vol-1", Other = null }
            }""")
        vpc = self.client("ec2").describe_vpcs(Filters=[{"Name": "cidr", "Values": ["10.9.0.0/16"]}])["Vpcs"][0]
        self.assertIn({"Key": "Name", "Value": "shop"}, vpc["Tags"])
        self.assertNotIn("Team", [tag["Key"] for tag in vpc["Tags"]])

    def test_a_bucket_of_another_configuration(self):
        """Only in us-east-1 does CreateBucket succeed for a bucket that the account already owns."""
        self.client("s3").create_bucket(Bucket="theirs", CreateBucketConfiguration={"LocationConstraint": world.REGION})
        self.write('resource "aws_s3_bucket" "ours" { bucket = "theirs" }', "us-east-1")
        output = self.terrace("apply", "-auto-approve", expect=1)
        self.assertIn("it already exists", output)
        self.terrace("destroy", "-auto-approve")
        self.assertEqual([bucket["Name"] for bucket in self.client("s3").list_buckets()["Buckets"]], ["theirs"])

    def test_an_import_of_what_has_a_prefix(self):
        """The import derives the prefix from the generated name, so that the next plan does not replace the object."""
        text = """
            resource "aws_security_group" "it" { name_prefix = "web-" }
            resource "aws_s3_bucket" "it" { bucket_prefix = "web-" }
            resource "aws_iam_role" "it" {
              name_prefix        = "web-"
              assume_role_policy = jsonencode({ Version = "2012-10-17", Statement = [] })
            }
            resource "aws_launch_template" "it" { name_prefix = "web-" }
            resource "aws_sqs_queue" "it" {
              name_prefix = "web-"
              fifo_queue  = true
            }
            resource "aws_lb_target_group" "it" {
              name_prefix = "web-"
              target_type = "lambda"
            }"""
        self.applied(text)
        for kind in (
            "aws_security_group",
            "aws_s3_bucket",
            "aws_iam_role",
            "aws_launch_template",
            "aws_sqs_queue",
            "aws_lb_target_group",
        ):
            identity = self.terrace("state", "show", f"{kind}.it").split(" id ")[1].split('"')[1]
            self.terrace("state", "rm", f"{kind}.it")
            self.terrace("import", f"{kind}.it", identity)
        plan = self.terrace("plan")
        self.assertNotIn("must be replaced", plan)
        self.assertNotIn("to be created", plan)

    def test_a_name_in_capital_letters(self):
        self.applied('resource "aws_route53_zone" "main" { name = "Example.COM." }')

    def test_a_setting_of_a_bucket_with_its_owner(self):
        s3 = self.client("s3")
        s3.create_bucket(Bucket="company-logs", CreateBucketConfiguration={"LocationConstraint": world.REGION})
        s3.put_bucket_versioning(Bucket="company-logs", VersioningConfiguration={"Status": "Enabled"})
        self.write(f"""
            resource "aws_s3_bucket_versioning" "logs" {{
              bucket                = "company-logs"
              expected_bucket_owner = "{world.ACCOUNT}"
              versioning_configuration {{ status = "Enabled" }}
            }}""")
        self.terrace("import", "aws_s3_bucket_versioning.logs", f"company-logs,{world.ACCOUNT}")
        self.assertIn("No changes.", self.terrace("plan", "-detailed-exitcode"))


if __name__ == "__main__":
    unittest.main()
