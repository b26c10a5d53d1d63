"""`terrace apply FILE` does what `terrace plan all -out=FILE` showed, or refuses and changes nothing."""

import json
import pathlib
import shutil
import signal
import stat
import unittest
from typing import Any

import cluster
import world

from emulator.request import Request

FILE = "review.tfplan"
BLUE = '-var=tags={Team="blue"}'


def append(path: pathlib.Path, text: str) -> None:
    with open(path, "a") as file:
        file.write(text)


def team_of_vpc(moto: world.Moto) -> str | None:
    filters = [{"Name": "tag:Cluster", "Values": ["harbor"]}]
    (vpc,) = world.session(moto.endpoint)("ec2").describe_vpcs(Filters=filters)["Vpcs"]
    return {tag["Key"]: tag["Value"] for tag in vpc["Tags"]}.get("Team")


class NewClusterTest(unittest.TestCase):
    def setUp(self) -> None:
        self.moto = world.Moto()
        self.addCleanup(self.moto.close)
        self.cluster = cluster.Cluster(self.moto.endpoint)
        self.addCleanup(self.cluster.close)
        self.terrace, self.directory = self.cluster.terrace, self.cluster.directory

    def test_another_copy_applies_the_plan_whatever_was_edited_since(self) -> None:
        cluster.node_file(self.directory, "worker", "etc/motd", "reviewed")
        values = pathlib.Path(self.cluster.folder.name, "ci.tfvars")
        values.write_text('tags = { Team = "blue" }\n')
        planned = self.terrace("plan", "all", "-var-file=../ci.tfvars", f"-out={FILE}", "-detailed-exitcode", expect=2)
        self.assertEqual(stat.S_IMODE((self.directory / FILE).stat().st_mode), 0o600)
        shown = world.Terrace(self.cluster.folder.name, self.terrace.environment)("show", f"harbor/{FILE}")
        self.assertIn(shown[shown.index("────") :], planned)
        plans = json.loads(self.terrace("show", "-json", FILE))
        self.assertEqual(set(plans), set(cluster.FIVE))
        self.assertIn("aws_vpc.this", [change["address"] for change in plans["vpc"]["resource_changes"]])

        other = self.cluster.copy(self.moto.endpoint)
        self.addCleanup(other.close)
        values.rename(self.directory / "ci.tfvars")
        cluster.node_file(other.directory, "worker", "etc/motd", "edited")
        cluster.node_file(other.directory, "worker", "etc/issue", "added")
        for path in [*other.directory.glob("nodes/*/units/*"), other.directory / "nodes/ignition.json.tftpl"]:
            append(path, "# edited\n")
        (other.directory / "nodes/terraced.tar.gz").write_text("edited")
        append(other.directory / "cluster.tfvars", 'etcd_instance_type = "t3.large"\n')
        append(other.directory / "stacks/vpc/more.tf", 'resource "terraform_data" "added" {}\n')
        append(other.directory / "modules/node-group/main.tf", 'resource "terraform_data" "added" {}\n')
        other.terrace.environment["TF_VAR_vpc_cidr"] = "10.20.0.0/16"
        self.assertIn("Apply complete!", other.terrace("apply", FILE))
        self.assertIn("Saved plan is stale", other.terrace("apply", FILE, expect=1))

        for state in other.directory.glob("stacks/*/terraform.tfstate"):
            shutil.copy(state, self.directory / state.relative_to(other.directory))
        self.terrace("plan", "all", "-var-file=ci.tfvars", "-detailed-exitcode")

    def test_a_value_that_differs_in_the_second_plan_stops_the_stack(self) -> None:
        for name, text in {
            "first": """resource "local_file" "note" {
                          filename = "../../note"
                          content  = "unreviewed"
                        }""",
            "second": """data "terraform_remote_state" "first" {
                           backend = "local"
                           config  = { path = "../first/terraform.tfstate" }
                         }
                         data "local_file" "note" { filename = "../../note" }
                         resource "terraform_data" "copy" { input = data.local_file.note.content }
                         resource "terraform_data" "time" { input = [plantimestamp(), timestamp()] }""",
        }.items():
            (self.directory / "stacks" / name).mkdir()
            (self.directory / "stacks" / name / "main.tf").write_text(text + "\n")
        (self.directory / "note").write_text("reviewed")
        output = " ".join(self.terrace("up", "-auto-approve", "second", expect=1).split())
        self.assertIn("terraform_data.copy (input)", output)
        self.assertFalse((self.directory / "stacks/second/terraform.tfstate").exists())

        self.terrace("plan", "second", f"-out={FILE}")
        (plan,) = [each for name, each in json.loads(self.terrace("show", "-json", FILE)).items() if name == "second"]
        self.terrace("apply", FILE)
        self.assertIn(plan["timestamp"], self.terrace("show", "second"))

    def test_a_copy_without_certificates_applies_the_planned_ones_and_stores_none(self) -> None:
        first = cluster.Cluster(self.moto.endpoint, stacks=(*cluster.FIVE, "route53", "elb-dockerhub"))
        self.addCleanup(first.close)
        other = first.copy(self.moto.endpoint)
        self.addCleanup(other.close)
        first.terrace.environment["TERRACE_CA_PASSPHRASE"] = "correct horse battery"
        first.terrace("certs", "create")
        first.terrace("plan", "s3", "elb-dockerhub", f"-out={other.directory / FILE}")
        self.assertNotIn(b"ENCRYPTED PRIVATE KEY", (other.directory / FILE).read_bytes())
        self.assertNotIn("Stored the certificates", other.terrace("apply", FILE))
        self.assertIn("aws_elb", other.states())

    def test_ephemeral_values_are_not_saved(self) -> None:
        append(self.directory / "stacks/vpc/more.tf", 'variable "token" {\n  type = string\n  ephemeral = true\n}\n')
        (self.directory / "secret.tfvars").write_text('token = "in-a-file"\n')
        self.terrace.environment["TF_VAR_token"] = "in-the-environment"
        self.terrace("plan", "vpc", "-var-file=secret.tfvars", "-var=token=in-an-option", f"-out={FILE}")
        self.assertNotRegex((self.directory / FILE).read_bytes(), b"in-a-file|in-the-environment|in-an-option")
        self.terrace("apply", "-var=token=another", FILE)


class RunningClusterTest(cluster.AppliedCase):
    def save(self, *arguments: str) -> None:
        self.terrace("plan", *arguments, f"-out={FILE}")

    def refused(self, words: str, *arguments: str) -> None:
        self.proxy.clear()
        self.assertIn(words, " ".join(self.terrace(*(arguments or ("apply", FILE)), expect=1).split()))
        reads = ("Describe", "Get", "List", "GET", "HEAD")
        changes = [each for each in self.proxy.requests if not each.operation.startswith(reads)]
        self.assertEqual([each for each in changes if "/lock.json" not in each.path], [])

    def test_options_of_the_plan(self) -> None:
        self.save("vpc", "-only", "-target=aws_vpc.this", BLUE)
        for option in ("-destroy", "-target=aws_subnet.a", "-replace=aws_vpc.this", "-var=tags={}", "-refresh-only"):
            self.refused("can't change a saved plan", "apply", option, FILE)
        lines = [json.loads(line) for line in self.terrace("apply", "-json", BLUE, FILE).splitlines()]
        done = [line["hook"]["resource"]["addr"] for line in lines if line["type"] == "apply_complete"]
        self.assertEqual((done, team_of_vpc(self.moto)), (["aws_vpc.this"], "blue"))
        lines = [json.loads(line) for line in self.terrace("apply", "-json", FILE, expect=1).splitlines()]
        self.assertEqual(lines[-1]["diagnostic"]["summary"], "Saved plan is stale")

        self.save("-destroy", "worker")
        self.assertIn("to destroy, in 1 of 1 stacks", self.terrace("show", FILE))
        self.assertIn("Destroy complete!", self.terrace("apply", FILE))
        self.assertEqual(self.terrace("state", "list").count("worker:"), 0)

    def test_a_changed_state_is_refused(self) -> None:
        self.save("worker", "-only", BLUE)
        for stack in ("worker", "vpc"):  # the plan only reads that of vpc
            path = self.cluster.directory / "stacks" / stack / "terraform.tfstate"
            before = path.read_text()
            state = json.loads(before)
            state["outputs"]["more"] = {"value": "with the same serial", "type": "string"}
            path.write_text(json.dumps(state))
            self.refused(f"The state of {stack} has changed")
            path.write_text(before)
        self.terrace("backend", "s3", "-auto-approve")
        self.refused("but this directory has it at s3://")

    def test_a_change_in_aws_is_refused(self) -> None:
        self.save("vpc", BLUE)
        vpc = self.terrace("vpc-id").strip()
        world.session(self.moto.endpoint)("ec2").modify_vpc_attribute(VpcId=vpc, EnableDnsHostnames={"Value": False})
        self.refused("vpc: aws_vpc.this")

    def test_a_killed_apply_needs_a_new_plan(self) -> None:
        self.save("all", BLUE)
        process = self.terrace.start("apply", FILE)
        changes: list[Request] = []

        def kill_in_second_stack(_: int, request: Request) -> None:
            changes.extend([request] * (request.service == "iam" and request.operation.startswith("Tag")))
            if changes:
                process.kill()

        self.proxy.before = kill_in_second_stack
        process.communicate()
        self.proxy.before = None
        self.assertEqual(process.returncode, -signal.SIGKILL)
        self.assertIn("Saved plan is stale", self.terrace("apply", FILE, expect=1))
        self.save("all", BLUE)
        self.terrace("apply", FILE)
        self.terrace("plan", "iam", "vpc", BLUE, "-detailed-exitcode")

    def test_other_files_are_refused(self) -> None:
        self.save("vpc", BLUE)
        directory = self.cluster.directory
        whole = (directory / FILE).read_bytes()
        for content, words in (
            (b"", "it is not a plan file"),
            (b"PK\x03\x04", "it is not a plan file"),
            (whole[:25], "damaged or incomplete"),
            (whole[:-1], "damaged or incomplete"),
            (whole.replace(b"blue", b"grey"), "damaged or incomplete"),
            (whole.replace(b"plan 1,", b"plan 10,", 1), "another version of terrace"),
        ):
            (directory / "other").write_bytes(content)
            self.refused(words, "apply", "other")
        self.refused("No such file", "apply", "missing.tfplan")
        self.refused(f"terrace apply '{FILE}'", "up", FILE)
        self.refused("Invalid value for -out", "plan", "all", "-out=vpc")
        self.refused("The plan is for a cluster", "-chdir=stacks/vpc", "apply", f"../../{FILE}")
        self.terrace("-chdir=stacks/vpc", "plan", "-var-file=../../cluster.tfvars", BLUE, "-out=../../one")
        self.refused("The plan is for one stack", "apply", "one")
        self.assertIn("aws_vpc.this will be updated", self.terrace("show", "one"))

        def other_account(request: Request, content: bytes) -> Any:
            return content.replace(world.ACCOUNT.encode(), b"210987654321") if request.service == "sts" else content

        self.proxy.rewrite = other_account
        self.refused("The plan is for another AWS account")
        self.proxy.rewrite = None
        values = directory / "cluster.tfvars"
        values.write_text(values.read_text().replace('"harbor"', '"dock"'))
        self.refused("The plan is for another cluster")

    def test_the_checks_of_an_apply_hold(self) -> None:
        self.terrace("plan", "all", "-var=vpc_cidr=10.20.0.0/16", f"-out={FILE}", expect=1)
        self.assertFalse((self.cluster.directory / FILE).exists())
        self.save("etcd", "-only", "-replace=module.nodes.aws_autoscaling_group.this", "-var=protect_data=true")
        self.assertIn("This plan deletes data", self.terrace("show", FILE))
        self.refused("-allow-data-loss")
        self.terrace("apply", "-allow-data-loss", FILE)
        self.save("vpc", BLUE)
        lock = {"who": "grace@elsewhere", "created": "2026-01-01T00:00:00Z"}
        s3 = world.session(self.moto.endpoint)("s3")
        s3.put_object(Bucket=f"{world.ACCOUNT}-harbor-config", Key="session-lock.json", Body=json.dumps(lock))
        self.refused("The cluster is locked")


if __name__ == "__main__":
    unittest.main()
