"""What `validate` finds wrong in configurations, held against recordings of stock Terraform 1.11. tests/golden/validate/cases.txt has the
files of each case after "=== CASE/FILE"; recorded.txt has, after ">>> CASE", the severity, summary and line of each finding. Details
are terrace's own and are not compared.

usage: validate_test.py            compare
       validate_test.py record     write recorded.txt anew with the terraform on PATH"""
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

import world

GOLDEN = world.ROOT / "tests" / "golden" / "validate"


def sections(path, mark):
    return [part.split("\n", 1) for part in re.split(f"^{mark} ", path.read_text(), flags=re.M)[1:]]


def findings(program, environment):
    """By case: a line for each finding."""
    with tempfile.TemporaryDirectory(prefix="terrace-validate-") as folder:
        for name, text in sections(GOLDEN / "cases.txt", "==="):
            path = pathlib.Path(folder, name)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
        found = {}
        for directory in sorted(pathlib.Path(folder).iterdir()):
            def run(*arguments):
                return subprocess.run([program, *arguments], cwd=directory, env=environment, stdout=subprocess.PIPE,
                                      stderr=subprocess.DEVNULL, text=True).stdout

            if program == "terraform":
                run("init")
            lines = {f"{one['severity']}: {one['summary']} ({one['range']['filename']}:{one['range']['start']['line']})\n"
                     for one in json.loads(run("validate", "-json"))["diagnostics"]}
            found[directory.name] = "".join(sorted(lines))
        return found


class ValidateTest(unittest.TestCase):
    maxDiff = None

    def test_as_recorded(self):
        expected = dict(sections(GOLDEN / "recorded.txt", ">>>"))
        found = findings(os.environ["TERRACE"], world.environment("http://127.0.0.1:9"))
        self.assertEqual(sorted(found), sorted(expected))
        for case, lines in found.items():
            with self.subTest(case):
                self.assertEqual(lines, expected[case])


if __name__ == "__main__":
    if sys.argv[1:] == ["record"]:
        stock = dict(os.environ, CHECKPOINT_DISABLE="1", TF_CLI_CONFIG_FILE=os.devnull)
        (GOLDEN / "recorded.txt").write_text("".join(f">>> {case}\n{lines}" for case, lines in findings("terraform", stock).items()))
    else:
        unittest.main()
