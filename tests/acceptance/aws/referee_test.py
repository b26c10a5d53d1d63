"""terrace plans and refuses as hashicorp/aws does, by its recorded answers (tools/agree). Where micromamba can install the provider
itself, it also plans terrace's states of the platform and of some types, which change with the day."""
import subprocess
import sys
import unittest

import world


class RefereeTest(unittest.TestCase):
    def test_plans_and_refuses_as_the_provider_does(self):
        done = subprocess.run([sys.executable, "-B", world.ROOT / "tools" / "agree", "-sample"], capture_output=True, text=True, check=False)
        print(done.stdout[-2000:])
        self.assertEqual(done.returncode, 0, done.stdout[-20000:] + done.stderr[-5000:])
        self.assertIn("Recorded answers: ", done.stdout)


if __name__ == "__main__":
    unittest.main(verbosity=2)
