"""Migrations, schedules and one-off commands, on real Docker Engines. ./terrace-dev lab-test runs these cases."""

from typing import Any

import lab
from data_labs import PLAIN, DataCase, with_deploy
from polling import until
from progress import without_progress

BOX = PLAIN | {"image": "box:1", "volumes": ["data:/data"]}


class Runs(DataCase):
    def deploy_shop(self, version: int, migration: str, expect: int = 0, **more: Any) -> str:
        awaits = {"migrate": {"condition": "service_completed_successfully"}}
        services = {
            "web": BOX | {"command": ["sleep", f"999{version}"], "depends_on": awaits},
            "migrate": BOX | {"command": ["sh", "-c", migration]},
        }
        return self.deploy("shop", services | more, expect, volumes={"data": {}})

    def runs(self, kind: str) -> list[dict[str, Any]]:
        return [each for each in self.app("shop")["runs"] if each["kind"] == kind]

    def test_migrations_run_once_and_a_failed_one_changes_nothing(self) -> None:
        self.begin_with_image("-workers=2")
        self.assertIn("migrate is done", self.deploy_shop(1, "echo one >>/data/log"))
        self.assertEqual(self.read("shop_web", "/data/log"), "one\n", "web follows the volume")
        first, tasks = self.app("shop")["version"], self.containers("shop_web")

        said = self.deploy_shop(2, "echo no such table; exit 3", expect=1)
        self.assertIn("no such table", said)
        self.assertIn("the migration migrate failed: exit code 3", said)
        self.assertEqual(self.containers("shop_web"), tasks)

        self.deploy_shop(3, "echo three >>/data/log")
        self.terrace("apps", "rollback", "shop", first)
        self.deploy_shop(3, "echo three >>/data/log")
        self.assertEqual(self.read("shop_web", "/data/log"), "one\nthree\n")
        self.assertIn("can't be scaled", self.terrace("apps", "scale", "shop", "migrate=1", expect=1))

    def test_schedules_and_commands(self) -> None:
        self.begin_with_image("-workers=1")
        report = with_deploy(BOX, labels={"terrace.schedule": "* * * * *", "terrace.timeout": "5s"})
        self.deploy_shop(1, "true", report=report | {"command": ["sleep", "99"], "profiles": ["jobs"]})
        script = 'echo "$0"; exit 7'
        said = self.terrace("apps", "run", "shop", "web", "--", "sh", "-c", script, "a 'b' $c {{.Task.Slot}}", expect=7)
        self.assertEqual(without_progress(said), "a 'b' $c {{.Task.Slot}}\nThe run of web failed: exit code 7\n")
        self.assertIn("executable file not found", self.terrace("apps", "run", "shop", "web", "none", expect=127))

        until(
            "a scheduled run times out", lambda: "app_run_failed" in self.terrace("status", "-json", expect=None), 120
        )
        self.assertIn("stopped at its timeout of 5 s", self.terrace("apps", "status", "shop"))

        # The leader loses power during a run, and its node waits with a reboot.
        self.terrace("apps", "run", "-detach", "shop", "web", "--", "sh", "-c", "echo run >>/data/log; sleep 45")
        until("it runs", lambda: self.runs("manual")[-1]["state"] == "running", 60)
        self.swarm.run("reboot", "worker-1")
        self.swarm.run("kill", "etcd-1")
        until("the worker has rebooted", lambda: self.swarm.nodes("worker")["worker-1"]["boots"] == 2, 240)
        self.swarm.until_joined(1)
        self.assertEqual(self.runs("manual")[-1]["state"], "succeeded")
        self.assertEqual(self.read("shop_web", "/data/log"), "run\n")

        self.terrace("apps", "remove", "-auto-approve", "shop")
        self.assertEqual(self.swarm.docker("etcd-1", "service", "ls", "--quiet"), "")


if __name__ == "__main__":
    lab.main()
