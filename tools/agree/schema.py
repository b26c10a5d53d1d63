"""The recorded schema of hashicorp/aws, for the resource types and data sources that terrace has."""

from __future__ import annotations

import collections
from collections.abc import Iterator
from typing import Any

import record
import referee

PATH = record.FOLDER / "schema.txt"
HEADER = f"""\
# The schema of hashicorp/aws {referee.AWS}, written by `./terrace-dev agree -record`. Data sources begin with "data.".
# An attribute: TYPE PATH VALUE-TYPE MODES, where r is required, o optional and c computed.
# A block: TYPE PATH NESTING MIN..MAX, where a maximum of 0 means no limit.
"""
PYTHON_TYPES = {
    "string": (str,),
    "bool": (bool,),
    "number": (int, float),
    "list": (list,),
    "set": (list,),
    "map": (dict,),
    "object": (dict,),
}

Members = dict[str, tuple[str, str]]  # by path: the last two columns


def type_text(kind: Any) -> str:
    """Returns a type of `providers schema -json` as a type constraint without spaces."""
    if isinstance(kind, str):
        return kind
    name, inner = kind
    if name == "object":
        return "object({" + ",".join(f"{key}={type_text(each)}" for key, each in sorted(inner.items())) + "})"
    return f"{name}({type_text(inner)})"


def lines_of(block: dict[str, Any], prefix: str) -> Iterator[str]:
    for name, attribute in block.get("attributes", {}).items():
        modes = "".join(mode[0] for mode in ("required", "optional", "computed") if attribute.get(mode))
        yield f"{prefix}{name} {type_text(attribute['type'])} {modes}\n"
    for name, nested in block.get("block_types", {}).items():
        yield f"{prefix}{name} {nested['nesting_mode']} {nested.get('min_items', 0)}..{nested.get('max_items', 0)}\n"
        yield from lines_of(nested["block"], f"{prefix}{name}.")


def write(theirs: dict[str, Any], ours: dict[str, Any]) -> None:
    """Records the provider's schema, `theirs`, of the types that terrace's schema, `ours`, has too."""
    lines: list[str] = []
    for section, prefix in (("resource_schemas", ""), ("data_source_schemas", "data.")):
        for name in ours[section].keys() & theirs[section].keys():
            lines += lines_of(theirs[section][name]["block"], f"{prefix}{name} ")
    PATH.write_text(HEADER + "".join(sorted(lines)))


def read() -> dict[str, Members]:
    types: dict[str, Members] = collections.defaultdict(dict)
    for line in PATH.read_text().splitlines():
        if not line.startswith("#"):
            name, path, kind, modes = line.split()
            types[name][path] = kind, modes
    return dict(types)


def violations(members: Members, stored: dict[str, Any], prefix: str = "") -> Iterator[str]:
    """Yields the attributes and blocks that an object in a state lacks, must not have, or stores with a wrong type."""
    names = {path.removeprefix(prefix) for path in members if path.startswith(prefix)}
    expected = {name for name in names if "." not in name}
    yield from (f"{prefix}{name} is missing" for name in sorted(expected - stored.keys()))
    for name, value in stored.items():
        if name not in expected:
            yield f"{prefix}{name} is not in the schema"
        elif value is not None:
            kind, modes = members[prefix + name]
            if ".." in modes:
                for block in [value] if kind == "single" else value:
                    yield from violations(members, block, f"{prefix}{name}.")
            elif type(value) not in PYTHON_TYPES[kind.partition("(")[0]]:
                yield f"{prefix}{name} is not a {kind}"
