"""A lab whose nodes boot: `terrace lab up -systemd`, or `-machines`."""

import itertools
import os
import pathlib
import re
import shutil

import lab
import missing
import swarm
from polling import until

IGNITION = "aws-sdk-go"  # its user agent


def main() -> None:
    """Runs the cases of a file, or reports why nodes can't boot on this machine."""
    if not shutil.which("etcdutl"):
        missing.skip_all("the nodes' version of etcd is not built")
    if not os.path.exists("/dev/loop-control"):
        missing.skip_all("this machine has no loop devices")
    lab.main()


class BootedLab(lab.Lab):
    """Takes the options of `lab up`, and adds -systemd unless they have -machines."""

    def __init__(self, *options: str) -> None:
        self.machines = "-machines" in options
        self.timeout = 2400 if self.machines else 1200  # the first lab builds the nodes' image
        super().__init__(*options, *(() if self.machines else ("-systemd",)))

    def sh(self, node: str, script: str, expect: int | None = 0) -> str:
        """Runs a bash script as root in the node. With `expect=None`, any exit code will do."""
        return self.run("exec", f"-node={node}", "bash", "-c", script, expect=expect)

    def journal(self, node: str, *words: str) -> str:
        return self.run("exec", f"-node={node}", "journalctl", "--no-pager", "--quiet", *words)

    def console(self, node: str) -> str:
        return self.run("console", node)

    def failed_units(self, node: str) -> list[str]:
        listed = self.sh(node, "systemctl list-units --state=failed --plain --no-legend")
        return [line.split()[0] for line in listed.splitlines()]

    def until_booted(self, boots: int) -> None:
        self.until(
            f"all nodes are healthy in boot {boots}",
            lambda status: {(node["boots"], node["state"]) for node in status["nodes"]} == {(boots, "well")},
            300,
        )

    def reboot(self, node: str) -> None:
        boot = "systemctl show --value --property=InvocationID systemd-journald"
        before = self.sh(node, boot).strip()
        self.sh(node, "systemctl reboot", expect=None)

        def is_back() -> bool:
            said = self.sh(node, f"systemctl is-active --quiet terraced && {boot}", expect=None).strip()
            return bool(re.fullmatch("[0-9a-f]{32}", said)) and said != before

        until(f"{node} has rebooted", is_back, 240, self.logs)

    def clients_of_aws(self, node: str) -> set[str]:
        """Returns the user agents with which a node has made successful requests to names of AWS, over TLS."""
        address = re.escape(self.all_nodes()[node]["address"])
        log = (self.directory / "boot/https.log").read_text()
        return set(re.findall(rf"(?m)^{address} TLSv1\S+ \S+\.amazonaws\.com \w+ \S+ 20\d ([\w-]+)", log))

    def fill(self, node: str, folder: str, leave_mib: int = 0) -> str:
        """Fills the disk of `folder` until `leave_mib` are left even for root. Returns the path of the filler."""
        path = f"{folder}/filler"
        self.sh(
            node,
            f"fallocate --length=$(($(stat -f -c '%f * %S' {folder}))) {path} 2>/dev/null; "
            f"test -s {path} && truncate --size=-{leave_mib}M {path}",
        )
        return path

    def push(self, archive: bytes | os.PathLike[str] | str) -> None:
        """Pushes an archive of `docker save`, or the one at a path, to the lab's registry."""
        if isinstance(archive, bytes):
            path = pathlib.Path(self.folder.name, "pushed.tar")
            path.write_bytes(archive)
            archive = path
        self.run("push", os.fspath(archive))

    def push_etcd(self, folder: os.PathLike[str] | str, image: str) -> None:
        """Pushes the etcd, etcdctl and etcdutl in `folder` as `image`."""
        self.run("exec", str(self.directory / "boot/push-etcd"), os.fspath(folder), image)

    def logs(self) -> str:
        texts = [self.events()]
        names = re.findall(r"(?m)^(\S+) +i-", self.run("status", "-no-color", expect=None))
        # The agents come first and apart, because an etcd without a quorum fills any journal.
        for unit, name in itertools.product(("terraced", "terrace-*"), names):
            words = ("journalctl", "--no-pager", "--lines=20", f"--unit={unit}")
            texts += [f"== {unit} on {name}", self.run("exec", f"-node={name}", *words, expect=None)]
        for path in sorted(self.directory.glob("nodes/*/log")):
            texts += [f"== {path}", *path.read_text(errors="replace").splitlines()[-10:]]
        return "\n".join(texts)


class BootedSwarm(BootedLab, swarm.Swarm):
    """Its nodes boot, and run containers."""
