"""Existing configurations: written for older versions of hashicorp/aws, or naming objects that do not exist."""

import hashlib
import json
import pathlib
import signal
import tempfile
import threading
import unittest

import world

BUCKET = pathlib.Path(__file__).resolve().parents[2] / "fixtures/older/bucket.tf"
NAMES = BUCKET.with_name("names.tf")
PROVIDER = f"""provider "aws" {{
  region = "{world.REGION}"
  s3_force_path_style = true
  skip_get_ec2_platforms = true
}}
"""


def block(kind, *lines):
    return f'resource "aws_{kind}" "it" {{\n' + "\n".join(lines) + "\n}\n"


class Older(unittest.TestCase):
    def setUp(self):
        self.moto = world.Moto()
        self.addCleanup(self.moto.close)
        self.proxy = world.Proxy(self.moto.endpoint)
        self.addCleanup(self.proxy.close)
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.terrace = world.Terrace(self.folder, world.environment(self.proxy.endpoint))

    def run_with(self, text, *arguments, expect=0):
        (self.folder / "main.tf").write_text(PROVIDER + text)
        return " ".join(self.terrace(*arguments, expect=expect).replace("│", " ").split())

    def test_settings_on_the_bucket(self):
        s3 = world.session(self.moto.endpoint)("s3")
        for second in "false", "true":
            self.assertIn(
                '"older-it.s3-website',
                self.run_with(BUCKET.read_text(), "apply", "-auto-approve", f"-var=second={second}"),
            )
            self.terrace("plan", "-detailed-exitcode", f"-var=second={second}")
        self.assertEqual(
            s3.get_bucket_lifecycle_configuration(Bucket="older-it")["Rules"][0]["NoncurrentVersionExpiration"],
            {"NoncurrentDays": 90},
        )
        s3.delete_bucket_cors(Bucket="older-it")
        s3.put_bucket_versioning(Bucket="older-it", VersioningConfiguration={"Status": "Suspended"})
        self.assertIn("0 added, 1 changed", self.terrace("apply", "-auto-approve", "-var=second=true"))
        self.assertEqual(s3.get_bucket_cors(Bucket="older-it")["CORSRules"][0]["MaxAgeSeconds"], 60)
        self.assertEqual(s3.get_bucket_versioning(Bucket="older-it")["Status"], "Enabled")
        self.terrace("destroy", "-auto-approve")

    def test_removed_arguments(self):
        text = (
            'terraform {\n required_providers {\n aws = { version = "~> 4.0" }\n }\n}\n'
            + block("eip", 'vpc = "true"')
            + block(
                "vpc",
                'cidr_block = "10.0.0.0/16"',
                'enable_classiclink = "false"',
                "enable_classiclink_dns_support = null",
            )
            + block(
                "launch_template", 'dynamic "elastic_gpu_specifications" {\n for_each = []\n content { type = "x" }\n}'
            )
            + block(
                "instance",
                'ami = "ami-1"',
                'instance_type = "c5.large"',
                "cpu_core_count = 1",
                "cpu_threads_per_core = 2",
            )
            + block("db_instance", 'name = "shop"', 'instance_class = "db.t3.micro"')
        )
        self.assertIn("older version of hashicorp/aws", self.run_with(text, "init", "-plugin-dir=."))
        shown = self.run_with(text, "plan")
        for line in 'domain = "vpc"', "core_count = 1", "threads_per_core = 2", 'db_name = "shop"':
            self.assertIn(line, shown)
        for wrong, message in [
            (block("vpc", "enable_classiclink = true"), "removed in version 5"),
            (block("launch_template", 'elastic_inference_accelerator { type = "x" }'), "removed in version 6"),
            (block("eip", "vpc = true", 'domain = "standard"'), '"domain" is set to another value'),
        ]:
            self.assertIn(message, self.run_with(wrong, "validate", expect=1))

    def test_a_database_of_version_4(self):
        text = block(
            "db_instance",
            'identifier = "orders"',
            'engine = "mysql"',
            'instance_class = "db.t3.micro"',
            "allocated_storage = 20",
            'username = "clerk"',
            'password = "only-for-this-test"',
        )
        self.run_with(text, "apply", "-auto-approve")
        path = self.folder / "terraform.tfstate"
        state = json.loads(path.read_text())
        stored = state["resources"][0]["instances"][0]
        stored["schema_version"], stored["attributes"]["id"] = 1, "orders"
        del stored["attributes"]["region"]
        path.write_text(json.dumps(state))
        self.assertIn("Warning: The id of a database changes", self.run_with(text, "plan", "-detailed-exitcode"))

    def test_old_names_everywhere(self):
        client = world.session(self.moto.endpoint)
        image = "-var=image=" + client("ec2").describe_images()["Images"][0]["ImageId"]
        for stage, summary in ("one", "0 changed, 0 destroyed"), ("two", "1 added, 3 changed, 1 destroyed"):
            options = image, f"-var=stage={stage}"
            self.run_with(NAMES.read_text(), "plan", "-out=saved", *options)
            self.assertIn('"log_group_name":"flows"', self.terrace("show", "-json", "saved"))
            self.assertIn(summary, self.terrace("apply", "saved"))
            self.terrace("plan", "-detailed-exitcode", *options)
            instance = json.loads(self.terrace("state", "show", "-json", f'aws_instance.nat["{stage}"]'))["resource"]
            routes = [
                each for table in client("ec2").describe_route_tables()["RouteTables"] for each in table["Routes"]
            ]
            self.assertEqual(
                [each["InstanceId"] for each in routes if "InstanceId" in each], [instance["values"]["id"]] * 2
            )
            self.assertEqual([each["Value"] for each in client("autoscaling").describe_tags()["Tags"]], [stage])
        self.assertEqual(client("ec2").describe_flow_logs()["FlowLogs"][0]["LogGroupName"], "flows")
        self.assertEqual(
            json.loads(self.terrace("output", "-json", "all")), ["orders", "one", True, "flows", "code.zip", False, []]
        )

    def test_objects_that_older_versions_stored(self):
        image = world.session(self.moto.endpoint)("ec2").describe_images()["Images"][0]["ImageId"]
        machine = f'ami = "{image}"', 'instance_type = "t3.micro"', "user_data_replace_on_change = true"
        data = {"it": b"#!/bin/sh\n", "binary": b"\x1f\x8b\xff"}
        text = (
            block("instance", *machine, 'user_data = base64encode("#!/bin/sh\\n")')
            + block("instance", *machine, 'user_data = "H4v/"').replace('"it"', '"binary"')
            + (BUCKET.parents[1] / "types/aws_cloudtrail/1-minimal.tf").read_text()
        )
        self.run_with(text, "apply", "-auto-approve")
        path = self.folder / "terraform.tfstate"
        state = json.loads(path.read_text())
        for resource in state["resources"]:
            stored = resource["instances"][0]
            if resource["type"] == "aws_instance":
                stored["attributes"]["user_data"] = hashlib.sha1(data[resource["name"]]).hexdigest()
            if resource["type"] == "aws_cloudtrail":
                stored["attributes"]["id"] = "trail"
            stored["schema_version"] = 0
            del stored["attributes"]["region"]
        path.write_text(json.dumps(state))
        self.terrace("plan", "-detailed-exitcode", "-refresh=false")
        self.assertIn("0 added, 0 changed, 0 destroyed", self.terrace("apply", "-auto-approve"))
        self.terrace("plan", "-detailed-exitcode")

    def test_an_older_engine_version(self):
        for engine, running, changes in [
            ("postgres", "16.3", {"16.1": False, "16": False, "15.7": True, "15": True}),
            ("postgres", "9.6.24", {"9.6.1": False, "9.5.2": True}),
            ("mysql", "8.4.3", {"8.4.0": False, "8.0.39": True, "5.7": True}),
        ]:
            known = {"engine": engine, "instance_class": "db.t3.micro", "engine_version": running}
            resource = {"mode": "managed", "type": "aws_db_instance", "name": "it"}
            resource["provider"] = 'provider["registry.terraform.io/hashicorp/aws"]'
            resource["instances"] = [{"attributes": {"id": "db-A", "engine_version_actual": running, **known}}]
            state = {"version": 4, "serial": 1, "lineage": "l", "resources": [resource]}
            (self.folder / "terraform.tfstate").write_text(json.dumps(state))
            for asked, is_change in changes.items():
                text = block("db_instance", *(f'{k} = "{v}"' for k, v in (known | {"engine_version": asked}).items()))
                self.assertEqual(f'-> "{asked}"' in self.run_with(text, "plan", "-refresh=false"), is_change, asked)

    def test_a_missing_parent_is_not_waited_for(self):
        text = (
            block(
                "route53_record",
                'zone_id = "Z0000000NOTHERE"',
                'name = "a.example.com"',
                'type = "A"',
                "ttl = 60",
                'records = ["192.0.2.1"]',
            )
            + block(
                "security_group_rule",
                'security_group_id = "sg-0123456789abcdef0"',
                'type = "ingress"',
                'protocol = "tcp"',
                "from_port = 1",
                "to_port = 1",
                "self = true",
            )
            + block(
                "route",
                'route_table_id = "rtb-0123456789abcdef0"',
                'destination_cidr_block = "0.0.0.0/0"',
                'gateway_id = "igw-0123456789abcdef0"',
            )
            + block("s3_object", 'bucket = "not-there"', 'key = "a"')
        )
        self.assertEqual(self.run_with(text, "apply", "-auto-approve", expect=1).count("with aws_"), 4)
        self.assertLess(len(self.proxy.requests), 30)

    def test_an_interrupt_ends_repetitions(self):
        self.run_with(block("vpc", 'cidr_block = "10.0.0.0/16"'), "apply", "-auto-approve")
        vpc = json.loads(self.terrace("state", "show", "-json", "aws_vpc.it"))["resource"]["values"]["id"]
        world.session(self.moto.endpoint)("ec2").create_subnet(VpcId=vpc, CidrBlock="10.0.0.0/24")
        rejected = threading.Event()
        self.proxy.after = lambda _, request: request.operation == "DeleteVpc" and rejected.set()
        with self.terrace.start("destroy", "-auto-approve") as process:
            self.assertTrue(rejected.wait(60))
            process.send_signal(signal.SIGINT)
            self.assertIn("DependencyViolation", process.communicate(timeout=60)[0])
        self.assertEqual(self.terrace("state", "list"), "aws_vpc.it\n")

    def test_changes_end(self):
        image = world.session(self.moto.endpoint)("ec2").describe_images()["Images"][0]["ImageId"]
        self.run_with(
            block("launch_template", "credit_specification { cpu_credits = null }")
            + block("instance", f'ami = "{image}"', 'instance_type = "t3.micro"', "vpc_security_group_ids = []"),
            "apply",
            "-auto-approve",
        )
        self.terrace("plan", "-detailed-exitcode")


if __name__ == "__main__":
    unittest.main()
