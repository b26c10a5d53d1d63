#!/usr/bin/env python3
"""Counts the requests that the nodes of an idle lab send to the emulated AWS, and scales them to a day.

The lab runs an application with a secret, and follows a repository in S3. Needs root, and TERRACE unless the program
is build/release/terrace. Hourly requests, such as snapshots, may fall outside of a short run."""

import argparse
import collections
import importlib
import json
import pathlib
import sys
import time
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(ROOT), str(ROOT / "tests" / "harness")]
swarm = importlib.import_module("swarm")

SETTLE_SECONDS = 150  # nodes stay active for two minutes
DOLLARS = {"GET": 0.4e-6, "PUT and LIST": 5e-6}
UPLOAD = """
import boto3
s3 = boto3.client("s3", region_name="us-west-2")
bucket, = [each["Name"] for each in s3.list_buckets()["Buckets"] if each["Name"].endswith("-config")]
s3.put_object(Bucket=bucket, Key="apps/README", Body=b"no applications")
print(bucket)
"""


def kind_of(operation: str) -> str:
    if not operation.startswith("s3:"):
        return "management"
    return "GET" if operation.startswith("s3:GET object") else "PUT and LIST"


def prepare(lab: Any, size: int) -> None:
    bucket = lab.run("exec", sys.executable, "-c", UPLOAD).strip()
    lab.run("exec", "sh", "-c", f"""echo 'apps_repository = "s3://{bucket}/apps/"' >> cluster.tfvars""")
    for role in ("etcd", "worker"):
        lab.run("exec", "terrace", "config", "push", "-auto-approve", role)
    lab.run("kill", "all")
    lab.until_joined(size)
    lab.run("exec", "sh", "-c", "echo hunter2 | terrace apps secret set web password")
    folder = pathlib.Path(lab.application("web", 1))
    compose = json.loads((folder / "compose.yaml").read_text())
    compose["secrets"] = {"password": {"external": True}}
    compose["services"]["web"]["secrets"] = ["password"]
    (folder / "compose.yaml").write_text(json.dumps(compose))
    lab.load_image(1)
    lab.run("exec", "terrace", "apps", "deploy", str(folder))


def count(lab: Any, seconds: float) -> None:
    before = lab.control("/callers")
    time.sleep(seconds)
    after = lab.control("/callers")
    for name, node in lab.all_nodes().items():
        calls = collections.Counter(after[node["address"]]) - collections.Counter(before[node["address"]])
        daily = dict.fromkeys(("management", *DOLLARS), 0.0)
        for operation, number in calls.items():
            daily[kind_of(operation)] += number * 86400 / seconds
        leads = [part for part in ("etcd", "containers") if node["health"][part].get("leader")]
        dollars = 30.4 * sum(daily[kind] * price for kind, price in DOLLARS.items())
        figures = ", ".join(f"{number:,.0f} {kind}" for kind, number in daily.items())
        print(f"{name} (leads: {', '.join(leads) or 'nothing'}): a day {figures}; S3 ${dollars:.3f} a month")
        print("   ", dict(calls), flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--size", type=int, default=1, help="members of etcd")
    parser.add_argument("--minutes", type=float, default=15, help="how long to count")
    options = parser.parse_args()
    lab = swarm.Swarm(f"-size={options.size}", "-workers=1")
    try:
        prepare(lab, options.size)
        time.sleep(SETTLE_SECONDS)
        count(lab, options.minutes * 60)
        for state in ("idle", "active"):
            began = time.monotonic()
            lab.run("exec", "terrace", "apps", "logs", "web")
            print(f"terrace apps logs on the {state} cluster: {time.monotonic() - began:.1f} s")
    finally:
        lab.close()


if __name__ == "__main__":
    main()
