"""The workflows of docs/guides/deploying-from-ci.md are valid, and -set takes any text.
acceptance/ci runs the deploy."""

import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

import missing
import world

sys.path.append(str(world.ROOT / "tools" / "agree"))
import actionlint  # noqa: E402

PAGE = (world.ROOT / "docs/guides/deploying-from-ci.md").read_text()
SHOW_CLAIM, _, DEPLOY = re.findall(r"(?ms)^```yaml\n(.*?)^```", PAGE)
COMPOSE = 'services: {web: {image: "${TERRACE_CLUSTER}/${TERRACE_BUCKET}", environment: {A: "$A", B: "$B"}}}'


class Workflows(unittest.TestCase):
    def test_actionlint_accepts_them(self):
        if isinstance(program := actionlint.find(), str):
            missing.report(self._testMethodName, program)
            return
        for text, code in (SHOW_CLAIM, 0), (DEPLOY, 0), (DEPLOY.replace("github.token", "github.tokens"), 1):
            done = subprocess.run([program, "-"], input=text, text=True, capture_output=True)
            self.assertEqual(done.returncode, code, done.stdout + done.stderr)


class Variables(unittest.TestCase):
    def setUp(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="workflows-")))
        (folder / "compose.yaml").write_text(COMPOSE)
        (folder / ".env").write_text("A=file\nB=<${A}>\n")
        self.terrace = world.Terrace(folder, {"PATH": os.environ["PATH"]})

    def check(self, assignment, expect=0):
        words = "apps", "check", "-json", "-cluster=harbor", "-name=shop", "-set", "A=first", "-set", assignment
        return json.loads(self.terrace(*words, expect=expect))

    def test_a_value_stays_text(self):
        for value in "", " a ", "'a'", '"a', "$HOME ${X} $$ $", "a #b", "a\nC=d\r\n", "\\n\\", "=", "ü", "-json":
            result = self.check(f"A={value}")
            web = result["stack"]["services"]["web"]
            self.assertEqual((web["image"], result["warnings"]), ("harbor/bucket", []))
            self.assertEqual(web["environment"], {"A": value, "B": f"<{value}>"})

    def test_a_wrong_assignment_is_refused(self):
        for assignment, error in [
            ("A", "has no value"),
            *((f"{name}=1", "Invalid variable name") for name in ("", "1A", "A B", "A\nB", "A.B")),
            ("TERRACE_REGION=x", "can't set TERRACE_REGION"),
            ("A=\udcff", "is not UTF-8"),
        ]:
            self.assertIn(error, self.check(assignment, expect=1)["error"]["summary"])


if __name__ == "__main__":
    unittest.main()
