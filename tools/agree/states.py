"""Compares states in both directions: one program applies, and the others must plan no change and detect no drift."""

from __future__ import annotations

import dataclasses
import json
import pathlib
from collections.abc import Iterator
from typing import Any

import objects
import record
from programs import PROVIDER, WIDE, Program, diagnostics, emulated_aws, shared_provider

# In the order of their dependencies.
STACKS = (
    "s3",
    "vpc",
    "iam",
    "route53",
    "cloudtrail",
    "alarms",
    "backups",
    "applications",
    "efs",
    "rds",
    "elb-ci",
    "elb-dockerhub",
    "etcd",
    "worker",
    "admiral",
    "https",
)
APPLICATIONS = """applications = {
  shop = {
    database = true, bucket = true, github = "repo:acme/shop:ref:refs/heads/main"
    policy = [{ actions = ["ses:SendEmail"], resources = ["*"] }]
  }
}
"""
VALUES = "-var-file=../../cluster.tfvars"


@dataclasses.dataclass(frozen=True)
class Difference:
    way: str  # "terrace>Terraform": the first one wrote the state, the second one planned
    # plan, error, stored (no change is planned, but a refresh stores another value) or emulator (the provider plans
    # the change on its own state, too)
    kind: str
    owner: str  # the stack, or the resource type of the fixture
    address: str
    attribute: str
    detail: str

    def known_reason(self) -> str:
        """Returns the reason why this difference is accepted, or an empty string."""
        if self.kind == "emulator":
            return "the provider plans the same on a state of its own"
        return record.known_in_states()(self.kind, self.address, self.attribute)


def differing(before: Any, after: Any, unknown: Any, path: str = "") -> Iterator[tuple[str, Any, Any]]:
    if isinstance(before, dict) and isinstance(after, dict):
        for name in sorted(before.keys() | after.keys()):
            inner = unknown.get(name, False) if isinstance(unknown, dict) else unknown
            yield from differing(before.get(name), after.get(name), inner, f"{path}.{name}".lstrip("."))
    elif isinstance(before, list) and isinstance(after, list) and len(before) == len(after):
        for at, (one, other) in enumerate(zip(before, after, strict=True)):
            yield from differing(one, other, unknown[at] if isinstance(unknown, list) else unknown, path)
    elif unknown is True:
        yield path, before, "(known after apply)"
    elif before != after:
        yield path, before, after


@dataclasses.dataclass
class Root:
    """A configuration with its state."""

    folder: pathlib.Path
    stack: str = ""

    def difference(self, way: str, kind: str, address: str, attribute: str, detail: str) -> Difference:
        return Difference(
            way, kind, self.stack or address.removeprefix("module.").partition("-")[0], address, attribute, detail
        )

    def run(self, way: str, program: Program, *command: str) -> tuple[str, list[Difference]]:
        program.text(self.folder, "get")
        done = program.run(self.folder, *command, "-json", "-input=false", WIDE, *([VALUES] if self.stack else []))
        errors = diagnostics(done.stdout)
        if done.returncode and not errors or "panic:" in done.stderr:
            raise RuntimeError(f"{program.name} {command[0]}: exit code {done.returncode}\n{done.stderr[:3000]}")
        return done.stdout, [
            self.difference(
                way, "error", each.get("address", "-"), "-", " ".join(f"{each['summary']} {each['detail']}".split())
            )
            for each in errors
        ]

    def apply(self, program: Program, *options: str) -> list[Difference]:
        return self.run(program.name, program, "apply", "-auto-approve", *options)[1]

    def plan(self, writer: Program, program: Program, *options: str) -> Iterator[Difference]:
        way = f"{writer.name}>{program.name}"
        saved = self.folder / "both.tfplan"
        saved.unlink(missing_ok=True)
        output, errors = self.run(way, program, "plan", f"-out={saved}", *options)
        yield from errors
        if not saved.exists() or not any(f'"type":"{each}"' in output for each in ("planned_change", "resource_drift")):
            return
        plan = program.json(self.folder, "show", "-json", str(saved))
        for kind, member in (("stored", "resource_drift"), ("plan", "resource_changes")):
            for each in plan.get(member, []):
                change = each["change"]
                if each["mode"] != "managed" or change["actions"] == ["no-op"]:
                    continue
                found = (
                    list(differing(change["before"], change["after"], change.get("after_unknown")))
                    if change["before"] and change["after"]
                    else []
                )
                if len(change["actions"]) > 1:  # the other changes follow from the replacement
                    found = [
                        one
                        for one in found
                        if one[0].partition(".")[0] in {path[0] for path in change.get("replace_paths", [])}
                    ]
                for path, before, after in found or [("-", "", "/".join(change["actions"]))]:
                    yield self.difference(
                        way, kind, each["address"], path, f"{json.dumps(before)[:300]} -> {json.dumps(after)[:300]}"
                    )


def steps_for(use: str, kind: str) -> list[pathlib.Path]:
    """Returns the first and the largest of the steps that the provider can "read" or "apply" on the emulator."""
    reason_for = record.known_in_states()
    steps = [step for step in objects.steps(kind) if not reason_for(use, f"{kind}.it", step.stem)]
    return sorted({steps[0], max(steps, key=lambda path: path.stat().st_size)})


def roots_of(terrace: Program, folder: pathlib.Path, kinds: list[str], use: str) -> list[Root]:
    """Writes one configuration for all `kinds` or, if there are none, the stacks of a new cluster."""
    if kinds:
        objects.write_modules(folder, [step for kind in kinds for step in steps_for(use, kind)])
        return [Root(folder)]
    folder.mkdir()
    terrace.text(folder, "new", "harbor", "-region", "us-west-2", "-allow-ssh-cidr", "198.51.100.7/32")
    with open(folder / "harbor" / "cluster.tfvars", "a") as file:
        file.write('\ndomain = "example.com"\ndeployment_user = true\nalarm_emails = ["ops@example.com"]\n')
        file.write("public_https = true\nssh_tunnel = true\n")
        file.write(APPLICATIONS)
    terrace.text(folder / "harbor", "certs", "create")
    roots = [Root(folder / "harbor" / "stacks" / name, name) for name in STACKS]
    for root in roots:
        (root.folder / "emulator_override.tf").write_text(PROVIDER)
    return roots


def from_terrace(programs: list[Program], folder: pathlib.Path, kinds: list[str]) -> Iterator[Difference]:
    """terrace applies, and the other programs plan."""
    with emulated_aws(programs) as (terrace, terraform, *others), shared_provider(terraform) as attached:
        for root in roots_of(terrace, folder, kinds, "read"):
            yield from root.apply(terrace)
            yield from root.apply(terrace, "-refresh-only")  # some attributes describe objects that were created later
            for other in (attached, *others):
                yield from root.plan(terrace, other)


def to_terrace(programs: list[Program], folder: pathlib.Path, kinds: list[str]) -> Iterator[Difference]:
    """Terraform applies. Each other program writes the state in turn, and terrace plans."""
    with emulated_aws(programs) as (terrace, *others):
        for root in roots_of(terrace, folder, kinds, "apply"):
            yield from root.apply(others[0])
            own: set[tuple[str, str]] = set()  # the changes that the provider plans on its own state
            for other in others:
                yield from root.apply(other, "-refresh-only")
                found = [each for each in root.plan(other, terrace) if each.kind != "stored"]
                if found and not own:
                    own = {(each.address, each.attribute) for each in root.plan(other, other) if each.kind == "plan"}
                yield from (
                    dataclasses.replace(each, kind="emulator") if (each.address, each.attribute) in own else each
                    for each in found
                )
