"""For a lost state of any stack, `up` stops before its first change, and the command that it names rebuilds the state
without a change in AWS."""

import json
import pathlib
import re
import unittest

import cluster
import world

READS = re.compile(r"\w+:(Describe|Get|List|GET |HEAD )")
Objects = dict[tuple[str, ...], object]


def objects_of(path: pathlib.Path) -> Objects:
    """Returns the ID of each AWS object in a state file, and the outputs."""
    state = json.loads(path.read_text())
    objects: Objects = {("output", name): each["value"] for name, each in state["outputs"].items()}
    for resource in state["resources"]:
        if resource["mode"] == "managed" and resource["type"].startswith("aws_"):
            for instance in resource["instances"]:
                address = (resource.get("module", ""), resource["type"], resource["name"])
                # An attachment has no ID in AWS.
                key = "lb_target_group_arn" if resource["type"] == "aws_autoscaling_attachment" else "id"
                objects[(*address, str(instance.get("index_key")))] = instance["attributes"][key]
    return objects


class LostStates(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.first_moto = world.Moto()
        cls.addClassCleanup(cls.first_moto.close)
        values = (
            cluster.EVERYTHING
            + cluster.HTTPS
            + cluster.APPLICATIONS
            + 'ssh_tunnel = true\ntopology = "private"\nzone_count = 2\n'
        )
        cls.first_cluster = cluster.Cluster(cls.first_moto.endpoint, values, cluster.ALL)
        cls.addClassCleanup(cls.first_cluster.close)
        cls.first_cluster.terrace.environment["TERRACE_CA_PASSPHRASE"] = "correct horse battery"
        cls.first_cluster.terrace("certs", "create")
        cls.first_cluster.terrace("keys", "create")
        cls.first_cluster.terrace("up", "-auto-approve", "all")

    def setUp(self) -> None:
        self.moto = self.first_moto.copy()
        self.addCleanup(self.moto.close)
        self.cluster = self.first_cluster.copy(self.moto.endpoint)
        self.addCleanup(self.cluster.close)
        self.terrace = self.cluster.terrace
        self.moto.calls()

    def state(self, stack: str) -> pathlib.Path:
        return self.cluster.directory / "stacks" / stack / "terraform.tfstate"

    def lose(self, stack: str) -> Objects:
        objects = objects_of(self.state(stack))
        for path in self.state(stack).parent.glob("terraform.tfstate*"):
            path.unlink()
        return objects

    def named_command(self, *up: str) -> list[str]:
        output = self.terrace("up", "-auto-approve", *up, expect=1)
        (command,) = re.findall(r"(?m)^ +terrace (.*)$", output)
        return command.split()

    def assert_only_read(self) -> None:
        self.assertEqual([call for _, _, call in self.moto.calls() if not READS.match(call)], [])

    def test_each_stack(self) -> None:
        self.assertEqual(sorted(path.name for path in self.state("vpc").parents[1].iterdir()), sorted(cluster.ALL))
        for stack in cluster.ALL:
            with self.subTest(stack):
                before = self.lose(stack)
                self.assertEqual(self.named_command("-only", stack), ["import", stack])
                self.assertNotIn("The next apply", self.terrace("import", "-only", stack))
                self.assertEqual(objects_of(self.state(stack)), before)
                self.assert_only_read()
        self.terrace("plan", "-detailed-exitcode", "all")

    def test_all_stacks_at_once_in_a_clone(self) -> None:
        before = {stack: self.lose(stack) for stack in cluster.ALL}
        for path in list(self.cluster.directory.glob("*/*.pem")):  # git ignores them
            path.unlink()
        status = self.terrace("status", expect=None)
        self.assertNotIn("never created", status)
        self.assertRegex(status, r"(?m)^worker +- +no state$")
        command = self.named_command("worker")
        self.assertEqual(command, ["import", "all"])
        self.terrace(*command)
        self.assertEqual({stack: objects_of(self.state(stack)) for stack in cluster.ALL}, before)
        self.terrace("plan", "-detailed-exitcode", "all")
        self.assert_only_read()

    def test_values_that_changed_since_are_left_to_the_next_apply(self) -> None:
        before = self.lose("worker")
        with open(self.cluster.directory / "cluster.tfvars", "a") as file:
            file.write('tags = { Team = "blue" }\nworker_instance_type = "t3.large"\n')
        self.assertEqual(self.named_command("-only", "worker"), ["import", "worker"])
        output = self.terrace("import", "-only", "worker")
        self.assertIn("worker: update module.nodes.aws_launch_template.this", output)
        self.assertNotRegex(output, r"worker: (create|replace|remove) ")
        self.assertEqual(
            {address: id for address, id in objects_of(self.state("worker")).items() if address[0] != "output"},
            {address: id for address, id in before.items() if address[0] != "output"},
        )
        self.assert_only_read()

    def test_only_the_clusters_own_objects_are_imported_and_none_by_a_guess(self) -> None:
        client = world.session(self.moto.endpoint)
        client("iam").untag_user(UserName="harbor-deployment", TagKeys=["Cluster"])
        self.lose("iam")
        self.assertIn("iam: create aws_iam_user.deployment[0]", self.terrace("import", "-only", "iam"))

        vpc = self.terrace("vpc-id").strip()
        (tags,) = (each["Tags"] for each in client("ec2").describe_vpcs(VpcIds=[vpc])["Vpcs"])
        specification = {"ResourceType": "vpc", "Tags": tags}
        twin = client("ec2").create_vpc(CidrBlock="10.10.0.0/16", TagSpecifications=[specification])["Vpc"]["VpcId"]
        self.lose("vpc")
        output = self.terrace("import", "vpc", expect=1)
        self.assertEqual(set(re.findall(r"'aws_vpc.this' (\S+)", output)), {vpc, twin})
        self.terrace("-chdir=stacks/vpc", "import", "-var-file=../../cluster.tfvars", "aws_vpc.this", vpc)
        self.terrace("import", "vpc")
        self.terrace("plan", "-detailed-exitcode", "vpc")


class NeverCreated(unittest.TestCase):
    def test_nothing_is_imported_and_no_state_is_written(self) -> None:
        moto = world.Moto()
        self.addCleanup(moto.close)
        new = cluster.Cluster(moto.endpoint, stacks=cluster.ALL)
        self.addCleanup(new.close)
        self.assertIn("Nothing to import", new.terrace("import", "all"))
        self.assertEqual(list(new.directory.glob("stacks/*/terraform.tfstate*")), [])
        self.assertIn("terrace import all", new.terrace("import", expect=1))
        self.assertIn("worker", new.terrace("import", "wroker", expect=1))


if __name__ == "__main__":
    unittest.main()
