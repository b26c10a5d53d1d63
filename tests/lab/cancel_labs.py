"""Requests that block each other, and their ways out, on real Docker Engines. ./terrace-dev lab-test runs these."""

import re
from typing import Any

import lab
from backup_labs import BackupCase
from polling import until

STUBBORN = "trap '' TERM; while :; do sleep 1; done"


class Cancelling(BackupCase):
    def requests(self) -> dict[str, dict[str, Any]]:
        return {each["kind"]: each for each in self.as_json("apps", expect=None).get("requests", [])}

    def follow_advice(self, said: str) -> None:
        (command,) = set(re.findall(r'To end it, run "terrace ([^"]*)"', " ".join(said.split())))
        self.terrace(*command.split())

    def start_restore_behind_a_run(self) -> str:
        """Returns what the restore has printed until its timeout."""
        self.terrace("apps", "run", "-detach", "-entrypoint=sh -c", "shop", "sqlite", "--", STUBBORN)
        self.terrace("apps", "restore", "-auto-approve", "-detach", "shop")
        until("it waits for the run", lambda: self.requests().get("restore", {}).get("waits_for"), 120)
        until("it holds the application", lambda: "doing" in self.requests()["restore"], 120)
        until("the run has its task", lambda: self.requests()["run"]["doing"].startswith("Running"), 120)
        return self.terrace("apps", "restore", "-auto-approve", "-timeout=3s", "shop", expect=2)

    def test_the_printed_commands_get_the_application_back(self) -> None:
        self.begin_with_writers("-workers=1")
        self.deploy_writers()
        _, early = self.back_up()
        self.a_cancelled_restore_keeps_each_write()

        said = self.start_restore_behind_a_run()
        waited = self.terrace("apps", "restart", "-timeout=8s", "shop", expect=2)
        self.assertIn(self.requests()["restore"]["id"], waited)
        self.terrace("apps", "cancel", "shop", self.requests()["restart"]["id"])
        self.terrace("apps", "remove", "-auto-approve", "-detach", "shop")
        self.swarm.run("kill", "etcd-1")
        self.swarm.until_joined(1)
        self.follow_advice(said)
        until("all requests have ended", lambda: not self.requests(), 300)
        self.assertEqual(self.as_json("apps")["applications"], [], "the older restore does not undo the removal")
        self.deploy_writers()
        self.assert_has(early)
        self.a_removal_leaves_no_task_of_a_run()

    def a_removal_leaves_no_task_of_a_run(self) -> None:
        self.terrace("apps", "run", "-detach", "-entrypoint=sh -c", "shop", "sqlite", "--", STUBBORN)
        until("the run has its task", lambda: self.containers("shop_run"), 120)
        self.terrace("apps", "remove", "-auto-approve", "shop")
        self.assertEqual(self.containers("shop_run"), {})

    def a_cancelled_restore_keeps_each_write(self) -> None:
        written = self.writers.until_written()
        job = self.as_json("apps", "restore", "-auto-approve", "-detach", "shop")["id"]
        until("it takes its backup", lambda: "Saving" in self.requests().get("restore", {}).get("doing", ""), 120)
        self.assertIn("cancelled_by", self.as_json("apps", "cancel", "shop", job))
        self.assert_has(written)
        self.assertEqual(self.containers("shop_run"), {})
        self.assertEqual([code for code in self.problems() if code.startswith("backup_")], ["backup_unsealed"])


if __name__ == "__main__":
    lab.main()
