"""`terrace backend` with several operators, several copies and failures. An older state never replaces a newer one, and
a failed command changes nothing."""

import json
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

import cluster
import world

BUCKET = f"{world.ACCOUNT}-harbor-states"


class SharedStatesTest(unittest.TestCase):
    def setUp(self):
        self.moto = world.Moto()
        self.addCleanup(self.moto.close)
        self.cluster = cluster.Cluster(self.moto.endpoint, stacks=("vpc", "s3", "iam"))
        self.addCleanup(self.cluster.close)
        self.first = self.cluster.terrace
        self.first("up", "-auto-approve", "-only", "vpc")
        self.s3 = world.session(self.moto.endpoint)("s3")

    def copy(self, *without):
        """Copies the directory for another operator."""
        folder = tempfile.TemporaryDirectory(prefix="terrace-")
        self.addCleanup(folder.cleanup)
        other = shutil.copytree(
            self.cluster.directory, pathlib.Path(folder.name, "harbor"), ignore=shutil.ignore_patterns(*without)
        )
        return world.Terrace(other, self.first.environment)

    def stored(self, stack="vpc"):
        return json.loads(self.s3.get_object(Bucket=BUCKET, Key=f"{stack}/terraform.tfstate")["Body"].read())

    def texts(self, directory):
        return {path: path.read_text() for path in pathlib.Path(directory, "stacks").rglob("*") if path.is_file()}

    def change(self, terrace):
        """Applies a change to the stack vpc, which raises the serial of its state."""
        pathlib.Path(terrace.directory, "stacks/vpc/more.tf").write_text('output "more" {\n  value = 1\n}\n')
        terrace("up", "-auto-approve", "-only", "vpc")
        terrace("apply", "-auto-approve", "-only", "vpc")

    def test_an_older_copy_never_replaces_a_newer_state(self):
        second = self.copy()
        output = self.first("backend", "s3", "-auto-approve")
        self.assertRegex(output, r"vpc +\d+ objects, will be copied")
        self.change(self.first)
        newest = self.stored()
        output = second("backend", "s3", "-auto-approve")
        self.assertRegex(
            output,
            rf"vpc +\d+ objects, not copied: the state there is newer \(serial {newest['serial']}, this one has \d+\)",
        )
        self.assertEqual(self.stored(), newest)
        self.assertFalse(pathlib.Path(second.directory, "stacks/vpc/terraform.tfstate").exists())
        self.assertTrue(pathlib.Path(second.directory, "stacks/vpc/terraform.tfstate.backup").exists())
        self.first("plan", "-detailed-exitcode", "-only", "vpc")
        # This operator has the new files, but still has the old states next to them.
        third = self.copy(".terraform")
        (third_state := pathlib.Path(third.directory, "stacks/vpc/terraform.tfstate")).write_text(
            json.dumps({**newest, "serial": 1, "resources": []})
        )
        self.assertIn("terrace init", third("plan", "-only", "vpc", expect=1))
        third("init", "-force-copy")
        self.assertFalse(third_state.exists())
        self.assertEqual(self.stored(), newest)
        third("plan", "-detailed-exitcode", "-only", "vpc")

    def test_two_states_that_do_not_follow_from_each_other_are_refused(self):
        second = self.copy()
        self.first("backend", "s3", "-auto-approve")
        path = pathlib.Path(second.directory, "stacks/vpc/terraform.tfstate")
        before = json.loads(path.read_text())
        less = {**before, "resources": before["resources"][:3]}
        for other in (less, {**less, "lineage": "another", "serial": 99}):
            path.write_text(json.dumps(other))
            texts, newest = self.texts(second.directory), self.stored()
            self.assertIn("The stack vpc has two different states", second("backend", "s3", "-auto-approve", expect=1))
            self.assertEqual((self.texts(second.directory), self.stored()), (texts, newest))

    def test_back_to_files_from_a_fresh_clone(self):
        self.first("backend", "s3", "-auto-approve")
        clone = self.copy("*.tfstate", "*.tfstate.*", ".terraform")
        clone("backend", "local", "-auto-approve")
        self.assertEqual(
            json.loads(pathlib.Path(clone.directory, "stacks/vpc/terraform.tfstate").read_text()), self.stored()
        )
        clone("plan", "-detailed-exitcode", "-only", "vpc")
        # The clone's state is now newer than the bucket's.
        self.change(clone)
        self.assertIn("replaces an older state", clone("backend", "s3", "-auto-approve"))
        clone("plan", "-detailed-exitcode", "-only", "vpc")

    def test_what_fails_changes_nothing_and_the_same_command_goes_on(self):
        self.first("backend", "s3", "-auto-approve")
        proxy = world.Proxy(self.moto.endpoint)
        self.addCleanup(proxy.close)
        terrace = world.Terrace(
            self.first.directory,
            {**self.first.environment, "AWS_ENDPOINT_URL": proxy.endpoint, "AWS_MAX_ATTEMPTS": "1"},
        )
        texts = self.texts(terrace.directory)
        rejected = (403, b"<Error><Code>AccessDenied</Code><Message>no</Message></Error>")
        proxy.before = lambda _, request: (
            rejected if request.method == "GET" and "vpc/terraform.tfstate" in request.path else None
        )
        terrace("backend", "local", "-auto-approve", expect=1)
        self.assertEqual(self.texts(terrace.directory), texts)
        proxy.before = None
        self.assertIn("Move cancelled", terrace("backend", "local", expect=1))
        self.assertEqual(self.texts(terrace.directory), texts)
        terrace("backend", "local", "-auto-approve")
        self.assertIn("are already in local files", terrace("backend", "local", "-auto-approve"))
        self.first("plan", "-detailed-exitcode", "-only", "vpc")

    def test_a_profile_that_the_states_lack_is_named(self):
        self.first("backend", "s3", "-auto-approve")
        config = pathlib.Path(self.cluster.folder.name, "aws")
        config.write_text("[work]\naws_access_key_id = AKIAIOSFODNN7EXAMPLE\naws_secret_access_key = x\n")
        kept = {
            k: v for k, v in self.first.environment.items() if k not in ("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY")
        }
        terrace = world.Terrace(self.first.directory, {**kept, "AWS_SHARED_CREDENTIALS_FILE": str(config)})
        with open(self.cluster.directory / "cluster.tfvars", "a") as values:
            values.write('profile = "work"\n')
        output = terrace("status", expect=1)
        self.assertIn("use another AWS profile", output)
        self.assertRegex(output, r"(?m)^vpc +- +cannot be read$")
        self.assertNotIn("never created", output)
        self.assertEqual(output.count("Error:"), 2, output)  # the cause and the profile, once each
        terrace("backend", "s3", "-auto-approve")
        self.assertRegex(terrace("status"), r"(?m)^vpc +\d+ +up to date$")


class TwoCopiesTest(unittest.TestCase):
    """Ada and Bob have copies of a directory with two small stacks."""

    def setUp(self) -> None:
        self.moto = world.Moto()
        self.addCleanup(self.moto.close)
        self.cluster = cluster.Cluster(self.moto.endpoint, stacks=("iam", "vpc"))
        self.addCleanup(self.cluster.close)
        for stack in ("iam", "vpc"):
            for path in (self.cluster.directory / "stacks" / stack).glob("*.tf"):
                if path.stem != "providers" and re.search(r"(?m)^(?!variable|terraform)\w+ .*{$", path.read_text()):
                    path.unlink()
            self.file(self.cluster.terrace, "main", stack).write_text(f'locals {{\n  stack = "{stack}"\n}}\n')
        self.ada = self.cluster.terrace
        self.s3 = world.session(self.moto.endpoint)("s3")
        self.put(self.ada, "common")
        other = self.cluster.copy(self.moto.endpoint)
        self.addCleanup(other.close)
        self.bob = other.terrace

    def file(self, terrace: world.Terrace, name: str, stack: str = "vpc") -> pathlib.Path:
        return pathlib.Path(terrace.directory, "stacks", stack, name if "." in name else name + ".tf")

    def put(self, terrace: world.Terrace, name: str, value: str = "x", expect: int = 0) -> str:
        """Applies a parameter with this name and value."""
        self.file(terrace, name).write_text(
            f'resource "aws_ssm_parameter" "{name}" {{\nname = "/harbor/{name}"\n'
            f'type = "String"\nvalue = "{value}"\n}}\n'
        )
        return terrace("up", "-auto-approve", "vpc", expect=expect)

    def stored(self) -> bytes:
        return self.s3.get_object(Bucket=BUCKET, Key="vpc/terraform.tfstate")["Body"].read()

    def as_released(self) -> None:
        """Removes what older releases did not record."""
        self.s3.delete_object(Bucket=BUCKET, Key="last-move.json")
        local = self.file(self.bob, "terraform.tfstate")
        stored, own = (
            json.dumps({name: value for name, value in json.loads(text).items() if not name.startswith("terrace_")})
            for text in (self.stored(), local.read_text())
        )
        self.s3.put_object(Bucket=BUCKET, Key="vpc/terraform.tfstate", Body=stored)
        local.write_text(own)

    def assert_refused(self, *command: str) -> str:
        before = self.stored(), self.file(self.bob, "terraform.tfstate").read_text()
        output = self.bob(*command, expect=1)
        self.assertIn("The stack vpc has two different states", output)
        self.assertEqual((self.stored(), self.file(self.bob, "terraform.tfstate").read_text()), before)
        return output

    def test_the_higher_serial_wins_on_neither_side_and_the_advice_loses_nothing(self) -> None:
        self.put(self.ada, "of_ada")
        self.put(self.ada, "of_ada", "y")
        self.ada("backend", "s3", "-auto-approve")
        for name in ("first", "second", "third"):  # Bob's serial is lower, the same, and higher
            self.assertIn("The states have moved to a bucket", self.put(self.bob, name))
            output = self.assert_refused("backend", "s3", "-auto-approve")
            self.assertRegex(output, rf"(?s)Only in terraform.tfstate:.*\.{name} .*Only in s3:.*\.of_ada ")
        shutil.copy(self.file(self.ada, "backend"), self.file(self.bob, "backend"))  # as git pull does
        self.assert_refused("init", "-migrate-state", "-force-copy", "vpc")
        pushed = self.ada("-chdir=stacks/vpc", "state", "push", str(self.file(self.bob, "terraform.tfstate")), expect=1)
        self.assertIn("have both changed", " ".join(pushed.split()))
        self.as_released()
        output = self.assert_refused("backend", "s3", "-auto-approve")

        (move,) = re.findall(r"(?m)^ +(mv .*)$", output)
        subprocess.run(move.split(), cwd=self.bob.directory, check=True)
        self.bob("backend", "s3", "-auto-approve")
        shutil.copy(self.file(self.ada, "of_ada"), self.file(self.bob, "of_ada"))
        self.assertIn("terrace import vpc", self.bob("up", "-auto-approve", "vpc", expect=1))
        self.assertIn("Imported 3 objects", self.bob("import", "vpc"))
        self.bob("plan", "-detailed-exitcode", "vpc")

    def test_changed_attributes_are_changes_too(self) -> None:
        self.put(self.bob, "common", "of bob")
        for value in "abc":
            self.put(self.ada, "common", value)
        self.ada("backend", "s3", "-auto-approve")
        self.assertIn("with different values", self.assert_refused("backend", "s3", "-auto-approve"))

    def test_a_copy_from_long_before_the_move_joins(self) -> None:
        self.file(self.ada, "common").unlink()
        self.put(self.ada, "other")
        self.put(self.ada, "other", "y")
        self.ada("backend", "s3", "-auto-approve")
        self.assertIn("the state there is newer", self.bob("backend", "s3", "-auto-approve"))

    def test_an_unchanged_copy_joins_a_bucket_of_an_older_release(self) -> None:
        self.ada("backend", "s3", "-auto-approve")
        self.put(self.ada, "common", "y")
        self.as_released()
        self.assertIn("has newer states", " ".join(self.put(self.bob, "common", "z", expect=1).split()))
        self.assertIn("the state there is newer", self.bob("backend", "s3", "-auto-approve"))

    def test_a_copy_that_missed_a_move_changes_nothing(self) -> None:
        def assert_all_refused(summary: str) -> None:
            self.assertIn(summary, self.put(self.bob, "common", "stale", expect=1))
            in_stack = ["-chdir=stacks/vpc", "apply", "-var-file=../../cluster.tfvars", "-auto-approve"]
            for command in (["down", "-auto-approve", "vpc"], ["import", "vpc"], in_stack):
                self.assertIn(summary, self.bob(*command, expect=1))
            parameter = world.session(self.moto.endpoint)("ssm").get_parameter(Name="/harbor/common")
            self.assertEqual(parameter["Parameter"]["Value"], "x")

        self.ada("backend", "s3", "-auto-approve", "-bucket=elsewhere")
        assert_all_refused("terrace backend s3 -bucket=elsewhere")
        self.bob("backend", "s3", "-auto-approve", "-bucket=elsewhere")
        self.ada("backend", "local", "-auto-approve")
        assert_all_refused("The states have moved out of the bucket")
        self.assertIn("Warning: The states have moved out of the bucket", self.bob("plan", "vpc"))
        self.assertNotIn("have moved", self.put(self.ada, "common", "y"))
        self.ada("backend", "s3", "-auto-approve", "-bucket=elsewhere")
        self.assertNotIn("have moved", self.put(self.bob, "common", "z"))

    def test_a_plan_shows_no_secret_of_another_stack_or_of_an_unused_value(self) -> None:
        self.file(self.ada, "outputs", "iam").write_text(
            'resource "terraform_data" "a" {}\noutput "id" { value = terraform_data.a.id }\n'
            'output "key" {\nvalue = "hush"\nsensitive = true\n}\n'
        )
        self.file(self.ada, "reader").write_text(
            'data "terraform_remote_state" "iam" {\nbackend = "local"\n'
            'config = { path = "../iam/terraform.tfstate" }\n}\n'
            'output "n" { value = length(data.terraform_remote_state.iam.outputs.key) }\n'
        )
        values = self.cluster.directory / "cluster.tfvars"
        values.write_text('former_password = "hush"\n' + values.read_text())
        output = self.ada("plan", "all")
        self.assertRegex(output, r"(?s)will be read during apply.*key += \(sensitive value\)")
        self.assertIn("former_password", output)
        self.assertNotIn("hush", output)

    def kill_first_apply(self, stack: str) -> None:
        """Leaves a journal with a parameter in the bucket."""
        self.file(self.ada, "killed", stack).write_text(
            'resource "aws_ssm_parameter" "a" {\nname = "/harbor/killed"\ntype = "String"\nvalue = "x"\n}\n'
            'resource "terraform_data" "b" {\ninput = aws_ssm_parameter.a.id\n'
            'provisioner "local-exec" { command = "kill -9 $PPID" }\n}\n'
        )
        self.ada("up", "-auto-approve", stack, expect=-9)

    def test_a_journal_without_a_state_or_a_folder_is_found(self) -> None:
        self.ada("backend", "s3", "-auto-approve")
        self.kill_first_apply("iam")
        shutil.rmtree(self.cluster.directory / "stacks/iam")
        output = self.ada("plan", "vpc")
        self.assertIn("The stack iam has a state, but no folder", output)
        self.assertIn(f"--recursive s3://{BUCKET}/iam/terraform.tfstate.journal/ ", output)
        self.ada("down", "-auto-approve", "iam")
        self.assertNotIn("no folder", self.ada("plan", "vpc"))
        parameters = world.session(self.moto.endpoint)("ssm").describe_parameters()["Parameters"]
        self.assertNotIn("/harbor/killed", [each["Name"] for each in parameters])

    def test_a_bucket_whose_objects_are_all_in_a_journal_is_in_use(self) -> None:
        self.ada("backend", "s3", "-auto-approve")
        self.ada("down", "-auto-approve", "vpc")
        self.kill_first_apply("iam")
        self.assertIn("The states have moved to a bucket", self.bob("plan", "vpc"))

    def test_one_command_removes_the_locks_of_one_run_of_an_older_release(self) -> None:
        self.ada("backend", "s3", "-auto-approve")

        def lock(stack: str, process: int) -> None:
            holder = {"ID": f"id-of-{stack}", "Who": "bob@laptop", "Info": f"process {process} since 5 of boot b in p"}
            body = json.dumps({**holder, "Created": f"2026-01-01T00:00:00.{len(stack)}{ord(stack[0])}Z"})
            self.s3.put_object(Bucket=BUCKET, Key=f"{stack}/terraform.tfstate.tflock", Body=body)

        lock("vpc", 7)
        lock("iam", 8)
        self.assertIn("iam: id-of-iam", self.ada("force-unlock", "-force", "another", expect=1))
        self.assertIn("cancelled", self.ada("force-unlock", "id-of-vpc", expect=1))
        self.assertIn("Removed 1 lock of bob@laptop: vpc.", self.ada("force-unlock", "-force", "id-of-vpc"))
        lock("vpc", 8)
        (command,) = re.findall(r"terrace (force-unlock \S+)", self.ada("plan", "all", expect=1))
        self.assertIn("Removed 2 locks", self.ada(*command.split(), "-force"))
        self.ada("plan", "all")


if __name__ == "__main__":
    unittest.main()
