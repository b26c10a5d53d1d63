"""A life as text: the files and the command of each step. Everything but the generator works on this form."""

from __future__ import annotations

import dataclasses
import json
import pathlib
import shlex
import textwrap

SECRET, TOKEN = "hush-hush", "only-for-now"  # the values of the sensitive and of the ephemeral variable
EMPTY_STATE = '{"version":4,"terraform_version":"1.5.0","serial":1,"lineage":"empty","outputs":{},"resources":[]}'


@dataclasses.dataclass(frozen=True)
class Node:
    """A line of a configuration or, with `inside`, everything between a pair of braces."""

    text: str
    inside: tuple[Node, ...] | None = None

    def render(self) -> str:
        if self.inside is None:
            return self.text + "\n"
        return f"{self.text} {{\n{textwrap.indent(''.join(each.render() for each in self.inside), '  ')}}}\n"


def block(header: str, *inside: Node | str | None) -> Node:
    """Leaves out what is None or empty."""
    return Node(header, tuple(Node(each) if isinstance(each, str) else each for each in inside if each))


@dataclasses.dataclass(frozen=True)
class Step:
    modules: tuple[Node, ...]  # the text of each is its folder
    calls: tuple[tuple[str, str], ...]  # the key and the folder of each module call
    command: str = "apply"  # or "saved", which applies a plan file, or "validate"
    flags: tuple[str, ...] = ()
    vanish: tuple[str, ...] = ()  # folders of objects that are deleted before the command
    obstacles: tuple[str, ...] = ()  # files that exist during the command, and make a provisioner or a create fail

    def files(self) -> dict[str, str]:
        return {f"{each.text}/main.tf": "".join(node.render() for node in each.inside or ()) for each in self.modules}

    def targets(self) -> bool:
        return any(flag.startswith("-target") for flag in self.flags)

    def excludes(self) -> bool:
        return any(flag.startswith("-exclude") for flag in self.flags)

    def set_up(self, folder: pathlib.Path) -> None:
        """Writes the configuration into `folder`, and plays what happens outside."""
        calls = [{"Key": key, "Source": "./" + path.split("/")[-1], "Dir": path[2:]} for key, path in self.calls]
        manifest = json.dumps({"Modules": [{"Key": "", "Source": "", "Dir": "."}, *calls]})
        write_files(folder, self.files() | {"empty.tfstate": EMPTY_STATE, ".terraform/modules/modules.json": manifest})
        for name in self.vanish:
            for path in folder.glob(name + "/*/*"):
                path.unlink()
        write_files(folder, {name: "" for name in self.obstacles if not (folder / name).exists()})

    def describe(self) -> str:
        outside = [f"rm -r {name}" for name in self.vanish] + [f"touch {name}" for name in self.obstacles]
        flags = shlex.join(self.flags)
        commands = [f"plan -out=plan {flags}", "apply plan"] if self.command == "saved" else [f"{self.command} {flags}"]
        return "".join(f"$ {line}\n" for line in outside + [f"terrace {each}".strip() for each in commands])


Life = tuple[Step, ...]


def write_files(folder: pathlib.Path, files: dict[str, str]) -> None:
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)


def describe(life: Life) -> str:
    """Returns the commands, each after the files that have changed."""
    text, before = "", dict[str, str]()
    for step in life:
        for name, content in step.files().items():
            if before.get(name) != content:
                text += f"# {name}\n{content}"
        before = step.files()
        text += step.describe()
    return text
