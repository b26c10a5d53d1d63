"""`terrace status -check` with real nodes: it notices each fault that the lab can cause within two minutes, and is
healthy again afterwards. ./terrace-dev lab-test runs these cases."""

import json
import subprocess
import time

import lab
import swarm
from polling import until

NOTICE_SECONDS = 120


class Noticing(lab.LabCase):
    def setUp(self) -> None:
        self.lab = swarm.Swarm("-size=3", "-workers=1")
        self.addCleanup(self.lab.close)
        self.until_healthy()

    def start(self, verb: str, *words: str) -> subprocess.Popen:
        return subprocess.Popen(
            [lab.TERRACE, "lab", verb, f"-dir={self.lab.directory}", *words],
            text=True,
            env=lab.environment(),
            stdout=subprocess.PIPE,
            stdin=subprocess.DEVNULL,
        )

    def check(self) -> tuple[int, set[str]]:
        """Returns the exit code of `status -check` and the codes of its problems."""
        process = self.start("exec", "terrace", "status", "-check", "-json", "etcd")
        self.health = json.loads(process.communicate(timeout=120)[0])["health"]
        return process.returncode, {each["code"] for each in self.health["problems"] if each["severity"] != "notice"}

    def until(self, what: str, condition, seconds: int) -> float:
        began = time.monotonic()
        try:
            until(what, lambda: condition(*self.check()), seconds)
        except AssertionError as error:
            raise AssertionError(f"{error}\n{json.dumps(self.health, indent=2)}\n{self.lab.logs()}") from None
        return time.monotonic() - began

    def until_healthy(self) -> float:
        """Waits for the lab's status first, so that a late symptom of one fault does not count for the next."""
        joined = self.lab.until_joined(3, 480)
        return joined + self.until("the cluster is healthy", lambda code, _: code == 0, 480)

    def notices(self, fault: str, expected: str, repair: str = "") -> None:
        """Causes `fault`, and waits for one of the `expected` problems. Without `repair`, the cluster heals itself."""
        causing = self.start(*fault.split())
        noticed = self.until(
            f"{fault} is noticed", lambda code, found: code == 2 and found & set(expected.split()), NOTICE_SECONDS
        )
        output = causing.communicate(timeout=600)[0]
        self.assertEqual(causing.returncode, 0, output)
        if repair:
            self.lab.run(*repair.split())
        print(f"{fault}: noticed after {noticed:.0f} s, healthy {self.until_healthy():.0f} s later", flush=True)

    def test_power_cuts(self) -> None:
        self.notices("kill follower", "node_restarted")
        self.notices("kill -stay leader", "etcd_member_unhealthy", "boot all")
        self.notices("kill -stay worker", "group_capacity", "boot all")  # it fails EC2's status checks
        self.notices("kill -stay all", "etcd_old_report etcd_no_quorum", "boot all")
        self.notices("reboot worker", "node_restarted")

    def test_the_network(self) -> None:
        self.notices("cut follower", "etcd_member_unhealthy", "heal")
        self.notices("cut worker", "node_not_in_swarm node_unregistered", "heal")
        self.notices("cut api", "etcd_old_report", "heal")

    def test_disks_and_clocks(self) -> None:
        self.notices("clock -ahead=10m etcd-1", "node_clock", "clock etcd-1")
        self.notices("clock -behind=10m worker", "node_clock", "clock worker")
        self.notices("wipe follower", "node_restarted etcd_member_unhealthy")
        self.notices("wipe majority", "etcd_old_report etcd_no_quorum", "exec terrace etcd restore -auto-approve")

    def test_new_instances(self) -> None:
        self.notices("replace follower", "node_unregistered etcd_member_unhealthy")
        self.notices("replace -same-address worker", "node_unregistered node_not_in_swarm")
        self.notices("roll worker", "node_unregistered node_not_in_swarm")
        self.lab.run("cut", "api")  # or else the new worker can join between two checks
        self.notices("scale worker 2", "node_unregistered node_not_in_swarm", "heal")


if __name__ == "__main__":
    lab.main()
