"""Fixed seeds of `./terrace-dev agree lives`: random configurations and edits, compared with Terraform, and killed."""

import subprocess
import sys
import unittest

import missing
import world
from tools.agree import referee


class Lives(unittest.TestCase):
    def play(self, count, *options):
        command = [sys.executable, "-B", world.ROOT / "tools/agree", "lives", "-no-shrink", *options, str(count)]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout[-20000:] + done.stderr[-5000:])
        self.assertIn(f"Lives: {count} of {count} ", done.stdout)
        self.assertNotIn("; 0 applies", done.stdout)
        print(done.stdout)

    def test_terrace_agrees_with_terraform(self):
        if isinstance(reason := referee.find(), str):
            missing.report("the comparison with Terraform", reason)
        else:
            self.play(40)

    def test_the_apply_after_a_signal_converges(self):
        self.play(4, "-kill")


if __name__ == "__main__":
    unittest.main()
