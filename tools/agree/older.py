"""Terraform applies the resource types with hashicorp/aws 4 and 5, and the built-in provider must plan no change."""

from __future__ import annotations

import concurrent.futures
import contextlib
import dataclasses
import json
import pathlib
import re
import shutil
from collections.abc import Iterator

import objects
import referee
import states
from programs import Program, emulated_aws

import state_server  # type: ignore[import-not-found]  # programs has put the harness on the path

SERVICES = (
    "acm autoscaling cloudtrail cloudwatch dynamodb ec2 ecr efs elb elbv2 events iam kms logs rds route53 s3 s3control "
    "secretsmanager sns sqs ssm sts"
)
TOO_NEW = ("Unsupported argument", "Unsupported block type", "Value for unconfigurable attribute")


def write_provider(folder: pathlib.Path, endpoint: str, version: str) -> None:
    """Version 4 does not read AWS_ENDPOINT_URL. Others get no block of endpoints, which takes them seconds to read."""
    if not version.startswith("4."):
        return
    endpoints = dict.fromkeys(SERVICES.split(), endpoint)
    (folder / "endpoints_override.tf.json").write_text(json.dumps({"provider": {"aws": {"endpoints": [endpoints]}}}))


def without_item(lines: list[str], first: int) -> list[str]:
    """Returns the lines with the argument or block that starts in line `first` blanked out."""
    last, depth = first, 0
    while (depth := depth + len(re.findall(r"[{\[(]", lines[last])) - len(re.findall(r"[}\])]", lines[last]))) > 0:
        last += 1
    return [*lines[:first], *[""] * (last + 1 - first), *lines[last + 1 :]]


def fit_to_version(terraform: Program, folder: pathlib.Path) -> None:
    """Removes the arguments that the provider does not have yet, and the modules that it rejects for other reasons."""
    while True:
        modules = sorted(each.name for each in folder.glob("aws_*"))
        (folder / "main.tf").write_text("".join(f'module "{name}" {{\n  source = "./{name}"\n}}\n' for name in modules))
        terraform.text(folder, "get")
        found = json.loads(terraform.run(folder, "validate", "-json").stdout)["diagnostics"]
        if not (errors := [each for each in found if each["severity"] == "error"]):
            return
        for error in errors:
            path = folder / error["range"]["filename"]
            if path.parent == folder:
                raise RuntimeError(f"{error['summary']}: {error['detail']}")
            if not path.exists():
                continue
            if error["summary"] in TOO_NEW:
                lines = without_item(path.read_text().split("\n"), error["range"]["start"]["line"] - 1)
                path.write_text("\n".join(lines))
            else:
                print(f"Left out for {terraform.name}: {path.parent.name}: {error['summary']}", flush=True)
                shutil.rmtree(path.parent)


def apply(terraform: Program, root: states.Root) -> list[states.Difference]:
    """Applies through the backend "http", because Terraform writes a local state anew after each object."""
    with contextlib.closing(state_server.StateServer()) as server:
        settings = {"address": server.url, "username": "ada", "password": state_server.PASSWORD}
        backend = root.folder / "backend.tf.json"
        backend.write_text(json.dumps({"terraform": {"backend": {"http": settings}}}))
        remote = dataclasses.replace(terraform, name=f"{terraform.name}-http")  # with a data folder of its own
        remote.text(root.folder, "init")
        errors = root.apply(remote)
        backend.unlink()
        (root.folder / "terraform.tfstate").write_bytes(server.state)
    return errors


def differences(
    programs: list[Program], folder: pathlib.Path, kinds: list[str], version: str
) -> Iterator[states.Difference]:
    """terrace plans without a version constraint, then with one, and then also without a refresh."""
    with emulated_aws(programs) as (terrace, terraform):
        objects.write_modules(folder, [step for kind in kinds for step in states.steps_for("apply", kind)])
        write_provider(folder, terraform.endpoint, version)
        fit_to_version(terraform, folder)
        root = states.Root(folder)
        if failed := {each.address.split(".")[1] for each in apply(terraform, root)}:
            print(f"Not compared, because {terraform.name} cannot apply them: {', '.join(sorted(failed))}", flush=True)
        found = list(root.plan(terraform, terrace))
        pin = {"terraform": {"required_providers": {"aws": {"version": version}}}}
        (folder / "version.tf.json").write_text(json.dumps(pin))
        found += [*root.plan(terraform, terrace), *root.plan(terraform, terrace, "-refresh=false")]
        found = [each for each in found if each.kind != "stored" and not each.known_reason()]
        # The provider itself plans some changes on the emulator.
        modules = {".".join(each.address.split(".")[:2]) for each in found if each.address.startswith("module.")}
        plan = root.plan(terraform, terraform, *(f"-target={each}" for each in modules)) if modules else ()
        own = {(each.address, each.attribute) for each in plan if each.kind == "plan"}
        yield from (each for each in found if (each.address, each.attribute) not in own)


def compare(programs: list[Program], work: pathlib.Path, kinds: list[str]) -> list[tuple[int, str]]:
    """`programs` begin with terrace and Terraform. Returns the count of differing types and a summary, by version."""

    def with_version(version: str) -> tuple[int, str]:
        if isinstance(provider := referee.find_older(version), str):
            return 1, f"This needs hashicorp/aws {version}, but {provider}."
        terraform = dataclasses.replace(programs[1], name=f"aws-{version}", settings=provider.settings)
        found = set(differences([programs[0], terraform], work / f"older-{version}", kinds, version))
        for each in sorted(found, key=dataclasses.astuple):
            print(*dataclasses.astuple(each), sep="\t")
        differ = len({each.owner for each in found})
        return differ, f"States of hashicorp/aws {version}: {len(kinds) - differ} of {len(kinds)} types agree"

    with concurrent.futures.ThreadPoolExecutor() as pool:
        return list(pool.map(with_version, referee.OLDER_AWS))
