"""`validate`, `doctor` and `plan` refuse the same values with the same words, and `validate` sends no request."""

import json
import re
import subprocess
import unittest

import cluster
import world

WRONG_TYPES = {"string": "[1]", "number": '"three"', "bool": "yes", "list": '"one"', "map": "3", "object": "3"}
WRONG_VALUES = {"string": '"Not valid!"', "number": "-1.5", "list": '["Not valid!"]', "map": '{ "aws:x" = "y" }'}


def words(text: str) -> str:
    return " ".join(text.split())


class Values(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.moto = world.Moto()
        cls.addClassCleanup(cls.moto.close)
        cls.proxy = world.Proxy(cls.moto.endpoint)
        cls.addClassCleanup(cls.proxy.close)
        cls.cluster = cluster.Cluster(cls.proxy.endpoint, stacks=cluster.ALL)
        cls.addClassCleanup(cls.cluster.close)
        cls.terrace = cls.cluster.terrace
        cls.file = cls.cluster.directory / "cluster.tfvars"
        cls.original = cls.file.read_text()
        cls.variables = {}  # the text of each variable's block
        for path in cls.cluster.directory.glob("stacks/*/*.tf"):
            cls.variables.update(re.findall(r'(?ms)^variable "(\w+)" \{(.*?)^\}', path.read_text()))

    def kind(self, name: str) -> str:
        return re.search(r"(?m)^  type += (\w+)", self.variables[name])[1].replace("set", "list")

    def write(self, values: dict[str, str], more: str = "") -> None:
        kept = [line for line in self.original.splitlines() if line.split(" ")[0] not in values]
        self.file.write_text("\n".join([*kept, *(f"{name} = {value}" for name, value in values.items()), more, ""]))

    def refusals(self, *stacks: str) -> list[str]:
        """Returns the errors of `validate`, after checking that `doctor` and `plan` have them too."""
        self.proxy.clear()
        report = json.loads(self.terrace("validate", "-json", *stacks, expect=1))
        self.assertEqual(self.proxy.requests, [])
        self.assertFalse(report["valid"])
        details = [each["detail"] for each in report["diagnostics"] if each["severity"] == "error"]
        stacks = stacks or ("all",)  # without a name, these two take only the stacks that optional_stacks leaves
        findings = json.loads(self.terrace("doctor", "-json", *stacks, expect=1))["findings"]
        planned = words(self.terrace("plan", *stacks, expect=1))
        for detail in details:
            self.assertIn(detail, [each["fix"] for each in findings if each["level"] == "error"])
            self.assertIn(words(detail), planned)
        return details

    def test_a_wrong_type_of_any_variable_gets_an_example_that_is_valid(self) -> None:
        self.write({name: WRONG_TYPES[self.kind(name)] for name in self.variables})
        examples = dict(re.findall(r"For example:\n\n  (\w+) = (.*)", "\n".join(self.refusals())))
        self.assertEqual(sorted(examples), sorted(self.variables))
        self.assertEqual(examples["worker_size"], "{ automatic = false, desired = 3, max = 3, min = 3 }")
        self.write(examples)
        for each in json.loads(self.terrace("validate", "-json", expect=None))["diagnostics"]:
            self.assertNotEqual(each["range"]["filename"], "cluster.tfvars", each)

    def test_a_wrong_type_is_refused_also_if_no_stack_of_a_plain_up_has_the_variable(self) -> None:
        self.write({"optional_stacks": "[]"})
        needed = re.findall(r"(?m)^─+ ([\w-]+)", self.terrace("plan"))
        self.assertIn("worker", needed)
        files = [path for name in needed for path in self.cluster.directory.glob(f"stacks/{name}/*.tf")]
        declared = "".join(path.read_text() for path in files)
        others = [name for name in self.variables if f'variable "{name}"' not in declared]
        self.assertIn("applications", others)
        for name in others:
            with self.subTest(name):
                self.write({"optional_stacks": "[]", name: WRONG_TYPES[self.kind(name)]})
                for command in ("plan",), ("doctor",), ("up", "-auto-approve"):
                    self.assertIn(f"value of {name} ", words(self.terrace(*command, expect=1)))
        self.write({"optional_stacks": "[]"})
        self.assertIn("applications", self.terrace("plan", '-var=applications=["shop"]', expect=1))

    def test_the_rules_of_every_variable(self) -> None:
        values = {}
        for name, block in self.variables.items():
            if "validation {" in block and self.kind(name) != "bool":
                attributes = re.findall(r"(\w+) += (?:optional\()?(number|list)", block.split("default")[0])
                wrong = ", ".join(f"{key} = {WRONG_VALUES[kind]}" for key, kind in attributes)
                values[name] = WRONG_VALUES.get(self.kind(name), f"{{ {wrong} }}")
        while values:  # a rule that refers to another wrong value is not checked until that is corrected
            self.write(values)
            errors = " ".join(self.refusals())
            unreported = {name: value for name, value in values.items() if name not in errors}
            self.assertLess(len(unreported), len(values), unreported)
            values = unreported

    def test_what_the_file_alone_shows(self) -> None:
        for values, more, expected in (
            ({}, "etcd_size = = 3", "expression"),
            ({}, "etcd_sise = 3", 'Did you mean "etcd_size"?'),
            ({"worker_size": "{ dessired = 3 }"}, "", 'Did you mean "desired"?'),
            ({"worker_size": "null"}, "", "worker_size must not be null"),
            ({"os": "null"}, "", "os must not be null"),
            ({"worker_instance_type": "t3.small"}, "", 'worker_instance_type = "t3.small"'),
            ({"region": '"eu-central-9"'}, "", 'Did you mean "eu-central-1"?'),
        ):
            with self.subTest(values=values, more=more):
                self.write(values, more)
                (error,) = self.refusals("worker")
                self.assertIn(expected, error)
        self.assertNotIn("provider block", words(self.terrace("status", expect=1)))

    def test_what_only_the_stacks_together_show(self) -> None:
        for values, stack, expected in (
            ({"container_network": '"10.10.0.0/16"'}, "etcd", "must not overlap"),
            ({"allow_ssh_cidr": '["0.0.0.0/1", "128.0.0.0/1"]'}, "etcd", "quarter of the internet"),
            ({"vpc_cidr": '"172.17.0.0/16"'}, "vpc", "overlaps a bridge"),
            ({"zone_count": "1"}, "rds", "two availability zones"),
        ):
            with self.subTest(values=values):
                self.write(values)
                self.assertIn(expected, self.refusals(stack)[0])

    def test_a_provider_checks_its_arguments_with_the_values_of_another_stack(self) -> None:
        self.write({})
        own = self.cluster.directory / "stacks/route53/own.tf"
        self.addCleanup(own.unlink)
        own.write_text("""resource "aws_subnet" "own" {
          for_each   = { a = "10.10.9.0/24", b = "${data.terraform_remote_state.vpc.outputs.vpc_cidr}0" }
          vpc_id     = data.terraform_remote_state.vpc.outputs.vpc_id
          cidr_block = each.value
        }""")
        self.assertIn("10.10.0.0/160", self.refusals("route53")[0])

    def test_valid_values_need_no_credentials(self) -> None:
        self.write({"topology": '"private"', "admiral_load_balancers": '["ci", "dockerhub"]'}, cluster.EVERYTHING)
        self.proxy.clear()
        environment = {name: value for name, value in self.terrace.environment.items() if "KEY" not in name}
        self.assertTrue(world.Terrace(self.cluster.directory, environment)("validate").startswith("Success!"))
        self.assertEqual(self.proxy.requests, [])

    def test_an_overridden_name_of_the_environment_is_said_once_on_standard_error(self) -> None:
        self.write({})
        environment = {**self.terrace.environment, "TF_VAR_cluster_name": "trial", "TF_VAR_etcd_size": "3"}
        for command in ("validate -json s3", "plan -json s3", "doctor -json s3", "status -json s3", "output -json s3"):
            with self.subTest(command):
                done = subprocess.run(
                    [self.terrace.program, *command.split()],
                    cwd=self.cluster.directory,
                    env=environment,
                    capture_output=True,
                    text=True,
                    check=False,
                )
                self.assertEqual(re.findall(r"TF_VAR_\w+", done.stderr), ["TF_VAR_cluster_name"])
                self.assertNotIn("TF_VAR_", done.stdout)


if __name__ == "__main__":
    unittest.main()
