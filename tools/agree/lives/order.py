"""Reads which steps of an apply wait for which, from Terraform's graph and from terrace's plan file."""

from __future__ import annotations

import json
import re
from typing import Any

Graph = dict[str, list[str]]  # by step, those that it waits for with no step in between


def step_name(address: str, deletes: bool, deposed: str = "") -> str:
    return f"{'delete' if deletes else 'apply'} {address} {deposed}".strip()


def planned_steps(plan: dict[str, Any]) -> dict[str, list[str]]:
    """Returns each step with the actions of its change."""
    return {
        step_name(each["address"], action == "delete", each.get("deposed", "")): each["change"]["actions"]
        for each in plan.get("resource_changes") or []
        for action in each["change"]["actions"]
        if action not in ("no-op", "forget")
    }


def reachable(edges: Graph, start: str, stop_at: dict[str, str] | None = None) -> set[str]:
    found, waiting = set(), list(edges.get(start, ()))
    while waiting:
        node = waiting.pop()
        if node not in found:
            found.add(node)
            waiting += () if stop_at and node in stop_at else edges.get(node, ())
    return found


def between_steps(edges: Graph, steps: dict[str, str]) -> Graph:
    """Leaves out the nodes that are not in `steps`, and names the others as it says."""
    return {
        name: sorted(steps[each] for each in reachable(edges, node, steps) if each in steps)
        for node, name in steps.items()
    }


def of_dot(text: str, plan: dict[str, Any]) -> Graph:
    edges: Graph = {}
    for node, needed in re.findall(r'"\[root\] (.*)" -> "\[root\] (.*)"', text.replace('\\"', '"')):
        edges.setdefault(node, []).append(needed)
        edges.setdefault(needed, [])
    planned, steps = planned_steps(plan), dict[str, str]()
    for node in edges:
        if found := re.fullmatch(r"(\S+)( \(destroy(?: deposed (\w+))?\))?", node):
            # The old object of a replacement has a deposed key only in the graph.
            name = step_name(found[1], bool(found[2]), found[3] or "")
            name = name if name in planned else step_name(found[1], bool(found[2]))
            if name in planned:
                steps[node] = name
    return between_steps(edges, steps)


def of_plan_file(plan: dict[str, Any]) -> Graph:
    deletes = {0: False, 1: False, 2: True, 3: True, 4: False}  # by plan::Step
    edges, steps = {}, {}
    for node, (step, subject, *needs) in enumerate(plan["nodes"]):
        edges[str(node)] = [str(each) for each in needs]
        if step in deletes:
            change = plan["changes"][subject]
            resource = plan["resources"][change["resource"]]
            parts = [resource["module"], "" if resource["mode"] else "data", resource["type"], resource["name"]]
            address = ".".join(filter(None, parts)) + (f"[{json.dumps(change['key'])}]" if "key" in change else "")
            steps[str(node)] = step_name(address, deletes[step], change.get("deposed", ""))
    return between_steps(edges, steps)
