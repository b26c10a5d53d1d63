"""The archive for Graviton nodes, run by qemu-user: its agent joins a cluster next to an agent for x86-64."""

import json
import pathlib
import shlex
import shutil
import subprocess
import tempfile
import unittest
import unittest.mock

import missing
import nodes
import world
from polling import until

ARCHIVE = world.ROOT / "build/arm64/terraced-arm64.tar.gz"


class Arm64Agent(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="terraced-")))
        subprocess.run(["tar", "-xzf", ARCHIVE, "-C", self.folder], check=True)
        # The archive's own script, so the agent has only the archive's loader and libraries.
        self.emulated = self.folder / "terraced"
        qemu = shlex.quote(shutil.which("qemu-aarch64") or "")
        self.emulated.write_text(self.emulated.read_text().replace("\nexec ", f"\nexec {qemu} "))
        moto = world.Moto()
        self.addCleanup(moto.close)
        self.account = nodes.Account(moto)

    def group(self, role: str, size: int) -> list[nodes.Node]:
        self.account.make_group(role, size)
        group = [nodes.Node(self.account, role, *each, self.folder) for each in self.account.instances(role).items()]
        for node in group:
            self.addCleanup(node.close)
        return group

    def configure(self, node: nodes.Node, links: list[dict[str, str]]) -> None:
        storage = {"links": links, "files": [{"path": "/etc/configured"}]}
        node.metadata.documents["/latest/user-data"] = json.dumps(
            {"ignition": {"version": "3.3.0"}, "storage": storage}
        )

    def test_a_member_and_a_worker_join(self) -> None:
        members, [worker] = self.group("etcd", 3), self.group("worker", 1)
        self.configure(members[0], [])
        self.configure(worker, [{"path": "/etc/terrace/architecture", "target": "arm64"}])
        with unittest.mock.patch.object(nodes, "TERRACED", self.emulated):
            members[0].start()
            worker.start()
        for member in members[1:]:
            member.start()
        everyone = [*members, worker]

        def logs() -> str:
            return "\n".join(node.said()[-3000:] for node in everyone)

        names = {member.instance for member in members}
        until("all members vote", lambda: all(nodes.voters(member) == names for member in members), 300, logs)
        until("all nodes register", lambda: self.registered() == names | {worker.instance}, 300, logs)
        until("the worker is healthy", worker.healthy, 120, logs)
        self.assertTrue((worker.root / "etc/configured").exists())
        self.assertFalse((members[0].root / "etc/configured").exists())
        self.assertIn("the configuration is for x86_64 nodes", members[0].said())

    def registered(self) -> set[str]:
        return {
            each["id"] for each in json.loads(self.account.object("etcd/machines.json") or "{}").get("machines", [])
        }


if __name__ == "__main__":
    if not ARCHIVE.exists() or not shutil.which("qemu-aarch64"):
        missing.skip_all('it needs qemu-user and "./terrace-dev build arm64"')
    unittest.main()
