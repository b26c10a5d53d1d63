"""Plays a life with the referees and with terrace.

Terraform plays the whole life. terrace starts each step from Terraform's state and objects, so that random IDs are the
same and one difference causes no others. The referees' observations are cached, because they take most of the time."""

from __future__ import annotations

import dataclasses
import hashlib
import json
import os
import tempfile
import zlib

import referee

from lives.compare import Result, compare
from lives.deliberate import excuses_step
from lives.engines import LOCAL, RANDOM, Engine, Observation, World
from lives.life import Life, Step

CACHE = referee.DOWNLOADS / "lives"
FORMAT = 1  # a change of what is observed needs another one


@dataclasses.dataclass(frozen=True)
class Judge:
    terrace: Engine
    terraform: Engine
    tofu: Engine

    def expected(self, step: Step, world: World) -> Observation:
        engine = self.tofu if step.excludes() else self.terraform
        key = repr((FORMAT, os.fspath(engine.program), LOCAL, RANDOM, step, sorted(world.items())))
        path = CACHE / hashlib.sha256(key.encode()).hexdigest()
        if not path.exists():
            seen = engine.observe(step, world)
            if seen.plan_code not in (0, 1, 2) or seen.apply_code not in (None, 0, 1):
                return seen  # such as a run that Ctrl-C ended
            CACHE.mkdir(parents=True, exist_ok=True)
            with tempfile.NamedTemporaryFile(dir=CACHE, delete=False) as draft:
                draft.write(zlib.compress(json.dumps(dataclasses.asdict(seen)).encode()))
            os.replace(draft.name, path)
        return Observation(**json.loads(zlib.decompress(path.read_bytes())))

    def play(self, life: Life) -> Result:
        world: World = {}
        checked = 0
        for count, step in enumerate(life, 1):
            expected, found = self.expected(step, world), self.terrace.observe(step, world)
            if not excuses_step(step, world, expected, found):
                checked += 1
                if difference := next(compare(step, world, expected, found), None):
                    return Result(count, checked, difference)
            world = expected.world
        return Result(len(life), checked)
