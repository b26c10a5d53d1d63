"""Reports tests that cannot run on this machine. `./terrace-dev check` lists them, and fails for them in CI."""

import os
import pathlib
import sys
from typing import NoReturn

SKIPPED = 77  # ctest's SKIP_RETURN_CODE
SANITIZERS = "MEMORY_TIMES" in os.environ  # set by ./terrace-dev asan


def report(part: str, reason: str, test: str = "") -> None:
    """Prints that `part` did not run, and appends the line to the file in TERRACE_NOT_RUN.

    `test` is the name in ctest. The default is that of the running acceptance test."""
    test = test or "acceptance/" + pathlib.Path(sys.argv[0]).stem.removesuffix("_test")
    line = f"{test}: {part}: {reason}\n"
    print(line, end="", flush=True)
    if path := os.environ.get("TERRACE_NOT_RUN"):
        with open(path, "a") as file:
            file.write(line)


def skip_all(reason: str, test: str = "") -> NoReturn:
    """Reports that no case can run, and exits. Call it before `unittest.main`."""
    report("all cases", reason, test)
    sys.exit(SKIPPED)


def require_root() -> None:
    if os.geteuid() != 0:
        skip_all("not running as root")
