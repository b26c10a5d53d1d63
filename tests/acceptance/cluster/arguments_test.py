"""Commands count their arguments by their usage lines, before they read anything."""

import re
import subprocess
import sys
import tempfile
import unittest

import world

FAMILIES = (
    "alarms|apps|autorepair|backend|certs|config|elb-name|etcd|keys|machines|nodes|roll|session|ssh|updates|vpc-id"
    "|force-unlock|new|taint|untaint|state (?:mv|push|replace-provider|rm|show)|workspace|lab"
)


class Arguments(unittest.TestCase):
    def test_too_few_and_too_many(self) -> None:
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="terrace-"))
        terrace = world.Terrace(folder, world.environment("http://127.0.0.1:9"))
        reference = [sys.executable, str(world.ROOT / "tools/reference"), "commands", terrace.program]
        manual = subprocess.run(reference, capture_output=True, text=True, check=True).stdout
        pages = re.findall(rf"^## ((?:{FAMILIES})\b.*)\n\n```\nUsage: terrace \[global options\] \1(.*)", manual, re.M)
        usages = {name: rest.replace("[options]", "").split() for name, rest in pages if "<subcommand>" not in rest}
        self.assertGreater(len(usages), 45)
        for name, words in usages.items():
            with self.subTest(name):
                if words and not words[0].startswith("["):
                    self.assertIn(f"{words[0]} is missing", terrace(*name.split(), expect=1))
                if "..." not in "".join(words):
                    self.assertIn("Too many", terrace(*name.split(), *["x"] * (len(words) + 1), expect=1))


if __name__ == "__main__":
    unittest.main()
