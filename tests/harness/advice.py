"""Follows the "Run: ..." of `terrace status` as an operator does: pastes it into a shell, and answers yes.

Each call names the beginning of the command. acceptance/advice fails for a command that no test names."""

import json
import os
import pathlib
import re
import subprocess
from collections.abc import Callable
from typing import Any

import lab
import world
from polling import until

Problem = dict[str, Any]


def commands_in_sources() -> set[str]:
    """Returns the commands that `status` can print. {} stands for a name, and names may follow."""
    sources = "cluster/health/health*.cpp", "node/health/*.cpp", "cluster/secrets/certificates.cpp"
    paths = [path for each in sources for path in world.ROOT.glob(f"src/{each}")]
    text = re.sub(r'" \+ ids\[0\] \+ "', "{}", "".join(path.read_text() for path in paths))
    return {each.strip() for each in re.findall(r'(?<!\\)"(terrace [a-z][^"\\:.]*)"', text)}


def commands_on_nodes() -> list[str]:
    start = "terrace ssh {} "
    return sorted(each.removeprefix(start) for each in commands_in_sources() if each.startswith(start))


class Advice:
    def __init__(self, shell: Callable[[str], str], seconds: float, stacks: str = "") -> None:
        """`shell` returns the output of a script. A problem has `seconds` to appear, and to end. `status` plans
        only `stacks`, if any are named."""
        self.shell, self.seconds, self.stacks = shell, seconds, stacks

    def problem(self, code: str, command: str) -> Problem | None:
        status = json.loads(self.shell(f"terrace status -check -json {self.stacks} 2>/dev/null"))
        problems = status["health"]["problems"]
        self.last = json.dumps(problems, indent=2)
        return next((each for each in problems if each["code"] == code and each["command"].startswith(command)), None)

    def run(self, code: str, command: str, expect: int = 0) -> str:
        """Runs the problem's command, and returns its output as one line."""
        problem = until(f"{code}: {command}", lambda: self.problem(code, command), self.seconds, lambda: self.last)
        output, _, status = self.shell(f"echo yes | {problem['command']} 2>&1; echo ' '$?").rpartition(" ")
        if int(status) != expect:
            raise AssertionError(f"{problem['command']} exited with {status}{output}")
        return " ".join(output.split())

    def fixes(self, code: str, command: str) -> None:
        """Runs it, and waits until `status` no longer has the problem."""
        output = self.run(code, command)
        until(f"{command} fixes {code}", lambda: not self.problem(code, ""), self.seconds, lambda: output + self.last)


def in_directory(terrace: world.Terrace) -> Advice:
    def shell(script: str) -> str:
        path = f"{pathlib.Path(terrace.program).parent}{os.pathsep}{terrace.environment['PATH']}"
        environment = terrace.environment | {"PATH": path}
        return subprocess.run(
            ["sh", "-c", script], cwd=terrace.directory, env=environment, stdout=subprocess.PIPE, text=True, timeout=300
        ).stdout

    return Advice(shell, 0)


def in_lab(one: lab.Lab) -> Advice:
    passphrase = "TERRACE_CA_PASSPHRASE=correct horse"
    return Advice(lambda script: one.run("exec", "env", passphrase, "sh", "-c", script, expect=None), 300, "iam")
