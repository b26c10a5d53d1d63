"""Objects of resource types with their arguments as constants, and the same objects with one argument changed."""

from __future__ import annotations

import copy
import dataclasses
import json
import re
from collections.abc import Iterator
from typing import Any

FIXED = ("count", "for_each", "provider", "depends_on", "lifecycle")


@dataclasses.dataclass
class Made:
    """An existing object: its configured arguments and its entry in the state."""

    kind: str
    step: str
    arguments: dict[str, Any]
    instance: dict[str, Any]


@dataclasses.dataclass
class Case:
    """`made` with another value for one argument. An empty `argument` stands for the unchanged object."""

    made: Made
    argument: str
    value: Any
    arguments: dict[str, Any]


LEFT_OUT = "(left out)"


def shown(value: Any) -> str:
    if value is None:
        return LEFT_OUT
    text = json.dumps(value, ensure_ascii=False)
    return re.sub(r"a{300}", "a…×300", text)


def escaped(value: Any) -> Any:
    if isinstance(value, str):
        return value.replace("${", "$${").replace("%{", "%%{")
    if isinstance(value, list):
        return [escaped(each) for each in value]
    return {name: escaped(each) for name, each in value.items()} if isinstance(value, dict) else value


def in_order(blocks: list[dict[str, Any]], objects: list[Any]) -> list[Any]:
    """Returns the elements of a set in the order of the blocks that configured them."""
    left, ordered = list(objects), []
    for block in blocks[: len(objects)]:
        scores = [
            sum(
                each.get(name) == expression["constant_value"]
                if "constant_value" in expression
                else bool(each.get(name))
                for name, expression in block.items()
            )
            for each in left
        ]
        ordered.append(left.pop(scores.index(max(scores))))
    return ordered


def constants(block: dict[str, Any], expressions: dict[str, Any], values: dict[str, Any] | None) -> dict[str, Any]:
    """Returns a resource's arguments from a plan's JSON: constants as written, other expressions as their values."""
    result: dict[str, Any] = {}
    for name, expression in expressions.items():
        known = (values or {}).get(name)
        if name in block.get("attributes", {}):
            if isinstance(expression, dict) and "constant_value" in expression:
                result[name] = escaped(expression["constant_value"])
            elif known is not None:
                result[name] = escaped(
                    [
                        {key: one if one != "" else None for key, one in each.items()}
                        if isinstance(each, dict)
                        else each
                        for each in known
                    ]
                    if isinstance(known, list)
                    else known
                )
        elif name in block.get("block_types", {}):
            inner = block["block_types"][name]["block"]
            several = expression if isinstance(expression, list) else [expression]
            found = known if isinstance(known, list) else [known]
            if block["block_types"][name]["nesting_mode"] == "set":
                found = in_order(several, found)
            result[name] = [
                constants(inner, each, found[at] if at < len(found) else {}) for at, each in enumerate(several)
            ]
    return result


def others(name: str, kind: Any) -> list[Any]:
    """Returns values to try: some are invalid nearly everywhere, and the empty ones often count as unset."""
    if kind == "string":
        values: list[Any] = ["no such value!", ""]
        if "cidr" in name or name.endswith("_ip"):
            values += ["10.20.0.1/16", "10.0.0.0/99", "2001:db8::1/64"]
        if "name" in name or name in ("identifier", "description", "bucket", "key"):
            values += ["a" * 300, "-x--y-", "Ünö"]
        if "policy" in name or "pattern" in name:
            values += ['{"a":1', "[]"]
        if "arn" in name:
            values += ["arn:aws:iam::1:role/x"]
        return values
    if kind == "number":
        return [-7, 0, 99999999]
    if kind == "bool":
        return [True, False]
    several = isinstance(kind, list) and kind[0] in ("list", "set") and kind[1] == "string"
    return [["no such value!"], [""], []] if several else []


def variations(
    block: dict[str, Any], base: dict[str, Any], path: tuple[Any, ...] = ()
) -> Iterator[tuple[tuple[Any, ...], Any]]:
    for name, attribute in block.get("attributes", {}).items():
        if name in ("tags_all", "id" if not path else "") or not (
            attribute.get("required") or attribute.get("optional")
        ):
            continue
        for value in [*others(name, attribute["type"]), *([None] if name in base else [])]:
            yield (*path, name), value
    for name, nested in block.get("block_types", {}).items():
        for at, each in enumerate(base.get(name, [])[:2] if name != "timeouts" else []):
            yield from variations(nested["block"], each, (*path, name, at))


def changed(base: dict[str, Any], path: tuple[Any, ...], value: Any) -> dict[str, Any]:
    result = copy.deepcopy(base)
    inner: Any = result
    for step in path[:-1]:
        inner = inner[step]
    if value is None:
        inner.pop(path[-1], None)
    else:
        inner[path[-1]] = escaped(value)
    return result


def is_set(arguments: dict[str, Any], path: tuple[Any, ...]) -> bool:
    inner: Any = arguments
    for step in path[:-1]:
        inner = inner[step]
    return path[-1] in inner


def cases_of(made: list[Made], schemas: dict[str, Any]) -> list[Case]:
    """Returns each unchanged object, and each argument with other values: once where it was set, once where unset."""
    found: list[Case] = []
    tried: set[tuple[str, str, str, bool | str]] = set()
    for each in made:
        found.append(Case(each, "", None, each.arguments))
        for path, value in variations(schemas[each.kind]["block"], each.arguments):
            case = Case(
                each,
                ".".join(step for step in path if isinstance(step, str)),
                value,
                changed(each.arguments, path, value),
            )
            key = (each.kind, case.argument, shown(value), is_set(each.arguments, path))
            if case.arguments != each.arguments and not tried & {key, (*key[:3], each.step)}:
                tried |= {key, (*key[:3], each.step)}
                found.append(case)
    return found
