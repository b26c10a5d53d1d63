"""Auto-repair on nodes that boot, with the agent's own timers. ./terrace-dev lab-test runs these cases."""

import json
import pathlib
import time

import lab
import lab_booted
import swarm
from polling import until

SILENCE_SECONDS = 600
DISK_SECONDS = 300
DATABASE = {
    "services": {
        "db": {
            "image": "db:1",
            "command": ["httpd", "-f", "-p", "8080"],
            "volumes": ["rows:/rows"],
            "deploy": {"endpoint_mode": "dnsrr", "update_config": {"monitor": "5s"}},
        }
    },
    "volumes": {"rows": {}},
}


class Repairing(lab.LabCase):
    def start(self, *options: str) -> None:
        self.lab = lab_booted.BootedLab("-containers", *options)
        self.addCleanup(self.lab.close)
        self.ids = {name: each["id"] for name, each in self.lab.all_nodes().items()}

    def terrace(self, *words: str, expect: int | None = 0) -> str:
        return self.lab.run("exec", "terrace", *words, expect=expect)

    def until(self, what: str, condition, seconds: int) -> dict:
        """Polls `terrace autorepair status`, and returns its last result."""
        last: dict = {}
        due = 0.0

        def holds() -> bool:
            nonlocal due
            if time.monotonic() < due:  # these waits take minutes
                return False
            due = time.monotonic() + 10
            last.update(json.loads(self.terrace("autorepair", "status", "-json")))
            return condition(last)

        try:
            until(what, holds, seconds)
        except AssertionError as error:
            raise AssertionError(f"{error}\n{json.dumps(last, indent=2)}\n{self.lab.logs()}") from None
        return last

    def until_replaced(self, node: str, seconds: int) -> dict:
        def is_done(status: dict) -> bool:
            states = [each["state"] for each in status["replacements"]]
            self.assertLessEqual(states.count("pending"), 1)
            return (self.ids[node], "done") in [(each["node"], each["state"]) for each in status["replacements"]]

        return self.until(f"{node} is replaced", is_done, seconds)

    def test_a_silent_worker_is_replaced_also_if_it_has_a_kept_disk(self) -> None:
        self.start("-size=1", "-workers=3")
        folder = pathlib.Path(self.lab.folder.name)
        self.lab.push(swarm.save_image(folder / "db.tar", "db:1", ["httpd"], {}))
        (folder / "db").mkdir()
        (folder / "db/compose.yaml").write_text(json.dumps(DATABASE))
        self.terrace("apps", "deploy", str(folder / "db"))
        (with_data,) = self.until("the volume is known", lambda status: status["volumes"], 120)["volumes"]
        silent = next(name for name in self.lab.nodes("worker") if self.ids[name] != with_data)
        # Otherwise the task would move, and another worker would get a volume, too.
        self.terrace("apps", "scale", "db", "db=0")
        self.lab.run("kill", "-stay", with_data)
        self.lab.sh(silent, "systemctl stop terraced")
        began = time.monotonic()

        self.until("one is replaced", lambda status: status["replacements"], SILENCE_SECONDS + 900)
        self.assertGreater(time.monotonic() - began, SILENCE_SECONDS)
        self.until_replaced(silent, 1800)
        status = self.until_replaced(next(name for name, each in self.ids.items() if each == with_data), 1800)
        self.assertCountEqual([each["node"] for each in status["replacements"]], [self.ids[silent], with_data])
        health = json.loads(self.terrace("status", "-json", "etcd"))["health"]
        problems = {each["code"]: each for each in health["problems"]}
        self.assertIn("did not respond for at least", problems["node_replaced"]["cause"])
        self.assertNotIn("app_volume_lost", problems)
        self.lab.until("all nodes work", lambda now: [each["state"] for each in now["nodes"]] == ["well"] * 4, 600)
        self.assertEqual(len({each["id"] for each in self.lab.all_nodes().values()} - set(self.ids.values())), 2)

    def test_nodes_without_their_disks_are_replaced_one_at_a_time(self) -> None:
        self.start("-size=3", "-workers=2")
        zone = self.lab.all_nodes()["worker-2"]["zone"]  # two failures there could be that zone's outage
        members = {name: each for name, each in self.lab.nodes().items() if each["zone"] != zone}
        member = next(name for name, each in members.items() if not each["health"]["etcd"]["leader"])
        self.lab.start_client()
        self.terrace("autorepair", "pause", self.ids["worker-2"])
        self.lab.run("disks", "-without=data", member, "worker-2")
        self.until(
            "the pause protects the worker",
            lambda status: (
                ("node_not_replaced", "Auto-repair is paused.")
                in [(each["code"], each["cause"]) for each in status["problems"]]
            ),
            DISK_SECONDS,
        )
        self.assertEqual(self.terrace("machines").count("disk_missing"), 2)
        self.terrace("autorepair", "resume")

        status = self.until_replaced("worker-2", 2 * DISK_SECONDS + 1200)
        self.assertEqual([each["node"] for each in status["replacements"]], [self.ids[member], self.ids["worker-2"]])
        self.assertTrue(all("could not use its disks" in each["reason"] for each in status["replacements"]))
        self.lab.until_well(3, 2, 600)
        self.nothing_is_lost(self.lab)


if __name__ == "__main__":
    lab.main()
