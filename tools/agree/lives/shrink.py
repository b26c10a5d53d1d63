"""Shrinks a life while it shows the same difference."""

from __future__ import annotations

import dataclasses
from collections.abc import Callable, Iterator

from lives.life import Life, Node

Path = tuple[str, ...]  # the texts of a node and of those around it


def paths(nodes: tuple[Node, ...], around: Path = ()) -> Iterator[Path]:
    for node in nodes:
        yield (*around, node.text)
        yield from paths(node.inside or (), (*around, node.text))


def without(nodes: tuple[Node, ...], path: Path) -> tuple[Node, ...]:
    if len(path) == 1:
        return tuple(node for node in nodes if node.text != path[0])
    return tuple(
        Node(node.text, without(node.inside, path[1:])) if node.inside and node.text == path[0] else node
        for node in nodes
    )


def cuts(life: Life) -> Iterator[Callable[[Life], Life]]:
    """Yields ways to make a life smaller, the largest first. A line or block leaves all steps at once."""

    def drop_step(index: int) -> Callable[[Life], Life]:
        return lambda steps: steps[:index] + steps[index + 1 :]

    def drop_node(path: Path) -> Callable[[Life], Life]:
        return lambda steps: tuple(dataclasses.replace(each, modules=without(each.modules, path)) for each in steps)

    def drop_word(word: str) -> Callable[[Life], Life]:
        def rest(words: tuple[str, ...]) -> tuple[str, ...]:
            return tuple(each for each in words if each != word)

        return lambda steps: tuple(
            dataclasses.replace(each, flags=rest(each.flags), vanish=rest(each.vanish), obstacles=rest(each.obstacles))
            for each in steps
        )

    yield from map(drop_step, reversed(range(len(life) - 1)))
    yield from map(
        drop_word, dict.fromkeys(word for each in life for word in each.flags + each.vanish + each.obstacles)
    )
    # Later blocks use earlier ones, so they go first.
    found = dict.fromkeys(path for step in life for path in reversed(list(paths(step.modules))))
    yield from map(drop_node, sorted(found, key=len))


def shrink(life: Life, differs: Callable[[Life], bool]) -> Life:
    """Returns a life from which no single cut is possible without losing the difference."""
    while True:
        before = life
        for cut in cuts(before):
            smaller = cut(life)
            if smaller and smaller != life and differs(smaller):
                life = smaller
        if life == before:
            return life
