#!/usr/bin/env python3
"""Times the commands that read all nodes, on the emulated AWS.

usage: large_cluster_times.py TERRACE [--sizes 100,1000]

Each figure is one run. Its processor time is that of terrace alone; most of the elapsed time is the emulator's."""

import argparse
import contextlib
import importlib
import os
import resource
import time

COMMANDS = ("nodes", "machines", "status", "roll -dry-run -all worker", "plan all")


def processor_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("terrace")
    parser.add_argument("--sizes", default="100,1000")
    arguments = parser.parse_args()
    os.environ["TERRACE"] = os.path.abspath(arguments.terrace)
    large_cluster = importlib.import_module("large_cluster")  # the harness reads TERRACE when it is imported

    print("| workers | command | requests | processor seconds | elapsed seconds |\n|---|---|---|---|---|")
    for size in map(int, arguments.sizes.split(",")):
        with contextlib.closing(large_cluster.LargeCluster(size)) as large:
            large.up()
            for command in COMMANDS:
                large.report()
                large.proxy.clear()
                began, used = time.monotonic(), processor_seconds()
                large.terrace(*command.split())
                used, elapsed = processor_seconds() - used, time.monotonic() - began
                print(
                    f"| {size} | `{command}` | {len(large.proxy.requests)} | {used:.2f} | {elapsed:.1f} |", flush=True
                )


if __name__ == "__main__":
    main()
