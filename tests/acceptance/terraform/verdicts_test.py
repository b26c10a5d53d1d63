"""terrace accepts and rejects what Terraform 1.15 does. OpenTofu 1.11 judges the cases with its files.

tests/golden/verdicts/cases.txt has the files of each case after "=== CASE/FILE". A case with a test file is run with
`test`, any other with `validate`. recorded.txt has the exit code of each case.

usage: verdicts_test.py            compare
       verdicts_test.py record     rewrite recorded.txt with the terraform and the tofu on PATH"""

import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest
from collections.abc import Iterator

import world

GOLDEN = world.ROOT / "tests" / "golden" / "verdicts"


def cases() -> Iterator[pathlib.Path]:
    with tempfile.TemporaryDirectory(prefix="terrace-verdicts-") as folder:
        for section in re.split("^=== ", (GOLDEN / "cases.txt").read_text(), flags=re.MULTILINE)[1:]:
            name, text = section.split("\n", 1)
            path = pathlib.Path(folder, name)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
        yield from sorted(pathlib.Path(folder).iterdir())


def verdict(program: str, case: pathlib.Path, environment: dict[str, str]) -> subprocess.CompletedProcess[str]:
    command = [program, "test" if any(case.glob("*test.hcl")) else "validate", "-no-color"]
    return subprocess.run(command, cwd=case, env=environment, capture_output=True, text=True, check=False)


def record() -> None:
    environment = dict(os.environ, CHECKPOINT_DISABLE="1")
    lines = []
    for case in cases():
        program = "tofu" if any(case.rglob("*.tofu*")) else "terraform"
        subprocess.run([program, "init", "-backend=false"], cwd=case, env=environment, capture_output=True, check=False)
        lines.append(f"{case.name} {verdict(program, case, environment).returncode}\n")
    (GOLDEN / "recorded.txt").write_text("".join(lines))


class VerdictsTest(unittest.TestCase):
    def test_as_recorded(self) -> None:
        expected = dict(line.split() for line in (GOLDEN / "recorded.txt").read_text().splitlines())
        environment = world.environment("http://127.0.0.1:9")
        for case in cases():
            with self.subTest(case.name):
                result = verdict(os.environ["TERRACE"], case, environment)
                output = result.stdout + result.stderr
                self.assertEqual(result.returncode, int(expected.pop(case.name)), output)
                self.assertNotIn("ended unexpectedly", output)
        self.assertEqual(expected, {})


if __name__ == "__main__":
    if sys.argv[1:] == ["record"]:
        record()
    else:
        unittest.main()
