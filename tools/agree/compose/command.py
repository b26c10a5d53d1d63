"""Compares terrace's reading of Compose projects with `docker compose config`.

usage: agree compose [-seed FIRST] [COUNT]
       agree compose -folder FOLDER...

Generates COUNT projects, 1,000 by default. Both programs must refuse a project, or give its containers the same
settings, and `docker stack config` must accept terrace's result. Prints each difference, and the first such project.

  -seed FIRST        the seed of the first project; the default is 1
  -folder FOLDER...  compare these projects instead

The exit code is 1 if there is any difference."""

from __future__ import annotations

import argparse
import collections
import concurrent.futures
import os
import pathlib
import re
import tempfile
from typing import NamedTuple

from compose import readers
from compose.generator import Generator, generate
from compose.meaning import differences, meaning
from compose.project_forms import with_builds, with_project_files


class Programs(NamedTuple):
    terrace: pathlib.Path
    compose: pathlib.Path


class Verdict(NamedTuple):
    outcome: str  # "agree", "are refused by both", "lack a variable" or "differ"
    lines: list[str]


def compare_folder(programs: Programs, folder: pathlib.Path, *options: str) -> Verdict:
    compose = readers.read_with_compose(programs.compose, folder, *options)
    terrace = readers.read_with_terrace(programs.terrace, folder, *options)
    if terrace.document is None:
        if compose.document is None:
            return Verdict("are refused by both", [])
        # Compose warns of an unset variable, and terrace refuses it.
        unset = re.search(r"needs \$\{(\w+)\}", terrace.messages)
        if unset and f'\\"{unset[1]}\\" variable is not set' in compose.messages:
            return Verdict("lack a variable", [])
        return Verdict("differ", [f"only terrace refuses it: {terrace.messages}"])
    if compose.document is None:
        return Verdict("differ", [f"only Compose refuses it: {compose.messages.strip()}"])
    name = compose.document["name"]
    expected = meaning(with_project_files(compose.document, folder), name)
    lines = list(differences(expected, meaning(with_builds(terrace.document, terrace.builds or {}, folder), name)))
    if complaint := readers.docker_complaint(terrace.document, folder):
        lines.append(f"docker stack config refuses terrace's result: {complaint}")
    return Verdict("differ" if lines else "agree", lines)


def compare_seed(programs: Programs, seed: int) -> Verdict:
    with tempfile.TemporaryDirectory(prefix="compose-") as work:
        folder = pathlib.Path(work, "shop")
        generator = Generator(seed)
        for path, text in generator.project().items():
            (folder / path).parent.mkdir(parents=True, exist_ok=True)
            (folder / path).write_bytes(text.encode())
        return compare_folder(programs, folder, *generator.options)


def main(arguments: list[str], terrace: pathlib.Path) -> int:
    parser = argparse.ArgumentParser(
        prog="agree compose",
        description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
        usage=argparse.SUPPRESS,
    )
    parser.add_argument("-seed", type=int, default=1, help=argparse.SUPPRESS)
    parser.add_argument("-folder", type=pathlib.Path, nargs="+", default=[], help=argparse.SUPPRESS)
    parser.add_argument("count", type=int, nargs="?", default=1000, help=argparse.SUPPRESS)
    options = parser.parse_args(arguments)
    if isinstance(compose := readers.find_compose(), str):
        print(f"This needs docker compose, but {compose}.")
        return 1
    programs = Programs(terrace, compose)

    def compare(project: int | pathlib.Path) -> Verdict:
        if isinstance(project, int):
            return compare_seed(programs, project)
        return compare_folder(programs, project.resolve())

    projects = options.folder or range(options.seed, options.seed + options.count)
    counts = collections.Counter[str]()
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        for project, verdict in zip(projects, pool.map(compare, projects), strict=True):
            counts[verdict.outcome] += 1
            for line in verdict.lines:
                print(f"{project}: {line}", flush=True)
            if verdict.lines and counts["differ"] == 1 and isinstance(project, int):
                print(*(f"==> {path} <==\n{text}" for path, text in generate(project).items()), sep="\n")
    summary = ", ".join(f"{count} {outcome}" for outcome, count in counts.most_common())
    print(f"Of {len(projects)} projects, with docker compose {readers.VERSION}: {summary}")
    return 1 if counts["differ"] else 0
