"""Rules for all messages and help texts: commands stay on one line, numbers agree with their nouns, and the exit codes
for unknown commands are those of the manual."""

import fcntl
import os
import pathlib
import re
import struct
import subprocess
import sys
import tempfile
import termios
import unittest
from collections.abc import Iterator

import documents
import world

STRING = r'R"\((?s:.*?)\)"|"(?:[^"\\\n]|\\.)*"'
TOKEN = re.compile(rf"//.*|#[ \n].*|'(?:[^'\\\n]|\\.)'|((?:(?:{STRING})\s*)+)")
# Prints a file as the detail of an error.
CONFIGURATION = """
locals {
  message = file("message.txt")
}
output "message" {
  value = 1
  precondition {
    condition     = local.message == ""
    error_message = local.message
  }
}
"""
# These print their texts without wrapping them.
NOT_WRAPPED = ("src/aws/types/", "src/node/", "src/terraced.cpp")
# Not "nodes", which mostly follows a role. A total or a limit is no count.
PLURAL = re.compile(
    r"(?<!of )(?<!than )(?<!to )(?<!all )(?<!within )(?<!after )(?<!least )"
    r"\{\d?\} (?:more \w+s|days|elements|files|lines|members|minutes|names are|objects|permissions|services"
    r"|stacks|tasks|volumes)\b(?!/)"
)
# These have another text for 1, or the number is always larger.
NEVER_ONE = {
    "Planning {} stacks{}",
    "Wrote the cluster {} to {}/ ({} files).",
    "is {} with {} elements",
    "{} volumes have no backup",
    "{}/: {} files",
}


def unescaped(literal: str) -> str:
    if literal.startswith("R"):
        return literal[3:-2]
    return re.sub(r"\\(.)", lambda escape: "\n" if escape[1] == "n" else escape[1], literal[1:-1])


def texts() -> Iterator[tuple[str, str]]:
    """Yields the path and text of each string in the sources and the platform. Adjacent strings are joined."""
    for path in sorted([*world.ROOT.glob("src/**/*.cpp"), *world.ROOT.glob("platform/**/*.tf")]):
        for token in TOKEN.finditer(path.read_text(encoding="utf-8")):
            if token[1]:
                yield str(path.relative_to(world.ROOT)), "".join(map(unescaped, re.findall(STRING, token[1])))


class Messages(unittest.TestCase):
    manual: str
    names: str  # of the commands, as alternatives of a pattern

    @classmethod
    def setUpClass(cls) -> None:
        reference = [sys.executable, str(world.ROOT / "tools/reference"), "commands", os.environ["TERRACE"]]
        cls.manual = subprocess.run(reference, capture_output=True, text=True, check=True).stdout
        cls.names = "|".join(re.findall(r"^## (\S+)$", cls.manual, re.M))

    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="terrace-")))
        self.terrace = world.Terrace(self.folder, world.environment("http://127.0.0.1:9"))

    def commands_in(self, text: str) -> list[str]:
        """Finds terrace's commands, and whatever else the reader is told to run."""
        quoted = r'"((?:terrace|aws|docker) [^"]+)"|\b(?:[Rr]un|with|then) "([a-z][a-z-]* [^"]+)"'
        bare = rf": ((?:sudo )?terrace (?:{self.names})\b.*)"
        return ["".join(groups) for groups in re.findall(f"{quoted}|{bare}", text)]

    def wrapped(self, text: str, columns: int) -> str:
        """Returns the text as an error on a terminal of that width."""
        (self.folder / "main.tf").write_text(CONFIGURATION)
        (self.folder / "message.txt").write_text(text)
        screen, terminal = os.openpty()
        try:
            fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack("HHHH", 24, columns, 0, 0))
            done = subprocess.run(
                [self.terrace.program, "plan"],
                cwd=self.folder,
                env=self.terrace.environment,
                stdout=terminal,
                stderr=subprocess.PIPE,
                text=True,
                check=False,
            )
        finally:
            os.close(terminal)
            os.close(screen)
        self.assertEqual(done.returncode, 1)
        return done.stderr

    def test_no_command_of_the_sources_is_wrapped_at_any_width(self) -> None:
        messages = [text for path, text in texts() if not path.startswith(NOT_WRAPPED) and self.commands_in(text)]
        self.assertGreater(len(messages), 250)
        commands = {command for text in messages for command in self.commands_in(text)}
        self.assertEqual([command for command in commands if "\n" in command], [])
        whole = "\n".join(messages)
        counts = {each: whole.count(each) for each in commands}
        for columns in (2, 10, *range(20, 125)):
            shown = self.wrapped(whole, columns)
            self.assertEqual([each for each, count in counts.items() if shown.count(each) < count], [], columns)

    def test_where_a_command_begins_and_ends(self) -> None:
        for lines in (
            ["Then run", '"terrace up rds".', "It takes a while."],
            ["Or run", '"terrace taint a.b["c"] -lock=false",', "once."],
            ["See the list", "(`docker node ls`)."],
            ["Usage:", "terrace state rm [options] ADDRESS..."],
            ["A note: terrace", "does not restore", "it."],
            ['No end: "terrace', "does not restore", "it."],
            ['The name "a long', 'name" is taken.'],
        ):
            with self.subTest(lines):
                self.assertIn("\n" + "\n".join(lines) + "\n", self.wrapped(" ".join(lines), 20))

    def test_no_command_in_a_help_text_is_wrapped(self) -> None:
        self.assertEqual([command for command in self.commands_in(self.manual) if "\n" in command], [])

    def test_no_plural_follows_a_number_that_can_be_one(self) -> None:
        """count_text() writes such a number with its noun."""
        found = [(path, text) for path, text in texts() if PLURAL.search(text) and text not in NEVER_ONE]
        self.assertEqual(found, [])

    def test_help_begins_with_the_daily_commands(self) -> None:
        self.assertEqual(re.findall(r"^  (\w+) ", self.terrace("help", "all"), re.M)[:2], ["apps", "status"])

    def test_the_first_help_fits_a_screen_and_its_commands_have_examples(self) -> None:
        text = self.terrace("-help")
        self.assertEqual({text}, {self.terrace("help"), self.terrace("--help"), self.terrace(expect=127)})
        self.assertLessEqual(len(text.splitlines()), 32)
        self.assertIn("Docker Compose", text)
        names = documents.everyday_commands(text)
        self.assertLessEqual({"new", "up", "apps deploy", "apps logs", "status"}, set(names))
        for name in names:
            own = self.terrace("help", *name.split())
            self.assertEqual(own, self.terrace(*name.split(), "-help"))
            self.assertIn(f"terrace {name}", documents.examples(own))

    def test_exit_codes_of_unknown_commands(self) -> None:
        self.terrace(expect=127)
        self.terrace("zzz", expect=1)
        parents = re.findall(r"^Usage: terrace \[global options\] (.*) <subcommand>", self.manual, re.M)
        self.assertGreater(len(parents), 10)
        for parent in parents:
            with self.subTest(parent):
                self.terrace(*parent.split(), "zzz", expect=127)


if __name__ == "__main__":
    unittest.main()
