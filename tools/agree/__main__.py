"""Compares terrace with hashicorp/aws.

usage: agree [-record | -recorded | -states | -sample | -older] [TYPE... | platform]
       agree lives [COUNT]   compares with Terraform on random configurations; see agree lives -h
       agree compose [COUNT] compares with docker compose on random projects; see agree compose -h
       agree up [COUNT]      compares how random projects run with docker compose up; see agree up -h

Arguments: each argument of each resource type gets other values, also invalid ones. Both programs must do the same:
reject the value, do nothing, update the object or replace it.
Planned values: `show -json` of creates and updates must have the provider's values.
States: terrace applies the types and the platform's stacks, and Terraform and OpenTofu plan. Then the roles change.

  -record    compare only the arguments, and record the provider's answers and schema in tests/golden/agree
  -recorded  compare only the arguments, with the recorded answers; the default if the provider can't be installed
  -states    compare only the states
  -sample    only let Terraform plan terrace's states
  -older     let terrace plan the states that hashicorp/aws 4 and 5 write

Prints a line for each difference. The exit code is 1 if there is any."""

from __future__ import annotations

import argparse
import collections
import concurrent.futures
import dataclasses
import pathlib
import sys
import tempfile

import compose.command
import lives.command
import objects
import older
import referee
import states
import values
from programs import ROOT, Program, find_referees, find_terrace


def compare_states(
    programs: list[Program], work: pathlib.Path, parts: list[list[str]], both_ways: bool
) -> list[tuple[int, str]]:
    """Runs all comparisons at the same time, because Terraform mostly waits."""
    ways = (states.from_terrace, states.to_terrace) if both_ways else (states.from_terrace,)
    print("Applying and planning states", flush=True)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        running = [
            [pool.submit(set, way(programs, work / f"{way.__name__}-{len(kinds)}", kinds)) for way in ways]
            for kinds in parts
        ]
    referees = " and ".join(each.name for each in programs[1:])
    known, results = collections.defaultdict(set), []
    for kinds, runs in zip(parts, running, strict=True):
        differ = set()
        found: set[states.Difference] = set().union(*(run.result() for run in runs))
        for each in sorted(found, key=dataclasses.astuple):
            if reason := each.known_reason():
                known[reason].add(each.owner)
            else:
                differ.add(each.owner)
                print(*dataclasses.astuple(each), sep="\t")
        count = len(kinds or states.STACKS)
        results.append(
            (
                len(differ),
                f"States: {count - len(differ)} of {count} {'types' if kinds else 'stacks'} agree "
                f"{'both ways' if both_ways else 'from terrace'}, with {referees}",
            )
        )
    for reason, owners in sorted(known.items()):
        print(f"Not counted: {reason} ({', '.join(sorted(owners))})")
    return results


def compare(how: str | None, names: list[str], work: pathlib.Path) -> list[tuple[int, str]]:
    terrace = find_terrace()
    kinds = [name for name in names if name != "platform"]
    real = "as asked for" if how == "recorded" else find_referees()
    if isinstance(real, str):
        if how in ("record", "sample", "states", "older") or not kinds:
            return [(1, f"This needs hashicorp/aws itself, but {real}.")]
        print(f"Comparing with recorded answers of hashicorp/aws {referee.AWS} only: {real}.")
        return values.compare_recorded(terrace, work / "values", kinds)
    print(
        f"Comparing with hashicorp/aws {referee.AWS}, Terraform {referee.TERRAFORM} and OpenTofu {referee.TOFU}.",
        flush=True,
    )
    programs, results = [terrace, *real], []
    if how == "older":
        return older.compare(programs, work, kinds)
    if how == "sample":
        programs = programs[:2]
    elif kinds and how != "states":
        results = values.compare_live(programs, work / "values", kinds, how == "record")
    parts = ([kinds] if kinds else []) + ([[]] if "platform" in names else [])
    return results + ([] if how == "record" else compare_states(programs, work, parts, how != "sample"))


def main() -> int:
    if sys.argv[1:2] == ["lives"]:
        return lives.command.main(sys.argv[2:], find_terrace().command)
    if sys.argv[1:2] == ["compose"]:
        return compose.command.main(sys.argv[2:], find_terrace().command)
    if sys.argv[1:2] == ["up"]:
        from compose import run_command  # only this needs the lab's harness

        return run_command.main(sys.argv[2:])
    parser = argparse.ArgumentParser(
        prog="agree", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter, usage=argparse.SUPPRESS
    )
    group = parser.add_mutually_exclusive_group()
    for name in ("record", "recorded", "sample", "states", "older"):
        group.add_argument(f"-{name}", dest="how", action="store_const", const=name, help=argparse.SUPPRESS)
    parser.add_argument("names", nargs="*", help=argparse.SUPPRESS)
    options = parser.parse_args()
    every = [*objects.all_kinds(), "platform"]
    if unknown := sorted(set(options.names) - set(every)):
        print(f"agree: {unknown[0]} has no test in {objects.FIXTURES.relative_to(ROOT)}", file=sys.stderr)
        return 2
    with tempfile.TemporaryDirectory(prefix="agree-") as work:
        results = compare(options.how, sorted(set(options.names)) or every, pathlib.Path(work))
    for _, line in results:
        print(line)
    return 1 if any(count for count, _ in results) else 0


if __name__ == "__main__":
    sys.exit(main())
