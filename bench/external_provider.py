#!/usr/bin/env python3
"""Times commands that need the external hashicorp/aws, next to Terraform as tools/agree installs it.

Both programs use the same installed provider and lock file, and send no request. A figure is the median of the
processor seconds that a command and its providers use."""

import argparse
import os
import pathlib
import resource
import statistics
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "tools" / "agree"))
import referee  # noqa: E402

CONFIGURATION = """
provider "aws" {
  region                      = "us-west-2"
  access_key                  = "unused"
  secret_key                  = "unused"
  skip_credentials_validation = true
  skip_metadata_api_check     = true
  skip_requesting_account_id  = true
}

resource "aws_ecs_cluster" "this" {
  count = 10
  name  = "cluster-${count.index}"
}
"""


def processor_seconds(command: list[str], folder: str) -> float:
    environment = {"PATH": os.environ["PATH"], "HOME": folder, "CHECKPOINT_DISABLE": "1"}
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    done = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, check=False)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    if done.returncode != 0:
        sys.exit(f"{' '.join(command)} failed:\n{done.stdout}{done.stderr}")
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def compare(title: str, programs: list[str], arguments: str, folder: str, runs: int) -> None:
    """Prints one row. The programs take turns, because the machine's speed changes."""
    commands = [[program, *arguments.format(plan=f"{i}.plan").split()] for i, program in enumerate(programs)]
    rounds = [[processor_seconds(command, folder) for command in commands] for _ in range(runs)]
    ours, theirs = (statistics.median(column) for column in zip(*rounds, strict=True))
    print(f"{title:<32}{ours:>10.2f}{theirs:>12.2f}{ours / theirs:>10.1%}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("terrace")
    parser.add_argument("--runs", type=int, default=3)
    options = parser.parse_args()
    found = referee.find()
    if isinstance(found, str):
        print(f"The external provider is not measured: {found}")
        return
    programs = [os.path.abspath(options.terrace), str(found.terraform)]
    with tempfile.TemporaryDirectory() as folder:
        pathlib.Path(folder, "main.tf").write_text(CONFIGURATION)
        processor_seconds([programs[0], "init", f"-plugin-dir={referee.provider().parents[5]}"], folder)
        print(f"processor seconds with hashicorp/aws {referee.AWS}, next to Terraform {referee.TERRAFORM}")
        print(f"{'command':<32}{'terrace':>10}{'Terraform':>12}{'share':>10}")
        compare("first plan of this version", programs, "plan -out={plan}", folder, 1)
        compare("plan", programs, "plan", folder, options.runs)
        compare("validate", programs, "validate", folder, options.runs)
        compare("show -json of a plan", programs, "show -json {plan}", folder, options.runs)


if __name__ == "__main__":
    main()
