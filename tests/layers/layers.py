#!/usr/bin/env python3
"""Recomputes the include edges between the folders of src/ and fails on one that points the wrong way.

CMakeLists.txt says, with terrace_library, which folders the files of each folder may include; what those may include is allowed too.
Inside records, app, node, cluster and cli, SUBFOLDERS gives the order. docs/internals/architecture.md draws the same layers. usage: layers.py SOURCE_DIRECTORY"""
import pathlib
import re
import sys
import unittest

INCLUDE = re.compile(r'^\s*#\s*include\s+"([^"]+)"', re.MULTILINE)
# From the bottom up: a sub-folder may include itself and those before it. "" stands for the files of the folder itself.
SUBFOLDERS = {
    "records": ["storage", "cluster", "apps", "data", ""],
    "app": ["", "compat", "versions", "registry", "volumes", "render", "admission", "backups"],
    "node": ["runtime", "boot", "etcd", "swarm", "repair", "health", "proxy", "database", "apps/tasks", "apps/volumes",
             "apps/state", "apps/history", "apps/registry", "apps/output", "apps/runs", "apps/deploy",
             "apps/disks", "apps/placement", "apps/data", "apps/inbox", "apps/watch", "apps", "worker", "updates", ""],
    "cluster": ["", "directory", "secrets", "names", "account", "edits", "node_config", "states", "health", "etcd",
                "nodes", "run", "apps/project", "apps", "apps/data", "transfer", "selftest"],
    "cli": ["", "views", "run", "run/cluster", "run/providers", "run/stacks", "commands", "commands/apps", "commands/lab",
            "commands/cluster"],
}
NOT_IN_AGENT = {"aws_provider", "diag", "hcl", "lang", "schema"}


def layer_of(path):
    """Returns the library that a path from src/ belongs to."""
    return "aws_provider" if path.startswith(("aws/provider/", "aws/types/")) else path.split("/")[0]


def subfolder_of(path):
    return "/".join(path.split("/")[1:-1])


def subfolder_violation(path, target):
    """Returns the reason why `path` may not include `target` of the same library, or None."""
    order, own, other = SUBFOLDERS.get(layer_of(path)), subfolder_of(path), subfolder_of(target)
    if order is None:
        return None
    if own not in order or other not in order:
        return f'src/{path} includes "{target}": add the new sub-folder to SUBFOLDERS and docs/internals/architecture.md'
    if order.index(other) > order.index(own):
        return f'src/{path} includes "{target}", which is in a sub-folder above its own'
    if own == "worker" and other.startswith("apps") and other != "apps/tasks":
        return f'src/{path} includes "{target}": what workers and the leader share belongs in node/apps/tasks'
    return None


def layers(cmake):
    """{folder: the folders that it may include}"""
    libraries = {name: words.split() for name, words in re.findall(r"^terrace_library\((\w+)([^)]*)\)", cmake, re.MULTILINE)}
    return {name: [word for word in words if word in libraries] for name, words in libraries.items()}


def drawn(page, allowed):
    """What is wrong with the layers as the page has them, in lines like "hcl   scanner, parser  <- diag"."""
    shown = {name: below.split(", ") for name, below in re.findall(r"^(\w+) .*<- (.*)$", page, re.MULTILINE)}
    for folder in sorted(allowed):
        below = list(allowed) if shown.get(folder) == ["all of these"] else shown.get(folder, [])
        if (folder not in shown and allowed[folder]) or not set(below) <= set(allowed):
            yield f"docs/internals/architecture.md does not show the layer {folder} as CMakeLists.txt has it"
        elif any(folder in reachable(below, allowed) for below in allowed[folder]):
            yield f"CMakeLists.txt: {folder} stands on itself"
        elif set().union(*(reachable(one, allowed) for one in below)) | {folder} != reachable(folder, allowed):
            yield f"docs/internals/architecture.md: {folder} stands on {', '.join(allowed[folder])}"


def reachable(folder, allowed):
    seen, waiting = {folder}, [folder]
    while waiting:
        for below in allowed[waiting.pop()]:
            if below not in seen:
                seen.add(below)
                waiting.append(below)
    return seen


def violations(files, allowed):
    """files: {path relative to src: text}. Gives one sentence for each include that the layers do not allow."""
    found = []
    for path, text in sorted(files.items()):
        folder = layer_of(path) if "/" in path else None
        for target in INCLUDE.findall(text):
            into = layer_of(target)
            if folder is None:
                continue
            if "/" not in target:
                found.append(f'src/{path} includes "{target}": name it from src/, as "folder/file.h"')
            elif folder not in allowed:
                found.append(f"src/{path}: the folder {folder} is in no layer; add it to CMakeLists.txt and docs/internals/architecture.md")
            elif into not in reachable(folder, allowed):
                found.append(f'src/{path} includes "{target}", but {folder} may not look at {into}')
            elif folder != "node" and target.startswith("node/apps/"):
                found.append(f'src/{path} includes "{target}": what both programs know of applications belongs in src/app')
            elif into == folder and (reason := subfolder_violation(path, target)):
                found.append(reason)
    return found


class SelfTest(unittest.TestCase):
    ALLOWED = layers("terrace_library(base fmt::fmt)\nterrace_library(lang base ${RE2}\n  crypt)\nterrace_library(plan lang)\n")

    def test_an_include_that_points_up_is_found(self):
        files = {"lang/value.h": '#include "plan/plan.h"\n'}
        self.assertEqual(violations(files, self.ALLOWED), ['src/lang/value.h includes "plan/plan.h", but lang may not look at plan'])

    def test_an_include_that_points_down_is_allowed(self):
        self.assertEqual(violations({"plan/plan.h": '#include "base/task.h"\n#include <vector>\n'}, self.ALLOWED), [])

    def test_a_folder_without_a_layer_is_found(self):
        self.assertEqual(len(violations({"misc/x.h": '#include "base/task.h"\n'}, self.ALLOWED)), 1)

    def test_sub_folders_have_an_order(self):
        def count(path, target):
            return len(violations({path: f'#include "{target}"\n'}, {"node": []}))

        self.assertEqual(count("node/apps/logs.cpp", "node/runtime/settings.h"), 0)
        self.assertEqual(count("node/program.cpp", "node/apps/deploy/step.h"), 0)
        self.assertEqual(count("node/runtime/settings.h", "node/etcd/agent.h"), 1)
        self.assertEqual(count("node/apps/logs.cpp", "node/program.h"), 1)
        self.assertEqual(count("node/misc/x.cpp", "node/runtime/settings.h"), 1)

    def test_workers_and_the_leader_share_only_tasks(self):
        for path, target, count in (("node/worker/port_check.h", "node/apps/tasks/closed_ports.h", 0),
                                    ("node/worker/port_check.h", "node/apps/state/report.h", 1),
                                    ("node/apps/publisher.h", "node/worker/port_check.h", 1)):
            self.assertEqual(len(violations({path: f'#include "{target}"\n'}, {"node": []})), count)

    def test_only_the_agent_includes_its_applications(self):
        allowed = {"node": [], "cluster": ["node"], "cli": ["cluster"]}
        for path in "cluster/apps/logs.cpp", "cli/flags.cpp":
            self.assertEqual(len(violations({path: '#include "node/apps/tasks/logs.h"\n'}, allowed)), 1)
            self.assertEqual(violations({path: '#include "node/boot/ignition.h"\n'}, allowed), [])

    def test_the_client_of_aws_does_not_include_the_provider(self):
        allowed = {"aws": [], "aws_provider": ["aws"]}
        self.assertEqual(len(violations({"aws/objects.h": '#include "aws/provider/backend.h"\n'}, allowed)), 1)
        self.assertEqual(violations({"aws/types/s3/s3.h": '#include "aws/objects.h"\n'}, allowed), [])

    def test_the_page_shows_every_layer(self):
        self.assertEqual(list(drawn("base  text\nlang  values  <- base\nplan  graphs  <- lang\n", self.ALLOWED)), [])
        self.assertEqual(len(list(drawn("base  text\nlang  values  <- base\nplan  graphs  <- base\n", self.ALLOWED))), 1)
        self.assertEqual(len(list(drawn("base  text\nlang  values  <- base\n", self.ALLOWED))), 1)

    def test_layers_in_a_circle_are_found(self):
        self.assertEqual(list(drawn("a  x  <- b\nb  y  <- a\n", {"a": ["b"], "b": ["a"]})), [f"CMakeLists.txt: {one} stands on itself" for one in "ab"])


def main():
    source = pathlib.Path(sys.argv[1])
    root, allowed = source / "src", layers((source / "CMakeLists.txt").read_text())
    files = {str(p.relative_to(root)): p.read_text() for p in root.rglob("*") if p.suffix in (".h", ".cpp")}
    result = unittest.TextTestRunner(stream=sys.stdout).run(unittest.defaultTestLoader.loadTestsFromTestCase(SelfTest))
    found = violations(files, allowed) + list(drawn((source / "docs/internals/architecture.md").read_text(), allowed))
    found += [f"CMakeLists.txt: the agent links {name}" for name in sorted(reachable("node", allowed) & NOT_IN_AGENT)]
    print("\n".join(found) if found else f"{len(files)} files keep to the layers")
    sys.exit(1 if found or not files or not result.wasSuccessful() else 0)


if __name__ == "__main__":
    main()
