"""Recognizes the differences that docs/terraform/differences.md lists, under "Plans and applies"."""

from __future__ import annotations

import json
import re
from typing import Any

from lives import order
from lives.engines import STATE, Observation, World
from lives.life import TOKEN, Step

Facts = dict[str, dict[str, Any]]  # by object, then by aspect
CRASHED = 11  # Terraform's exit code
# A destroy of terrace fails for these, too. It does not evaluate the resources, which Terraform plans first.
REASONS_AGAINST_A_DESTROY = (
    "Instance cannot be destroyed",
    "Provider configuration not present",
    "Moved ",
    "Ambiguous",
)


def first_error(seen: Observation) -> str:
    found = re.search(r'Error: ([^"\n]*)', seen.output)
    return found[1] if found else ""


def only_terraform_fails(step: Step, expected: Observation, found: Observation) -> bool:
    error = first_error(expected)
    if CRASHED in (expected.plan_code, expected.apply_code):
        return found.plan_code in (0, 1, 2) and found.apply_code in (None, 0, 1)
    if error == "Cannot apply non-applyable plan":
        return found.apply_code == 0 and not changed(found)
    if expected.plan_code != 1 or found.plan_code not in (0, 2):
        return False
    return (
        error.startswith("Cycle: ")
        or ("ephemeral" in error.lower() and TOKEN not in found.world.get(STATE, "") + json.dumps(found.plan))
        or ("-destroy" in step.flags and not error.startswith(REASONS_AGAINST_A_DESTROY))
        or ("-refresh-only" in step.flags and error == "Invalid index" and "self.id" in expected.output)
        or (error.startswith("Moved resource instances") and (step.excludes() or "data." in expected.output))
        or (error == "Provider configuration not present" and (step.targets() or step.excludes()))
        or (step.excludes() and error in ("Invalid index", "Invalid refresh-only plan"))
        or (error == "Read local file error" and "not a directory" in " ".join(expected.output.split()))
    )


def reads_a_new_target(step: Step, world: World) -> bool:
    """Before a destroy, Terraform reads a data source that the state lacks, and then destroys its dependents."""
    stored = {f"-target={address}" for address, _, _ in stored_objects(world)}
    return any(flag.startswith("-target") and "data." in flag and flag not in stored for flag in step.flags)


def excuses_step(step: Step, world: World, expected: Observation, found: Observation) -> bool:
    """Whether the step has a deliberate difference after which nothing else can be compared."""
    if only_terraform_fails(step, expected, found):
        return True
    if found.plan_code not in (0, 2) or expected.plan_code not in (0, 2):
        return step.excludes() and first_error(found).startswith("Invalid import 'to'")
    left, right = changed(expected), changed(found)
    if "-destroy" in step.flags and (step.targets() or step.excludes()):
        # Terraform refreshes what the targets need, and not what is destroyed with them.
        extra = right.keys() - left.keys()
        if left.keys() - right.keys() and reads_a_new_target(step, world):
            return True
        if found.plan.get("resource_drift") or any(f"\n{each}: Refreshing state" in expected.output for each in extra):
            return True
    return crosses_module_instances(step, expected, found) or any(
        (address in right and has_old_marks(each["change"], right[address]["change"]))
        or (step.targets() and address not in right and each.get("action_reason") == "delete_because_no_module")
        for address, each in left.items()
    )


def has_old_marks(expected: dict[str, Any], found: dict[str, Any]) -> bool:
    """With ignore_changes, Terraform gives a replacement the sensitive marks of the old object."""

    def marked(marks: Any) -> set[str]:
        members = marks.get("input") if isinstance(marks, dict) else None
        return {name for name, mark in members.items() if mark is True} if isinstance(members, dict) else set()

    after = marked(expected["after_sensitive"])
    return len(expected["actions"]) == 2 and marked(expected["before_sensitive"]) == after != marked(
        found["after_sensitive"]
    )


def plan_code(step: Step, expected: Observation, found: Observation) -> int:
    """Terraform counts some changes of the state that it does not show, and no unknown output of a refresh."""
    if {expected.plan_code, found.plan_code} != {0, 2} or changed(expected) or not expected.plan:
        return expected.plan_code
    if "-refresh-only" in step.flags:
        has_unknowns = any(each["after_unknown"] for each in (expected.plan["output_changes"] or {}).values())
        changes = [each["change"] for each in expected.plan["resource_drift"] or []]
        changes += (expected.plan["output_changes"] or {}).values()
        is_hidden = expected.plan_code == 2 and all(each["actions"] == ["no-op"] for each in changes)
        return found.plan_code if has_unknowns or is_hidden else expected.plan_code
    return found.plan_code if "-destroy" in step.flags and expected.plan_code == 2 else expected.plan_code


def without_keys(address: str) -> str:
    return re.sub(r"\[[^]]*\]", "", address)


def module_steps(address: str) -> list[tuple[str, str]]:
    return re.findall(r"module\.(\w+)(\[[^]]*\])?", address)


def are_in_sibling_instances(address: str, other: str) -> bool:
    for (name, key), (other_name, other_key) in zip(module_steps(address), module_steps(other), strict=False):
        if (name, key) != (other_name, other_key):
            return name == other_name
    return False


def changed(seen: Observation) -> dict[str, dict[str, Any]]:
    changes = seen.plan.get("resource_changes") or []
    return {each["address"]: each for each in changes if each["change"]["actions"] != ["no-op"]}


def crosses_module_instances(step: Step, expected: Observation, found: Observation) -> bool:
    """Whether the referee defers, destroys or excludes something because of another instance of a module."""
    left, right = changed(expected), changed(found)
    named = [flag.split("=", 1)[1] for flag in step.flags if flag.startswith(("-target", "-exclude"))]
    if step.excludes():
        return any(are_in_sibling_instances(each, other) for each in right.keys() - left.keys() for other in named)
    extra = [each for address, each in left.items() if address not in right]
    causes = [address for address in left if address in right]
    return any(
        are_in_sibling_instances(each["address"], cause) and module_names(each["address"]) != module_names(cause)
        for each in extra
        if each["mode"] == "data" or (named and each["change"]["actions"] == ["delete"])
        for cause in causes
    )


def module_names(address: str) -> list[str]:
    return [name for name, _ in module_steps(address)]


def kept_for_the_excluded(world: World, expected: Observation, found: Observation) -> set[str]:
    """Returns the deletions that terrace leaves out, because an object that stays depends on theirs."""
    needed = {
        dependency
        for address, _, instance in stored_objects(world)
        if address not in changed(found)
        for dependency in instance.get("dependencies", [])
    }
    deleted = [
        address for address, each in changed(expected).items() if each["change"]["actions"] in (["delete"], ["forget"])
    ]
    return {address for address in deleted if without_keys(address) in needed}


def stored_objects(world: World) -> list[tuple[str, dict[str, Any], dict[str, Any]]]:
    """Returns the address, the resource and the instance of each object in the state."""
    found = []
    for resource in json.loads(world.get(STATE) or "{}").get("resources", []):
        parts = [resource.get("module"), resource["mode"] == "data" and "data", resource["type"], resource["name"]]
        for each in resource["instances"]:
            key = f"[{json.dumps(each['index_key'])}]" if "index_key" in each else ""
            found.append((".".join(filter(None, parts)) + key, resource, each))
    return found


def without(facts: Facts, subjects: str = "(?!)", aspects: tuple[str, ...] = ()) -> Facts:
    """Leaves out the subjects that match a pattern, and some aspects of the others."""
    return {
        subject: {name: value for name, value in each.items() if name not in aspects}
        for subject, each in facts.items()
        if not re.search(subjects, subject)
    }


def comparable_plan(step: Step, facts: Facts) -> Facts:
    # Each program reports a deposed object that is gone in its own way.
    facts = {
        name: each
        for name, each in facts.items()
        if " " not in name or each["actions"] != ["no-op"] or "drift " in name
    }
    facts = without(facts, r"^drift \S+ ")
    if "-destroy" in step.flags:
        return without(facts, r"^(drift |output\.)")
    if step.targets():
        return {name: each for name, each in facts.items() if name[:7] != "output." or each["actions"] != ["no-op"]}
    return facts


def comparable_state(step: Step, expected: Observation, found: Observation, facts: Facts) -> Facts:
    """Terraform writes what it has planned for outputs and dependencies also where nothing was applied."""
    if expected.apply_code or {"-destroy", "-refresh-only"} & set(step.flags):
        facts = without(facts, aspects=("dependencies", "create_before_destroy"))
    if "-refresh=false" in step.flags and any(
        each["change"]["actions"] == ["update"] for each in changed(expected).values()
    ):
        facts = without(facts, aspects=("dependencies",))  # it keeps the old ones if an update turns out to be none
    if "-destroy" in step.flags and (expected.apply_code or step.targets()):
        # It also refreshes what the targets need.
        facts = without(facts, r"^output\.|(^|\.)data\.", ("provider",))
        facts = {name: each for name, each in facts.items() if "local_file." not in name or name in changed(expected)}
    if expected.apply_code or step.targets():
        # A failure stops more or fewer steps where terrace's order is stricter or reversed. With -target, Terraform
        # leaves out some deletions of its own plan.
        steps = {name for _, name in expected.events} ^ {name for _, name in found.events}
        stopped = {name.split()[1] for name in steps}
        stopped |= {address for address, each in changed(expected).items() if "forget" in each["change"]["actions"]}
        facts = {name: each for name, each in facts.items() if name.split()[0] not in stopped}
        # Its apply may also write an output that its plan leaves out.
        planned = {f"output.{name}" for name in expected.plan.get("output_changes") or {}}
        facts = {name: each for name, each in facts.items() if not name.startswith("output.") or name in planned}
    return without(facts, r"^output\.") if expected.apply_code else facts


def drop_stale_records(world: World, step: Step, expected: Facts, found: Facts) -> None:
    """Terraform goes on listing resources that an object no longer uses, or that have left its module. It records an
    inherited create_before_destroy only for some instances, and with -target keeps an old one."""
    stored = stored_objects(world)
    earlier = {without_keys(address) for address, _, _ in stored}
    earlier |= {address for _, _, instance in stored for address in instance.get("dependencies", [])}
    for subject in expected.keys() & found.keys():
        if "dependencies" in expected[subject]:
            if found[subject]["create_before_destroy"] or step.targets():
                expected[subject]["create_before_destroy"] = found[subject]["create_before_destroy"]
            stale = earlier - set(found[subject]["dependencies"])
            expected[subject]["dependencies"] = sorted(set(expected[subject]["dependencies"]) - stale)


def excuses_order(world: World, expected: Observation, found: Observation, step: str, needed: str) -> bool:
    """terrace deletes an object without a successor after its users have changed. Terraform deletes it first."""
    planned = order.planned_steps(expected.plan)
    if any("forget" in each["change"]["actions"] for each in changed(expected).values()):
        return True  # Terraform orders steps through what it forgets, for which terrace waits for nothing
    for address, _, instance in stored_objects(world):
        # Terraform orders a deposed object by the dependencies of its successor.
        deposed = order.step_name(address, True, instance.get("deposed", "none"))
        if needed == deposed:
            return without_keys(step.split()[1]) not in instance.get("dependencies", [])
        if deposed in order.reachable(found.graph, needed) - order.reachable(expected.graph, needed):
            return True
    if not step.startswith("apply") or planned[needed] != ["delete"]:
        return False
    resource = without_keys(needed)
    return any(
        later.startswith("apply")
        for each in found.graph
        if without_keys(each) == resource
        for later in order.reachable(found.graph, each)
    )
