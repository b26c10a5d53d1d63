"""A plan refuses the trees under nodes/ that Ignition, systemd or Docker refuse, or that undo what the platform relies
on. It passes the others.

SEEDS=FIRST:COUNT runs other trees."""

import base64
import json
import os
import pathlib
import re
import shutil
import subprocess
import unittest
from typing import Any

import cluster
import node_settings
import node_trees
import user_cache
import world

FIRST, COUNT = map(int, os.environ.get("SEEDS", "0:140").split(":"))
PATH = f"{user_cache.FOLDER / 'programs/bin'}:{os.environ['PATH']}:/usr/sbin"
# The flags of the systems' docker.service. The programs that they name must exist.
FLAGS = ["--host=fd://", "--containerd=/nonexistent/containerd.sock", "--selinux-enabled"]
DOCKER_FLAGS = {
    "flatcar": FLAGS,
    "fedora-coreos": [*FLAGS, "--userland-proxy-path=/usr/bin/true", "--init-path=/usr/bin/true"],
}
# Each tree is a role of its own, so that one plan checks them all.
MODULE = """
module "config" {{
  source           = "../../modules/node-config"
  for_each         = toset({roles})
  cluster_name     = "harbor"
  role             = each.key
  os               = "{system}"
  update_channel   = "stable"
  cloudinit_bucket = "bucket"
}}
output "documents" {{
  value = {{ for role, config in module.config : role => config.json }}
}}
"""
OBJECTS = """
locals {
  stack = "trees"
}
resource "aws_s3_object" "node_config" {
  for_each = module.config
  bucket   = "bucket"
  key      = "${each.key}/ignition.json"
  content  = each.value.json
}
"""
# A plan can't know the programs and units of the system.
UNKNOWABLE = re.compile(r"is not executable|not found|No such file")
# The referees pass these, but the unit or the daemon then fails to start, or the platform can't work.
FAILS_LATER = re.compile(
    "log driver|not a size|TLS needs|no runtime|exec-opts|systemd loads|neither an absolute path|not executable|"
    "can't have|lacks the"
)


def run(*command: str | pathlib.Path, **environment: str) -> tuple[bool, str]:
    """Returns whether the command failed, and its output."""
    done = subprocess.run(command, env={"PATH": PATH, **environment}, capture_output=True, text=True, timeout=60)
    return done.returncode != 0, done.stdout + done.stderr


def texts_of(document: dict[str, Any]) -> dict[str, str]:
    files = {each["path"]: each["contents"]["source"] for each in document["storage"]["files"]}
    texts = {path: base64.b64decode(url.split(",")[1]).decode() for path, url in files.items() if "base64," in url}
    return texts | {f"/etc/systemd/system/{each['name']}": each["contents"] for each in document["systemd"]["units"]}


def verdict(tree: node_trees.Tree, document: str, system: str, folder: pathlib.Path) -> tuple[str, str]:
    """Returns "error", "warning" or "", and what the referee said."""
    folder.mkdir(parents=True)
    (folder / "ignition.json").write_text(document)
    refused, said = run("ignition-validate", folder / "ignition.json")
    if refused:
        return "error", said
    texts = texts_of(json.loads(document))
    if node_trees.DAEMON_JSON in tree.files:
        (folder / "daemon.json").write_text(texts["/etc/docker/daemon.json"])
        refused, said = run("dockerd", "--validate", f"--config-file={folder}/daemon.json", *DOCKER_FLAGS[system])
        return "error" if refused else "", said
    names = [path.removeprefix("units/") for path in tree.files if path.startswith("units/")]
    for name in names:
        (folder / name).parent.mkdir(exist_ok=True)
        (folder / name).write_text(texts.get(f"/etc/systemd/system/{name}", ""))
    units = [folder / name for name in names if "/" not in name]
    refused, said = run("systemd-analyze", "verify", "--man=no", *units)
    lines = [line for line in said.splitlines() if not UNKNOWABLE.search(line)]
    if "ordering cycle" in said or (refused and re.search("bad unit|Bad message|Refusing|Invalid arg", said)):
        return "error", said
    return "warning" if any(str(folder) in line for line in lines) else "", said


class Trees(unittest.TestCase):
    def setUp(self) -> None:
        moto = world.Moto()
        self.addCleanup(moto.close)
        self.cluster = cluster.Cluster(moto.endpoint)
        self.addCleanup(self.cluster.close)

    def render(self, module: str) -> dict[str, str]:
        folder = self.cluster.directory / "rendered/trees"
        folder.mkdir(parents=True)
        (folder / "main.tf").write_text(module)
        for command in ["init"], ["apply", "-auto-approve"]:
            self.cluster.terrace(f"-chdir={folder}", *command)
        return dict(json.loads(self.cluster.terrace(f"-chdir={folder}", "output", "-json", "documents")))

    def plan(self, module: str) -> list[dict[str, str]]:
        stacks = self.cluster.directory / "stacks"
        (stacks / "trees").mkdir()
        for name in "providers.tf", "versions.tf", "cluster_variables.tf":
            shutil.copy(stacks / "worker" / name, stacks / "trees")
        (stacks / "trees/main.tf").write_text(module + OBJECTS)
        lines = self.cluster.terrace("plan", "-json", "trees", expect=None).splitlines()
        return [each["diagnostic"] for each in map(json.loads, lines) if each["type"] == "diagnostic"]

    def write(self, role: str, files: dict[str, str]) -> None:
        for name, text in files.items():
            path = self.cluster.directory / "nodes" / role / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)

    def check(self, system: str, seeds: range) -> None:
        trees = {f"tree{seed}": node_trees.tree(seed) for seed in seeds}
        for role, tree in trees.items():
            self.write(role, tree.files)
        module = MODULE.format(roles=json.dumps(list(trees)), system=system)
        documents, diagnostics = self.render(module), self.plan(module)
        self.assertEqual([each for each in diagnostics if not each["detail"].startswith("nodes/")], [])
        verdicts = []
        for role, tree in trees.items():
            expected, said = verdict(tree, documents[role], system, self.cluster.directory / "referees" / role)
            verdicts.append(expected)
            own = [each for each in diagnostics if each["detail"].startswith(f"nodes/{role}/")]
            severities = {each["severity"] for each in own}
            with self.subTest(role, files=tree.files, referee=said, terrace=[each["detail"] for each in own]):
                if not tree.is_edited:
                    self.assertEqual((expected, own), ("", []))
                if expected:
                    self.assertTrue(severities & {expected, "error"})
                else:
                    errors = [each["detail"] for each in own if each["severity"] == "error"]
                    self.assertEqual([each for each in errors if not FAILS_LATER.search(each)], [])
        print(system, {each or "passed": verdicts.count(each) for each in ("error", "warning", "")})
        self.assertEqual(set(verdicts), {"error", "warning", ""})

    def check_settings(self, system: str) -> None:
        cases = {f"case{number}": case for number, case in enumerate(node_settings.cases(system))}
        for role, case in cases.items():
            self.write(role, case.files)
        diagnostics = self.plan(MODULE.format(roles=json.dumps(list(cases)), system=system))
        self.assertEqual([each for each in diagnostics if not each["detail"].startswith("nodes/case")], [])
        for role, case in cases.items():
            own = [each for each in diagnostics if each["detail"].startswith(f"nodes/{role}/")]
            with self.subTest(files=case.files, terrace=[each["detail"] for each in own]):
                self.assertEqual([each["severity"] for each in own], ["error"] if case.refused else [])
                self.assertIn(case.refused, "".join(each["detail"] for each in own))

    def test_settings_of_flatcar(self) -> None:
        self.check_settings("flatcar")

    def test_settings_of_fedora_coreos(self) -> None:
        self.check_settings("fedora-coreos")

    def test_flatcar(self) -> None:
        self.check("flatcar", range(FIRST, FIRST + COUNT, 2))

    def test_fedora_coreos(self) -> None:
        self.check("fedora-coreos", range(FIRST + 1, FIRST + COUNT, 2))


if __name__ == "__main__":
    unittest.main()
