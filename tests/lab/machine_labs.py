"""`terrace lab up -machines`: a member and a worker under QEMU, with a kernel, an initrd, udev and NVMe disks."""

import json
import pathlib
import tempfile
import time

import lab
import swarm
from lab_booted import BootedLab
from polling import until

SECONDS = 1500  # for a boot in software emulation on a busy host
COMPOSE = {"services": {"web": {"image": "web:1", "command": ["/bin/httpd", "-f", "-p", "80"], "ports": ["8080:80"]}}}


class Machines(lab.LabCase):
    def test_a_member_and_a_worker(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        image = swarm.save_image(folder / "web.tar", "web:1", ["httpd"], {"answer": b"hello\n"})
        began = time.monotonic()
        self.lab = one = BootedLab("-machines", "-size=1", "-workers=1", "-containers", f"-preload={image}")
        self.addCleanup(one.close)
        lab.note("QEMU: the first boot of a member and a worker", None, time.monotonic() - began)
        self.assertIn("Ignition", one.console("worker-1"))
        self.disks_are_right("etcd-1", "/var/lib/etcd")
        first_order = self.disks_are_right("worker-1", "/opt/data")

        (folder / "web").mkdir()
        (folder / "web/compose.yaml").write_text(json.dumps(COMPOSE))
        one.run("exec", "terrace", "apps", "deploy", "-timeout=15m", str(folder / "web"))
        self.assertEqual(one.sh("etcd-1", "docker ps --quiet --filter=name=web"), "", "the member runs no task")
        self.until_answers("worker-1")
        self.until_answers("etcd-1")  # through the routing mesh

        # A power cut, after which the disks have another order and the clock is wrong.
        one.sh("worker-1", "echo kept >/opt/data/flushed && sync")
        began = time.monotonic()
        one.run("clock", "-ahead=10m", "worker-1")
        one.until(
            "both nodes are healthy again",
            lambda status: [(node["boots"], node["state"]) for node in status["nodes"]] == [(1, "well"), (2, "well")],
            SECONDS,
        )
        self.until_answers("etcd-1")
        lab.note("QEMU: a power cut of the worker", None, time.monotonic() - began)
        self.assertNotEqual(self.disks_are_right("worker-1", "/opt/data"), first_order)
        self.assertEqual(one.sh("worker-1", "cat /opt/data/flushed"), "kept\n")
        self.assertAlmostEqual(int(one.sh("worker-1", "date +%s")) - time.time(), 600, delta=60)

    def disks_are_right(self, node: str, data: str) -> str:
        """Returns the PCI addresses of the node's disks. The kernel's names depend on a race, as on EC2."""
        self.assertEqual(self.lab.failed_units(node), [], node)
        each_disk = f"for each in / /var/lib/docker {data}; do disk=$(findmnt -no SOURCE $each); "
        serials = self.lab.sh(node, each_disk + "cat /sys/block/${disk#/dev/}/device/serial; done")
        self.assertEqual(serials.split(), ["xvda", "xvdb", "xvdc"])
        return self.lab.sh(node, each_disk + "cat /sys/block/${disk#/dev/}/device/address; done")

    def until_answers(self, node: str) -> None:
        url = f"http://{self.lab.all_nodes()[node]['address']}:8080/answer"
        until(
            f"the application answers at {node}",
            lambda: self.lab.run("exec", "curl", "--silent", "--max-time", "10", url, expect=None) == "hello\n",
            SECONDS,
        )


if __name__ == "__main__":
    lab.main()
