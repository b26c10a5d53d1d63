"""The current program shows and applies a plan file of an earlier release.

fixtures/released/plans/RELEASE/ holds the plan file and its state.
To record them: released_plan_test.py --record PROGRAM RELEASE"""

import json
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

import world

FIXTURES = world.ROOT / "tests" / "fixtures" / "released" / "plans"
BEFORE = """
resource "terraform_data" "same" { input = "same" }
resource "terraform_data" "updated" { input = "old" }
resource "terraform_data" "replaced" { triggers_replace = 1 }
resource "terraform_data" "gone" {}
"""
AFTER = """
variable "word" {}
resource "terraform_data" "same" { input = "same" }
resource "terraform_data" "updated" { input = var.word }
resource "terraform_data" "replaced" { triggers_replace = 2 }
resource "terraform_data" "new" {
  for_each = toset(["a"])
  input    = terraform_data.updated.output
}
resource "terraform_data" "last" { input = terraform_data.new["a"].output }
output "word" { value = terraform_data.last.output }
"""


def record(program, release):
    (FIXTURES / release).mkdir(parents=True)
    with tempfile.TemporaryDirectory(prefix="terrace-") as folder:
        for text, arguments in ((BEFORE, ["apply", "-auto-approve"]), (AFTER, ["plan", "-var=word=new", "-out=saved"])):
            pathlib.Path(folder, "main.tf").write_text(text)
            subprocess.run([program, *arguments], cwd=folder, check=True)
        shutil.copyfile(pathlib.Path(folder, "saved"), FIXTURES / release / "saved")
        shutil.copyfile(pathlib.Path(folder, "terraform.tfstate"), FIXTURES / release / "state.json")


class ReleasedPlanTest(unittest.TestCase):
    def test_it_is_shown_and_applied(self):
        releases = sorted(FIXTURES.iterdir())
        self.assertTrue(releases)
        for release in releases:
            with self.subTest(release.name), tempfile.TemporaryDirectory(prefix="terrace-") as folder:
                state = pathlib.Path(shutil.copyfile(release / "state.json", pathlib.Path(folder, "terraform.tfstate")))
                terrace = world.Terrace(folder, world.environment("http://127.0.0.1:9"))
                changes = json.loads(terrace("show", "-json", str(release / "saved")))["resource_changes"]
                self.assertEqual(
                    {each["name"]: each["change"]["actions"] for each in changes},
                    {
                        "same": ["no-op"],
                        "updated": ["update"],
                        "replaced": ["delete", "create"],
                        "gone": ["delete"],
                        "new": ["create"],
                        "last": ["create"],
                    },
                )
                self.assertEqual({each["provider_name"] for each in changes}, {"terraform.io/builtin/terraform"})
                self.assertIn("3 added, 1 changed, 2 destroyed", terrace("apply", str(release / "saved")))
                self.assertEqual(terrace("output", "-raw", "word"), "new")
                last = next(each for each in json.loads(state.read_text())["resources"] if each["name"] == "last")
                self.assertEqual(last["instances"][0]["dependencies"], ["terraform_data.new", "terraform_data.updated"])
                pathlib.Path(folder, "main.tf").write_text(AFTER)
                terrace("plan", "-detailed-exitcode", "-var=word=new")


if __name__ == "__main__":
    if "--record" in sys.argv:
        record(*sys.argv[2:])
    else:
        unittest.main()
