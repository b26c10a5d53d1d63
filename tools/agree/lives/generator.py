"""Makes the life of a seed: a random configuration, then random edits and commands."""

from __future__ import annotations

import itertools
import json
import random
from collections.abc import Callable

from lives.life import Life, Step, block
from lives.model import ATTRIBUTES, Configuration, Item, Module, Repetition, Use

REPETITIONS: tuple[Repetition, ...] = (0, 1, 2, 2, 3, (), ("a",), ("a", "b"), ("a", "b"), ("b", "c"), ("a", "b", "c"))
TAGS = (
    *("", "null", "var.no_tags", "{}", "tomap({ a = null, b = 1 })", '{ a = "1" }', '{ a = "2", b = "1" }'),
    *('tomap({ a = "1" })', 'tomap({ a = "2", b = "1" })', 'tomap({ b = "2" })', 'tomap({ a = "3", b = "1" })'),
    *("tomap({ a = { n = 1, m = 1 } })", "tomap({ a = { n = 2, m = 2 } })"),
)
SIZES = (
    "",
    "null",
    "[]",
    "[1]",
    "[2, 3]",
    "tolist([4])",
    "tolist([5, 3])",
    "[{ n = 1 }]",
    "[{ n = 2 }, 3]",
    "toset([1])",
)
IGNORED = (
    *("input", "triggers_replace", "input.v", "input.var", "input.tags", 'input.tags["c"]', 'input.tags["a"]'),
    *('input.tags["b"]', 'input.tags["a"].n', "input.sizes", "input.sizes[0]", "input.sizes[1]", "input.sizes[0].n"),
    *('input["v"]', "triggers_replace.g"),
)
OPTIONS = {"create_before_destroy": 0.25, "provisioner": 0.2, "destroy provisioner": 0.1, "alias": 0.15}
OPTIONS |= {"condition": 0.12, "prevent_destroy": 0.01, "follows": 0.5}


class Generator:
    def __init__(self, seed: int, has_objects: bool):
        self.random = random.Random(seed)
        self.numbers = itertools.count(1)
        self.kinds = {"data": 10, "lookup": 3, "local": 1, "call": 4}
        # Terraform starts a provider for these, which takes most of its time.
        self.kinds["object"] = 6 if self.chance(0.25) or has_objects else 0
        self.kinds["lease"] = 2 if self.chance(0.05) else 0
        self.has_secret = self.chance(0.3)
        self.configuration = Configuration(Module(), sensitive_outputs=self.has_secret and self.chance(0.95))
        self.fill(self.configuration.root, depth=0)
        self.addresses: list[str] = []  # of the step before, too

    def chance(self, probability: float) -> bool:
        return self.random.random() < probability

    def repetition(self) -> Repetition:
        return self.random.choice(REPETITIONS) if self.chance(0.5) else None

    def uses(self, items: list[Item], *counts: int) -> list[Use]:
        chosen = self.random.sample(items, min(len(items), self.random.choice(counts)))
        styles = ("all", "splat", "first", "own", "own")
        return [
            Use(each, self.random.choice(ATTRIBUTES.get(each.kind, [""])), self.random.choice(styles))
            for each in chosen
        ]

    def connect(self, item: Item, earlier: list[Item]) -> None:
        item.uses = self.uses(earlier, 0, 1, 1, 1, 2)
        item.triggers = self.uses(earlier, 0, 0, 1)
        item.depends_on = self.uses(earlier, 0, 0, 0, 1)
        # A trigger without instances is an error, which would end most lives.
        item.triggered_by = self.uses([each for each in earlier if each.keys() or self.chance(0.1)], 0, 0, 0, 1)
        for use in item.triggered_by:
            use.attribute = use.attribute if self.chance(0.5) else ""

    def change_input(self, item: Item) -> None:
        item.variable = self.random.choice(["", "var.v", "var.secret" if self.has_secret else ""])
        item.variable = "var.token" if self.chance(0.003) else item.variable
        item.tags, item.sizes = self.random.choice(TAGS), self.random.choice(SIZES)

    def ignore(self, item: Item) -> None:
        item.ignore = "all" if self.chance(0.1) else f"[{', '.join(self.random.sample(IGNORED, 3))}]"

    def add(self, module: Module, depth: int, kind: str = "") -> Item:
        weights = self.kinds | ({"call": 0} if depth == 2 else {})
        kind = kind or self.random.choices(list(weights), list(weights.values()))[0]
        number = next(self.numbers)
        item = Item(kind, number, f"r{number}", None if kind in ("local", "lease") else self.repetition())
        item.options = {name for name, probability in OPTIONS.items() if self.chance(probability)}
        place = self.random.randint(len(module.items) // 2, len(module.items))
        if item.repetition is not None and place and self.chance(0.4):
            item.repetition = self.random.choice(module.items[:place]).repetition
        self.connect(item, module.items[:place])
        self.change_input(item)
        if self.chance(0.25):
            self.ignore(item)
        if kind == "call":
            item.module = Module()
            self.fill(item.module, depth + 1)
        module.items.insert(place, item)
        return item

    def fill(self, module: Module, depth: int) -> None:
        for _ in range(self.random.randint(2, 5 - depth)):
            self.add(module, depth)
        module.outputs = {name: self.uses(module.items, 0, 1, 1, 2) for name in ATTRIBUTES["call"]}

    def rename(self, module: Module, item: Item) -> None:
        before = item.address
        item.name = f"r{next(self.numbers)}"
        if (item.is_managed or item.module) and self.chance(0.75):
            module.statements.append(block("moved", f"from = {before}", f"to = {item.address}"))

    def repeat(self, module: Module, item: Item) -> None:
        if item.kind in ("local", "lease"):
            return
        before = item.keys()
        item.repetition = self.random.choice([None, None, *REPETITIONS])
        gone, new = [key for key in before if key not in item.keys()], [key for key in item.keys() if key not in before]
        if self.chance(0.15):  # with wrong keys, too
            gone, new = [*before, "[7]"], [*item.keys(), '["z"]']
        if (item.is_managed or item.module) and gone and new and self.chance(0.5):
            ends = [item.address + self.random.choice(keys) for keys in (gone, new)]
            module.statements.append(block("moved", f"from = {ends[0]}", f"to = {ends[1]}"))

    def move_down(self, module: Module, item: Item) -> None:
        call = self.random.choice(module.items)
        if item.is_managed and call.module and call.keys():
            module.items.remove(item)
            call.module.items.append(item)
            target = f"{call.address}{self.random.choice(call.keys())}.{item.address}"
            module.statements.append(block("moved", f"from = {item.address}", f"to = {target}"))

    def remove(self, module: Module, item: Item) -> None:
        if self.chance(0.97):
            module.items.remove(item)
        if (item.is_managed or item.module) and self.chance(0.4):
            destroy = block("lifecycle", f"destroy = {json.dumps(self.chance(0.3))}")
            key = item.keys()[0] if item.keys() and item.number % 9 == 0 else ""  # a key is an error there
            module.statements.append(block("removed", f"from = {item.address}{key}", destroy))

    def add_import(self, module: Module, depth: int) -> None:
        item, root = self.add(module, depth, "data"), self.configuration.root
        found = [(address, key) for each, address, key in root.instances() if each is item]
        if not found:
            return
        address, key = self.random.choice(found)
        if self.chance(0.2):
            key = self.random.choice(["", "[7]", '["z"]', '["0"]'])
            address = address.replace('["a"]', '["z"]').replace("[1]", "")
        if item.repetition and self.chance(0.5):
            keys = json.dumps(["one"] * item.repetition if isinstance(item.repetition, int) else item.repetition)
            keys = keys if isinstance(item.repetition, int) else f"toset({keys})"
            lines = [f"for_each = {keys}", f"to = {address}[each.key]", 'id = "${each.value}-${each.key}"']
        else:
            lines = [f"to = {address}{key}", f'id = "imported-{item.number}"']
        root.statements.append(block("import", *lines))

    def reorder(self, module: Module, item: Item) -> None:
        """Moves the item to the end, so that it may now use what used it."""
        module.items.remove(item)
        self.connect(item, module.items)
        module.items.append(item)

    def edit(self) -> None:
        module, folder, _ = self.random.choice(list(self.configuration.root.walk()))
        depth = folder.count("/")
        item = self.random.choice(module.items) if module.items else self.add(module, depth)
        ignoring = self.random.choice([each for each in module.items if each.ignore] or [item])
        edits: list[tuple[int, Callable[[], object]]] = [
            (4, lambda: setattr(item, "version", item.version + 1)),
            (6, lambda: setattr(item, "generation", item.generation + 1)),
            (4, lambda: self.change_input(ignoring)),
            (1, lambda: self.ignore(item)),
            (2, lambda: self.connect(item, module.items[: module.items.index(item)])),
            (
                2,
                lambda: item.options.symmetric_difference_update(
                    self.random.choices(list(OPTIONS), [4, 1, 1, 2, 1, 0, 0])
                ),
            ),
            (1, lambda: setattr(self.configuration, "alias", f"alias{next(self.numbers)}")),
            (2, lambda: self.add(module, depth)),
            (2, lambda: self.add_import(module, depth)),
            (4, lambda: self.remove(module, item)),
            (5, lambda: self.repeat(module, item)),
            (2, lambda: self.rename(module, item)),
            (2, lambda: self.move_down(module, item)),
            (1, lambda: self.reorder(module, item)),
        ]
        self.random.choices([edit for _, edit in edits], [weight for weight, _ in edits])[0]()

    def flags(self, is_first: bool) -> list[str]:
        instances = [each for each in self.configuration.root.instances() if each[0].kind not in ("local", "lease")]
        addresses = [address + (key if self.chance(0.8) else "") for _, address, key in instances]
        known, self.addresses = addresses * 2 + self.addresses, addresses
        managed = [address + key for item, address, key in instances if item.is_managed]
        if not managed or (is_first and self.chance(0.93)):
            return []
        flags = [f"-var=v={self.random.choice(['two'] * 9 + ['wrong'])}"] if self.chance(0.15) else []
        mode = self.random.choices(["", "-destroy", "-refresh-only", "-refresh=false", "-replace"], [12, 3, 1, 1, 3])[0]
        if mode:
            flags.append(f"-replace={self.random.choice(managed)}" if mode == "-replace" else mode)
        if self.chance(0.5 if mode == "-destroy" else 0.25):
            flag = "-exclude" if self.chance(0.25) else "-target"
            flags += [f"{flag}={each}" for each in self.random.sample(known, self.random.choice([1, 1, 2]))]
        return flags

    def step(self, is_first: bool) -> Step:
        modules = list(self.configuration.root.walk())
        items = [item for module, _, _ in modules for item in module.items]
        objects = [item for item in items if item.kind == "object"]
        obstacles = []
        if self.chance(0.25):
            provisioned = [item for item in items if item.options & {"provisioner", "destroy provisioner"}]
            obstacles = [f"fail{item.number}" for item in provisioned if self.chance(0.5)]
            obstacles += [f"objects/{item.number}/g{item.generation}" for item in objects if item.generation > 1]
        return Step(
            self.configuration.render(),
            tuple((key, folder) for _, folder, key in modules[1:]),
            self.random.choices(["apply", "saved", "validate"], [12, 8, 0 if is_first else 1])[0],
            tuple(self.flags(is_first)),
            tuple(f"objects/{item.number}" for item in objects if self.chance(0.2)),
            tuple(obstacles),
        )


def generate(seed: int, has_objects: bool = False) -> Life:
    """With `has_objects`, the life is sure to use a type whose objects exist outside the state."""
    generator = Generator(seed, has_objects)
    steps = [generator.step(is_first=True)]
    for _ in range(generator.random.randint(2, 4)):
        for module, _, _ in generator.configuration.root.walk():
            module.statements = [each for each in module.statements if generator.chance(0.4)]
        for _ in range(generator.random.randint(1, 4)):
            generator.edit()
        steps.append(generator.step(is_first=False))
    return tuple(steps)
