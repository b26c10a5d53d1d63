#!/usr/bin/env python3
"""Measures `terrace apps top` and `terrace apps history` in a lab of one member and one worker. It needs root. TERRACE
names the program. swarm_leader.py counts their requests with many workers."""

import importlib
import json
import pathlib
import statistics
import sys
import time

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(ROOT), str(ROOT / "tests" / "harness")]
public_shop = importlib.import_module("public_shop")

ROUNDS = 10


def main() -> None:
    with public_shop.small_lab() as (cluster, folder):
        (folder / "compose.yaml").write_text(json.dumps(public_shop.compose(1)))
        cluster.run("exec", "terrace", "apps", "deploy", str(folder))
        for line in "apps top", "apps history shop", "events", "apps logs shop -requests":
            times = []
            for _ in range(ROUNDS):
                began = time.monotonic()
                cluster.run("exec", "terrace", *line.split())
                times.append(time.monotonic() - began)
            print(f"terrace {line}: median {statistics.median(times):.2f} s, most {max(times):.2f} s")


if __name__ == "__main__":
    main()
