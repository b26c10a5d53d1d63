"""Updates of the nodes' system, on real Docker Engines and HAProxy. ./terrace-dev lab-test runs these cases."""

import json
import pathlib
from typing import Any

import lab
from https_labs import HttpsCase
from polling import until

BREAK_OVERLAY = "iptables -I INPUT -p udp --dport 4789 -j DROP\n"
MEND_OVERLAY = "iptables", "-D", "INPUT", "-p", "udp", "--dport", "4789", "-j", "DROP"


class UpdatesCase(HttpsCase):
    def disk(self, name: str) -> pathlib.Path:
        return self.swarm.directory / "nodes" / self.swarm.all_nodes()[name]["id"] / "disk"

    def write_release(self, name: str, place: str, release: str, script: str) -> None:
        folder = self.disk(name) / place / "etc"
        folder.mkdir(parents=True)
        (folder / "rc.local").write_text(script)
        (folder / "os-release").write_text(f"ID=flatcar\nVERSION_ID={release}\n")

    def stage(self, name: str, release: str, script: str = "") -> None:
        """The node runs the release, and the script, once it has rebooted into them."""
        self.write_release(name, "update", release, script)
        self.swarm.run("reboot", name)

    def updates(self) -> dict[str, Any]:
        return json.loads(self.terrace("updates", "status", "-json"))

    def versions(self, key: str) -> list[str]:
        return sorted(each["versions"].get(key, "") for each in self.updates()["nodes"] if each["role"] == "worker")

    def boots(self) -> list[int]:
        return sorted(each["boots"] for each in self.swarm.nodes("worker").values())

    def break_the_network_with_an_update(self) -> None:
        """It reaches one of two workers, and no request fails. The one that it supersedes reaches none."""
        self.begin_with_shop(2)
        self.deploy(0)
        self.until_version(0)
        self.until_proxies_serve()
        self.assertEqual(json.loads(self.terrace("updates", "hold", "-json")), {"held": True, "rebooting": []})
        for name in self.swarm.nodes("worker"):
            self.stage(name, "1.9.0", 'touch "$ROOT/booted-the-held-release"\n')
            self.write_release(name, "channel", "2.0.0", BREAK_OVERLAY)
        until("both updates wait", lambda: self.versions("update") == ["1.9.0"] * 2, 90)
        self.assertEqual((self.updates()["state"], self.updates()["rebooting"], self.boots()), ("held", [], [1, 1]))

        def update() -> None:
            self.terrace("updates", "resume")
            until("the updates stop", lambda: self.updates()["state"] == "stopped", 600, self.swarm.logs)

        self.counted("a bad update", update)
        self.assertEqual((self.boots(), self.versions("release")), ([1, 2], ["", "2.0.0"]))
        self.assertIn("reach no other node in the network ingress", self.diagnosis("updates_stopped"))
        disks = [self.disk(name) for name in self.swarm.nodes("worker")]
        self.assertEqual([each for each in disks if (each / "booted-the-held-release").exists()], [])
        (trial,) = (path for each in disks for path in each.glob("var/lib/terrace/trial.json"))
        self.assertTrue(json.loads(trial.read_text())["resolves_services"])


class BadUpdate(UpdatesCase):
    def test_new_workers_go_back(self) -> None:
        self.break_the_network_with_an_update()
        self.counted("going back", lambda: self.terrace("roll", "-auto-approve", "-all", "worker"))
        until("only the new workers are registered", lambda: self.versions("release") == ["", ""], 120)
        self.assertEqual(self.updates()["state"], "stopped")
        resumed = json.loads(self.terrace("updates", "resume", "-json"))
        self.assertEqual((len(resumed["dismissed"]), resumed["skipped"]), (1, ["2.0.0"]))
        self.assertEqual(self.updates()["state"], "on")

        # Not even a power cut starts the failed release on another node.
        name = min(self.swarm.nodes("worker"))
        self.write_release(name, "channel", "2.0.0", BREAK_OVERLAY)
        (self.disk(name) / "channel/etc/fetched-again").touch()
        self.stage(name, "2.0.0", BREAK_OVERLAY)
        self.assertIn("skips the release 2.0.0", self.diagnosis("update_refused"))
        fetched = self.disk(name) / "update/etc/fetched-again"
        until("it keeps it out", lambda: fetched.exists() and (self.disk(name) / "update-kept-out").exists(), 60)
        self.swarm.run("kill", name)
        self.swarm.until("it has booted", lambda status: any(each["boots"] == 2 for each in status["nodes"]), 120)
        self.until_proxies_serve()
        self.assertEqual((self.boots(), (self.disk(name) / "etc/os-release").exists()), ([1, 2], False))


class MendedUpdate(UpdatesCase):
    def test_the_worker_passes_after_all(self) -> None:
        self.break_the_network_with_an_update()
        self.terrace("updates", "hold")
        (failed,) = (name for name, each in self.swarm.nodes("worker").items() if each["boots"] == 2)
        self.swarm.run("exec", f"-node={failed}", *MEND_OVERLAY)
        self.counted("the recovery", lambda: until("it passes", lambda: self.updates()["state"] == "held", 300))
        self.until_proxies_serve()
        self.assertEqual(self.boots(), [1, 2])


class StuckUpdate(UpdatesCase):
    def test_an_update_that_does_not_take_is_tried_twice(self) -> None:
        self.begin_with_shop(1)
        (self.disk("worker-1") / "etc/os-release").write_text("ID=flatcar\nVERSION_ID=1.0.0\n")
        # As after a rollback: the old release boots, and stages the same update again.
        again = """cd "$ROOT" && mkdir -p update/etc run && cp etc/os-release etc/rc.local update/etc
echo ID=flatcar >etc/os-release && echo VERSION_ID=1.0.0 >>etc/os-release && touch run/reboot-required
"""
        self.stage("worker-1", "2.0.0", again)
        until("it gives up", lambda: "node_update_stuck" in self.terrace("status", "-json"), 900, self.swarm.logs)
        until("it has released the lock", lambda: self.updates()["rebooting"] == [], 300)
        self.assertEqual((self.boots(), self.updates()["state"]), ([3], "on"))


if __name__ == "__main__":
    lab.main()
