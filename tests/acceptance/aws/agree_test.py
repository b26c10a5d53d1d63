"""An apply leaves states and tags that Terraform accepts unchanged. So does an apply on a state of the first release,
which has schema versions of 0, null for unset arguments, and the tag terrace:intent.

usage: agree_test.py [TYPE...]"""

import json
import pathlib
import shutil
import sys
import tempfile
import unittest

import world

FIXTURES = world.ROOT / "tests" / "fixtures" / "types"
TAG = "terrace:intent"
VERSIONS = {
    "aws_autoscaling_group": 1,
    "aws_db_instance": 2,
    "aws_flow_log": 1,
    "aws_instance": 2,
    "aws_launch_template": 1,
    "aws_security_group": 1,
    "aws_subnet": 1,
    "aws_vpc": 1,
}


# Attributes that AWS changes after it has created the object.
MOVING = {
    "association_id",
    "latest_restorable_time",
    "load_balancer_arns",
    "network_interface",
    "private_dns",
    "private_ip",
    "status",
}


def instances(state):
    return [
        (resource["type"], instance)
        for resource in state["resources"]
        if resource["mode"] == "managed"
        for instance in resource["instances"]
    ]


def without_values(value):
    """Returns `value` as the first release stored it: with null for "", 0 and false."""
    if isinstance(value, dict):
        return {name: without_values(each) for name, each in value.items()}
    if isinstance(value, list):
        return [without_values(each) for each in value]
    return None if value in ("", 0, False) else value


class AgreeTest(unittest.TestCase):
    maxDiff = None
    types = [
        "aws_acm_certificate",
        "aws_autoscaling_group",
        "aws_db_instance",
        "aws_dynamodb_table",
        "aws_ebs_volume",
        "aws_eip",
        "aws_flow_log",
        "aws_iam_role",
        "aws_instance",
        "aws_internet_gateway",
        "aws_kms_key",
        "aws_launch_template",
        "aws_lb_listener_rule",
        "aws_nat_gateway",
        "aws_network_acl",
        "aws_route53_zone",
        "aws_route_table",
        "aws_s3_bucket",
        "aws_security_group",
        "aws_subnet",
        "aws_vpc",
        "aws_vpc_endpoint",
    ]

    @classmethod
    def setUpClass(cls):
        cls.moto = world.Moto()
        cls.client = staticmethod(world.session(cls.moto.endpoint))
        cls.folder = tempfile.TemporaryDirectory(prefix="terrace-")
        cls.directory = pathlib.Path(cls.folder.name)
        root = ""
        for kind in cls.types:
            (cls.directory / kind).mkdir()
            shutil.copy(min((FIXTURES / kind).glob("*.tf")), cls.directory / kind / "main.tf")
            root += f'module "{kind}" {{\n  source = "./{kind}"\n}}\n'
        (cls.directory / "main.tf").write_text(root)
        cls.terrace = world.Terrace(cls.directory, world.environment(cls.moto.endpoint))
        cls.terrace("init")
        cls.terrace("apply", "-auto-approve")

    @classmethod
    def tearDownClass(cls):
        cls.folder.cleanup()
        cls.moto.close()

    def state(self):
        return json.loads((self.directory / "terraform.tfstate").read_text())

    def tagged(self):
        """Returns the ids of the AWS objects that have the tag."""
        ec2, kms, acm, elbv2 = (self.client(name) for name in ("ec2", "kms", "acm", "elbv2"))
        found = [tag["ResourceId"] for tag in ec2.describe_tags(Filters=[{"Name": "key", "Values": [TAG]}])["Tags"]]
        found += [
            key["KeyId"]
            for key in kms.list_keys()["Keys"]
            if TAG in [tag["TagKey"] for tag in kms.list_resource_tags(KeyId=key["KeyId"])["Tags"]]
        ]
        certificates = [each["CertificateArn"] for each in acm.list_certificates()["CertificateSummaryList"]]
        found += [
            arn
            for arn in certificates
            if TAG in [tag["Key"] for tag in acm.list_tags_for_certificate(CertificateArn=arn)["Tags"]]
        ]
        rules = [each["attributes"]["arn"] for kind, each in instances(self.state()) if kind == "aws_lb_listener_rule"]
        described = elbv2.describe_tags(ResourceArns=rules)["TagDescriptions"] if rules else []
        return found + [each["ResourceArn"] for each in described if TAG in [tag["Key"] for tag in each["Tags"]]]

    def drift(self):
        """Returns the drift that a refresh finds, as {(address, attribute)}."""
        self.terrace("plan", "-refresh-only", "-out=drift.plan")
        plan = json.loads(self.terrace("show", "-json", "drift.plan"))
        changes = [(each["address"], each["change"]) for each in plan.get("resource_drift", [])]
        return {
            (address, name)
            for address, change in changes
            for name in change["before"]
            if change["before"][name] != (change["after"] or {}).get(name) and name not in MOVING
        }

    def check_state(self):
        self.assertEqual(self.tagged(), [])
        state = self.state()
        self.assertNotIn(TAG, json.dumps(state))
        for kind, instance in instances(state):
            if kind in VERSIONS:
                self.assertEqual(instance["schema_version"], VERSIONS[kind], kind)
            if kind == "aws_subnet":
                self.assertIs(instance["attributes"]["enable_dns64"], False)
                self.assertEqual(instance["attributes"]["outpost_arn"], "")

    def test_the_state_and_tags_after_an_apply(self):
        self.check_state()
        self.terrace("plan", "-detailed-exitcode")
        self.assertEqual(self.drift(), set())

    def test_the_state_and_tags_of_the_first_release(self):
        state = self.state()
        vpcs = [each["attributes"]["id"] for kind, each in instances(state) if kind == "aws_vpc"]
        keys = [each["attributes"]["id"] for kind, each in instances(state) if kind == "aws_kms_key"]
        for resource in state["resources"]:
            resource["provider"] = resource["provider"].replace("registry.terraform.io", "registry.opentofu.org")
        for _, instance in instances(state):
            instance["schema_version"] = 0
            instance["sensitive_attributes"] = []
            instance["attributes"] = without_values(instance["attributes"])
        (self.directory / "terraform.tfstate").write_text(json.dumps(state))
        if vpcs:
            self.client("ec2").create_tags(Resources=vpcs, Tags=[{"Key": TAG, "Value": "t"}])
        for key in keys:
            self.client("kms").tag_resource(KeyId=key, Tags=[{"TagKey": TAG, "TagValue": "t"}])
        self.terrace("plan", "-detailed-exitcode", "-refresh=false")
        self.terrace("plan", "-detailed-exitcode")
        self.assertEqual(self.drift(), set())
        self.assertEqual(sorted(self.tagged()), sorted(vpcs + keys))
        self.terrace("apply", "-auto-approve")
        self.check_state()
        self.terrace("plan", "-detailed-exitcode")


if __name__ == "__main__":
    AgreeTest.types = sys.argv[1:] or AgreeTest.types
    unittest.main(argv=sys.argv[:1], verbosity=2)
