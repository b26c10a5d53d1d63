"""Seeded edits of a file tree, and a description of it for comparisons."""

import hashlib
import os
import pathlib
import random
import shutil
import stat
import struct
import time

NAMES = ("a", "b", "c", "d", ".hidden", "-rf", "two  words ", "*[x]\\", "line\nbreak", "caf\u00e9", "latin\udce9")
SIZES = (0, 1, 10, 10, 10, 5000, 5000, 100_000, 3_000_000)  # restic divides only the last
ACL = "system.posix_acl_access"


def acl_for(user: int) -> bytes:
    """user::rwx, user:USER:rwx, group::r-x, mask::rwx, other::---"""
    rules = (1, 7, -1), (2, 7, user), (4, 5, -1), (16, 7, -1), (32, 0, -1)
    return struct.pack("<I", 2) + b"".join(struct.pack("<HHi", *each) for each in rules)


def entries(root: pathlib.Path) -> list[pathlib.Path]:
    return sorted(pathlib.Path(folder, name) for folder, folders, files in os.walk(root) for name in folders + files)


def describe(root: pathlib.Path) -> dict[str, tuple[object, ...]]:
    """Of the root itself, it has only the owner and the mode."""
    top = root.stat()
    found: dict[str, tuple[object, ...]] = {".": (top.st_mode, top.st_uid, top.st_gid)}
    first_names: dict[int, str] = {}
    for path in entries(root):
        name, facts = str(path.relative_to(root)), path.lstat()
        content = os.readlink(path) if path.is_symlink() else ""
        if stat.S_ISREG(facts.st_mode):
            content = hashlib.sha256(path.read_bytes()).hexdigest()
        attributes = {key: os.getxattr(path, key) for key in os.listxattr(path, follow_symlinks=False)}
        link = first_names.setdefault(facts.st_ino, name)
        found[name] = facts.st_mode, facts.st_uid, facts.st_gid, facts.st_mtime_ns, link, attributes, content
    return found


def remove(path: pathlib.Path) -> None:
    if path.is_dir() and not path.is_symlink():
        shutil.rmtree(path)
    path.unlink(missing_ok=True)


class Editor:
    def __init__(self, root: pathlib.Path, dice: random.Random) -> None:
        self.root, self.dice = root, dice

    def of_type(self, kind: int) -> list[pathlib.Path]:
        return [each for each in entries(self.root) if stat.S_IFMT(each.lstat().st_mode) == kind]

    def edit(self, count: int) -> None:
        for _ in range(count):
            files = self.of_type(stat.S_IFREG)
            if files and self.dice.random() < 0.45:
                change = self.dice.choice((self.overwrite, self.overwrite, self.replace, self.set_time, self.set_owner))
                change(self.dice.choice(files))
            else:
                self.create(self.dice.choice([self.root, *self.of_type(stat.S_IFDIR)]) / self.dice.choice(NAMES))

    def create(self, path: pathlib.Path) -> None:
        """Puts something else in the place of what is there."""
        remove(path)
        kind = self.dice.choice(("file",) * 4 + ("folder", "link") * 2 + ("sparse", "symlink", "pipe", "rename", ""))
        files = self.of_type(stat.S_IFREG)
        others = [each for each in entries(self.root) if each not in path.parents]
        if kind == "file":
            path.write_bytes(self.dice.randbytes(self.dice.choice(SIZES)))
            self.set_time(path)
        elif kind == "sparse":
            with open(path, "wb") as file:
                file.seek(2 << 20)
                file.write(b"end")
        elif kind == "folder":
            path.mkdir(self.dice.choice((0o755, 0o700)))
        elif kind == "link" and files:
            path.hardlink_to(self.dice.choice(files))
        elif kind == "symlink":
            path.symlink_to(self.dice.choice(NAMES))
        elif kind == "pipe":
            os.mkfifo(path)
        elif kind == "rename" and others:
            self.dice.choice(others).rename(path)

    def overwrite(self, path: pathlib.Path) -> None:
        before = path.stat()
        with open(path, "r+b") as file:
            file.seek(self.dice.randrange(max(before.st_size, 1)))
            file.write(self.dice.randbytes(1))
        if self.dice.random() < 0.7:
            os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))

    def replace(self, path: pathlib.Path) -> None:
        """Keeps the size and the time, as unpacking an archive does. The file's other names keep the old one."""
        before, content = path.stat(), path.read_bytes()
        path.unlink()
        path.write_bytes(self.dice.choice((content, content[::-1])))
        os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))

    def set_time(self, path: pathlib.Path) -> None:
        moment = self.dice.choice((0, 1, 499_162_500, time.time(), time.time() + 3 * self.dice.random(), 2e9))
        os.utime(path, (moment, moment))

    def set_owner(self, path: pathlib.Path) -> None:
        path = self.dice.choice((path, path.parent))
        os.chown(path, self.dice.choice((0, 33, 999)), self.dice.choice((0, 33)))
        path.chmod(self.dice.choice((0o400, 0o644, 0o2775, 0o4755)))
        if ACL in os.listxattr(path):
            os.removexattr(path, ACL)
        else:
            os.setxattr(path, ACL, acl_for(self.dice.getrandbits(16)))  # older kernels have no "user." in tmpfs
