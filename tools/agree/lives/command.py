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

from lives.compare import Difference, Result
from lives.engines import Engine, install_providers
from lives.generator import generate
from lives.judge import Judge
from lives.kills import Killer
from lives.life import Life, describe
from lives.shrink import shrink


def find_judge(terrace: Engine) -> Judge | str:
    """Returns the judge, or the reason why its programs are missing."""
    if isinstance(found := referee.find(), str):
        return found
    if (settings := install_providers()) is None:
        return "micromamba could not install hashicorp/local and hashicorp/random"
    return Judge(terrace, Engine(found.terraform, settings), Engine(found.tofu, settings))


def play(player: Judge | Engine, seed: int, life: Life) -> Result:
    return (player if isinstance(player, Judge) else Killer(player, seed)).play(life)


def life_of(player: Judge | Engine, seed: int) -> Life:
    return generate(seed, has_objects=isinstance(player, Engine))


def play_seed(player: Judge | Engine, seed: int) -> Result:
    return play(player, seed, life_of(player, seed))


def report(player: Judge | Engine, seed: int, steps: int, difference: Difference, shrinks: bool) -> None:
    def differs(smaller: Life) -> bool:
        found = play(player, seed, smaller).difference
        return found is not None and found.aspect == difference.aspect

    life = life_of(player, seed)[:steps]
    if shrinks:
        print(f"Shrinking life {seed}", flush=True)
        life = shrink(life, differs)
    print(describe(life), play(player, seed, life).difference or difference, sep="")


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
    seeds, results, failures = range(options.seed, options.seed + options.count), [], []
    with concurrent.futures.ProcessPoolExecutor(int(os.environ.get("JOBS", 0)) or None) as pool:
        for seed, result in zip(seeds, pool.map(functools.partial(play_seed, player), seeds), strict=True):
            results.append(result)
            if result.difference:
                failures.append((seed, result.steps, result.difference))
                print(f"Life {seed}, step {result.steps}: {result.difference}", flush=True)
            if len(results) % 100 == 0:
                print(f"{len(results)} of {options.count} lives done", flush=True)
    if failures:
        report(player, *failures[0], shrinks=not options.no_shrink)
    steps, checked = sum(each.steps for each in results), sum(each.checked for each in results)
    lives = f"Lives: {len(seeds) - len(failures)} of {len(seeds)}"
    if options.kill:
        print(f"{lives} converge; {checked} applies got a signal")
    else:
        print(
            f"{lives} agree; {steps - checked} of {steps} steps were not compared further after a deliberate difference"
        )
    return 1 if failures else 0
