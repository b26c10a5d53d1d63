"""Creates objects of every resource type in the emulator, from the configurations in tests/fixtures/types."""

from __future__ import annotations

import json
import pathlib
import re
import sys
import zlib
from collections.abc import Iterator
from typing import Any

from cases import FIXED, Made, constants
from programs import ROOT, WIDE, Program, diagnostics, prepare

FIXTURES = ROOT / "tests" / "fixtures" / "types"
# Matches up to the start of a name that must be unique in an account. Hosted zones may share a name.
NAME = re.compile(
    r"^(  (?:name|bucket|identifier|key_name|scheduled_action_name|alarm_name|creation_token|url)"
    r' += "(?:alias/|https://|/|\*\.)?)',
    re.MULTILINE,
)


def all_kinds() -> list[str]:
    return sorted(path.name for path in FIXTURES.iterdir() if path.is_dir())


def steps(kind: str) -> list[pathlib.Path]:
    return sorted((FIXTURES / kind).glob("*.tf"))


def module_of(step: pathlib.Path) -> str:
    return f"{step.parent.name}-{step.stem}"


def write_modules(folder: pathlib.Path, several: list[pathlib.Path]) -> None:
    """Writes a configuration with a module for each step. Each gets unique names, so that all fit into one account."""
    prepare(folder)
    for step in several:
        name = module_of(step)
        blocks = re.split(r"^(?=resource )", step.read_text(), flags=re.MULTILINE)
        own = rf"\1m{zlib.crc32(name.encode()) >> 8:06x}-"
        (folder / name).mkdir()
        (folder / name / "main.tf").write_text(
            "".join(each if each.startswith('resource "aws_route53') else NAME.sub(own, each) for each in blocks)
        )
    (folder / "main.tf").write_text(
        "".join(f'module "{name}" {{\n  source = "./{name}"\n}}\n' for name in map(module_of, several))
    )


def make(terrace: Program, folder: pathlib.Path, schemas: dict[str, Any], kinds: list[str]) -> Iterator[Made]:
    """Applies all steps, and yields the resource named `it` of each, unless a plan would change it."""
    several = [step for kind in kinds for step in steps(kind)]
    write_modules(folder, several)
    for error in diagnostics(terrace.run(folder, "apply", "-json", "-auto-approve", WIDE).stdout):
        print(f"agree: {error.get('address')} could not be made: {error['summary'][:300]}", file=sys.stderr)
    terrace.text(folder, "plan", "-refresh=false", "-out=it.tfplan")
    plan = terrace.json(folder, "show", "-json", "it.tfplan")
    settled = {
        each["address"]: each["change"]["after"]
        for each in plan["resource_changes"]
        if each["change"]["actions"] == ["no-op"]
    }
    state = {
        f"{each['module']}.{each['type']}.{each['name']}": each["instances"]
        for each in json.loads((folder / "terraform.tfstate").read_text())["resources"]
    }
    for step in several:
        kind = step.parent.name
        address = f"module.{module_of(step)}.{kind}.it"
        if address not in settled:
            print(f"agree: {module_of(step)} is left out: a plan would change it", file=sys.stderr)
            continue
        configured = plan["configuration"]["root_module"]["module_calls"][module_of(step)]["module"]["resources"]
        expressions = next(each.get("expressions", {}) for each in configured if each["address"] == f"{kind}.it")
        arguments = constants(
            schemas[kind]["block"],
            {name: each for name, each in expressions.items() if name not in FIXED},
            settled[address],
        )
        yield Made(
            kind,
            step.stem,
            arguments,
            {name: each for name, each in state[address][0].items() if name != "dependencies"},
        )
