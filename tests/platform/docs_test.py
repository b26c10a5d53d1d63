"""The documents name what is there: commands and options that terrace has, files and headings that exist, and all that the agent tells and takes.
docs/reference/commands.md stands for the program here: acceptance/reference compares the two."""
import pathlib
import re
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
COMMANDS = ROOT / "docs/reference/commands.md"
DOCUMENTS = [path for path in (*sorted(ROOT.glob("*.md")), *sorted((ROOT / "docs").rglob("*.md")), ROOT / "tests/README.md", *sorted((ROOT / "platform").rglob("*.md")))
             if path != COMMANDS]


def helps():
    """{"state list": its help}"""
    return dict(re.findall(r"^## ([a-z -]+)\n\n```\n(.*?)^```", COMMANDS.read_text(), re.MULTILINE | re.DOTALL))


def shown(text):
    """Lines of code blocks, without their comments, and code within a sentence."""
    blocks = re.findall(r"^```[a-z]*\n(.*?)^```", text, re.MULTILINE | re.DOTALL)
    lines = [re.sub(r"\s#.*", "", line).removeprefix("$ ") for block in blocks for line in block.splitlines()]
    return lines + re.findall(r"`([^`\n]+)`", re.sub(r"^```.*?^```", "", text, flags=re.MULTILINE | re.DOTALL))


def advised(code: str) -> list[str]:
    """The commands that a source's messages quote."""
    return re.findall(r'\\"(terrace [^"\\]*)', re.sub(r'"\s*\n\s*"', "", code))


def headings(path):
    """The anchors of a page's headings."""
    return {re.sub(r"[^\w -]", "", line.lower()).replace(" ", "-") for line in re.findall(r"^#+ (.*)", path.read_text(), re.MULTILINE)}


class DocsTest(unittest.TestCase):
    def test_every_command_and_option_is_there(self):
        known = helps()
        self.assertIn("plan", known)
        self.assertIn("-target=", known["plan"])
        sources = {path: advised(path.read_text()) for path in (ROOT / "src").rglob("*.cpp")}
        self.assertGreater(sum(map(len, sources.values())), 300)
        for document, lines in ({path: shown(path.read_text()) for path in DOCUMENTS} | sources).items():
            for line in lines:
                words = re.match(r"terrace ((?:-[a-z]+(?:=\S+)? )*)([a-z][a-z-]*)(?: (\S+))?(.*)", line)
                if not words or words[2] == "help":
                    continue
                with self.subTest(document=str(document.relative_to(ROOT)), line=line):
                    self.assertIn(words[2], known)
                    name = f"{words[2]} {words[3]}" if f"{words[2]} {words[3]}" in known else words[2]
                    deeper = " ".join([name, *words[4].split()[:1]])
                    name = deeper if deeper in known else name
                    if name not in ("ssh", "lab"):  # these take another program's options, too
                        for option in re.findall(r"(?<=\s)--?([a-z][a-z-]*)", f" {words[3]}{words[4]}".partition(" -- ")[0]):
                            self.assertRegex(known[name], rf"(?m)^  -{option}\b|\[{re.escape(words[3])} -{option}\]")

    def test_every_developers_command_is_there(self):
        usage = re.findall(r"^  \./terrace-dev ([a-z-]+)", (ROOT / "terrace-dev").read_text(), re.MULTILINE)
        for document in DOCUMENTS:
            for name in re.findall(r"\./terrace-dev ([a-z-]+)", document.read_text()):
                with self.subTest(document=str(document.relative_to(ROOT)), command=name):
                    self.assertIn(name, usage)

    def test_every_link_leads_to_a_file_and_a_heading(self):
        for document in DOCUMENTS:
            for target, heading in re.findall(r"\]\(([^)#\s]*)(?:#([^)]*))?\)", document.read_text()):
                if "://" not in target:
                    with self.subTest(document=str(document.relative_to(ROOT)), target=target, heading=heading):
                        page = document.parent / target if target else document
                        self.assertTrue(page.exists())
                        if heading:
                            self.assertIn(heading, headings(page))

    def test_the_agents_page_has_every_metric_and_setting(self):
        page = (ROOT / "docs/internals/node.md").read_text()
        sources = {path.name: path.read_text() for path in (ROOT / "src/node").rglob("*.cpp")}
        metrics = re.findall(r'\b(?:gauge|counter)\("(\w+)"', "".join(sources.values()))
        [keys] = re.findall(r"kKeys\[\] = \{(.*?)\}", sources["settings.cpp"], re.DOTALL)
        self.assertGreater(len(metrics), 10)
        read = re.findall(r'(?:text_at\(\*?given, |or_else\()"(\w+)"', sources["settings.cpp"])
        self.assertCountEqual(set(read), re.findall(r'"(\w+)"', keys), "the agent accepts each setting that it reads")
        for name in [*(f"terraced_{metric}" for metric in metrics), *re.findall(r'"(\w+)"', keys)]:
            with self.subTest(name):
                self.assertIn(f"`{name}`", page)


if __name__ == "__main__":
    unittest.main()
