"""A configuration as objects that edits can change. References follow renames, and vanish with what they name."""

from __future__ import annotations

import dataclasses
import json
from collections.abc import Iterator

from lives.life import Node, block

Repetition = None | int | tuple[str, ...]  # a single instance, count, or the keys of for_each

PREFIXES = {
    "data": "terraform_data",
    "object": "local_file",
    "lookup": "data.terraform_remote_state",
    "lease": "ephemeral.random_password",
    "local": "local",
    "call": "module",
}
ATTRIBUTES = {"data": ("id", "input.v", "output.v"), "object": ("id",), "lookup": ("outputs.v",), "call": ("o", "p")}


@dataclasses.dataclass
class Use:
    """A reference to the instances of `item`: to "all", to them by "splat", to the "first", or to the user's "own"."""

    item: Item
    attribute: str = ""
    style: str = "all"


@dataclasses.dataclass(eq=False)
class Item:
    kind: str  # a key of PREFIXES
    number: int  # unique in a life, and kept by renames
    name: str
    repetition: Repetition = None
    version: int = 1  # a change updates the object
    generation: int = 1  # a change replaces it
    variable: str = ""  # one that the input has, such as "var.secret"
    tags: str = ""  # expressions in the input, for ignore_changes
    sizes: str = ""
    uses: list[Use] = dataclasses.field(default_factory=list)
    triggers: list[Use] = dataclasses.field(default_factory=list)
    triggered_by: list[Use] = dataclasses.field(default_factory=list)
    depends_on: list[Use] = dataclasses.field(default_factory=list)
    ignore: str = ""
    options: set[str] = dataclasses.field(default_factory=set)
    module: Module | None = None

    @property
    def address(self) -> str:
        return f"{PREFIXES[self.kind]}.{self.name}"

    @property
    def is_managed(self) -> bool:
        return self.kind in ("data", "object")

    def keys(self) -> list[str]:
        if self.repetition is None:
            return [""]
        keys = range(self.repetition) if isinstance(self.repetition, int) else self.repetition
        return [f"[{json.dumps(key)}]" for key in keys]

    def own_key(self) -> str:
        return "" if self.repetition is None else "count.index" if isinstance(self.repetition, int) else "each.key"


@dataclasses.dataclass(eq=False)
class Module:
    items: list[Item] = dataclasses.field(default_factory=list)  # each refers only to those before it
    outputs: dict[str, list[Use]] = dataclasses.field(default_factory=dict)
    statements: list[Node] = dataclasses.field(default_factory=list)  # moved, removed and import

    def walk(self, folder: str = ".", key: str = "") -> Iterator[tuple[Module, str, str]]:
        """Yields this module and all below it, each with its folder and the names of its calls."""
        yield self, folder, key
        for item in self.items:
            if item.module:
                yield from item.module.walk(f"{folder}/m{item.number}", f"{key}.{item.name}".lstrip("."))

    def instances(self, prefix: str = "") -> Iterator[tuple[Item, str, str]]:
        """Yields each instance of each block as its address without the last key, and that key."""
        for item in self.items:
            for key in item.keys():
                yield item, prefix + item.address, key
                if item.module:
                    yield from item.module.instances(f"{prefix}{item.address}{key}.")


@dataclasses.dataclass
class Configuration:
    root: Module
    alias: str = "first"
    sensitive_outputs: bool = False

    def render(self) -> tuple[Node, ...]:
        return tuple(block(folder, *module_blocks(self, module)) for module, folder, _ in self.root.walk())


def instance(use: Use, user: Item | None) -> str:
    """Returns the address of the one instance that `use` names, or "" if it names all."""
    item = use.item
    if item.repetition is None:
        return item.address
    if use.style == "own" and user and user.own_key() and set(user.keys()) <= set(item.keys()):
        return f"{item.address}[{user.own_key()}]"
    return item.address + item.keys()[0] if use.style == "first" and item.keys() else ""


def expression(use: Use, user: Item | None) -> str:
    attribute = "." + use.attribute if use.attribute else ""
    if one := instance(use, user):
        return one + attribute
    if use.style == "splat" and isinstance(use.item.repetition, int):
        return f'join(",", {use.item.address}[*]{attribute})'
    return f'join(",", [for one in {use.item.address} : one{attribute}])'


class Writer:
    """Writes the block of one item."""

    def __init__(self, item: Item, earlier: list[Item], alias: str):
        self.item, self.earlier = item, earlier
        self.alias = alias if "alias" in item.options else ""

    def valid(self, uses: list[Use]) -> list[Use]:
        return [use for use in uses if use.item in self.earlier]

    def members(self, uses: list[Use]) -> list[str]:
        uses = [use for use in self.valid(uses) if use.item.kind != "lease"]
        return list({use.item: f"u{use.item.number} = {expression(use, self.item)}" for use in uses}.values())

    def text(self) -> str:
        """Returns a string that is made of the version and of everything that the item uses."""
        parts = [expression(use, self.item) for use in self.valid(self.item.uses) if use.item.kind != "lease"]
        return (
            f'"v{self.item.version}' + "".join(f"-${{{part}}}" for part in [*parts, self.item.variable] if part) + '"'
        )

    def place(self) -> str:
        return '"${var.place}' + (f'-${{{self.item.own_key()}}}"' if self.item.own_key() else '"')

    def meta(self) -> list[str]:
        repetition, lines = self.item.repetition, []
        alike = [each.address for each in self.earlier if each.repetition == repetition]
        if repetition is not None and alike and "follows" in self.item.options:
            lines.append(f"count = length({alike[0]})" if isinstance(repetition, int) else f"for_each = {alike[0]}")
        elif isinstance(repetition, int):
            lines.append(f"count = {repetition}")
        elif repetition is not None:
            lines.append(f"for_each = toset({json.dumps(repetition)})")
        if named := [use for use in self.valid(self.item.depends_on) if use.item.kind != "local"]:
            lines.append(f"depends_on = [{', '.join(instance(use, None) or use.item.address for use in named)}]")
        if self.alias and self.item.kind in ("data", "lookup"):
            lines.append(f"provider = terraform.{self.alias}")
        return lines

    def lifecycle(self) -> Node | None:
        item = self.item
        lines: list[Node | str] = []
        if item.is_managed:
            lines += [f"{name} = true" for name in ("create_before_destroy", "prevent_destroy") if name in item.options]
            triggers = [
                f"{one}.{use.attribute}" if (one := instance(use, item)) and use.attribute else one or use.item.address
                for use in self.valid(item.triggered_by)
                if use.item.is_managed
            ]
            lines += [f"replace_triggered_by = [{', '.join(triggers)}]"] if triggers else []
            lines += [f"ignore_changes = {item.ignore}"] if item.ignore and item.kind == "data" else []
        if "condition" in item.options:
            value = "self.id" if item.is_managed else "self.outputs.v"
            condition = f'condition = var.v != "wrong" || {value} == ""'
            lines.append(block("postcondition", condition, 'error_message = "The value is wrong."'))
        return block("lifecycle", *lines) if lines else None

    def provisioners(self) -> list[Node]:
        command, header = f'command = "test ! -e fail{self.item.number}"', 'provisioner "local-exec"'
        leases = [f"{use.item.address}.result" for use in self.valid(self.item.uses) if use.item.kind == "lease"]
        found = []
        if "provisioner" in self.item.options:
            found.append(block(header, command, f"environment = {{ TOKEN = {(leases or ['var.token'])[0]} }}"))
        if "destroy provisioner" in self.item.options:
            found.append(block(header, "when = destroy", command))
        return found

    def data(self) -> Node:
        item = self.item
        named = [
            f"{name} = {text}"
            for name, text in [("var", item.variable), ("tags", item.tags), ("sizes", item.sizes)]
            if text
        ]
        return block(
            f'resource "terraform_data" "{item.name}"',
            *self.meta(),
            block("input =", f'v = "v{item.version}"', *named, *self.members(item.uses)),
            block("triggers_replace =", f"g = {item.generation}", *self.members(item.triggers)),
            self.lifecycle(),
            *self.provisioners(),
        )

    def object(self) -> Node:
        item = self.item
        return block(
            f'resource "local_file" "{item.name}"',
            *self.meta(),
            f'filename = format("objects/{item.number}/g{item.generation}/%s", {self.place()})',
            # The ID is a hash of the content, which therefore has no part of a random ID.
            f"content = substr({self.text()}, 0, 2)",
            self.lifecycle(),
            *self.provisioners(),
        )

    def lookup(self) -> Node:
        source = ['backend = "local"', 'config = { path = "empty.tfstate" }', f"defaults = {{ v = {self.text()} }}"]
        return block(f'data "terraform_remote_state" "{self.item.name}"', *self.meta(), *source, self.lifecycle())

    def lease(self) -> Node:
        return block(
            f'ephemeral "random_password" "{self.item.name}"', *self.meta(), f"length = 8 + length({self.text()})"
        )

    def local(self) -> Node:
        return block("locals", f"{self.item.name} = {self.text()}")

    def call(self) -> Node:
        return block(
            f'module "{self.item.name}"',
            f'source = "./m{self.item.number}"',
            *self.meta(),
            self.alias and f"providers = {{ terraform = terraform.{self.alias} }}",
            f"v = {self.text()}",
            f"place = {self.place()}",
            "token = var.token",
        )


def module_blocks(configuration: Configuration, module: Module) -> list[Node]:
    is_root = module is configuration.root
    blocks = [
        block('variable "v"', 'default = "one"'),
        block('variable "place"', 'default = "root"'),
        block('variable "secret"', 'default = ""', "sensitive = true"),
        block('variable "token"', 'default = ""', "ephemeral = true"),
        block('variable "no_tags"', "default = null", "type = map(string)"),
    ]
    if is_root:
        blocks.append(block('provider "terraform"', f'alias = "{configuration.alias}"'))
    for index, item in enumerate(module.items):
        writer = Writer(item, module.items[:index], configuration.alias if is_root else "")
        blocks.append(getattr(writer, item.kind)())
    for name, uses in module.outputs.items():
        parts = [expression(use, None) for use in uses if use.item in module.items and use.item.kind != "lease"]
        value = "value = " + ('"' + "-".join(f"${{{part}}}" for part in parts) + '"' if parts else "var.v")
        sensitive = "sensitive = true" if is_root and configuration.sensitive_outputs else None
        blocks.append(block(f'output "{name}"', value, sensitive))
    return blocks + module.statements
