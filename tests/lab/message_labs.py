"""Trouble reaches a webhook, and the load is kept. ./terrace-dev lab-test runs these cases."""

import re
import sys
from typing import Any

import advice
import lab
import webhook_receiver
import writers_app
from backup_labs import BUCKET, BackupCase
from data_labs import PLAIN
from polling import until

PORT = 7001
URL = f"http://{writers_app.HUB}:{PORT}{webhook_receiver.PATH}"


def service(script: str, version: int = 1) -> dict[str, Any]:
    command = ["sh", "-c", script]
    more = {"restart": "always", "user": "0", "volumes": ["data:/data"], "environment": {"VERSION": str(version)}}
    return PLAIN | more | {"image": "writers:1", "command": command}


class Messages(BackupCase):
    def begin_with_webhook(self, *options: str) -> None:
        self.begin_with_writers(*options)
        self.file = self.folder / "messages"
        self.swarm.start_asking("receiver", sys.executable, webhook_receiver.__file__, str(PORT), str(self.file))
        until("the receiver listens", self.file.exists)
        refused = self.set_webhook(URL + "-typo", expect=1)
        self.assertIn("status 404", refused)
        self.assertNotIn("secret-token", refused)
        self.set_webhook(URL)
        self.read = 0
        self.expect("This is a test")

    def set_webhook(self, url: str, expect: int = 0) -> str:
        (self.folder / "url").write_text(url + "\n")
        return self.swarm.run("exec", "sh", "-c", f"terrace webhook set <{self.folder}/url", expect=expect)

    def expect(self, *patterns: str) -> None:
        """The next messages match these, in any order."""

        def news() -> list[str]:
            return webhook_receiver.messages(self.file)[self.read :]

        until(f"{patterns} arrive", lambda: len(news()) >= len(patterns), 480, lambda: f"{news()}\n{self.swarm.logs()}")
        got = news()
        self.read += len(got)
        print(*got, sep="\n", flush=True)
        counts = [sum(bool(re.search(pattern, text, re.S)) for text in got) for pattern in patterns]
        self.assertEqual((counts, len(got)), ([1] * len(patterns), len(patterns)), got)

    def deploy_site(self, name: str, script: str, version: int = 1, expect: int = 0) -> None:
        self.deploy(name, {"web": service(script, version)}, expect=expect, volumes={"data": {}})

    def on_worker(self, app: str, *words: str) -> None:
        (worker,) = self.swarm.nodes("worker")
        self.swarm.docker(
            worker, "run", "--rm", "--network=none", "--user=0", f"--volume={app}_data:/data", "writers:1", *words
        )

    def test_trouble_arrives_once_and_once_more_when_it_ends(self) -> None:
        self.begin_with_webhook("-workers=1")
        self.deploy_site("shop", "until [ -e /data/crash ]; do sleep 1; done; echo a line of its log; exit 3")
        self.deploy_site("blog", "date >/data/post; exec sleep 9999")
        self.expect("deploy v1 of shop has succeeded", "deploy v1 of blog has succeeded")
        self.terrace("apps", "backup", "blog")
        (key,) = (
            each
            for each in self.aws("s3", "ls", "--recursive", f"s3://{BUCKET}/restic/blog/").split()
            if "/keys/" in each
        )
        self.aws("s3", "mv", f"s3://{BUCKET}/{key}", f"{self.folder}/key")
        self.terrace("apps", "backup", "blog", expect=1)
        self.on_worker("shop", "touch", "/data/crash")
        self.expect(
            r"shop keeps crashing.*exit \(3\).*terrace apps status shop", "backups of blog are failing.*password"
        )

        self.swarm.run("kill", "etcd-1")  # a new leader
        self.swarm.until_joined(1)
        self.on_worker("shop", "rm", "/data/crash")
        self.aws("s3", "mv", f"{self.folder}/key", f"s3://{BUCKET}/{key}")
        self.terrace("apps", "backup", "blog")
        self.expect("Ended.*shop keeps crashing", "Ended.*backups of blog")

        self.swarm.control("/fail-launches?NoCapacity")  # the lab's new nodes would come sooner than AWS's
        self.swarm.run("replace", "worker-1")
        self.expect("Critical.*worker.*It affects blog, shop.*i-[0-9a-f]+ is terminating")
        self.swarm.control("/fail-launches?")
        self.expect("handover of a disk has succeeded. It affects blog, shop", "Ended.*worker")

        samples = self.as_json("apps", "top", "-since=1h", "blog")["applications"]["blog"]
        self.assertTrue(any(each["memory"] and each["volumes"] for each in samples), samples)
        for text in "".join(webhook_receiver.messages(self.file)), self.swarm.logs():
            self.assertNotRegex(text, "a line of its log|secret-token")

    def test_planned_work_sends_no_problem_and_a_silent_receiver_delays_nothing(self) -> None:
        self.begin_with_webhook("-workers=1")
        self.file.with_suffix(".silent").touch()
        self.deploy_site("shop", "date >/data/post; exec sleep 9999")
        self.deploy_site("shop", "exit 4", expect=1)
        self.assertIn(
            "does not answer", until("status warns", lambda: self.problems().get("webhook_failing"), 120)["cause"]
        )
        self.file.with_suffix(".silent").unlink()
        self.expect("deploy v1 of shop has succeeded", r"deploy v2 of shop was rolled back.*exit \(4\)")
        until("the warning ends", lambda: "webhook_failing" not in self.problems())

        self.swarm.run("reboot", "worker-1")
        until("the worker has rebooted", lambda: self.swarm.nodes("worker")["worker-1"]["boots"] == 2, 240)
        self.swarm.until_joined(1)
        self.terrace("roll", "-all", "-auto-approve", "worker")
        self.expect("(handover of a disk|move v3 of shop) has succeeded")
        self.terrace("apps", "backup", "shop")
        self.file.with_suffix(".silent").touch()
        self.terrace("apps", "restore", "-auto-approve", "-allow-data-loss", "shop")
        until("status warns again", lambda: "webhook_failing" in self.problems(), 120)
        self.file.with_suffix(".silent").unlink()
        advice.in_lab(self.swarm).fixes("webhook_failing", "terrace webhook test")
        self.expect("This is a test", "restore v. of shop has succeeded")


if __name__ == "__main__":
    lab.main()
