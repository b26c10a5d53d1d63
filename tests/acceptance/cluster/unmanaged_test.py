"""`status` names what no plan shows: additions by hand, and states without a folder. Its commands work as printed."""

import json
import re
import shlex
import shutil
import subprocess
import unittest

import cluster
import world

POLICY = json.dumps(
    {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "s3:GetObject", "Resource": "*"}]}
)
DENIED = (403, b"<Response><Errors><Error><Code>UnauthorizedOperation</Code></Error></Errors></Response>")

# An operator's own stack, which adds to the cluster's objects in each way that the provider has.
OWN_STACK = """
variable "region" {}
provider "aws" {
  region = var.region
}
data "terraform_remote_state" "vpc" {
  backend = "local"
  config  = { path = "${path.module}/../vpc/terraform.tfstate" }
}
data "aws_security_group" "etcd" {
  name = "harbor-etcd"
}
locals {
  vpc = data.terraform_remote_state.vpc.outputs
}
resource "aws_security_group" "own" {
  vpc_id = local.vpc.vpc_id
  ingress {
    protocol    = "tcp"
    from_port   = 80
    to_port     = 80
    cidr_blocks = ["10.1.0.0/16"]
  }
}
resource "aws_security_group_rule" "blocks" {
  security_group_id = data.aws_security_group.etcd.id
  type              = "ingress"
  protocol          = "6"
  from_port         = 9100
  to_port           = 9101
  cidr_blocks       = ["10.1.0.0/16", "10.2.0.0/16"]
}
resource "aws_security_group_rule" "group" {
  security_group_id        = data.aws_security_group.etcd.id
  type                     = "egress"
  protocol                 = "-1"
  from_port                = 0
  to_port                  = 0
  source_security_group_id = aws_security_group.own.id
}
resource "aws_subnet" "own" {
  vpc_id     = local.vpc.vpc_id
  cidr_block = "10.10.200.0/24"
}
resource "aws_route_table_association" "own" {
  subnet_id      = aws_subnet.own.id
  route_table_id = local.vpc.route_table_ids.private
}
resource "aws_iam_policy" "own" {
  policy = jsonencode({ Version = "2012-10-17", Statement = [{ Effect = "Allow", Action = "s3:*", Resource = "*" }] })
}
resource "aws_iam_role_policy_attachment" "own" {
  role       = "harbor-etcd"
  policy_arn = aws_iam_policy.own.arn
}
"""


def words(text: str) -> str:
    return " ".join(text.split())


class Unmanaged(cluster.AppliedCase):
    stacks = ("etcd",)

    def setUp(self) -> None:
        super().setUp()
        self.client = world.session(self.moto.endpoint)
        self.ec2, self.iam = self.client("ec2"), self.client("iam")
        self.group = self.terrace("output", "-raw", "etcd", "security_group_id")

    def status(self, *stacks: str) -> dict:
        return json.loads(self.terrace("status", "-json", *stacks))

    def add_own_stack(self) -> None:
        (self.cluster.directory / "stacks/own").mkdir()
        (self.cluster.directory / "stacks/own/main.tf").write_text(OWN_STACK)
        self.terrace("apply", "-auto-approve", "-only", "own")

    def paste(self, command: str) -> None:
        """Runs a printed command. The AWS CLI's options are the members of the API's requests."""
        program, *rest = shlex.split(command)
        if program != "aws":
            subprocess.run([program, *rest], cwd=self.cluster.directory, check=True)
        elif rest[:2] == ["s3", "mv"]:
            (bucket, old), (_, new) = (url.removeprefix("s3://").split("/", 1) for url in rest[-2:])
            self.client("s3").copy_object(Bucket=bucket, Key=new, CopySource=f"{bucket}/{old}")
            self.client("s3").delete_object(Bucket=bucket, Key=old)
        else:
            options = dict(zip(rest[2::2], rest[3::2], strict=True))
            self.assertEqual(options.pop("--region"), world.REGION)
            request = {
                name.title().replace("-", ""): [value] if name.endswith("-ids") else value
                for name, value in options.items()
            }
            getattr(self.client(rest[0]), rest[1].replace("-", "_"))(**request)

    def test_each_kind_of_addition_is_named_and_its_command_removes_it(self) -> None:
        self.add_own_stack()
        untouched = self.status("etcd", "vpc", "iam", "own")
        self.assertEqual((untouched["additions"], untouched["additions_checked"]), ([], True))
        vpc = self.terrace("output", "-raw", "vpc", "vpc_id")
        table = json.loads(self.terrace("output", "-json", "vpc", "route_table_ids"))["private"]
        gateway = self.ec2.describe_internet_gateways(Filters=[{"Name": "attachment.vpc-id", "Values": [vpc]}])
        gateway = gateway["InternetGateways"][0]["InternetGatewayId"]
        prefixes = self.ec2.create_managed_prefix_list(PrefixListName="office", MaxEntries=1, AddressFamily="IPv4")
        prefixes = prefixes["PrefixList"]["PrefixListId"]
        subnet = self.ec2.create_subnet(VpcId=vpc, CidrBlock="10.10.201.0/24")["Subnet"]["SubnetId"]
        policy = self.iam.create_policy(PolicyName="extra", PolicyDocument=POLICY)["Policy"]["Arn"]
        peers = {
            "0.0.0.0/0": {"IpRanges": [{"CidrIp": "0.0.0.0/0"}]},
            "::/0": {"Ipv6Ranges": [{"CidrIpv6": "::/0"}]},
            prefixes: {"PrefixListIds": [{"PrefixListId": prefixes}]},
            self.group: {"UserIdGroupPairs": [{"GroupId": self.group}]},
        }
        expected = []
        for peer, source in peers.items():
            rule = [{"IpProtocol": "tcp", "FromPort": 22, "ToPort": 22, **source}]
            self.ec2.authorize_security_group_ingress(GroupId=self.group, IpPermissions=rule)
            self.ec2.authorize_security_group_egress(GroupId=self.group, IpPermissions=rule)
            expected += [f"an ingress rule for tcp port 22 from {peer}", f"an egress rule for tcp port 22 to {peer}"]
        for member, destination in (("CidrBlock", "0.0.0.0/0"), ("Ipv6CidrBlock", "::/0"), ("PrefixListId", prefixes)):
            self.ec2.create_route(RouteTableId=table, GatewayId=gateway, **{"Destination" + member: destination})
            expected.append(f"a route to {destination} through {gateway}")
        self.ec2.associate_route_table(RouteTableId=table, SubnetId=subnet)
        self.iam.attach_role_policy(RoleName="harbor-worker", PolicyArn=policy)
        self.iam.put_role_policy(RoleName="harbor-etcd", PolicyName="a=b", PolicyDocument=POLICY)
        expected += [f"an association with {subnet}", f"the attached policy {policy}", "the inline policy a=b"]

        found = self.status()["additions"]
        self.assertCountEqual([each["addition"] for each in found], expected)
        text = self.terrace("status", "-html=status.html")
        self.assertRegex(text, r"etcd +\d+ +up to date; 8 additions by hand")
        self.assertIn(found[0]["command"], (self.cluster.directory / "status.html").read_text())
        for each in found:
            self.assertIn(each["command"], text)
            self.paste(each["command"])
        after = self.status()
        self.assertEqual(after["additions"], [])
        self.assertEqual({each["status"] for each in after["stacks"] if each["objects"]}, {"in step"})

    def test_a_missing_permission_is_said(self) -> None:
        self.proxy.before = lambda _, request: DENIED if request.operation == "ListAttachedRolePolicies" else None
        status = self.status("iam")
        self.assertFalse(status["additions_checked"])
        unknown = [each["summary"] for each in status["health"]["problems"] if each["severity"] == "unknown"]
        self.assertEqual(unknown, ["The roles cannot be checked for manual additions"])

    def test_a_refused_edit_is_more_than_a_changed_configuration(self) -> None:
        values = self.cluster.directory / "cluster.tfvars"
        values.write_text(values.read_text() + 'vpc_cidr = "10.20.0.0/16"\n')
        text = self.terrace("status")
        self.assertIn("terrace refuses to apply the configuration", text)
        self.assertNotIn("configuration changed", text)
        findings = json.loads(self.terrace("doctor", "-json", "etcd", expect=1))["findings"]
        self.assertTrue([each for each in findings if each["level"] == "error" and "vpc_cidr" in str(each)], findings)

    def check_state_without_folder(self) -> None:
        status = self.status("etcd")
        (state,) = status["states_without_folder"]
        self.assertEqual((state["name"], state["objects"], status["additions"]), ("own", 7, []))
        for command in ("status s3", "plan s3", "up -auto-approve s3"):
            output = self.terrace(*command.split())
            self.assertIn("The stack own has a state, but no folder", output)
            for printed in (state["destroy_command"], state["keep_command"]):
                self.assertRegex(output, rf"(?m) {re.escape(printed)}$")
        before = world.inventory(self.moto.endpoint)
        self.assertIn("depend on vpc", words(self.terrace("down", "-auto-approve", "all", expect=1)))
        self.terrace("down", "own", expect=1)  # nobody approves
        self.assertEqual(world.inventory(self.moto.endpoint), before)
        self.assertEqual(list(self.cluster.directory.glob("stacks/own/*.tf")), [])

        other_moto = self.moto.copy()
        self.addCleanup(other_moto.close)
        other = self.cluster.copy(other_moto.endpoint)
        self.addCleanup(other.close)
        self.assertIn("7 destroyed", other.terrace(*state["destroy_command"].split()[1:], "-auto-approve"))
        self.assertNotIn("no folder", other.terrace("plan", "s3"))
        self.paste(state["keep_command"])
        self.assertEqual(self.status("s3")["states_without_folder"], [])
        self.assertEqual(len(self.iam.list_attached_role_policies(RoleName="harbor-etcd")["AttachedPolicies"]), 1)

    def test_a_local_state_without_a_folder(self) -> None:
        self.add_own_stack()
        (self.cluster.directory / "stacks/own/main.tf").unlink()
        self.check_state_without_folder()

    def test_a_state_in_the_bucket_without_a_folder(self) -> None:
        self.add_own_stack()
        self.terrace("backend", "s3", "-auto-approve")
        shutil.rmtree(self.cluster.directory / "stacks/own")
        self.check_state_without_folder()


if __name__ == "__main__":
    unittest.main()
