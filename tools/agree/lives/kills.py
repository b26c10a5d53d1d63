"""Plays a life with terrace alone, and ends each apply with a signal at a random system call.

The next apply must succeed and leave nothing to do. Each object must be in the state, or be named in a warning."""

from __future__ import annotations

import collections
import dataclasses
import json
import pathlib
import random
import re
import shutil
import signal
import tempfile
from collections.abc import Iterator

from lives.compare import Difference, Result
from lives.engines import STATE, Engine
from lives.life import SECRET, TOKEN, Life, Node, Step, block, write_files

EXAMPLE = pathlib.Path(__file__).resolve().parents[3] / "tests/harness/plugins_provider.py"
CALLS = "trace=write,writev,sendto,sendmsg,fsync,fdatasync,rename,unlink,clone,clone3,vfork"
APPLY = ("apply", "-auto-approve", "-no-color")
PLAN = ("plan", "-detailed-exitcode", "-no-color")
REQUIRED = block("terraform", block("required_providers", 'example = { source = "example.test/test/example" }'))


def as_thing(node: Node) -> Node:
    """Rewrites a local_file as an object of the tests' provider, which gets a random ID as in a cloud."""
    text = node.text.replace("local_file", "example_thing").replace("content =", "color =")
    return Node(text.replace("filename =", "name ="), node.inside and tuple(map(as_thing, node.inside)))


def with_example_provider(step: Step) -> Step:
    settings = block('provider "example"', 'folder = "things"')
    modules = [
        Node(each.text, (REQUIRED, *([settings] if each.text == "." else []), *(as_thing(each).inside or ())))
        for each in step.modules
    ]
    flags = tuple(flag.replace("local_file", "example_thing") for flag in step.flags)
    return dataclasses.replace(step, modules=tuple(modules), flags=flags)


def orphans(folder: pathlib.Path) -> set[str]:
    """Returns the names of the objects that exist and that the state lacks."""
    state = (folder / STATE).read_text() if (folder / STATE).exists() else ""
    return {path.stem for path in folder.glob("things/*.json") if path.stem not in state} | {
        name for path in folder.glob("objects/*/*/*") if f'"{(name := str(path.relative_to(folder)))}"' not in state
    }


def is_named(thing: pathlib.Path, output: str) -> bool:
    """Whether a warning names this object of the tests' provider. A kill may have left its file empty."""
    name = json.loads(thing.read_text() or '{"name": "objects/"}')["name"] if thing.exists() else None
    return name is not None and re.search(rf'Its planned attributes:\s+name = "{re.escape(name)}', output) is not None


def tracer(folder: pathlib.Path) -> tuple[str, ...]:
    # LeakSanitizer does not work under strace.
    return ("strace", "-qq", "-o", str(folder.with_name("trace")), "-E", "LSAN_OPTIONS=detect_leaks=0", "-e", CALLS)


@dataclasses.dataclass
class Killer:
    terrace: Engine
    seed: int
    signals: int = 0  # how many applies got one

    def signalled_apply(self, folder: pathlib.Path, step: Step, moment: random.Random) -> tuple[int, str]:
        """Sends a signal at one of the system calls that the same apply has made in the copy."""
        calls = collections.Counter(re.findall(r"^(\w+)\(", folder.with_name("trace").read_text(), re.MULTILINE))
        call = moment.choices(list(calls), [count**0.5 for count in calls.values()])[0]
        injection = f"inject={call}:signal={moment.choice(['KILL', 'TERM'])}:when={moment.randint(1, calls[call])}"
        self.signals += 1
        return self.terrace.run(folder, *APPLY, *step.flags, wrapper=(*tracer(folder), "-e", injection))

    def play_step(self, folder: pathlib.Path, step: Step, moment: random.Random) -> Iterator[Difference]:
        step.set_up(folder)
        copy = folder.with_name("copy")  # where the apply gets no signal
        shutil.rmtree(copy, ignore_errors=True)
        shutil.copytree(folder, copy)
        code, usual = self.terrace.run(copy, *APPLY, *step.flags, wrapper=tracer(copy))
        if code == 1:
            return  # the step is wrong in itself
        first = self.signalled_apply(folder, step, moment)
        if code or first[0] not in (0, 1, -signal.SIGKILL, -signal.SIGTERM):
            yield Difference("exit code", "the apply", "no crash and no hang", (code, usual) if code else first)
        # A replacement that was asked for is not asked for again.
        flags = [flag for flag in step.flags if not flag.startswith("-replace")]
        second = self.terrace.run(folder, *APPLY, *flags)
        if second[0]:
            yield Difference("exit code", "the next apply", 0, second)
        third = self.terrace.run(folder, *PLAN, *flags)
        if re.search(r"local_file\.\S+ has been deleted", third[1]):
            # An old and a new local_file can have one path. Deleting the old one in a later run removes the new one.
            self.terrace.run(folder, *APPLY, *flags)
            third = self.terrace.run(folder, *PLAN, *flags)
        # Some configurations change with each apply, also without a signal.
        if third[0] and third[0] != self.terrace.run(copy, *PLAN, *flags)[0]:
            yield Difference("exit code", "the plan after it", 0, third)
        output = first[1] + second[1] + third[1]
        for name in orphans(folder) - orphans(copy):
            if not is_named(folder / "things" / f"{name}.json", output):
                yield Difference("orphan", name, "an object in the state or in a warning", output[-2000:])
        # Some attributes repeat a secret without its mark, as in Terraform. A plan to destroy prints all of those.
        if TOKEN in output or (
            SECRET in output and SECRET not in usual + self.terrace.run(copy, "plan", "-destroy")[1]
        ):
            yield Difference("output", "the commands", "no secret", output[-2000:])

    def play(self, life: Life) -> Result:
        """Odd seeds use the built-in provider for their objects, and even seeds an external one."""
        with tempfile.TemporaryDirectory(prefix="life-") as name:
            work = pathlib.Path(name)
            overrides = f'dev_overrides {{\n"example.test/test/example" = "{work}"\n}}'
            write_files(work, {"cli.tfrc": f"provider_installation {{\n{overrides}\n}}\n", "life/things/calls": ""})
            (work / "terraform-provider-example").symlink_to(EXAMPLE)
            self.terrace = dataclasses.replace(self.terrace, settings=work / "cli.tfrc")
            for index, step in enumerate(life):
                step = dataclasses.replace(step if self.seed % 2 else with_example_provider(step), obstacles=())
                if difference := next(self.play_step(work / "life", step, random.Random(f"{self.seed} {index}")), None):
                    return Result(index + 1, self.signals, difference)
        return Result(len(life), self.signals)
