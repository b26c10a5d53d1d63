"""actionlint, which checks the workflows of GitHub Actions in the docs. micromamba installs it once."""

import pathlib
import shutil

import referee

VERSION = "1.7.12"


def find() -> pathlib.Path | str:
    """Returns actionlint, after installing it if necessary, or the reason why it is missing."""
    prefix = referee.DOWNLOADS / f"actionlint-{VERSION}"
    if not (prefix / "bin/actionlint").exists():
        if shutil.which("micromamba") is None:
            return "micromamba, which installs actionlint, is not on PATH"
        if not referee.install_packages(prefix, f"actionlint={VERSION}"):
            return "micromamba could not install actionlint"
    return prefix / "bin/actionlint"
