"""A month of two operators in two git clones, on a cluster of the first release: both apply, one is killed, one
upgrades, and one has an old copy. It ends with an empty plan in both, and no duplicate or orphan in AWS."""

import json
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

import released_test
import world

BUCKET = f"{world.ACCOUNT}-harbor-states"


def git(terrace: world.Terrace, *arguments: str) -> None:
    identity = ["-c", "user.name=operator", "-c", "user.email=operator@example.com"]
    command = ["git", *identity, *arguments]
    subprocess.run(command, cwd=terrace.directory, env=terrace.environment, check=True, capture_output=True)


def push(terrace: world.Terrace) -> None:
    git(terrace, "add", "-A")
    git(terrace, "commit", "-m", "Change the cluster")
    git(terrace, "push", "-u", "origin", "main")


def set_value(terrace: world.Terrace, name: str, value: str) -> None:
    path = pathlib.Path(terrace.directory, "cluster.tfvars")
    path.write_text(re.sub(rf"(?m)^{name} *=.*\n", "", path.read_text()) + f"{name} = {value}\n")


class Team(unittest.TestCase):
    def setUp(self) -> None:
        self.ada = released_test.Released.restore(self, released_test.FIXTURES / "83f99f6.json.gz", None)
        self.endpoint = self.ada.environment["AWS_ENDPOINT_URL"]
        self.s3 = world.session(self.endpoint)("s3")
        folder = tempfile.TemporaryDirectory(prefix="terrace-")
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        git(self.ada, "init", "--bare", "-b", "main", str(self.folder / "origin"))
        git(self.ada, "init", "-b", "main")
        git(self.ada, "remote", "add", "origin", str(self.folder / "origin"))
        push(self.ada)

    def kill_on_another_machine(self, terrace: world.Terrace, operation: str, *command: str) -> int:
        """Kills the command when AWS has carried out `operation`. Returns how many locks it has left."""
        proxy = world.Proxy(self.endpoint)
        self.addCleanup(proxy.close)
        with world.Terrace(terrace.directory, {**terrace.environment, "AWS_ENDPOINT_URL": proxy.endpoint}).start(
            *command
        ) as process:
            proxy.after = lambda _, request: process.kill() if request.operation == operation else None
            output, _ = process.communicate(timeout=300)
        self.assertEqual(process.returncode, -9, output)
        keys = [each["Key"] for each in self.s3.list_objects_v2(Bucket=BUCKET)["Contents"]]
        locks = [key for key in keys if key.endswith(".tflock")]
        for key in locks:
            lock = json.load(self.s3.get_object(Bucket=BUCKET, Key=key)["Body"])
            lock.update(Who="bob@laptop", Info=lock["Info"].replace("of boot ", "of boot 0"))
            self.s3.put_object(Bucket=BUCKET, Key=key, Body=json.dumps(lock))
        return len(locks)

    def test_a_month(self) -> None:
        ada = self.ada
        git(ada, "clone", str(self.folder / "origin"), str(self.folder / "bob"))
        bob = world.Terrace(self.folder / "bob", ada.environment)
        old = world.Terrace(shutil.copytree(ada.directory, self.folder / "old"), ada.environment)

        # Bob's clone has no states until Ada shares them.
        self.assertIn("objects that already exist", bob("up", "-auto-approve", "vpc", expect=1))
        ada("backend", "s3", "-auto-approve")
        self.assertIn("terrace backend s3", bob("up", "-auto-approve", "vpc", expect=1))
        push(ada)
        git(bob, "pull")
        set_value(bob, "worker_size", "{ min = 1, desired = 2, max = 3 }")
        bob("up", "-auto-approve", "-only", "worker")
        push(bob)

        git(ada, "pull")
        ada("upgrade", "-auto-approve")
        ada("up", "-auto-approve", "all")
        push(ada)

        # Bob's run is killed after AWS has created an object. Ada continues it.
        git(bob, "pull")
        set_value(bob, "allow_ssh_cidr", '["198.51.100.7/32", "203.0.113.9/32"]')
        push(bob)
        locks = self.kill_on_another_machine(bob, "AuthorizeSecurityGroupIngress", "up", "-auto-approve", "worker")
        self.assertGreater(locks, 1)
        git(ada, "pull")
        (command,) = re.findall(r"terrace (force-unlock \S+)", ada("up", "-auto-approve", "all", expect=1))
        self.assertIn(f"Removed {locks} locks of bob@laptop", ada(*command.split(), "-force"))
        ada("up", "-auto-approve", "all")

        # The old copy would undo the month's work.
        self.assertIn("Error: The states have moved", old("up", "-auto-approve", "-only", "worker", expect=1))
        git(old, "pull")
        self.assertIn("terrace init", old("plan", "vpc", expect=1))
        self.assertIn("the state there is newer", old("backend", "s3", "-auto-approve"))

        for terrace in (ada, bob, old):
            terrace("plan", "-detailed-exitcode", "all")
        ada("backend", "local", "-auto-approve")
        self.assert_states_match_aws(ada)

    def assert_states_match_aws(self, terrace: world.Terrace) -> None:
        in_states = world.in_states(terrace.directory)
        in_aws = world.inventory(self.endpoint)
        ec2 = world.session(self.endpoint)("ec2")
        default = ec2.describe_vpcs(Filters=[{"Name": "is-default", "Values": ["true"]}])["Vpcs"][0]["VpcId"]
        subnets = ec2.describe_subnets(Filters=[{"Name": "vpc-id", "Values": [default]}])["Subnets"]
        in_aws["aws_vpc"].remove(default)
        in_aws["aws_subnet"] -= {each["SubnetId"] for each in subnets}
        in_aws["aws_s3_bucket"].remove(BUCKET)
        # Groups launch the instances, and commands store files of their own in the buckets.
        for kind in sorted(set(in_aws) - {"instances", "aws_s3_object"}):
            self.assertEqual(in_aws[kind], in_states.get(kind, set()), kind)


if __name__ == "__main__":
    unittest.main()
