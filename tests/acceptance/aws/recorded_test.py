"""terrace plans and rejects values as hashicorp/aws does, according to the recorded answers of tools/agree."""

import subprocess
import sys
import unittest

import world

TYPES = sorted(path.name for path in (world.ROOT / "tests/fixtures/types").iterdir() if path.is_dir())


def agree(option):
    """Returns the exit code and the end of the output."""
    command = [sys.executable, "-B", world.ROOT / "tools/agree", option, *TYPES]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    print(done.stdout[-2000:])
    return done.returncode, done.stdout[-20000:] + done.stderr[-5000:]


class RecordedTest(unittest.TestCase):
    def test_terrace_agrees_with_the_recorded_answers(self):
        code, output = agree("-recorded")
        self.assertEqual(code, 0, output)
        self.assertIn("Recorded answers: ", output)
        self.assertIn("Planned values: ", output)


if __name__ == "__main__":
    unittest.main(verbosity=2)
