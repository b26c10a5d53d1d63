"""What tests build once, and keep in the user's cache."""

import fcntl
import os
import pathlib
from collections.abc import Callable

FOLDER = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache", "terrace")


def built(name: str, build: Callable[[pathlib.Path], None]) -> pathlib.Path:
    """Returns the path of `name` in the cache. If it is missing, `build` creates it, in one process at a time."""
    path = FOLDER / name
    path.parent.mkdir(parents=True, exist_ok=True)
    with open(path.parent / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not path.exists():
            build(path)
    return path
