"""No command works on a stack that shares its state with another one, as a copied folder does."""

import json
import pathlib
import shutil
import unittest

import cluster
import world

VALUES = "-var-file=../../cluster.tfvars"
BUCKET = 'backend "s3" {\nbucket = "states"\nregion = "us-west-2"\nkey = "%s"\n}'
LOCAL = 'backend "local" {\npath = "%s"\n}'
HTTP = 'backend "http" {\naddress = "%s"\n}'


class CopiedStack(unittest.TestCase):
    def setUp(self) -> None:
        self.moto = world.Moto()
        self.addCleanup(self.moto.close)
        world.session(self.moto.endpoint)("s3").create_bucket(
            Bucket="states", CreateBucketConfiguration={"LocationConstraint": world.REGION}
        )
        self.cluster = cluster.Cluster(self.moto.endpoint, stacks=("vpc",))
        self.addCleanup(self.cluster.close)
        self.terrace = self.cluster.terrace
        self.original, self.copy = (self.cluster.directory / "stacks" / name for name in ("one", "two"))
        self.original.mkdir()
        (self.original / "main.tf").write_text('resource "terraform_data" "kept" {}\n')

    def set_backend(self, folder: pathlib.Path, block: str) -> None:
        (folder / "backend.tf").write_text(f"terraform {{\n{block}\n}}\n")

    def apply_and_copy(self) -> None:
        self.terrace("up", "-auto-approve", "one")
        self.terrace("plan", "-destroy", "-out=saved", "one")
        shutil.copytree(self.original, self.copy)

    def assert_refused(self, *words: str) -> None:
        with self.subTest(" ".join(words)):
            self.assertIn("The stacks one and two", self.terrace(*words, expect=1))

    def assert_runs_are_refused(self) -> None:
        for command in "down", "up":
            self.assert_refused(command, "-auto-approve", "two")
        self.assert_refused("apply", "saved")
        self.assert_refused("backend", "show")
        self.assert_refused("validate")
        self.assert_refused("init", "-force-copy")
        self.assert_refused("-chdir=stacks/two", "init", "-force-copy")
        self.assert_refused("-chdir=stacks/two", "destroy", "-auto-approve", VALUES)
        self.assert_refused("-chdir=stacks/two", "import", VALUES, "terraform_data.kept", "id")
        self.assert_refused("-chdir=stacks/two", "taint", "terraform_data.kept")

    def assert_parted(self) -> None:
        self.terrace("down", "-auto-approve", "two")
        self.assertEqual(self.terrace("-chdir=stacks/one", "state", "list").split(), ["terraform_data.kept"])

    def test_a_copy_names_the_shared_state(self) -> None:
        self.set_backend(self.original, BUCKET % "one")
        self.apply_and_copy()
        self.assert_runs_are_refused()
        self.assert_refused("-chdir=stacks/two", "state", "rm", "terraform_data.kept")
        self.terrace("-chdir=stacks/vpc", "init")
        self.set_backend(self.copy, BUCKET % "two")
        self.assert_runs_are_refused()  # init would migrate the state that .terraform records
        shutil.rmtree(self.copy / ".terraform")
        self.assert_parted()

    def test_a_copy_has_the_local_state(self) -> None:
        self.apply_and_copy()
        self.assert_runs_are_refused()
        self.terrace("-chdir=stacks/two", "state", "rm", "terraform_data.kept")
        self.assert_parted()

    def test_spellings_of_one_state(self) -> None:
        shutil.copytree(self.original, self.copy)
        (self.cluster.directory / "link").symlink_to(self.original)
        url = self.moto.endpoint
        for first, second, is_valid in (
            (LOCAL % "../state", LOCAL % "./../state", False),
            (LOCAL % "state", LOCAL % (self.original / "state"), False),
            (LOCAL % "state", LOCAL % "../../link/state", False),
            ("", LOCAL % "../one/terraform.tfstate", False),
            (LOCAL % "state", LOCAL % "state", True),
            (BUCKET % "a/b", BUCKET % "a/./b", False),
            (BUCKET % "a/b", BUCKET % "a/B", True),
            (HTTP % f"{url}/a", HTTP % f"{url}/b/../a/", False),
            (HTTP % f"{url}/a?id=1", HTTP % f"{url}/a?id=2", True),
        ):
            with self.subTest(first=first, second=second):
                self.set_backend(self.original, first)
                self.set_backend(self.copy, second)
                result = json.loads(self.terrace("validate", "-json", "two", expect=None))
                self.assertEqual(result["valid"], is_valid, result)

    def test_a_workspace_has_the_key_of_another_stack(self) -> None:
        shutil.copytree(self.original, self.copy)
        self.set_backend(self.original, BUCKET % "env:/test/state")
        self.set_backend(self.copy, BUCKET % "state")
        self.terrace.environment["TF_WORKSPACE"] = "test"
        self.assert_refused("-chdir=stacks/two", "destroy", "-auto-approve", VALUES)


if __name__ == "__main__":
    unittest.main()
