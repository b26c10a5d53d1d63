"""Changes the world while a question of terrace is open."""

import re
import subprocess
from collections.abc import Callable

import world


def answer(terrace: world.Terrace, line: str, meanwhile: Callable[[], object]) -> tuple[int, bool]:
    """Runs a command, and agrees to its first question after `meanwhile`. Returns its code, and whether it asked."""
    with subprocess.Popen(
        [terrace.program, *line.split()],
        cwd=terrace.directory,
        env=terrace.environment,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        bufsize=0,
    ) as process:
        assert process.stdout is not None
        said = b""
        while b"Enter a value:" not in said and (more := process.stdout.read(4096)):
            said += more
        word = re.search(rb"'(\S+)' will be accepted", b" ".join(said.split()))
        was_asked = b"Enter a value:" in said
        if was_asked:
            meanwhile()
        process.communicate((word[1] if word else b"harbor") + b"\n", timeout=120)
    return process.returncode, was_asked
