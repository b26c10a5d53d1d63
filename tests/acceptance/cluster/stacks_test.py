"""Terraform's commands in and around a cluster directory. Each works across the stacks, or names the command that does.
The last lines report the failure and its cause."""

import json
import subprocess
import unittest

import cluster
import world


class StacksTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.moto = world.Moto()
        cls.addClassCleanup(cls.moto.close)

    def setUp(self):
        self.cluster = cluster.Cluster(self.moto.endpoint)
        self.addCleanup(self.cluster.close)
        self.terrace, self.directory = self.cluster.terrace, self.cluster.directory

    def within(self, path):
        return world.Terrace(self.directory / path, self.terrace.environment)

    def add(self, text, name="cluster.tfvars"):
        with open(self.directory / name, "a") as file:
            file.write(text)

    def test_down_asks_only_about_stacks_that_exist(self):
        self.addCleanup(self.moto.reset)
        self.terrace("up", "-auto-approve", "vpc")
        self.assertIn("This destroys everything in the stack vpc. ", self.terrace("down", "vpc", expect=1))

    def test_unchanged_stacks_take_one_line(self):
        self.addCleanup(self.moto.reset)
        self.terrace("up", "-auto-approve", "vpc", "s3")
        self.assertNotIn("──", self.terrace("plan", "vpc", "s3"))
        planned = self.terrace("plan", "-out=review.tfplan", "vpc", "iam")
        for output in planned, self.terrace("show", "review.tfplan"):
            self.assertEqual([line.split()[1] for line in output.splitlines() if line.startswith("──── ")], ["iam"])
            self.assertIn("\nNo changes in s3, vpc.\nTotal of all stacks: ", output)

    def test_refresh_and_down_leave_out_stacks_that_do_not_exist(self):
        self.addCleanup(self.moto.reset)
        self.assertIn("nothing to destroy: the states of etcd, worker are empty", self.terrace("down", "etcd"))
        self.assertIn("nothing to refresh", self.terrace("refresh", "all"))
        self.terrace("up", "-auto-approve", "vpc")
        self.terrace("plan", "-refresh-only", "all")
        for command in (["refresh"], ["down", "-auto-approve"]):
            summary = self.terrace(*command, "all").split("complete!")[1]
            self.assertEqual([line.split()[1] for line in summary.splitlines() if line.startswith("  · ")], ["vpc"])
        self.assertEqual([path.parent.name for path in self.directory.glob("stacks/*/terraform.tfstate")], ["vpc"])

    def test_new_warns_of_a_name_that_another_clusters_policy_covers(self):
        for name, warns in (("harbor-east", True), ("harborage", False)):
            output = self.within("..")("new", name, "-region", world.REGION, "-allow-ssh-cidr", "198.51.100.7/32")
            self.assertEqual(f"operators of harbor also covers {name}" in output, warns, output)

    def test_git_leaves_out_what_holds_secrets(self):
        names = ["stacks/vpc/tfplan", "a.tfplan", "a.plan", "core", "a.pem.tmp123", "stacks/vpc/terraform.tfstate"]
        subprocess.run(["git", "init", "-q"], cwd=self.directory, check=True)
        self.assertEqual(
            subprocess.check_output(
                ["git", "check-ignore", *names, "cluster.tfvars"], cwd=self.directory, text=True
            ).split(),
            names,
        )

    def test_small_slips_say_what_to_type(self):
        for words, code, reported in (
            ("etcd stauts", 127, 'Did you mean "status"?'),
            ("plan -lock-timeout=5 vpc", 1, "such as 5s"),
            ("plan -var worker", 1, "Invalid -var option"),
            ("-help", 0, "-no-color"),
            ("help all", 0, "Daily commands:\n  apps "),
            ("aply", 1, 'Did you mean "apply"?'),
        ):
            self.assertIn(reported, self.terrace(*words.split(), expect=code))

    def test_validate_looks_at_every_stack(self):
        self.assertIn("The configurations of all 5 stacks are valid", self.terrace("validate"))
        self.add('resource "x" {\n', "stacks/vpc/main.tf")
        output = self.terrace("validate", expect=1)
        self.assertIn("stacks/vpc/main.tf line", output)
        self.assertTrue(output.rstrip().endswith("1 of 5 stacks failed: vpc"), output[-200:])
        found = json.loads(self.terrace("validate", "-json", expect=1))
        self.assertFalse(found["valid"])
        self.assertEqual({each["range"]["filename"] for each in found["diagnostics"]}, {"stacks/vpc/main.tf"})
        self.terrace("validate", "s3", "iam")
        self.assertIn('no stack "vcp"', " ".join(self.terrace("validate", "vcp", expect=1).split()))

    def test_a_fault_in_a_shared_module_is_shown_once(self):
        module = self.directory / "modules/node-group/main.tf"  # etcd and the workers share it
        module.write_text(module.read_text() + "locals {\n  broken = nowhere.at.all[\n}\n")
        output = self.terrace("validate", expect=1)
        self.assertEqual(
            output.count("Error: "), len(json.loads(self.terrace("validate", "-json", expect=1))["diagnostics"])
        )
        self.assertEqual(output.count("modules/node-group/main.tf line"), 1, output)

    def test_commands_across_stacks_and_those_that_name_one(self):
        self.terrace("init")
        self.terrace("get", "vpc")
        self.terrace("up", "-auto-approve", "-only", "vpc")
        self.addCleanup(self.terrace, "down", "-auto-approve", "-only", "vpc")
        listed = self.terrace("state", "list").splitlines()
        self.assertIn("vpc: aws_vpc.this", listed)
        vpc = self.terrace("vpc-id").strip()
        self.assertEqual(self.terrace("state", "list", f"-id={vpc}"), "vpc: aws_vpc.this\n")
        self.assertEqual(self.terrace("output", "-raw", "vpc", "vpc_id"), vpc)
        for words in (
            ["console"],
            ["providers"],
            ["modules"],
            ["import", "aws_vpc.this", "vpc-1"],
            ["taint", "aws_vpc.this"],
            ["state", "show", "aws_vpc.this"],
            ["state", "pull"],
        ):
            with self.subTest(words=words):
                output = " ".join(self.terrace(*words, expect=1).split())
                self.assertRegex(
                    output,
                    rf"terrace -chdir=stacks/\w+ {words[0]}( "
                    rf"-var-file=\S+)?{''.join(' ' + word for word in words[1:])}",
                )
                self.terrace(*words, "-help")
        self.assertIn("aws_vpc.this", self.terrace("-chdir=stacks/vpc", "state", "show", "aws_vpc.this"))

    def test_the_cluster_is_found_from_its_folders(self):
        for path in ("nodes", "stacks", "nodes/worker"):
            self.assertIn("stacks/vpc/terraform.tfstate", self.within(path)("backend", "show"))
            self.assertIn("29 to add", self.within(path)("plan", "-only", "s3"))
        self.assertIn("stacks/vpc/terraform.tfstate", self.within("stacks/vpc")("backend", "show"))
        self.within("nodes")("graph", "-out=graph.dot", "vpc")
        self.assertTrue((self.directory / "nodes/graph.dot").exists())
        (self.directory / "nodes/more.tfvars").write_text('tags = { A = "b" }\n')
        self.within("nodes")("plan", "-only", "-var-file=more.tfvars", "s3")
        above = world.Terrace(self.directory.parent, self.terrace.environment)
        self.assertIn("Not a cluster directory", above("plan", "all", expect=1))
        for names in (["all"], ["iam", "vpc"]):
            self.assertIn("Total of all stacks", self.within("stacks/vpc")("plan", *names))

    def test_the_last_lines_say_what_failed_and_why(self):
        self.add(
            'resource "terraform_data" "no" {\n  lifecycle {\n    precondition {\n'
            '      condition     = var.region == ""\n'
            '      error_message = "Not in this region."\n    }\n  }\n}\n',
            "stacks/worker/more.tf",
        )
        lines = self.terrace("plan", "all", expect=1).splitlines()
        self.assertEqual(
            lines[-2:],
            ["1 of 5 stacks could not be planned:", "  worker  Resource precondition failed: Not in this region."],
        )

    def test_what_needs_a_failed_stack_is_skipped(self):
        proxy = world.Proxy(self.moto.endpoint)
        self.addCleanup(proxy.close)
        rejected = (
            403,
            b"<Response><Errors><Error><Code>UnauthorizedOperation</Code>"
            b"<Message>no</Message></Error></Errors></Response>",
        )
        proxy.before = lambda _, request: rejected if request.operation == "DescribeAvailabilityZones" else None
        terrace = world.Terrace(self.directory, {**self.terrace.environment, "AWS_ENDPOINT_URL": proxy.endpoint})
        output = terrace("plan", "all", expect=1)
        lines = output.splitlines()
        self.assertEqual(lines[-3], "Not planned, because a stack that they depend on failed: etcd, worker.")
        self.assertRegex(lines[-1], r"^  vpc +.*UnauthorizedOperation")
        self.assertNotIn("launch_template", output)  # nothing is planned from unknown outputs
        self.assertNotIn("Invalid for_each argument", output)

    def test_an_object_that_cannot_be_read_has_nothing_replaced(self):
        self.terrace("up", "-auto-approve", "-only", "vpc")
        self.addCleanup(self.terrace, "down", "-auto-approve", "-only", "vpc")
        proxy = world.Proxy(self.moto.endpoint)
        self.addCleanup(proxy.close)
        rejected = (
            403,
            b"<Response><Errors><Error><Code>UnauthorizedOperation</Code>"
            b"<Message>no</Message></Error></Errors></Response>",
        )
        proxy.before = lambda _, request: rejected if request.operation == "DescribeVpcs" else None
        terrace = world.Terrace(self.directory, {**self.terrace.environment, "AWS_ENDPOINT_URL": proxy.endpoint})
        output = terrace("plan", "vpc", expect=1)
        self.assertIn("UnauthorizedOperation", output)
        self.assertNotIn("must be replaced", output)

    def test_one_cause_is_told_once(self):
        path = self.directory / "cluster.tfvars"
        path.write_text(path.read_text().replace('"harbor"', '"Harbor!"'))
        output = self.terrace("plan", "all", expect=1)
        self.assertEqual(output.count("Error: "), 1, output)

    def test_a_state_that_cannot_be_read_is_not_taken_for_none(self):
        (self.directory / "stacks/vpc/terraform.tfstate").write_text("{")
        output = self.terrace("status", expect=1)
        self.assertRegex(output, r"(?m)^vpc +- +cannot be read$")
        self.assertRegex(output, r"(?m)^s3 +- +never created$")
        self.assertEqual(
            {each["name"]: each["status"] for each in json.loads(self.quiet("status", "-json"))["stacks"]}["vpc"],
            "cannot be read",
        )
        self.assertNotIn("never created", self.terrace("vpc-id", expect=1))
        self.assertIn("vpc", self.terrace("state", "list", expect=1).splitlines()[-1])

    def quiet(self, *arguments):
        """Returns only the standard output."""
        return subprocess.run(
            [self.terrace.program, *arguments],
            cwd=self.directory,
            env=self.terrace.environment,
            text=True,
            capture_output=True,
            timeout=60,
        ).stdout


if __name__ == "__main__":
    unittest.main()
