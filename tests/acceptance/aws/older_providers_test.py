"""The real hashicorp/aws 4 and 5: the built-in provider takes over their states, and they serve what requires them."""

import dataclasses
import pathlib
import sys
import tempfile
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3] / "tools" / "agree"))
import objects
import older
import programs
import referee

PINNED = """terraform {
  required_providers {
    aws = { version = "~> %s.0" }
  }
}
resource "aws_launch_template" "it" {
  name = "web"
}
"""


class OlderProviders(unittest.TestCase):
    def setUp(self):
        self.work = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        referees = programs.find_referees()
        self.assertNotIsInstance(referees, str, referees)
        self.programs = [programs.find_terrace(), referees[0]]

    def test_no_type_changes_in_a_state_of_theirs(self):
        for count, summary in older.compare(self.programs, self.work, objects.all_kinds()):
            self.assertEqual(count, 0, summary)

    def test_terraform_reads_what_terrace_applied(self):
        for version in referee.OLDER_AWS:
            provider = referee.find_older(version)
            self.assertNotIsInstance(provider, str, provider)
            with programs.emulated_aws(self.programs) as (terrace, terraform):
                folder = self.work / version
                programs.prepare(folder)
                older.write_provider(folder, terrace.endpoint, version)
                (folder / "main.tf").write_text(PINNED % version[0])
                terrace.text(folder, "init", f"-plugin-dir={provider.mirror}")
                self.assertNotIn("Warning", terrace.text(folder, "apply", "-auto-approve"))
                (folder / ".terraform.lock.hcl").unlink()  # Terraform has the provider as a dev override
                dataclasses.replace(terraform, settings=provider.settings).text(folder, "plan", "-detailed-exitcode")


if __name__ == "__main__":
    unittest.main()
