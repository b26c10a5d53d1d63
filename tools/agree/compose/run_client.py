"""Watches the containers of a generated project, and writes and reads through each replica. run_generator has the
protocol. It needs neither Docker nor terrace."""

from __future__ import annotations

import contextlib
import dataclasses
import itertools
import os
import pathlib
import time
from collections.abc import Callable

from compose.run_generator import Project

ANSWER_SECONDS = 30


@dataclasses.dataclass
class Seen:
    """What one side did in one step."""

    earlier: list[str]  # the events before this step
    events: list[str]
    running: dict[str, int]  # the containers of each service at its end
    written: dict[tuple[str, str], set[str]]  # the acknowledged words, by service and path
    read: dict[tuple[str, str], list[set[str]]]  # then, the words that each replica has


def wait_for(condition: Callable[[], bool], seconds: float, pause: float) -> bool:
    end = time.monotonic() + seconds
    while not (holds := condition()) and time.monotonic() < end:
        time.sleep(pause)
    return holds


def send(pipe: pathlib.Path, text: str) -> bool:
    """Returns whether a container holds the pipe open."""
    with contextlib.suppress(OSError), open(os.open(pipe, os.O_WRONLY | os.O_NONBLOCK), "w") as file:
        file.write(text)
        return True
    return False


class Client:
    def __init__(self, log: pathlib.Path) -> None:
        self.log = log
        self.earlier: list[str] = []
        self.numbers = itertools.count()
        log.mkdir(parents=True)
        for name in "events", "answers":
            (log / name).touch()

    def containers(self, service: str = "*") -> list[pathlib.Path]:
        return [pipe for pipe in sorted(self.log.glob(f"{service}.*")) if send(pipe, "")]

    def new_events(self) -> list[str]:
        return (self.log / "events").read_text().splitlines()[len(self.earlier) :]

    def is_settled(self, project: Project) -> bool:
        events = self.new_events()
        for name, service in project.services.items():
            last = next((each for each in reversed(events) if each.split()[1] == name), "")
            if len(self.containers(name)) != (service.replicas if service.is_server else 0):
                return False
            if last.startswith(("start", "name")) if service.is_server else last not in ("", f"end {name} 0"):
                return False
        return True

    def ask(self, requests: list[tuple[pathlib.Path, str]]) -> list[list[str]]:
        """Returns the words of each answer. There are none if a replica does not answer."""
        numbers = [str(next(self.numbers)) for _ in requests]
        sent = {
            number for number, (pipe, text) in zip(numbers, requests, strict=True) if send(pipe, f"{number} {text}\n")
        }

        def answers() -> dict[str, list[str]]:
            lines = (self.log / "answers").read_text().split("\n")[:-1]
            return {number: words for number, *words in map(str.split, lines)}

        wait_for(lambda: sent <= answers().keys(), ANSWER_SECONDS, 0.1)
        found = answers()
        return [found.get(number, []) for number in numbers]

    def end_step(self, project: Project, number: int) -> Seen:
        """Writes a word such as 3a0 to each path, in step 3 through replica 0 of the service a. Then reads all."""
        pipes = {name: self.containers(name) for name in project.services}
        keys = [(each.name, path) for each in project.servers for path in each.paths]
        places = [(name, path, pipe, f"{number}{name}{n}") for name, path in keys for n, pipe in enumerate(pipes[name])]
        acknowledgements = self.ask([(pipe, f"{path} {word}") for _, path, pipe, word in places])
        contents = self.ask([(pipe, path) for _, path, pipe, _ in places])
        running = {name: len(each) for name, each in pipes.items()}
        seen = Seen(self.earlier, self.new_events(), running, {key: set() for key in keys}, {key: [] for key in keys})
        for (name, path, _, word), answer, words in zip(places, acknowledgements, contents, strict=True):
            seen.written[name, path] |= {word} if answer == ["yes"] else set()
            seen.read[name, path].append(set(words))
        self.earlier = self.earlier + seen.events
        return seen
