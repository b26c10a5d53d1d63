"""terrace plans and rejects values as hashicorp/aws does, according to the recorded answers of tools/agree, and
Terraform finds no changes in terrace's state of every resource type. acceptance/stock does the same for the stacks."""

import subprocess
import sys
import unittest

import missing
import world
from tools.agree import referee

TYPES = sorted(path.name for path in (world.ROOT / "tests/fixtures/types").iterdir() if path.is_dir())


class RefereeTest(unittest.TestCase):
    def agree(self, option):
        command = [sys.executable, "-B", world.ROOT / "tools/agree", option, *TYPES]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        print(done.stdout[-2000:])
        self.assertEqual(done.returncode, 0, done.stdout[-20000:] + done.stderr[-5000:])
        self.assertIn("Recorded answers: ", done.stdout)
        return done.stdout

    def test_terrace_agrees_with_the_provider(self):
        if isinstance(reason := referee.find(), str):
            missing.report("Terraform's plans of terrace's states", reason)
            self.agree("-recorded")
        else:
            self.assertIn(f"States: {len(TYPES)} of {len(TYPES)} types agree", self.agree("-sample"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
