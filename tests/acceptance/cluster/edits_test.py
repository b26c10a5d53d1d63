"""Plans that remove what is in use: the order across stacks, the refusals, and the approval for data that is deleted.
variables_test.py tries every variable; this file tries edits of the stacks' files, -replace and taint."""

import json
import re
import subprocess
import unittest

import cluster
import world

PROVIDER = 'provider "aws" {\n  region = "us-west-2"\n}\n'


def reads(stack):
    return f"""
data "terraform_remote_state" "{stack}" {{
  backend = "local"
  config  = {{ path = "${{path.module}}/../{stack}/terraform.tfstate" }}
}}
"""


def group_stack(name, description="first", lifecycle=""):
    """A stack with one security group."""
    return PROVIDER + reads("vpc") + f"""
resource "aws_security_group" "shared" {{
  name        = "{name}"
  description = "{description}"
  vpc_id      = data.terraform_remote_state.vpc.outputs.vpc_id
  {lifecycle}
}}
output "id" {{ value = aws_security_group.shared.id }}
"""


RULE = """
resource "aws_vpc_security_group_ingress_rule" "user" {
  security_group_id = data.terraform_remote_state.owner.outputs.id
  cidr_ipv4         = "10.0.0.0/8"
  ip_protocol       = "-1"
}
"""
BALANCER = """
resource "aws_elb" "user" {
  name            = "user"
  subnets         = data.terraform_remote_state.vpc.outputs.subnet_ids["elb"]
  security_groups = [data.terraform_remote_state.owner.outputs.id]
  listener {
    instance_port     = 80
    instance_protocol = "http"
    lb_port           = 80
    lb_protocol       = "http"
  }
}
"""
HOOK = """
resource "aws_autoscaling_lifecycle_hook" "user" {
  name                   = "user"
  autoscaling_group_name = data.terraform_remote_state.etcd.outputs.autoscaling_group_name
  lifecycle_transition   = "autoscaling:EC2_INSTANCE_TERMINATING"
}
"""
KEY_PAIR = "module.nodes.aws_key_pair.operator[0]"
NEW_FIRST = "lifecycle { create_before_destroy = true }"


def words(output):
    return " ".join(output.split())


class EditCase(cluster.AppliedCase):
    def write(self, path, text):
        file = self.cluster.directory / path
        file.parent.mkdir(exist_ok=True)
        file.write_text(text)

    def changes(self):
        """Returns the requests that changed something since the last call."""
        actions = [action for _, _, action in self.moto.calls()]
        changes = [action for action in actions if not re.match(r"\w+:(describe|get|list|head)", action, re.IGNORECASE)]
        return [] if changes == ["s3:PUT object", "s3:DELETE object?versionId"] else changes  # the cluster's lock

    def refused(self, *arguments):
        self.moto.calls()
        output = words(self.terrace(*arguments, expect=1))
        self.assertEqual(self.changes(), [], output)
        return output

    def answer(self, text, *arguments):
        return subprocess.run([self.terrace.program, *arguments], cwd=self.terrace.directory, input=text, text=True,
                              env=self.terrace.environment, capture_output=True, check=False)


class OrderTest(EditCase):
    stacks = ("vpc",)

    def make(self, user, lifecycle=""):
        self.write("stacks/owner/main.tf", group_stack("first", lifecycle=lifecycle))
        self.write("stacks/user/main.tf", PROVIDER + reads("vpc") + reads("owner") + user)
        self.terrace("up", "-auto-approve", "user")
        self.moto.calls()

    def test_users_are_deleted_before_the_object_that_is_replaced(self):
        self.make(RULE)
        self.write("stacks/owner/main.tf", group_stack("first", "second"))
        self.assertIn("2 added, 0 changed, 2 destroyed", self.terrace("up", "-auto-approve", "user"))
        steps = [step for step in self.changes() if "Egress" not in step]
        self.assertEqual(steps, ["ec2:RevokeSecurityGroupIngress", "ec2:DeleteSecurityGroup", "ec2:CreateSecurityGroup",
                                 "ec2:AuthorizeSecurityGroupIngress"])
        self.terrace("plan", "-detailed-exitcode", "user")

    def test_nothing_else_starts_if_a_user_cannot_be_deleted(self):
        self.make(RULE)
        self.write("stacks/owner/main.tf", group_stack("first", "second"))
        self.deny("RevokeSecurityGroupIngress")
        self.assertRegex(self.terrace("up", "-auto-approve", "user", expect=1), r"owner +not started: user failed")
        self.assertEqual(self.changes(), [])
        self.proxy.before = None
        self.terrace("up", "-auto-approve", "user")
        self.terrace("plan", "-detailed-exitcode", "user")

    def deny(self, action):
        error = b"<Response><Errors><Error><Code>AccessDenied</Code><Message>no</Message></Error></Errors></Response>"
        self.proxy.before = lambda _, request: (403, error) if f"Action={action}".encode() in request.body else None

    def test_the_old_object_is_deleted_after_its_users_changed_over(self):
        self.make(BALANCER, NEW_FIRST)
        self.write("stacks/owner/main.tf", group_stack("second", lifecycle=NEW_FIRST))
        lines = [json.loads(line) for line in self.terrace("up", "-json", "-auto-approve", "user").splitlines()]
        done = [(line["hook"]["resource"]["resource_type"], line["hook"]["action"])
                for line in lines if line["type"] == "apply_complete" and line["hook"]["action"] != "read"]
        self.assertEqual(done, [("aws_security_group", "create"), ("aws_elb", "update"),
                                ("aws_security_group", "delete")])
        self.terrace("plan", "-detailed-exitcode", "user")

    def test_the_old_object_stays_until_a_later_run_if_its_user_fails(self):
        self.make(BALANCER, NEW_FIRST)
        self.write("stacks/owner/main.tf", group_stack("second", lifecycle=NEW_FIRST))
        self.deny("ApplySecurityGroupsToLoadBalancer")
        self.assertIn("1 not started", self.terrace("up", "-auto-approve", "user", expect=1))
        self.assertNotIn("ec2:DeleteSecurityGroup", self.changes())
        self.proxy.before = None
        self.terrace("up", "-auto-approve", "user")
        self.assertEqual(self.changes()[-1], "ec2:DeleteSecurityGroup")
        self.terrace("plan", "-detailed-exitcode", "user")

    def test_a_user_that_is_updated_needs_the_new_object_first(self):
        self.make(BALANCER)
        self.write("stacks/owner/main.tf", group_stack("second"))
        output = self.refused("up", "-auto-approve", "user")
        self.assertIn("shared is replaced because name changes; aws_elb.user of the stack user uses it", output)
        self.assertIn("terrace down user", output)

    def test_a_run_that_leaves_the_user_out_names_it(self):
        self.make(RULE)
        self.write("stacks/owner/main.tf", group_stack("second"))
        for command in ("up", "-auto-approve", "owner"), ("-chdir=stacks/owner", "apply", "-auto-approve"):
            self.assertIn("run: terrace up owner user", self.refused(*command))
        self.terrace("up", "-auto-approve", "owner", "user")


class NodesTest(EditCase):
    def objects(self, stack):
        return self.terrace(f"-chdir=stacks/{stack}", "state", "list").splitlines()

    def test_nothing_that_a_node_needs_can_be_replaced(self):
        zone = next(node["zone"] for node in json.loads(self.terrace("nodes", "-json")) if node["role"] == "etcd")
        needed = {
            "vpc": rf'aws_vpc\.|aws_internet_gateway\.|aws_route_table\.public|aws_route\.|tier\["etcd"\].*{zone}',
            "iam": r'aws_iam_(role|instance_profile)\.node\["worker"\]',
            "s3": r'\["cloudinit"\]\.aws_s3_bucket\.',
            "worker": r"aws_security_group\.",
        }
        for stack, pattern in needed.items():
            addresses = [one for one in self.objects(stack) if re.search(pattern, one) and "data." not in one]
            self.assertTrue(addresses)
            for address in addresses:
                with self.subTest(address):
                    output = self.refused("apply", "-auto-approve", "-allow-data-loss", f"-replace={address}", "all")
                    self.assertRegex(output, r"Error: Cannot remove objects that are in use .* node i-\w+ of ")

    def forget_values(self):
        """Leaves the states as released versions write them."""
        for path in self.cluster.directory.glob("stacks/*/terraform.tfstate"):
            state = json.loads(path.read_text())
            del state["terrace_values"]
            path.write_text(json.dumps(state))

    def test_a_key_pair_is_not_mistaken_for_the_group_of_the_same_name(self):
        self.write("stacks/hooks/main.tf", PROVIDER + reads("etcd") + HOOK)
        self.terrace("keys", "create")
        self.terrace("up", "-auto-approve", "hooks")
        self.assertIn("1 destroyed", self.terrace("apply", "-auto-approve", f"-replace={KEY_PAIR}", "hooks"))

    def test_a_route_that_is_renamed_without_a_moved_block_stays(self):
        path = self.cluster.directory / "stacks/vpc/main.tf"
        path.write_text(re.sub(r"aws_route(\.|\" \")internet", r"aws_route\1renamed", path.read_text()))
        self.assertRegex(self.refused("up", "-auto-approve", "vpc"),
                         r"aws_route.internet is deleted; node i-\w+ of \w+ reaches the internet .* moved block")

    def test_a_subnet_moves_to_a_table_without_a_route_only_if_its_nodes_go(self):
        path = self.cluster.directory / "stacks/vpc/main.tf"
        path.write_text(path.read_text().replace('number = 5, way = "nodes"', 'number = 5, way = "private"'))
        self.assertRegex(self.refused("plan", "all"), r"is changed; node i-\w+ of worker reaches the internet")
        self.terrace("plan", "-replace=module.nodes.aws_autoscaling_group.this", "all")

    def test_a_new_block_is_refused_with_its_earlier_value_also_for_states_without_values(self):
        self.cluster.set("vpc_cidr", '"10.20.0.0/16"')
        expected = 'Error: Cannot change vpc_cidr from "10.10.0.0/16" to "10.20.0.0/16"'
        in_stack = ("-chdir=stacks/vpc", "apply", "-auto-approve", "-var-file=../../cluster.tfvars")
        for command in ("plan", "all"), ("up", "-auto-approve", "vpc"), in_stack:
            self.assertIn(expected, self.refused(*command))
        self.forget_values()
        self.assertIn(expected, self.refused("plan", "all"))
        lines = [json.loads(line) for line in self.terrace("plan", "-json", "all", expect=1).splitlines()]
        self.assertIn(expected, [line["@message"] for line in lines])

    def test_a_refusal_names_the_edited_variable_and_not_the_others(self):
        self.cluster.set("etcd_size", "3")
        self.terrace("up", "-auto-approve", "etcd")
        self.cluster.set("zone_count", "1")
        self.cluster.set("tags", '{ Owner = "ada" }')
        self.assertIn("Error: Cannot change zone_count from 3 to 1 The plan", self.refused("plan", "all"))
        self.forget_values()
        self.assertIn("Error: Cannot change zone_count from 3 to 1 The plan", self.refused("plan", "all"))

    def test_name_region_and_account_are_compared_with_the_states(self):
        commands = [("plan", "all"), ("up", "-auto-approve", "-only", "etcd"), ("refresh", "all"),
                    ("down", "-auto-approve", "all"), ("roll", "-auto-approve", "worker"), ("keys", "create"),
                    ("backend", "s3", "-auto-approve")]
        for name, before, after in ("cluster_name", "harbor", "dock"), ("region", world.REGION, "eu-west-1"):
            self.cluster.set(name, f'"{after}"')
            for command in commands:
                self.assertIn(f'Cannot change {name} from "{before}" to "{after}"', self.refused(*command))
            self.cluster.set(name, f'"{before}"')
        self.proxy.rewrite = lambda request, content: (
            content.replace(world.ACCOUNT.encode(), b"210987654321") if b"GetCaller" in request.body else content)
        for command in commands:
            self.assertIn(f"Cannot change the AWS account from {world.ACCOUNT} to 210987654321", self.refused(*command))

    def test_a_cluster_that_is_down_can_get_another_name(self):
        self.terrace("down", "-auto-approve", "-force", "all")
        self.cluster.set("cluster_name", '"dock"')
        self.assertIn("dock-config", self.terrace("plan", "s3"))


class DataLossTest(EditCase):
    stacks = ("s3",)
    BUCKET = 'resource "aws_s3_bucket" "own" {\n  bucket = "harbor-own"\n}\n'

    def setUp(self):
        super().setUp()
        self.write("stacks/s3/own.tf", self.BUCKET)
        self.terrace("up", "-auto-approve", "s3")
        self.write("stacks/s3/own.tf", "")

    def test_the_plan_ends_with_the_data_and_the_apply_asks_for_the_name(self):
        last_lines = words(self.terrace("plan", "s3")).split("Warning: ")[-1]
        self.assertRegex(last_lines, r"^This plan deletes data the bucket harbor-own is deleted .* causes this\.$")
        self.moto.calls()
        self.assertEqual(self.answer("yes\n", "up", "s3").returncode, 1)
        self.assertEqual(self.changes(), [])
        self.assertIn("0 added, 0 changed, 1 destroyed", self.answer("harbor\n", "up", "s3").stdout)

    def test_auto_approve_needs_one_more_flag_in_every_command(self):
        in_stack = ("-chdir=stacks/s3", "apply", "-var-file=../../cluster.tfvars")
        for command in ("up",), ("apply",), ("up", "-json"), in_stack:
            stack = () if command is in_stack else ("s3",)
            self.assertIn("needs -allow-data-loss", self.refused(*command, "-auto-approve", *stack))
        self.terrace("-chdir=stacks/s3", "plan", "-var-file=../../cluster.tfvars", "-out=tfplan")
        self.assertIn("needs -allow-data-loss", self.refused("-chdir=stacks/s3", "apply", "tfplan"))
        self.assertIn("1 destroyed", self.terrace("up", "-auto-approve", "-allow-data-loss", "s3"))

    def test_an_older_directory_gets_a_warning_and_down_needs_no_flag(self):
        self.cluster.set("protect_data", "false")
        self.assertIn("Warning: This plan deletes data", self.terrace("up", "-auto-approve", "s3"))
        self.cluster.set("protect_data", "true")
        self.assertIn("Warning: This plan deletes data", self.terrace("down", "-auto-approve", "s3"))


if __name__ == "__main__":
    unittest.main()
