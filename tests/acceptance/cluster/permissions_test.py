"""The printed policy allows every request of terrace. A user with only that policy creates all stacks, runs
every command and destroys the stacks, on an emulator that enforces policies (strict_policies.py)."""

import json
import os
import pathlib
import re
import tempfile
import unittest

from emulator import strict_policies
import world

import cluster
import permissions_cases

LIMIT = 6144
ACCOUNT = f'\nallowed_account_ids = ["{world.ACCOUNT}"]\n'
READING = re.compile(r"[a-z0-9-]+:(Describe|Get|List)[A-Za-z]+$")


def arn(service, resource, region=world.REGION):
    return f"arn:aws:{service}:{region}:{world.ACCOUNT}:{resource}"


def allows(policy, action, resource, **context):
    return strict_policies.allowed(
        [json.dumps(policy)], action, resource, {key.replace("_", ":"): value for key, value in context.items()}, {}
    )


def actions_of(policy):
    return [action for statement in policy["Statement"] for action in statement["Action"]]


def documents_in(text):
    """Parses concatenated JSON documents."""
    found, at = [], 0
    while at < len(text.rstrip()):
        document, at = json.JSONDecoder().raw_decode(text, at)
        found.append(document)
        at += len(text[at:]) - len(text[at:].lstrip())
    return found


def size(document):
    return len(re.sub(r"\s", "", json.dumps(document)))


def commands_of(terrace, words=()):
    """Lists every command that the help shows below `words`. A command with subcommands is replaced by them."""
    text = terrace(*words, "-help") if words else terrace("help", "all")
    lists = re.findall(r"(?m)^(?:\w+ commands|Subcommands):\n((?:  \S.*\n)+)", text)
    names = [line.split()[0] for part in lists for line in part.splitlines()]
    return [command for name in names for command in commands_of(terrace, (*words, name))] if names else [words]


class WithThePolicyAloneTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.moto = world.Moto()
        cls.addClassCleanup(cls.moto.close)
        # Instances get loopback addresses, so that an etcd node can run here.
        values = f'vpc_cidr = "127.{251 + os.getpid() % 4}.0.0/16"\nadmiral_load_balancers = ["ci"]\n'
        cls.cluster = cluster.Cluster(
            cls.moto.endpoint, cluster.EVERYTHING + cluster.HTTPS + cluster.APPLICATIONS + ACCOUNT + values, cluster.ALL
        )
        cls.addClassCleanup(cls.cluster.close)
        rules = cls.cluster.directory / "stacks/vpc/variables.tf"
        rules.write_text(rules.read_text().replace("(0|127|", "(0|"))
        cls.moto.calls()
        cls.policy = json.loads(cls.cluster.terrace("permissions", "all").partition("\nThis policy")[0])
        cls.plan_policy = json.loads(
            cls.cluster.terrace("permissions", "-read-only", "all").partition("\nThis policy")[0]
        )
        cls.requests_before = cls.moto.calls()

    def test_every_command_has_a_case(self):
        commands = commands_of(self.cluster.terrace)
        self.assertIn(("apps", "secret", "set"), commands)
        run = [
            tuple(word for word in case.line.split() if not word.startswith("-chdir="))
            for case in permissions_cases.CASES
            if isinstance(case, permissions_cases.Case)
        ]
        missing = [
            " ".join(command) for command in commands if not any(words[: len(command)] == command for words in run)
        ]
        self.assertEqual(missing, [], "add a line to CASES in permissions_cases.py")

    def test_no_call_of_any_command_is_denied(self):
        scene = permissions_cases.Scene(self.moto, self.cluster)
        self.addCleanup(scene.close)
        self.moto.late_answers()  # each command must also handle "not found" for objects that it has just created
        for case in permissions_cases.CASES:
            if not isinstance(case, permissions_cases.Case):
                case(scene)
                continue
            for user in case.users:
                before = scene.denied()
                code, output = case.run(scene, scene.terrace(user), case.line)
                self.moto.settle()
                with self.subTest(user=user, line=case.line):
                    # The reader's status and lists try the private records, and say that they could not check them.
                    expected = {"s3:GetObject AccessDenied"} if user == permissions_cases.READER else set()
                    self.assertLessEqual(set(scene.denied() - before), expected, output)
                    self.assertIn(code, case.codes, output)
                    self.assertIn(case.prints, " ".join(output.replace("│", " ").split()))
        asked = {operation for _, _, operation in self.moto.calls()}
        self.assertGreater(len(asked), 100)
        for one in (
            "ec2:CreateVpc",
            "autoscaling:DeleteAutoScalingGroup",
            "rds:CreateDBInstance",
            "iam:PutRolePolicy",
            "elasticloadbalancing:CreateLoadBalancer",
            "cloudtrail:CreateTrail",
            "ec2:ImportKeyPair",
            "ec2:DeleteKeyPair",
            "ssm:PutParameter",
            "ssm:DeleteParameter",
            "autoscaling:TerminateInstanceInAutoScalingGroup",
            "s3:PUT object",
            "s3:GET object",
            "ssm:GetParameters",
        ):
            self.assertIn(one, asked)
        # This proves that a denial is detected, so the comparison above can fail.
        before = scene.denied()
        self.assertIn("lack the permission", scene.terrace("reader")("keys", "create", expect=1))
        self.assertNotEqual(scene.denied(), before)

    def test_printing_the_policy_asks_nothing_of_aws(self):
        self.assertEqual(self.requests_before, [])

    def test_a_plans_policy_only_reads(self):
        changing = [action for action in actions_of(self.plan_policy) if not READING.match(action)]
        self.assertEqual(changing, [])
        self.assertTrue(allows(self.plan_policy, "ec2:DescribeNetworkInterfaceAttribute", "*"))
        self.assertLess(set(actions_of(self.plan_policy)), set(actions_of(self.policy)))
        secrets = {"secretsmanager:GetSecretValue", "ssm:GetParameter", "ssm:GetParameters"}
        self.assertEqual(secrets & set(actions_of(self.plan_policy)), set())
        self.assertEqual([action for action in actions_of(self.plan_policy) if action.startswith("kms:")], [])

    def test_what_aws_asks_for_beside_the_operations_is_there(self):
        role = arn("iam", "role/harbor-worker", "")
        self.assertTrue(allows(self.policy, "iam:PassRole", role, iam_PassedToService="ec2.amazonaws.com"))
        self.assertFalse(allows(self.policy, "iam:PassRole", role))
        self.assertFalse(
            allows(self.policy, "iam:PassRole", arn("iam", "role/admin", ""), iam_PassedToService="ec2.amazonaws.com")
        )
        for action in (
            "ec2:RunInstances",
            "ec2:CreateTags",
            "ec2:CreateNetworkInterface",
            "ec2:DescribeAccountAttributes",
            "ec2:DescribeNetworkInterfaceAttribute",
            "ec2:GetSecurityGroupsForVpc",
            "elasticfilesystem:TagResource",
        ):
            own = {"aws_ResourceTag/Cluster": "harbor"}
            self.assertTrue(allows(self.policy, action, arn("ec2", "subnet/subnet-1"), **own), action)
        for service in ("autoscaling", "elasticloadbalancing", "rds", "elasticfilesystem"):
            linked = arn("iam", f"role/aws-service-role/{service}.amazonaws.com/AWSServiceRole", "")
            self.assertTrue(
                allows(
                    self.policy, "iam:CreateServiceLinkedRole", linked, iam_AWSServiceName=f"{service}.amazonaws.com"
                )
            )
        for action, service in (
            ("Decrypt", "s3"),
            ("GenerateDataKey", "s3"),
            ("Encrypt", "ssm"),
            ("CreateGrant", "rds"),
        ):
            self.assertTrue(
                allows(self.policy, f"kms:{action}", "*", kms_ViaService=f"{service}.{world.REGION}.amazonaws.com")
            )
            self.assertFalse(allows(self.policy, f"kms:{action}", "*"))
        self.assertTrue(allows(self.policy, "secretsmanager:CreateSecret", arn("secretsmanager", "secret:rds!db-1")))
        self.assertFalse(allows(self.policy, "secretsmanager:CreateSecret", arn("secretsmanager", "secret:mine")))


class CommandTest(unittest.TestCase):
    """`terrace permissions` without credentials, before anything exists."""

    def setUp(self):
        self.cluster = cluster.Cluster("http://127.0.0.1:9", ACCOUNT, cluster.ALL)
        self.addCleanup(self.cluster.close)
        self.cluster.terrace.environment = {
            name: value for name, value in self.cluster.terrace.environment.items() if not name.startswith("AWS_")
        }

    def permissions(self, *arguments):
        return self.cluster.terrace("permissions", *arguments)

    def policy(self, *arguments):
        return json.loads(self.permissions(*arguments).partition("\nThis policy")[0])

    def test_no_action_is_a_pattern_and_sids_are_words(self):
        [policy] = documents_in(self.permissions("all").partition("\nThis policy")[0])
        self.assertEqual(policy["Version"], "2012-10-17")
        self.assertFalse([action for action in actions_of(policy) if "*" in action])
        sids = [statement["Sid"] for statement in policy["Statement"]]
        self.assertEqual(len(sids), len(set(sids)))
        for sid in sids:
            self.assertRegex(sid, "^[A-Z][A-Za-z0-9]*$")

    def test_a_stack_needs_what_its_types_need_and_with_only_nothing_of_others(self):
        services = {action.split(":")[0] for action in actions_of(self.policy("-only", "vpc"))}
        self.assertIn("ec2", services)
        self.assertFalse({"rds", "elasticfilesystem", "route53domains", "cloudtrail"} & services)
        efs = set(actions_of(self.policy("efs")))
        self.assertIn("ec2:CreateVpc", efs)
        self.assertIn("elasticfilesystem:CreateMountTarget", efs)
        self.assertNotIn("ec2:CreateVpc", actions_of(self.policy("-only", "efs")))

    def test_a_policy_that_is_too_large_says_so_beside_it_and_is_split(self):
        self.assertRegex(
            self.permissions("all"), r"\nThis policy has \d+ characters, and the limit for a managed policy is 6144"
        )
        [whole] = documents_in(self.permissions("all").partition("\nThis policy")[0])
        self.assertGreater(size(whole), LIMIT)
        parts = documents_in(self.permissions("-split", "all"))
        self.assertGreater(len(parts), 1)
        for part in parts:
            self.assertLessEqual(size(part), LIMIT)
        self.assertEqual(sorted(action for part in parts for action in actions_of(part)), sorted(actions_of(whole)))
        with tempfile.TemporaryDirectory() as folder:
            named = self.permissions(f"-out={folder}", "all").split()
            self.assertEqual([json.loads(pathlib.Path(name).read_text()) for name in named], parts)
            self.assertEqual(pathlib.Path(named[0]).name, "harbor-operator-1.json")

    def test_a_stack_that_is_not_there_is_an_error_like_everywhere(self):
        said = self.cluster.terrace("permissions", "efss", expect=1)
        self.assertIn('There is no stack "efss". Did you mean "efs"?', " ".join(said.replace("│", " ").split()))

    def test_a_type_that_terrace_does_not_have_is_an_error(self):
        (self.cluster.directory / "stacks" / "vpc" / "more.tf").write_text('resource "aws_vpn_gateway" "this" {}\n')
        said = " ".join(self.cluster.terrace("permissions", "vpc", expect=1).replace("│", " ").split())
        self.assertIn(
            "stacks/vpc/aws_vpn_gateway.this uses aws_vpn_gateway, which is not a built-in resource type", said
        )

    def test_an_own_stack_has_the_names_of_its_stack_and_those_that_are_given(self):
        (self.cluster.directory / "stacks/mine").mkdir()
        (self.cluster.directory / "stacks/mine/main.tf").write_text('resource "aws_sqs_queue" "this" {}\n')
        policy = self.policy("-only", "-name=acme-*", "mine")
        names = "harbor-mine", "harbor-mine-jobs", "acme-jobs", "harbor-jobs"
        self.assertEqual([allows(policy, "sqs:DeleteQueue", arn("sqs", each)) for each in names], [True] * 3 + [False])
        self.assertIn("Invalid value for -name", self.cluster.terrace("permissions", "-name=*", expect=1))

    def test_without_an_account_every_account_fits(self):
        values = self.cluster.directory / "cluster.tfvars"
        values.write_text(values.read_text().replace(ACCOUNT, ""))
        self.assertIn('"arn:aws:s3:::????????????-harbor-config"', self.permissions("s3"))

    def test_names_in_other_partitions(self):
        values = self.cluster.directory / "cluster.tfvars"
        text = values.read_text()
        for region, partition, ec2 in (
            ("cn-north-1", "aws-cn", {"ec2.amazonaws.com", "ec2.amazonaws.com.cn"}),
            ("us-gov-west-1", "aws-us-gov", {"ec2.amazonaws.com"}),
        ):
            values.write_text(text.replace(world.REGION, region))
            printed = self.permissions("-split", "all")
            self.assertEqual(set(re.findall(r'"arn:([a-z-]+):', printed)), {partition})
            services = set(re.findall(r'"([a-z0-9.-]+amazonaws[a-z.]+)"', printed))
            self.assertIn(f"ssm.{region}.amazonaws.com", services)
            self.assertEqual({name for name in services if name.startswith("ec2.") or name.endswith(".cn")}, ec2)

    def test_outside_of_a_cluster(self):
        with tempfile.TemporaryDirectory() as folder:
            said = world.Terrace(folder, self.cluster.terrace.environment)("permissions", expect=1)
            self.assertIn("Not a cluster directory", said)


if __name__ == "__main__":
    unittest.main(verbosity=2)
