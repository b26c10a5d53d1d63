"""Compares the validation of every argument, also in blocks that no fixture has.

The provider names its rules when it gets invalid values. terrace must accept each rule's bounds and choices, and
reject the values just outside."""

from __future__ import annotations

import json
import pathlib
import re
from collections.abc import Iterator
from typing import Any

import record
from programs import Program

Path = tuple[str, ...]  # a type, blocks, an argument
INVALID: list[dict[str, Any]] = [{"string": "", "number": -7}, {"string": "no such value!" * 300, "number": 2**31 + 1}]
ANY = {"string": '"any"', "number": "1", "bool": "true", "list": '["any"]', "set": '["any"]', "map": "{}"}
INDEX = re.compile(r"\.\d+\b|\[\d+\]")
LONGEST = 5000  # the longest string to try
WORDS = [
    (r"length of \S+ to be in the range \((\d+) - (\d+)\)", r"length=\1..\2"),
    (r"to be in the range \((\S+) - (\S+)\)", r"range=\1..\2"),
    (r"to be at least \((\S+)\)", r"range=\1.."),
    (r"to be one of \[([^\]]*)\]", r"one_of=\1"),
    (r"is an invalid ARN", "is=arn"),
    (r"contains an invalid JSON", "is=json"),
]


def arguments(block: dict[str, Any], path: Path) -> Iterator[tuple[Path, Any]]:
    for name, each in block.get("attributes", {}).items():
        if (each.get("optional") or each.get("required")) and each["type"] in (
            "string",
            "number",
            ["list", "string"],
            ["set", "string"],
        ):
            yield (*path, name), each["type"]
    for name, nested in block.get("block_types", {}).items():
        if name != "timeouts":
            yield from arguments(nested["block"], (*path, name))


def written(block: dict[str, Any], path: Path, values: dict[str, Any]) -> str:
    """Returns HCL for the nested blocks of `path`, the last with `values`. Other required arguments get any value."""
    attributes = block.get("attributes", {})
    lines = [
        f"{name} = {ANY[each['type'][0] if isinstance(each['type'], list) else each['type']]}"
        for name, each in attributes.items()
        if each.get("required") and (path or name not in values)
    ]
    for name, nested in block.get("block_types", {}).items():
        if path[:1] == (name,):
            lines.append(f"{name} {{\n{written(nested['block'], path[1:], values)}\n}}")
        else:
            lines += [f"{name} {{\n{written(nested['block'], (), {})}\n}}"] * nested.get("min_items", 0)
    if not path:
        lines += [
            f"{name} = {json.dumps([value] if isinstance(attributes[name]['type'], list) else value)}"
            for name, value in values.items()
        ]
    return "\n".join(lines)


def validate(
    program: Program, folder: pathlib.Path, schemas: dict[str, Any], tries: list[tuple[Path, dict[str, Any]]]
) -> list[list[str]]:
    """Returns the errors for each of `tries`, which is a block and values for its arguments."""
    folder.mkdir()
    for number, ((kind, *blocks), values) in enumerate(tries):
        (folder / f"{number}.tf").write_text(
            f'resource "{kind}" "r{number}" {{\n{written(schemas[kind]["block"], tuple(blocks), values)}\n}}\n'
        )
    errors: list[list[str]] = [[] for _ in tries]
    for each in json.loads(program.run(folder, "validate", "-json").stdout)["diagnostics"]:
        if each["severity"] == "error":
            errors[int(each["range"]["filename"].removesuffix(".tf"))].append(f"{each['summary']} {each['detail']}")
    return errors


def learn(real: Program, folder: pathlib.Path, schemas: dict[str, Any], kinds: list[str]) -> dict[Path, str]:
    """Returns the rules of arguments that have just one: several errors for one value may be alternatives."""
    types = {
        path: each if isinstance(each, str) else "string"
        for kind in kinds
        for path, each in arguments(schemas[kind]["block"], (kind,))
    }
    found: dict[Path, set[str]] = {path: set() for path in types}
    groups = [[path for path in types if path[:-1] == block] for block in sorted({path[:-1] for path in types})]
    for name in ("together", "alone"):  # a conflict between arguments hides their other errors
        tries = [
            (group[0][:-1], {path[-1]: wrong[types[path]] for path in group}) for group in groups for wrong in INVALID
        ]
        again = set()
        for (block, values), texts in zip(tries, validate(real, folder / name, schemas, tries), strict=True):
            for text in texts:
                words = re.findall(
                    r"[\w.]+", INDEX.sub("", text[:400].replace("no such value", "").replace("invalid value", ""))
                )
                named = next(
                    (name for word in words for name in values if word in (name, ".".join((*block[1:], name)))), None
                )
                if re.search(r"\bany\b|got 1\b", text[-30:]) or "(any)" in text:
                    continue  # the error is about a placeholder value
                if named and re.search("conflicts with|(one|all) of `", text):
                    again.add((*block, named))
                elif named:
                    word = next(
                        (match.expand(word) for pattern, word in WORDS if (match := re.search(pattern, text))), "other"
                    )
                    found[*block, named].add(
                        word.replace('" "', "|").replace('"', "") if '"' in word else word.replace(" ", "|")
                    )
        groups = [[path] for path in sorted(again)]
    return {path: min(words) for path, words in found.items() if len(words) == 1 and words != {"other"}}


def recorded() -> dict[Path, str]:
    return {tuple(path.split(".")): rule for path, rule in record.rows_of("rules.tsv")}


def write(learned: dict[Path, str], kinds: list[str]) -> None:
    every = {path: rule for path, rule in recorded().items() if path[0] not in kinds} | learned
    lines = "".join(f"{'.'.join(path)}\t{rule}\n" for path, rule in sorted(every.items()))
    (record.FOLDER / "rules.tsv").write_text(
        "# What hashicorp/aws says that the values of an argument must be.\n" + lines
    )


def examples(rule: str) -> list[tuple[Any, bool]]:
    """Returns values for `rule`, each with whether it is valid."""
    name, _, operand = rule.partition("=")
    if name == "is":
        return [
            ("arn:aws:iam::123456789012:role/x" if operand == "arn" else '{"a": 1}', True),
            ("no such value!", False),
        ]
    if name == "one_of":
        return [*((each, True) for each in operand.split("|")), ("-7", False)]
    least, _, most = operand.partition("..")
    sizes = [
        (float(least), True),
        (float(least) - 1, False),
        *([(float(most), True), (float(most) + 1, False)] if most else []),
    ]
    return (
        sizes if name == "range" else [("a" * int(size), is_valid) for size, is_valid in sizes if 0 <= size <= LONGEST]
    )


def compare(terrace: Program, folder: pathlib.Path, schemas: dict[str, Any], rules: dict[Path, str]) -> tuple[int, str]:
    tries = [(path, *example) for path, rule in rules.items() for example in examples(rule)]
    errors = validate(terrace, folder / "bounds", schemas, [(path[:-1], {path[-1]: value}) for path, value, _ in tries])
    differ = set()
    for (path, value, is_valid), texts in zip(tries, errors, strict=True):
        against = [
            text
            for text in texts
            if INDEX.sub("", text).startswith(f"Invalid value for {'.'.join(path[1:])} ") and " elements. " not in text
        ]
        if is_valid == bool(against):
            differ.add(path)
            print(
                ".".join(path),
                rules[path],
                str(value)[:40],
                against[0][:300] if against else "terrace accepts it",
                sep="\t",
            )
    return len(
        differ
    ), f"Rules: {len(rules) - len(differ)} of {len(rules)} agree, by {len(tries)} values at and beyond their bounds"
