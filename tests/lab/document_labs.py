"""Runs the manual's command blocks that need real nodes. ./terrace-dev lab-test runs these cases."""

import json
import pathlib

import cluster
import documents
import lab
import swarm
from polling import until

APPROVAL = {"Enter a value: $": "yes"}
# `up` waits for the nodes as it does on AWS. `down` asks two questions with the same prompt.
PRELUDE = """export TF_CLI_ARGS_up=-wait
terrace() {
  if [ "$1" = down ]; then printf 'harbor\\nyes\\n' | command terrace "$@"; else command terrace "$@"; fi
}"""


def shell_in(one: lab.Lab, page: str, **variables: str) -> documents.Shell:
    environment = lab.environment() | {"EDITOR": "true", "TERM": "dumb"} | variables
    prefix = (lab.TERRACE, "lab", "exec", f"-dir={one.directory}")
    return documents.Shell(page, one.cwd, environment, prefix=prefix, functions=PRELUDE)


class Operator(lab.LabCase):
    def setUp(self) -> None:
        self.lab = swarm.Swarm("-size=1", "-workers=1")
        self.addCleanup(self.lab.close)
        self.shell = shell_in(self.lab, "docs/operate/operations.md")

    @documents.runs("docs/operate/operations.md", "A quorum is lost")
    def test_a_quorum_is_lost(self) -> None:
        self.lab.etcdctl("put", "kept", "before")
        self.lab.run("exec", "terrace", "etcd", "backup")
        newest = json.loads(self.lab.run("exec", "terrace", "etcd", "snapshots", "-json"))[0]
        self.lab.etcdctl("put", "kept", "after")
        self.lab.run("wipe", "etcd")
        self.lab.until("the member waits for a restore", lambda status: "restore a snapshot" in json.dumps(status))
        self.shell.placeholders["SNAPSHOT"] = newest
        self.shell.run("A quorum is lost", answers=APPROVAL)
        self.lab.until_well(1, seconds=180)
        self.assertEqual(self.lab.etcdctl("get", "--print-value-only", "kept"), "before\n")

    @documents.runs("docs/operate/operations.md", "Renew nodes")
    def test_renew_nodes(self) -> None:
        directory = pathlib.Path(self.lab.run("exec", "pwd").strip())
        worker = self.lab.nodes("worker")["worker-1"]
        cluster.node_file(directory, "worker", "etc/motd", "hello\n")
        self.shell.run("Renew nodes", 0, answers=APPROVAL)
        until("the running worker has the file", pathlib.Path(worker["disk"], "etc/motd").exists, 120)

        values = directory / "cluster.tfvars"
        values.write_text(values.read_text().replace('"t3.small"', '"t3.medium"'))
        self.lab.run("exec", "terrace", "up", "-auto-approve", "worker")
        self.assertIn(worker["id"], self.shell.run("Renew nodes", 1, answers=APPROVAL))
        nodes = json.loads(self.lab.run("exec", "terrace", "nodes", "-json", "worker"))
        self.assertEqual([node["instance_type"] for node in nodes if node["id"] != worker["id"]], ["t3.medium"])
        until("the old worker is terminated", lambda: "worker-1" not in self.lab.nodes("worker"))


if __name__ == "__main__":
    lab.main()
