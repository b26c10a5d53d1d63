"""An empty argument or value never counts as absent: it may come from a variable that a script has not set."""

import re
import tempfile
import unittest

import world

# These have a meaning, which their help text gives.
MEANT = {("init", "backend-config"), ("init", "plugin-dir")}
# The parser of addresses refuses these, in Terraform's words (tests/golden/addresses).
ADDRESSES = {"target", "replace"}


class EmptyValues(unittest.TestCase):
    def test_each_argument_and_option(self) -> None:
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="terrace-"))
        terrace = world.Terrace(folder, world.environment("http://127.0.0.1:9"))
        pages = re.findall(r"^## (.*)\n\n```\n((?s:.*?))```", (world.ROOT / "docs/commands.md").read_text(), re.M)
        tried = 0
        for name, text in pages:
            usage = text.partition("\n")[0].partition(f"] {name}")[2].replace("[options]", "").split()
            if "<subcommand>" in usage:
                continue
            options = set(re.findall(r"^  -([\w-]+)=", text, re.M)) - ADDRESSES
            lines = [[f"-{each}="] for each in options if (name, each) not in MEANT]
            # What follows the name of another program is that program's.
            count = 1 if re.search("COMMAND|PROGRAM", "".join(usage)) else len(usage)
            lines += [["x"] * at + [""] for at in range(count)]
            for words in lines:
                with self.subTest(name=name, words=words):
                    self.assertIn(" is empty.", " ".join(terrace(*name.split(), *words, expect=1).split()))
            tried += len(lines)
        self.assertGreater(tried, 300)


if __name__ == "__main__":
    unittest.main()
