"""Compares how the provider and terrace validate and plan other values of each argument."""

from __future__ import annotations

import dataclasses
import pathlib
from typing import Any

import objects
import planned
import record
import rules
import schema
from cases import Case, cases_of, shown
from programs import Answers, Program, plan_cases, emulated_aws, prepare

AT_ONCE = 250  # values; Terraform takes much longer for each of many objects in one plan


def report(title: str, cases: dict[int, Case], theirs: Answers, ours: Answers) -> tuple[int, str]:
    """Prints the differences. Returns their count and a summary."""
    is_intended = record.on_purpose()
    count = intended = 0
    for number, case in cases.items():
        one, other = theirs[number], ours.get(number, "nothing said")
        if record.short(one) == record.short(other):
            continue
        if is_intended(case):
            intended += 1
        else:
            count += 1
            print(
                case.made.kind,
                case.made.step,
                case.argument or "-",
                shown(case.value),
                one[:600],
                other[:300],
                sep="\t",
            )
    kinds = {case.made.kind for case in cases.values()}
    return (
        count,
        f"{title}: {len(cases) - count - intended} of {len(cases)} values of {len(kinds)} types agree, "
        f"{intended} differ on purpose",
    )


def as_first_release(block: dict[str, Any], stored: dict[str, Any], arguments: dict[str, Any]) -> dict[str, Any]:
    """Returns `stored` as the first release stored it: with null for optional arguments that were not set."""
    unset = {
        name
        for name, each in block["attributes"].items()
        if each.get("optional") and not each.get("computed") and name not in arguments
    }
    return {name: value for name, value in stored.items() if value or name not in unset}


def compare_recorded(program: Program, folder: pathlib.Path, kinds: list[str]) -> list[tuple[int, str]]:
    prepare(folder)
    with emulated_aws([program]) as (terrace,):
        schemas = terrace.schemas(folder)
        made, answers = record.read(kinds)
        if missing := sorted(set(kinds) - {each.kind for each in made}):
            return [
                (1, f"No answers are recorded for {missing[0]}. Run: ./terrace-dev agree -record {' '.join(missing)}")
            ]
        cases = {number: case for number, case in enumerate(cases_of(made, schemas)) if record.key_of(case) in answers}
        theirs = {number: answers[record.key_of(case)] for number, case in cases.items()}
        old = {}
        for number, case in cases.items():
            if theirs[number] == "nothing":
                stored = as_first_release(
                    schemas[case.made.kind]["block"], case.made.instance["attributes"], case.made.arguments
                )
                old[number] = dataclasses.replace(
                    case,
                    made=dataclasses.replace(
                        case.made, instance={**case.made.instance, "schema_version": 0, "attributes": stored}
                    ),
                )
        return [
            report("Recorded answers", cases, theirs, plan_cases(terrace, folder, cases)),
            report("Objects as the first release stored them", old, theirs, plan_cases(terrace, folder, old)),
            rules.compare(
                terrace, folder, schemas, {path: rule for path, rule in rules.recorded().items() if path[0] in kinds}
            ),
            planned.compare_recorded(terrace, folder, schemas, kinds),
        ]


def compare_live(
    programs: list[Program], folder: pathlib.Path, kinds: list[str], is_recorded: bool
) -> list[tuple[int, str]]:
    prepare(folder)
    with emulated_aws(programs) as (terrace, real, *_):
        schemas = terrace.schemas(folder)
        every = list(enumerate(cases_of(list(objects.make(terrace, folder / "objects", schemas, kinds)), schemas)))
        theirs: Answers = {}
        for at in range(0, len(every), AT_ONCE):
            print(f"Asking the provider: {at} of {len(every)} values", flush=True)
            theirs |= plan_cases(real, folder, dict(every[at : at + AT_ONCE]))
        cases = {number: case for number, case in every if number in theirs}
        learned = rules.learn(real, folder, schemas, kinds)
        if is_recorded:
            record.write(cases, theirs)
            schema.write(real.provider_schema(folder), terrace.provider_schema(folder))
            rules.write(learned, kinds)
        return [
            report("Arguments", cases, theirs, plan_cases(terrace, folder, cases)),
            rules.compare(terrace, folder, schemas, learned),
            planned.compare_live((terrace, real), folder, schemas, kinds, is_recorded),
        ]
