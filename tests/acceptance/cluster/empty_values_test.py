"""An empty argument or value may come from a variable that a script has not set. It is refused where it could select
other data to change, and is otherwise warned of."""

import re
import tempfile
import unittest

import documents
import world

# These have a meaning, which their help text gives.
MEANT = {("init", "backend-config"), ("init", "plugin-dir")}
# The parser of addresses refuses these, in Terraform's words (tests/golden/addresses).
ADDRESSES = {"target", "replace"}
# Of the commands that change something.
SELECTING = {"bucket", "cluster", "dir", "env-file", "exclude", "f", "from", "into", "name", "node", "state", "time"}
SELECTING |= {"config", "state-out", "var-file", "volume"}
PASSING = [
    "plan -out=",
    "plan -json-into=",
    "apply -backup=",
    "apps check -cluster=",
    "apps logs x ",
    "apps logs -since=",
    "apps logs -grep=",
    "apps list -cluster=",
    "apps volumes list -cluster=",
    "session lock -why=",
    "ssh -identity=",
    "state list -id=",
    "status -html=",
]


class EmptyValues(unittest.TestCase):
    def test_each_argument_and_option(self) -> None:
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="terrace-"))
        terrace = world.Terrace(folder, world.environment("http://127.0.0.1:9"))
        pages = documents.help_texts().items()
        refused, passed = set(), set()
        for name, text in pages:
            usage = re.sub(r"\[(options|list)\]", "", text.partition("\n")[0].partition(f"] {name}")[2]).split()
            if "<subcommand>" in usage:
                continue
            options = set(re.findall(r"^  -([\w-]+)=", text, re.M)) - ADDRESSES
            lines = {each: [f"-{each}="] for each in options if (name, each) not in MEANT}
            # What follows the name of another program is that program's.
            count = 1 if re.search("COMMAND|PROGRAM", "".join(usage)) else len(usage)
            lines |= {at: ["x"] * at + [""] for at in range(count)}
            changes = re.search(r"^  -(auto-approve|detach)\b", text, re.M)
            for kind, words in lines.items():
                with self.subTest(name=name, words=words):
                    # The unknown flag ends a command that accepts the value, before it does anything.
                    said = " ".join(terrace(*name.split(), *words, "-unknown", expect=1).split())
                    (refused if " is empty." in said else passed).add(" ".join([name, *words]))
                    if changes and (kind in SELECTING or isinstance(kind, int)):
                        self.assertIn(" is empty.", said)
        self.assertGreater(len(refused), 150)
        self.assertEqual(set(PASSING) - passed, set())

    def test_a_value_that_passes_is_warned_of_and_counts_as_absent(self) -> None:
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="terrace-"))
        terrace = world.Terrace(folder, world.environment("http://127.0.0.1:9"))
        with open(f"{folder}/main.tf", "w") as file:
            file.write('output "a" { value = 1 }')
        for line in "plan -out= -html= -json-into= -state=", "apply -auto-approve -backup=", "state list -id=":
            self.assertIn(" is empty.", terrace(*line.split(" ")))


if __name__ == "__main__":
    unittest.main()
