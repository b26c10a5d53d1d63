#!/usr/bin/env python3
"""A `docker` program for `terrace apps deploy`. Its build pushes nothing, and gives a digest of the build's definition
and Dockerfile. It appends each call to the file $MOCK_CALLS, and fails with the text of $MOCK_BAKE or $MOCK_INSPECT.
With MOCK_BAKE=terminate, terrace gets SIGTERM during the build. lab/FromSource runs the real buildx."""

import hashlib
import json
import os
import pathlib
import signal
import sys
from typing import Any


def install(folder: pathlib.Path) -> dict[str, str]:
    """Returns the variables with which terrace finds it."""
    (folder / "docker").symlink_to(pathlib.Path(__file__).resolve())
    return {"PATH": f"{folder}:{os.environ['PATH']}", "MOCK_CALLS": str(folder / "calls")}


def digest_of(build: dict[str, Any]) -> str:
    source = pathlib.Path(build["context"], build.get("dockerfile", "Dockerfile")).read_text()
    return "sha256:" + hashlib.sha256(json.dumps([source, build.get("args")]).encode()).hexdigest()


def main(words: list[str]) -> str | None:
    call: dict[str, Any] = {"words": words}
    if words[:2] == ["buildx", "bake"]:
        config = pathlib.Path(os.environ["DOCKER_CONFIG"], "config.json")
        call |= {"file": json.load(sys.stdin), "config": json.loads(config.read_text()), "path": str(config)}
        call["has_dot_env"] = pathlib.Path(".env").exists()
        metadata = next(each for each in words if each.startswith("--metadata-file=")).partition("=")[2]
        builds = {name: call["file"]["services"][name]["build"] for name in words[words.index("--") + 1 :]}
        digests = {name: {"containerimage.digest": digest_of(each)} for name, each in builds.items()}
        pathlib.Path(metadata).write_text(json.dumps(digests))
    with open(os.environ["MOCK_CALLS"], "a") as calls:
        print(json.dumps(call), file=calls)
    if words[1] == "bake" and os.environ.get("MOCK_BAKE") == "terminate":
        os.kill(os.getppid(), signal.SIGTERM)
        signal.pause()
    return os.environ.get({"bake": "MOCK_BAKE", "imagetools": "MOCK_INSPECT"}.get(words[1], "")) or None


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
