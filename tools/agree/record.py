"""Reads and writes the answers of hashicorp/aws in tests/golden/agree.

Each type has a file. It has a line for each object, followed by a line for each argument with the answers to other
values."""

from __future__ import annotations

import functools
import json
import pathlib
import re
from collections.abc import Callable
from typing import Any

from cases import Case, Made, shown
from programs import ROOT, Answers

FOLDER = ROOT / "tests" / "golden" / "agree"


def short(answer: str) -> str:
    return answer.partition(":")[0]


def write(cases: dict[int, Case], answers: Answers) -> list[pathlib.Path]:
    """Replaces the files of the types in `cases`."""
    kinds: dict[str, list[str]] = {}
    pending: dict[str, dict[str, dict[str, list[str]]]] = {}
    for number, case in cases.items():
        lines, arguments = kinds.setdefault(case.made.kind, []), pending.setdefault(case.made.kind, {})
        if not case.argument:
            lines += flush_arguments(arguments)
            instance = dict(
                case.made.instance,
                attributes={
                    name: value for name, value in case.made.instance["attributes"].items() if value is not None
                },
            )
            lines.append(
                line(
                    {
                        "step": case.made.step,
                        "plan": short(answers[number]),
                        "arguments": case.made.arguments,
                        "instance": instance,
                    }
                )
            )
        elif number in answers:
            arguments.setdefault(case.argument, {}).setdefault(short(answers[number]), []).append(shown(case.value))
    FOLDER.mkdir(parents=True, exist_ok=True)
    written = []
    for kind, lines in kinds.items():
        written.append(FOLDER / f"{kind}.jsonl")
        written[-1].write_text("\n".join(lines + flush_arguments(pending[kind])) + "\n")
    return written


def line(value: Any) -> str:
    return json.dumps(value, ensure_ascii=False, separators=(",", ":"))


def flush_arguments(arguments: dict[str, dict[str, list[str]]]) -> list[str]:
    lines = [line({"argument": name, **answers}) for name, answers in arguments.items()]
    arguments.clear()
    return lines


def rows_of(name: str) -> list[list[str]]:
    return [line.split("\t") for line in (FOLDER / name).read_text().splitlines() if not line.startswith("#")]


def on_purpose() -> Callable[[Case], bool]:
    """Returns a function that checks whether the difference in a case is intended."""
    rows = {
        (kind, argument, value)
        for kind, arguments, values, _ in rows_of("differences.tsv")
        for argument in arguments.split()
        for value in values.split(" | ")
    }
    return lambda case: (case.made.kind, case.argument, shown(case.value)) in rows


@functools.cache
def known_in_states() -> Callable[[str, str, str], str]:
    """Returns a function from a kind of difference, an address and an attribute to the known reason, or to ""."""
    rows = rows_of("states.tsv")
    return lambda kind, address, attribute: next(
        (
            reason
            for kinds, owner, attributes, reason in rows
            if kind in kinds.split()
            and re.search(rf"\b{owner}\.", address)
            and any(f"{attribute}.".startswith(f"{each}.") for each in attributes.split())
        ),
        "",
    )


def key_of(case: Case) -> tuple[str, str, str, str]:
    return case.made.kind, case.made.step, case.argument, shown(case.value)


def read(kinds: list[str]) -> tuple[list[Made], dict[tuple[str, str, str, str], str]]:
    """Returns the objects, and the answers by type, step, argument and value. Argument "" is the unchanged object."""
    made: list[Made] = []
    answers: dict[tuple[str, str, str, str], str] = {}
    for path in sorted(FOLDER.glob("*.jsonl")):
        if kinds and path.stem not in kinds:
            continue
        for entry in map(json.loads, path.read_text().splitlines()):
            if "step" in entry:
                made.append(Made(path.stem, entry["step"], entry["arguments"], entry["instance"]))
                answers[path.stem, entry["step"], "", shown(None)] = entry["plan"]
                continue
            for answer, values in entry.items():
                if answer != "argument":
                    answers.update({(path.stem, made[-1].step, entry["argument"], value): answer for value in values})
    return made, answers
