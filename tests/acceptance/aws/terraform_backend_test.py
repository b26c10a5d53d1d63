"""Terraform itself and terrace in turn on one state in S3: each goes on from the other's, and keeps the other out while it works."""
import os
import pathlib
import subprocess
import tempfile
import unittest

import missing
import world
from tools.agree import referee

CONFIGURATION = '''terraform {
  backend "s3" {
    bucket         = "states"
    key            = "a/terraform.tfstate"
    use_lockfile   = true
    use_path_style = true
  }
}

resource "terraform_data" "a" {
  input = "%s"
}
'''
# Runs another program on the same state while this one has the lock.
INSIDE = '''
resource "terraform_data" "inside" {
  provisioner "local-exec" {
    command = "cd ${path.cwd}/../there && %s plan -no-color -input=false > said 2>&1; test $? = 1"
  }
}
'''


class TerraformBackendTest(unittest.TestCase):
    def setUp(self):
        self.moto = world.Moto()
        self.addCleanup(self.moto.close)
        world.session(self.moto.endpoint)("s3").create_bucket(
            Bucket="states", CreateBucketConfiguration={"LocationConstraint": world.REGION})
        self.folder = tempfile.TemporaryDirectory(prefix="terrace-")
        self.addCleanup(self.folder.cleanup)
        self.environment = world.environment(self.moto.endpoint, CHECKPOINT_DISABLE="1")

    def directory(self, name, text):
        directory = pathlib.Path(self.folder.name, name)
        directory.mkdir(exist_ok=True)
        (directory / "main.tf").write_text(text)
        return directory

    def run_in(self, directory, program, *arguments):
        ran = subprocess.run([program, *arguments], cwd=directory, env=self.environment, text=True, stdin=subprocess.DEVNULL,
                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=120)
        self.assertEqual(ran.returncode, 0, f"{program} {' '.join(arguments)}\n{ran.stdout}")
        return ran.stdout

    def test_each_goes_on_from_the_others_state(self):
        terrace = os.environ["TERRACE"]
        theirs = self.directory("theirs", CONFIGURATION % "x")
        self.run_in(theirs, TERRAFORM, "init")
        self.run_in(theirs, TERRAFORM, "apply", "-auto-approve")
        ours = self.directory("ours", CONFIGURATION % "x")
        self.run_in(ours, terrace, "plan", "-detailed-exitcode")
        self.run_in(theirs, terrace, "plan", "-detailed-exitcode")
        self.directory("ours", CONFIGURATION % "y")
        self.assertIn("1 changed", self.run_in(ours, terrace, "apply", "-auto-approve"))
        # What terrace recorded of the backend is as good as `terraform init`.
        self.run_in(ours, TERRAFORM, "plan", "-detailed-exitcode")
        self.run_in(ours, terrace, "workspace", "new", "dev")
        self.assertIn("* dev", self.run_in(ours, TERRAFORM, "workspace", "list"))

    def test_each_keeps_the_other_out(self):
        terrace = os.environ["TERRACE"]
        for holder, other in ((TERRAFORM, terrace), (terrace, TERRAFORM)):
            there = self.directory("there", CONFIGURATION % "x")
            self.run_in(there, TERRAFORM, "init")
            here = self.directory("here", CONFIGURATION % "x" + INSIDE % other)
            self.run_in(here, TERRAFORM, "init")
            self.run_in(here, holder, "apply", "-auto-approve")
            said = (there / "said").read_text()
            self.assertIn("Error acquiring the state lock", said)
            self.assertIn("OperationTypeApply", said)
            self.run_in(here, holder, "destroy", "-auto-approve")


if __name__ == "__main__":
    if isinstance(installed := referee.find(), str):
        missing.skip_all(installed)
    TERRAFORM = str(installed.terraform)
    unittest.main(verbosity=2)
