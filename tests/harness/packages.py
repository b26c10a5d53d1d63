"""The packages of the program under test."""

import os
import pathlib
import shutil
import subprocess

import world


def put_into(folder: pathlib.Path, with_image: bool) -> None:
    """Copies those of ctest's fixture, which has the image too. Only the release build has that fixture."""
    if built := os.environ.get("TERRACE_TEST_PACKAGES"):
        shutil.copytree(built, folder, dirs_exist_ok=True)
    else:
        build = pathlib.Path(os.environ["TERRACE"]).parent
        subprocess.run([world.ROOT / "tools/package", build, folder], check=True)
        if with_image:
            subprocess.run([world.ROOT / "tools/package-image", *folder.glob("*.deb")], check=True)
    folder.chmod(0o755)
