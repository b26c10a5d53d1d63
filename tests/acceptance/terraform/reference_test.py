"""The generated pages in docs/ match the program, and shells complete its commands."""

import os
import pathlib
import subprocess
import tempfile
import unittest

import world

REFERENCE = world.ROOT / "tools" / "reference"


def reference(what, *more):
    return subprocess.run(
        [REFERENCE, what, os.environ["TERRACE"], *more], capture_output=True, text=True, check=True
    ).stdout


class Reference(unittest.TestCase):
    maxDiff = 2000

    def test_pages_are_those_of_the_program(self):
        for what, page in (("commands", "reference/commands.md"), ("types", "terraform/resource-types.md")):
            with self.subTest(page):
                self.assertMultiLineEqual(
                    (world.ROOT / "docs" / page).read_text(), reference(what), "write it again: ./terrace-dev reference"
                )

    def test_bash_completes_commands_options_and_stacks(self):
        with tempfile.TemporaryDirectory() as folder:
            reference("completion", folder)
            pathlib.Path(folder, "stacks", "vpc").mkdir(parents=True)

            def completed(*words):
                script = (
                    f"source terrace.bash; COMP_WORDS=({' '.join(words)} ''); COMP_CWORD={len(words) - 1}; "
                    "_terrace 2>/dev/null; echo ${COMPREPLY[@]}"
                )
                return subprocess.run(
                    ["bash", "-c", script], cwd=folder, capture_output=True, text=True, check=True
                ).stdout.split()

            self.assertEqual(["state", "status"], completed("terrace", "stat"))
            self.assertEqual(["mv"], completed("terrace", "state", "m"))
            self.assertEqual(["-target="], completed("terrace", "plan", "-ta"))
            self.assertEqual(["vpc"], completed("terrace", "up", "vp"))

    def test_every_command_has_a_man_page(self):
        with tempfile.TemporaryDirectory() as folder:
            reference("man", folder)
            pages = {page.name for page in pathlib.Path(folder).iterdir()}
            self.assertLessEqual({"terrace.1", "terrace-plan.1", "terrace-state-mv.1"}, pages)
            self.assertIn("\\-target=ADDRESS", pathlib.Path(folder, "terrace-plan.1").read_text())
            self.assertIn("TERRACE_CA_PASSPHRASE", pathlib.Path(folder, "terrace.1").read_text())


if __name__ == "__main__":
    unittest.main()
