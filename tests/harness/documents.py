"""Reads the fenced blocks of a Markdown page, and runs its command blocks as they are written.

A block fenced as `sh` holds commands and comments. A block fenced as `console` holds `$ ` commands, each followed by
its output. Other languages are not commands. A test claims blocks by their heading, and must then run each of them:

    @documents.runs("docs/operate/operations.md", "Renew nodes", ("Upgrade etcd", 1))
    def test_renewal(self):
        shell = documents.Shell("docs/operate/operations.md", directory, environment, placeholders={"ID": instance})
        shell.run("Renew nodes", answers={"Enter a value:": "yes"})
        shell.run("Upgrade etcd", 1)

acceptance/blocks fails for a command block that no test claims. It finds the claims in the source of the tests,
so the arguments of `runs` must be literals.
"""
import ast
import contextlib
import dataclasses
import os
import pathlib
import re
import select
import signal
import subprocess
import tempfile
import time
from collections.abc import Iterator, Mapping

ROOT = pathlib.Path(__file__).resolve().parents[2]

# A heading stands for all of its command blocks; (heading, index) stands for one, counted from 0.
Claim = str | tuple[str, int]


@dataclasses.dataclass(frozen=True)
class Block:
    page: str
    heading: str
    line: int
    language: str
    text: str

    def __str__(self) -> str:
        return f"{self.page}:{self.line} ({self.heading})"

    @property
    def is_command(self) -> bool:
        return self.language in ("sh", "console")

    @property
    def script(self) -> str:
        """Returns the commands, without the prompts and the output of a `console` block."""
        if self.language != "console":
            return self.text
        return "".join(re.findall(r"(?m)^\$ ((?:.*\\\n)*.*\n)", self.text))

    @property
    def output(self) -> list[str]:
        """Returns the lines of output that a `console` block shows."""
        if self.language != "console":
            return []
        return [line for line in re.sub(r"(?m)^\$ (?:.*\\\n)*.*\n", "", self.text).splitlines() if line.strip()]


def blocks(page: str) -> list[Block]:
    """Returns all fenced blocks of a page, whose path is relative to the repository."""
    found = []
    heading = ""
    lines = enumerate((ROOT / page).read_text().splitlines(), start=1)
    for number, line in lines:
        if title := re.match(r"#+ (.*)", line):
            heading = title[1]
        elif fence := re.match(r"( *)```(.*)", line):
            text = ""
            for _, inner in lines:
                if inner.strip() == "```":
                    break
                text += inner.removeprefix(fence[1]) + "\n"
            found.append(Block(page, heading, number, fence[2], text))
    return found


def commands(page: str, claim: Claim) -> list[Block]:
    """Returns the command blocks that a claim stands for. Fails if there are none."""
    heading = claim if isinstance(claim, str) else claim[0]
    found = [block for block in blocks(page) if block.heading == heading and block.is_command]
    if not isinstance(claim, str):
        found = found[claim[1]:claim[1] + 1]
    if not found:
        raise AssertionError(f"{page} has no command block for {claim!r}")
    return found


def help_texts() -> dict[str, str]:
    """Returns each command's help, by its name. acceptance/reference keeps the page in step with the program."""
    page = (ROOT / "docs/reference/commands.md").read_text()
    return dict(re.findall(r"^## (.*)\n\n```\n((?s:.*?))```", page, re.M))


def everyday_commands(overview: str) -> list[str]:
    """Returns the commands that `terrace -help` names, such as "apps deploy", in their order."""
    listed = re.findall(r"(?m)^  ([a-z]+(?: [a-z]+)?)  ", overview.partition("Everyday commands:")[2])
    return ["new", "up", *listed]


def examples(help_text: str) -> str:
    """Returns the examples in a command's help, as a script."""
    return help_text.partition("\nExamples:\n\n")[2].partition("\n\n")[0] + "\n"


def claimed() -> set[Block]:
    """Returns the blocks that the calls of `documents.runs` under tests/ name."""
    found = set()
    for path in (ROOT / "tests").rglob("*.py"):
        source = path.read_text()
        if "documents.runs(" not in source:
            continue
        for node in ast.walk(ast.parse(source)):
            if isinstance(node, ast.Call) and ast.unparse(node.func) == "documents.runs":
                page, *claims = map(ast.literal_eval, node.args)
                found |= {block for claim in claims for block in commands(page, claim)}
    return found


_finished: list[Block] = []


@contextlib.contextmanager
def runs(page: str, *claims: Claim) -> Iterator[None]:
    """Decorates a test, or encloses a part of one. Fails unless a `Shell` ran each claimed block in it."""
    start = len(_finished)
    yield
    left = [str(block) for claim in claims for block in commands(page, claim) if block not in _finished[start:]]
    if left:
        raise AssertionError(f"claimed, but not run: {', '.join(left)}")


class Shell:
    """Runs the blocks of a page with `bash -e`. The directory and exported variables carry over to the next block.

    `terrace` is the program that $TERRACE names. Each key of `placeholders` is replaced where it is a whole word.
    `prefix` is a command that runs bash, for example in a lab. `functions` is bash code that precedes each block.
    """

    def __init__(self, page: str, directory: str | os.PathLike[str], environment: Mapping[str, str], *,
                 placeholders: Mapping[str, str] | None = None, prefix: tuple[str, ...] = (),
                 functions: str = "") -> None:
        self.page, self.directory = page, pathlib.Path(directory)
        self.placeholders, self.prefix, self.functions = dict(placeholders or {}), prefix, functions
        programs = pathlib.Path(os.environ["TERRACE"]).absolute().parent
        self.environment = {**environment, "PATH": f"{programs}:{environment['PATH']}"}

    def run(self, heading: str, index: int | None = None, *, answers: Mapping[str, str] | None = None,
            expect: int = 0, varying: str = "", timeout: float = 600) -> str:
        """Runs all command blocks under a heading, or the one with this index, and returns their output.

        With `answers`, a block runs on a terminal, and each question that matches a key gets its value.
        The output must hold the lines that a `console` block shows, in order. Spacing is ignored, `...` matches any
        text, and the regular expression `varying` matches text that differs between runs, such as ids.
        """
        outputs = []
        for block in commands(self.page, heading if index is None else (heading, index)):
            status, output = self._bash(self._substituted(block.script), answers, timeout)
            if status != expect:
                raise AssertionError(f"{block}: exit code {status}, expected {expect}\n{block.script}\n{output}")
            remaining = (_normalised(line, varying) for line in output.splitlines())
            for line in block.output:
                pattern = ".*".join(map(re.escape, _normalised(self._substituted(line), varying).split("...")))
                if line.strip() != "..." and not any(re.fullmatch(pattern, actual) for actual in remaining):
                    raise AssertionError(f"{block}: the output lacks {line!r}\n{output}")
            _finished.append(block)
            outputs.append(output)
        return "".join(outputs)

    def type(self, script: str, *, answers: Mapping[str, str] | None = None, timeout: float = 600) -> str:
        """Runs commands that stand on no page, and returns their output."""
        status, output = self._bash(script, answers, timeout)
        if status != 0:
            raise AssertionError(f"exit code {status}\n{script}\n{output}")
        return output

    def _substituted(self, text: str) -> str:
        for name, value in self.placeholders.items():
            text = value.join(re.split(rf"(?<!\w){re.escape(name)}(?!\w)", text))
        return text

    def _bash(self, script: str, answers: Mapping[str, str] | None, timeout: float) -> tuple[int, str]:
        with tempfile.NamedTemporaryFile() as saved:
            whole = f"{self.functions}\n{script}\nexport PWD; env -0 >{saved.name}"
            command = [*self.prefix, "bash", "-e", "-o", "pipefail", "-c", whole]
            reader, writer = os.pipe() if answers is None else os.openpty()
            process = subprocess.Popen(["setsid", *([] if answers is None else ["--ctty"]), *command],
                                       cwd=self.directory, env=self.environment, stdout=writer, stderr=writer,
                                       stdin=subprocess.DEVNULL if answers is None else writer)
            os.close(writer)
            try:
                output = _converse(reader, answers or {}, timeout)
            except BaseException:
                os.killpg(process.pid, signal.SIGKILL)
                raise
            finally:
                os.close(reader)
                process.wait()
            if variables := saved.read().decode().split("\0")[:-1]:
                self.environment = dict(variable.split("=", 1) for variable in variables)
                self.directory = pathlib.Path(self.environment["PWD"])
        return process.returncode, output


def _normalised(line: str, varying: str) -> str:
    return " ".join((re.sub(varying, "*", line) if varying else line).split())


def _converse(descriptor: int, answers: Mapping[str, str], timeout: float) -> str:
    """Reads until the other side closes, and answers each question that ends the output so far."""
    deadline = time.monotonic() + timeout
    received = b""
    while select.select([descriptor], [], [], max(0, deadline - time.monotonic()))[0]:
        try:
            chunk = os.read(descriptor, 65536)
        except OSError:  # a closed terminal reports EIO
            chunk = b""
        if not chunk:
            return received.decode(errors="replace").replace("\r\n", "\n")
        received += chunk
        last_line = received.rpartition(b"\n")[2].decode(errors="replace")
        for question, answer in answers.items():
            if re.search(question, last_line):
                os.write(descriptor, f"{answer}\n".encode())
                break
    raise AssertionError(f"no exit within {timeout} s:\n{received.decode(errors='replace')}")
