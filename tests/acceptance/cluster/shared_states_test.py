"""`terrace backend` with several operators, several copies and failures. An older state never replaces a newer one, and
a failed command changes nothing."""

import json
import pathlib
import shutil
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
        self.assertIn("Cancelled. Nothing was changed.", terrace("backend", "local", expect=1))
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


if __name__ == "__main__":
    unittest.main()
