"""Compares what terrace did in one step with what the referee did."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from typing import Any, NamedTuple

from lives import deliberate, order
from lives.deliberate import Facts, changed, first_error, stored_objects
from lives.engines import STATE, Observation, World
from lives.life import SECRET, TOKEN, Step

UUID = re.compile(r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}")


class Difference(NamedTuple):
    aspect: str  # stays the same while a life shrinks
    subject: str
    expected: Any
    found: Any

    def __str__(self) -> str:
        expected, found = (json.dumps(each, sort_keys=True) for each in (self.expected, self.found))
        return f"{self.aspect} of {self.subject}: expected {expected}, found {found}"


class Result(NamedTuple):
    """What came of a life. It ends at its first difference."""

    steps: int  # that were played
    checked: int  # of those: compared to the end, or ended by a signal
    difference: Difference | None = None


def in_any_order(paths: list[Any]) -> list[str]:
    return sorted(json.dumps(each, sort_keys=True) for each in paths)


def plan_facts(plan: dict[str, Any]) -> Facts:
    facts: Facts = {}
    for each in plan.get("resource_changes") or []:
        facts[f"{each['address']} {each.get('deposed', '')}".strip()] = each["change"] | {
            "action_reason": each.get("action_reason"),
            "previous_address": each["mode"] == "managed" and each.get("previous_address"),
            "replace_paths": in_any_order(each["change"].get("replace_paths", [])),
        }
    for each in plan.get("resource_drift") or []:
        facts[f"drift {each['address']} {each.get('deposed', '')}".strip()] = {"actions": each["change"]["actions"]}
    return facts | {f"output.{name}": change for name, change in (plan.get("output_changes") or {}).items()}


def state_facts(before: World, after: World) -> Facts:
    """Names what is random by its place: new IDs by the address of their object, new deposed keys "new"."""
    old, outputs = before.get(STATE, ""), json.loads(after.get(STATE) or "{}").get("outputs", {})
    facts: Facts = {f"output.{name}": output for name, output in outputs.items() if output["value"] is not None}
    owners = {}
    for address, resource, each in stored_objects(after):
        address += f" {each['deposed'] if each['deposed'] in old else 'new'}" if "deposed" in each else ""
        owners[each["attributes"].get("id")] = "<" + address.replace('"', "'") + ">"
        facts[address] = {name: each.get(name) for name in ("attributes", "status", "create_before_destroy")} | {
            "provider": resource["provider"],
            "dependencies": sorted(each.get("dependencies", [])),
            "sensitive_attributes": in_any_order(each.get("sensitive_attributes", [])),
        }
    named: Facts = json.loads(UUID.sub(lambda it: it[0] if it[0] in old else owners.get(it[0], ""), json.dumps(facts)))
    return named


def compare_facts(where: str, expected: Facts, found: Facts) -> Iterator[Difference]:
    for subject in sorted(expected.keys() | found.keys()):
        left, right = expected.get(subject), found.get(subject)
        if left is None or right is None:
            actions = (each and each.get("actions", True) for each in (left, right))
            yield Difference(f"presence in the {where}", subject, *actions)
            continue
        for name in sorted(left.keys() | right.keys(), key=lambda each: (each != "actions", each)):
            if left.get(name) != right.get(name):
                yield Difference(f"{name} in the {where}", subject, left.get(name), right.get(name))


def compare_exclusions(world: World, expected: Observation, found: Observation) -> Iterator[Difference]:
    """OpenTofu's plans differ from Terraform's in details, so only the changed resources count."""
    kept = deliberate.kept_for_the_excluded(world, expected, found)
    left, right = (
        {
            address: {"actions": each["change"]["actions"]}
            for address, each in changed(seen).items()
            if each["mode"] == "managed" and "deposed" not in each and address not in kept
        }
        for seen in (expected, found)
    )
    return compare_facts("plan with -exclude", left, right)


def compare_order(world: World, expected: Observation, found: Observation) -> Iterator[Difference]:
    """terrace's graph must have every order of Terraform's, and its apply must follow that graph."""
    for step, needs in expected.graph.items():
        for needed in set(needs) - order.reachable(found.graph, step):
            if not deliberate.excuses_order(world, expected, found, step, needed):
                yield Difference("order", step, f"after {needed}", "no such order")
    for step, needs in found.graph.items():
        if ["apply_start", step] in found.events and step.startswith("apply"):
            earlier = found.events[: found.events.index(["apply_start", step])]
            for needed in needs:
                if ["apply_start", needed] in found.events and ["apply_complete", needed] not in earlier:
                    yield Difference("start", step, f"after {needed}", "before it")


def compare(step: Step, world: World, expected: Observation, found: Observation) -> Iterator[Difference]:
    """Yields the differences, those of the earliest stage first. `world` is what the step started from."""
    both = (expected, found)
    if all(seen.plan_code in (0, 2) for seen in both):
        if step.excludes():
            yield from compare_exclusions(world, expected, found)
            return
        yield from compare_facts("plan", *(deliberate.comparable_plan(step, plan_facts(seen.plan)) for seen in both))
    codes = {
        "plan": (deliberate.plan_code(step, expected, found), found.plan_code),
        "apply": (expected.apply_code, found.apply_code),
    }
    for stage, (left, right) in codes.items():
        if left != right:
            yield Difference(f"exit code {left}", stage, first_error(expected), f"{right} {first_error(found)}")
            return
    for value in (SECRET, TOKEN):
        # Both programs print `output` of terraform_data, which repeats the input without its marks.
        if (
            value in found.output
            and (value == TOKEN or SECRET not in world.get(STATE, ""))
            and value not in expected.output
        ):
            yield Difference("output", "the commands", "no secret", value)
    yield from compare_order(world, expected, found)
    states = [deliberate.comparable_state(step, expected, found, state_facts(world, seen.world)) for seen in both]
    deliberate.drop_stale_records(world, step, *states)
    yield from compare_facts("state", *states)
