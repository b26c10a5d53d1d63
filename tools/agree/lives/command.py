"""Compares terrace with Terraform on seeded random lives: a configuration, then edits and commands.

usage: agree lives [-seed FIRST] [-kill] [-no-shrink] [COUNT]

Runs COUNT lives, 100 by default. Prints the first difference of each, and the first such life after shrinking it.

  -seed FIRST  the seed of the first life; the default is 1
  -kill        run terrace alone, and end each apply with SIGKILL or SIGTERM at a random system call
  -no-shrink   print that life as it is

The exit code is 1 if there is any difference."""

from __future__ import annotations

import argparse
import concurrent.futures
import functools
import os
import pathlib
import sys

import referee

from lives.compare import Difference
from lives.engines import Engine, install_providers
from lives.generator import generate
from lives.judge import Judge
from lives.kills import Killer
from lives.life import Life, describe
from lives.shrink import shrink

Result = tuple[int, Difference] | None


def find_judge(terrace: Engine) -> Judge | str:
    """Returns the judge, or the reason why its programs are missing."""
    if isinstance(found := referee.find(), str):
        return found
    if (settings := install_providers()) is None:
        return "micromamba could not install hashicorp/local and hashicorp/random"
    return Judge(terrace, Engine(found.terraform, settings), Engine(found.tofu, settings))


def play(player: Judge | Engine, seed: int, life: Life) -> Result:
    return (player if isinstance(player, Judge) else Killer(player, seed)).first_difference(life)


def play_seed(player: Judge | Engine, seed: int) -> tuple[Life, Result]:
    life = generate(seed, has_objects=isinstance(player, Engine))
    return life, play(player, seed, life)


def report(player: Judge | Engine, seed: int, life: Life, difference: Difference, shrinks: bool) -> None:
    def differs(smaller: Life) -> bool:
        result = play(player, seed, smaller)
        return result is not None and result[1].aspect == difference.aspect

    if shrinks:
        print(f"Shrinking life {seed}", flush=True)
        life = shrink(life, differs)
    print(describe(life), (play(player, seed, life) or (0, difference))[1], sep="")


def main(arguments: list[str], program: pathlib.Path) -> int:
    parser = argparse.ArgumentParser(
        "agree lives", argparse.SUPPRESS, __doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("count", type=int, nargs="?", default=100, help=argparse.SUPPRESS)
    parser.add_argument("-seed", type=int, default=1, help=argparse.SUPPRESS)
    parser.add_argument("-kill", action="store_true", help=argparse.SUPPRESS)
    parser.add_argument("-no-shrink", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args(arguments)
    if options.count < 1:
        parser.error("COUNT must be at least 1")
    terrace = Engine(program, pathlib.Path(os.devnull), is_terrace=True)
    if isinstance(player := terrace if options.kill else find_judge(terrace), str):
        print(f"agree: lives need Terraform, but {player}.", file=sys.stderr)
        return 1
    seeds, failures, steps = range(options.seed, options.seed + options.count), [], 0
    with concurrent.futures.ProcessPoolExecutor(int(os.environ.get("JOBS", 0)) or None) as pool:
        for seed, (life, result) in zip(seeds, pool.map(functools.partial(play_seed, player), seeds), strict=True):
            steps += len(life)
            if result:
                failures.append((seed, life[: result[0] + 1], result[1]))
                print(f"Life {seed}, step {result[0] + 1}: {result[1]}", flush=True)
            if (seed - options.seed + 1) % 100 == 0:
                print(f"{seed - options.seed + 1} of {options.count} lives done", flush=True)
    if failures:
        report(player, *failures[0], shrinks=not options.no_shrink)
    print(
        f"Lives: {len(seeds) - len(failures)} of {len(seeds)} {'converge' if options.kill else 'agree'} ({steps} steps)"
    )
    return 1 if failures else 0
