"""Answers of hashicorp/aws in tests/golden/agree, a file for each type: a line for each object that was tried, and after it one for each of its
arguments with the answers to other values."""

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
    told: dict[str, dict[str, dict[str, list[str]]]] = {}
    for number, case in cases.items():
        lines, arguments = kinds.setdefault(case.made.kind, []), told.setdefault(case.made.kind, {})
        if not case.argument:
            lines += ended(arguments)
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
        written[-1].write_text("\n".join(lines + ended(told[kind])) + "\n")
    return written


def line(value: Any) -> str:
    return json.dumps(value, ensure_ascii=False, separators=(",", ":"))


def ended(arguments: dict[str, dict[str, list[str]]]) -> list[str]:
    lines = [line({"argument": name, **answers}) for name, answers in arguments.items()]
    arguments.clear()
    return lines


def rows_of(name: str) -> list[list[str]]:
    return [line.split("\t") for line in (FOLDER / name).read_text().splitlines() if not line.startswith("#")]


def on_purpose() -> Callable[[Case], bool]:
    """Tells whether a difference is meant."""
    rows = {
        (kind, argument, value)
        for kind, arguments, values, _ in rows_of("differences.tsv")
        for argument in arguments.split()
        for value in values.split(" | ")
    }
    return lambda case: (case.made.kind, case.argument, shown(case.value)) in rows


@functools.cache
def known_in_states() -> Callable[[str, str, str], str]:
    """Gives the reason for a difference of that kind, address and attribute; "" where none is known."""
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
    """The objects, and the answer to each value by type, step, argument and value; "" stands for the object as it is."""
    made: list[Made] = []
    answers: dict[tuple[str, str, str, str], str] = {}
    for path in sorted(FOLDER.glob("*.jsonl")):
        if kinds and path.stem not in kinds:
            continue
        for told in map(json.loads, path.read_text().splitlines()):
            if "step" in told:
                made.append(Made(path.stem, told["step"], told["arguments"], told["instance"]))
                answers[path.stem, told["step"], "", shown(None)] = told["plan"]
                continue
            for answer, values in told.items():
                if answer != "argument":
                    answers.update({(path.stem, made[-1].step, told["argument"], value): answer for value in values})
    return made, answers
