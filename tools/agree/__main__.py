"""Do terrace and hashicorp/aws agree?

usage: agree [-record | -recorded | -states | -sample] [TYPE... | platform]

Arguments: objects of each resource type get other values for each argument, wrong ones too, and both programs say what they would do: refuse the
value, do nothing, update or replace the object. States: terrace applies the types and the platform's stacks, and Terraform and OpenTofu plan; then
the other way round.

  -record    only the arguments, and write down the provider's answers (tests/golden/agree)
  -recorded  only the arguments, against these answers; so does every run where the provider can't be installed
  -states    only the states
  -sample    the recorded answers, and Terraform on terrace's states of the platform and of some types, others each day

Prints a line for each difference. Exit code 1 if there is any."""
from __future__ import annotations

import argparse
import collections
import concurrent.futures
import dataclasses
import datetime
import os
import pathlib
import sys
import tempfile

import objects
import record
import referee
import states
import values
from programs import ROOT, Program

DAYS = 8  # until every type was in a sample


def compare_states(programs: list[Program], work: pathlib.Path, parts: list[list[str]], both_ways: bool) -> list[tuple[int, str]]:
    """All ways at the same time: Terraform mostly waits."""
    ways = (states.from_terrace, states.to_terrace) if both_ways else (states.from_terrace,)
    print("Applying and planning states", flush=True)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        running = [[pool.submit(set, way(programs, work / f"{way.__name__}-{len(kinds)}", kinds)) for way in ways] for kinds in parts]
    reason_for, known, results = record.known_in_states(), collections.defaultdict(set), []
    for kinds, runs in zip(parts, running, strict=True):
        differ = set()
        found: set[states.Difference] = set().union(*(run.result() for run in runs))
        for each in sorted(found, key=dataclasses.astuple):
            if reason := "the provider plans the same on a state of its own" if each.kind == "emulator" else reason_for(each.kind, each.address, each.attribute):
                known[reason].add(each.owner)
            else:
                differ.add(each.owner)
                print(*dataclasses.astuple(each), sep="\t")
        count = len(kinds or states.STACKS)
        results.append((len(differ), f"States: {count - len(differ)} of {count} {'types' if kinds else 'stacks'} agree "
                                     f"{'both ways' if both_ways else 'from terrace'}, with {' and '.join(each.name for each in programs[1:])}"))
    for reason, owners in sorted(known.items()):
        print(f"Not counted: {reason} ({', '.join(sorted(owners))})")
    return results


def compare(how: str | None, names: list[str], work: pathlib.Path) -> list[tuple[int, str]]:
    # Terraform's own settings may name the provider, and terrace would run that instead of what it has built in.
    terrace = Program("terrace", pathlib.Path(os.environ.get("TERRACE", ROOT / "build" / "dev" / "terrace")).resolve(), pathlib.Path(os.devnull))
    kinds = [name for name in names if name != "platform"]
    real = "as asked for" if how == "recorded" else referee.find()
    if isinstance(real, str):
        if how in ("record", "states") or not kinds:
            return [(1, f"This needs hashicorp/aws itself, but {real}.")]
        print(f"Comparing with recorded answers of hashicorp/aws {referee.AWS} only: {real}.")
        return values.compare_recorded(terrace, work / "values", kinds)
    print(f"Comparing with hashicorp/aws {referee.AWS}, Terraform {referee.TERRAFORM} and OpenTofu {referee.TOFU}.", flush=True)
    programs = [terrace, Program("Terraform", real.terraform, real.settings), Program("OpenTofu", real.tofu, real.settings)]
    results = []
    if kinds and how == "sample":
        results = values.compare_recorded(terrace, work / "values", kinds)
        programs, kinds = programs[:2], kinds[datetime.date.today().toordinal() % DAYS::DAYS]
    elif kinds and how != "states":
        results = values.compare_live(programs, work / "values", kinds, how == "record")
    parts = ([kinds] if kinds else []) + ([[]] if "platform" in names else [])
    return results + ([] if how == "record" else compare_states(programs, work, parts, how != "sample"))


def main() -> int:
    parser = argparse.ArgumentParser(prog="agree", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter, usage=argparse.SUPPRESS)
    group = parser.add_mutually_exclusive_group()
    for name in ("record", "recorded", "sample", "states"):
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
