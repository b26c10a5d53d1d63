"""Compares the values in the JSON of plans: known, unknown and sensitive ones. Policy checkers decide by them.

The configurations are derived from the recorded objects. The provider's values are recorded in planned/TYPE.jsonl, a
line for each configuration, with the attributes that differ from those of the first line of the same step."""

from __future__ import annotations

import dataclasses
import json
import pathlib
import re
from collections.abc import Callable, Iterator
from typing import Any

import record
import rules
from cases import Case, Made, cases_of, changed, shown
from programs import Program, plan_changes

FOLDER = record.FOLDER / "planned"
AT_ONCE = 400
UNKNOWN = "(unknown)"
LATER = "${terraform_data.later.id}"
CHOSEN_BY_AWS = re.compile(r"arn:\S+|[a-z]+-[0-9a-f]{8,17}")
ANY = {"string": "any", "number": 1, "bool": True}

Values = dict[str, Any]  # by attribute; null ones are left out
Plans = dict[tuple[str, str, str], Values]  # by type, step and title


def merged(after: Any, unknown: Any, sensitive: Any) -> Any:
    """Returns the three trees of a change as one, without the null members of objects."""
    if sensitive is True:
        return {"(sensitive)": merged(after, unknown, False)}
    if unknown is True:
        return UNKNOWN
    if isinstance(after, list):
        none = [False] * len(after)
        return [merged(*each) for each in zip(after, unknown or none, sensitive or none, strict=True)]
    if not isinstance(after, dict):
        return after
    trees = after, unknown or {}, sensitive or {}
    members = {name: merged(*(tree.get(name) for tree in trees)) for name in sorted(set().union(*trees))}
    return {name: value for name, value in members.items() if value is not None}


def values_of(change: dict[str, Any]) -> Values:
    values: Values = merged(change["after"], change["after_unknown"], change["after_sensitive"])
    if change["planned_values"]["values"] != change["after"]:
        values["(planned_values)"] = change["planned_values"]["values"]
    return values


def edited(value: Any, edit: Callable[[Any], Any]) -> Any:
    """Returns `value` with `edit` applied to each string and each list of strings."""
    if isinstance(value, dict):
        return {name: each if name == "timeouts" else edited(each, edit) for name, each in value.items()}
    if isinstance(value, list):
        inner = [edited(each, edit) for each in value]
        return edit(inner) if inner and isinstance(inner[0], str) else inner
    return edit(value) if isinstance(value, str) else value


def as_reference(value: Any) -> Any:
    return LATER if isinstance(value, str) and CHOSEN_BY_AWS.fullmatch(value) else value


def with_reference(value: Any) -> Any:
    return [*value, LATER] if isinstance(value, list) else value


def reformatted(value: Any) -> Any:
    """Returns a JSON document as a person writes it: with white space, and with its members in another order."""
    if not isinstance(value, str) or not value.startswith('{"'):
        return value
    return json.dumps(json.loads(value, object_pairs_hook=lambda pairs: dict(reversed(pairs))), indent=1)


def with_newline(value: Any) -> Any:
    """Returns a long string as file() and heredocs give it."""
    return f"{value}\n" if isinstance(value, str) and " " in value and len(value) > 60 else value


def other_spellings(value: Any, path: tuple[Any, ...] = ()) -> Iterator[tuple[tuple[Any, ...], str]]:
    """Yields the path of each word in `value`, and the word in the other letter case."""
    if isinstance(value, dict | list):
        for step, each in value.items() if isinstance(value, dict) else enumerate(value[:1]):
            yield from other_spellings(each, (*path, step))
    elif isinstance(value, str) and re.fullmatch(r"[\w.:-]+", value) and not CHOSEN_BY_AWS.fullmatch(value):
        yield path, value.swapcase()


def unless_empty(value: Any) -> Any:
    return None if value is False or value in ("", []) else value


def any_value(kind: Any, rule: str) -> Any:
    if not isinstance(kind, str):
        return {"any": "any"} if kind[0] == "map" else [any_value(kind[1], rule)]
    word, _, text = rule.partition("=")
    if word == "one_of" and kind == "string":
        return text.split("|")[0]
    if word == "range" and kind == "number":
        return max(1, int(float(text.partition("..")[0])))
    return {"is=arn": "arn:aws:iam::123456789012:role/any", "is=json": "{}"}.get(rule, ANY[kind])


def required(
    block: dict[str, Any], path: rules.Path, given: dict[str, Any], known: dict[rules.Path, str]
) -> dict[str, Any]:
    """Returns only the required arguments and blocks of a block, with the `given` values where there are any."""
    found = {
        name: given[name] if name in given else any_value(each["type"], known.get((*path, name), ""))
        for name, each in block.get("attributes", {}).items()
        if each.get("required")
    }
    for name, nested in block.get("block_types", {}).items():
        if nested.get("min_items"):
            found[name] = [required(nested["block"], (*path, name), (given.get(name) or [{}])[0], known)]
    return found


def minimal_blocks(
    block: dict[str, Any], path: rules.Path, given: dict[str, Any], known: dict[rules.Path, str]
) -> Iterator[tuple[str, dict[str, Any]]]:
    """Yields each block at any depth, by its path, as an argument of `block` that has only what is required."""
    for name, each in block.get("attributes", {}).items():
        if each.get("optional") and isinstance(each["type"][1], list) and given.get(name):  # written as blocks
            yield name, {name: [{key: unless_empty(each) for key, each in one.items()} for one in given[name]]}
    for name, nested in block.get("block_types", {}).items():
        inside = (given.get(name) or [{}])[0]
        least = required(nested["block"], (*path, name), inside, known)
        yield name, {name: [least]}
        for deeper, argument in minimal_blocks(nested["block"], (*path, name), inside, known):
            yield f"{name}.{deeper}", {name: [least | argument]}


def configurations(made: list[Made], schemas: dict[str, Any]) -> Iterator[Case]:
    """Yields creates and updates. A case's `argument` is its title."""
    known = rules.recorded()
    seen: set[tuple[str, str]] = set()
    for each in made:
        new, block = dataclasses.replace(each, instance={}), schemas[each.kind]["block"]
        tries = {
            "create": each.arguments,
            "create with references": edited(each.arguments, as_reference),
            "create with a reference in each list": edited(each.arguments, with_reference),
            "create with reformatted JSON": edited(each.arguments, reformatted),
            "create with final newlines": edited(each.arguments, with_newline),
            "create with required arguments": required(block, (each.kind,), each.arguments, known),
        }
        is_first = (each.kind, "") not in seen
        seen.add((each.kind, ""))
        for path, argument in minimal_blocks(block, (each.kind,), each.arguments, known):
            if is_first or each.arguments.keys() & argument.keys():
                tries[f"create with minimal {path}"] = each.arguments | argument
        for steps, word in other_spellings(each.arguments):
            name = ".".join(step for step in steps if isinstance(step, str))
            if (each.kind, name) not in seen and steps[0] not in ("tags", "timeouts"):
                seen.add((each.kind, name))
                tries[f"create with {name} = {shown(word)}"] = changed(each.arguments, steps, word)
        if is_first and "tags_all" in block["attributes"]:
            for name, tags in (("no", {}), ("empty", {"a": ""}), ("null", {"a": None}), ("unknown", {"a": LATER})):
                tries[f"create with {name} tags"] = each.arguments | {"tags": tags}
        for title, arguments in tries.items():
            key = each.kind, title if "minimal" in title and not is_first else json.dumps(arguments, sort_keys=True)
            if title == "create" or key not in seen:
                yield Case(new, title, None, arguments)
            seen.add(key)
    _, answers = record.read(sorted({each.kind for each in made}))
    for case in cases_of(made, schemas):
        answer = answers.get(record.key_of(case), "refused")
        for action, is_wanted in (
            ("create", case.argument and answer != "refused" and case.value in ("", [])),
            ("update", answer == "update"),
        ):
            key = case.made.kind, f"{action} {case.argument} {case.value is None}"
            if is_wanted and key not in seen:
                seen.add(key)
                before = case.made if action == "update" else dataclasses.replace(case.made, instance={})
                yield Case(before, f"{action} with {case.argument} = {shown(case.value)}", None, case.arguments)


def key_of(case: Case) -> tuple[str, str, str]:
    return case.made.kind, case.made.step, case.argument


def plan(program: Program, folder: pathlib.Path, cases: list[Case]) -> Plans:
    """Returns the planned values of the cases that `program` accepts."""
    later = folder / "later.tf"
    later.write_text('resource "terraform_data" "later" {}\n')
    changes = plan_changes(program, folder, dict(enumerate(cases)))[1]
    later.unlink()
    return {key_of(cases[number]): values_of(change) for number, change in sorted(changes.items())}


def write(plans: Plans) -> None:
    files: dict[str, list[str]] = {}
    first: dict[tuple[str, str, str], Values] = {}
    for (kind, step, title), values in plans.items():
        base = first.get((kind, step, title.split()[0]), {})
        first.setdefault((kind, step, title.split()[0]), values)
        own = {name: values.get(name) for name in sorted(base | values) if base.get(name) != values.get(name)}
        files.setdefault(kind, []).append(record.line([step, title, own]))
    FOLDER.mkdir(exist_ok=True)
    for kind, lines in files.items():
        (FOLDER / f"{kind}.jsonl").write_text("\n".join(lines) + "\n")


def read(kinds: list[str]) -> Plans:
    plans: Plans = {}
    first: dict[tuple[str, str, str], Values] = {}
    for kind in kinds:
        for step, title, own in map(json.loads, (FOLDER / f"{kind}.jsonl").read_text().splitlines()):
            values = first.get((kind, step, title.split()[0]), {}) | own
            first.setdefault((kind, step, title.split()[0]), values)
            plans[kind, step, title] = {name: value for name, value in values.items() if value is not None}
    return plans


def differing(theirs: Any, ours: Any, path: str = "") -> Iterator[tuple[str, Any, Any]]:
    if isinstance(theirs, dict) and isinstance(ours, dict):
        for name in sorted(theirs.keys() | ours.keys()):
            yield from differing(theirs.get(name), ours.get(name), f"{path}.{name}".lstrip("."))
    elif isinstance(theirs, list) and isinstance(ours, list) and len(theirs) == len(ours):
        for one, other in zip(theirs, ours, strict=True):
            yield from differing(one, other, path)
    elif json.dumps(theirs) != json.dumps(ours):  # in Python, 0 equals False
        yield path, theirs, ours


def report(theirs: Plans, ours: Plans) -> tuple[int, str]:
    """Prints the differences. Returns their count and a summary."""
    on_purpose = [row[:3] for row in record.rows_of("planned.tsv")]
    count = intended = 0
    for (kind, step, title), values in theirs.items():
        found = list(differing(values, ours.get((kind, step, title), "refused")))
        wrong = [
            (path, one, other)
            for path, one, other in found
            if not any(
                re.fullmatch(kinds, kind) and re.match(titles, title) and re.fullmatch(paths, path)
                for kinds, titles, paths in on_purpose
            )
        ]
        count += bool(wrong)
        intended += bool(found) and not wrong
        for path, one, other in wrong:
            print(kind, step, title, path or "-", json.dumps(one)[:300], json.dumps(other)[:300], sep="\t")
    return (
        count,
        f"Planned values: {len(theirs) - count - intended} of {len(theirs)} plans agree, {intended} differ on purpose",
    )


def compare_recorded(
    terrace: Program, folder: pathlib.Path, schemas: dict[str, Any], kinds: list[str]
) -> tuple[int, str]:
    theirs = read(kinds)
    cases = [case for case in configurations(record.read(kinds)[0], schemas) if key_of(case) in theirs]
    return report(theirs, plan(terrace, folder, cases))


def compare_live(
    programs: tuple[Program, Program],
    folder: pathlib.Path,
    schemas: dict[str, Any],
    kinds: list[str],
    is_recorded: bool,
) -> tuple[int, str]:
    """Asks the provider only about what terrace accepts. values.py compares the refusals."""
    terrace, real = programs
    cases = list(configurations(record.read(kinds)[0], schemas))
    ours = plan(terrace, folder, cases)
    cases = [case for case in cases if key_of(case) in ours]
    theirs: Plans = {}
    for at in range(0, len(cases), AT_ONCE):
        print(f"Asking the provider: {at} of {len(cases)} plans", flush=True)
        theirs |= plan(real, folder, cases[at : at + AT_ONCE])
    if is_recorded:
        write(theirs)
    return report(theirs, ours)
