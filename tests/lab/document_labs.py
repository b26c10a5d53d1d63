"""Runs the manual's command blocks that need real nodes. ./terrace-dev lab-test runs these cases."""

import json
import os
import pathlib
import signal
import subprocess

import cluster
import documents
import lab
import new_account
import swarm
from polling import until

APPROVAL = {"Enter a value: $": "yes"}
PASSPHRASE = {"passphrase.*: $": "correct horse battery"}
# `up` waits for the nodes as it does on AWS. `down` asks two questions with the same prompt.
PRELUDE = """export TF_CLI_ARGS_up=-wait
terrace() {
  if [ "$1" = down ]; then printf 'harbor\\nyes\\n' | command terrace "$@"; else command terrace "$@"; fi
}"""


def shell_in(one: lab.Lab, page: str, **variables: str) -> documents.Shell:
    environment = lab.environment() | {"EDITOR": "true", "TERM": "dumb"} | variables
    prefix = (lab.TERRACE, "lab", "exec", f"-dir={one.directory}")
    return documents.Shell(page, one.cwd, environment, prefix=prefix, functions=PRELUDE)


class Newcomer(lab.LabCase):
    def setUp(self) -> None:
        self.account = new_account.NewAccount()
        self.addCleanup(self.account.close)

    @documents.runs("README.md", "A first cluster")
    def test_the_readme(self) -> None:
        shell = shell_in(self.account, "README.md")
        self.assertRegex(shell.run("A first cluster", 0, answers=APPROVAL | PASSPHRASE), r"(?m)^Healthy\.")
        shell.run("A first cluster", 1)
        self.assertEqual(self.account.run("exec", "-node=worker-1", "curl", "-sm5", "127.0.0.1:8080"), "hello\n")
        shell.run("A first cluster", 2)
        until("the nodes are terminated", lambda: not self.account.all_nodes())

    @documents.runs("docs/getting-started.md", "3. The cluster's directory", "4. A key and certificates",
                    "5. Create the cluster", "6. See it run", "8. Take it down")
    def test_the_guide(self) -> None:
        tools = self.account.cwd / "tools"
        tools.mkdir()
        shell = shell_in(self.account, "docs/getting-started.md", PATH=f"{tools}:{lab.environment()['PATH']}")
        shell.run("3. The cluster's directory")
        shell.run("4. A key and certificates", answers=PASSPHRASE)
        shell.run("5. Create the cluster", answers=APPROVAL)
        self.start_sshd(tools, shell.directory / "keys/harbor.pem.pub")
        self.assertRegex(shell.run("6. See it run"), r"(?m)^Healthy\.")
        self.assertEqual(self.account.etcdctl("get", "--print-value-only", "greeting"), "hello\n")
        output = shell.run("8. Take it down")
        for leftover in ("terrace keys delete", "terrace certs delete"):
            self.assertIn(leftover, output)
        until("the nodes are terminated", lambda: not self.account.all_nodes())

    def start_sshd(self, folder: pathlib.Path, public_key: pathlib.Path) -> None:
        """Starts sshd on the worker, and writes an `ssh` that connects to it: the lab has no public addresses."""
        address = self.account.nodes("worker")["worker-1"]["address"]
        subprocess.run(["ssh-keygen", "-qt", "ed25519", "-N", "", "-f", folder / "key"], check=True)
        (folder / "known").write_text(f"{address} {(folder / 'key.pub').read_text()}")
        (folder / "passwd").write_text("core:*:0:0::/:/bin/sh\nsshd:*:65534:65534::/:/bin/false\n")
        (folder / "sshd_config").write_text(f"HostKey {folder}/key\nAuthorizedKeysFile {public_key}\nStrictModes no\n")
        options = f"-F none -o HostName={address} -o UserKnownHostsFile={folder}/known"
        (folder / "ssh").write_text(f'#!/bin/sh\nexec /usr/bin/ssh {options} "$@"\n')
        (folder / "ssh").chmod(0o755)
        serve = ('mount --bind "$0/passwd" /etc/passwd && mkdir -p /run/sshd && '
                 'exec "$(command -v sshd)" -D -f "$0/sshd_config"')
        on_worker = [lab.TERRACE, "lab", "exec", f"-dir={self.account.directory}", "-node=worker-1"]
        sshd = subprocess.Popen([*on_worker, "unshare", "--mount", "sh", "-c", serve, folder], env=lab.environment(),
                                stdin=subprocess.DEVNULL, start_new_session=True)
        self.addCleanup(sshd.wait)
        self.addCleanup(os.killpg, sshd.pid, signal.SIGKILL)
        probe = f"busybox nc {address} 22 </dev/null; true"
        until("sshd listens", lambda: "SSH-2.0" in self.account.run("exec", "sh", "-c", probe), 30)


class Operator(lab.LabCase):
    def setUp(self) -> None:
        self.lab = swarm.Swarm("-size=1", "-workers=1")
        self.addCleanup(self.lab.close)
        self.shell = shell_in(self.lab, "docs/operations.md")

    @documents.runs("docs/operations.md", "A quorum is lost")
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

    @documents.runs("docs/operations.md", "Renew nodes")
    def test_renew_nodes(self) -> None:
        directory = pathlib.Path(self.lab.run("exec", "pwd").strip())
        worker = self.lab.nodes("worker")["worker-1"]
        cluster.node_file(directory, "worker", "etc/motd", "hello\n")
        self.shell.run("Renew nodes", 0, answers=APPROVAL)
        until("the running worker has the file", pathlib.Path(worker["disk"], "etc/motd").exists, 120)

        with open(directory / "cluster.tfvars", "a") as values:
            values.write('worker_instance_type = "t3.small"\n')
        self.lab.run("exec", "terrace", "up", "-auto-approve", "worker")
        self.assertIn(worker["id"], self.shell.run("Renew nodes", 1, answers=APPROVAL))
        nodes = json.loads(self.lab.run("exec", "terrace", "nodes", "-json", "worker"))
        self.assertEqual([node["instance_type"] for node in nodes if node["id"] != worker["id"]], ["t3.small"])
        until("the old worker is terminated", lambda: "worker-1" not in self.lab.nodes("worker"))


if __name__ == "__main__":
    lab.main()
