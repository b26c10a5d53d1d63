"""The lines that a command prints while it waits. The machine's load decides whether they appear."""

import re
from typing import AnyStr

LINE = r"(?m)^\[\w+ elapsed\] .*\n"


def without_progress(output: AnyStr) -> AnyStr:
    if isinstance(output, bytes):
        return re.sub(LINE.encode(), b"", output)
    return re.sub(LINE, "", output)
