"""Broken deploys roll back, on real Docker Engines and HAProxy."""

import json
import os
import pathlib
import sys
import time
import unittest.mock
from typing import Any

import lab
import nodes
import notes_app
import public_shop
from https_labs import CLIENT, HttpsCase
from polling import until
from starter_shop import REGISTRY

INDEX = """from django.db import migrations


class Migration(migrations.Migration):
    dependencies = [("notes", "0001_initial")]
    operations = [migrations.RunSQL("CREATE INDEX ON notes_note (text)")]
"""
# The settings of each broken version, and a pattern of the deploy's output. Quotes keep a line out of its command.
FAILURES: dict[str, tuple[dict[str, Any], str]] = {
    "exits": ({"command": ["sh", "-c", "echo no' 'module >&2; exit 3"]}, "  no module\n"),
    "completes": ({"command": ["sh", "-c", "echo all' 'done"]}, "  all done\n"),
    "is unhealthy": (  # like gunicorn, it exits with 0 when Docker stops it
        {
            "command": ["sh", "-c", "echo no' 'route; trap 'exit 0' TERM; httpd -f -p 8080 -h /www & wait"],
            "healthcheck": {"test": "echo no' 'database; exit 1", "interval": "1s"},
        },
        "(?s)  no route\n.*unhealthy: its health check printed: no database",
    ),
    "runs out of memory": (
        {"command": ["sh", "-c", "a=x; while :; do a=$$a$$a; done"], "mem_limit": "16m"},
        "out of memory: its limit is 16 MiB",
    ),
    "lacks its image": (  # since Docker 29.7, a task has the error of its pull
        {"image": "127.0.0.1:1/none:1"},
        "(No such image: .*none:1|connection refused).*Asking its registry failed.*connection refused",
    ),
    "lacks its program": ({"command": ["nothing"]}, "executable file not found"),
}


class RollbackCase(HttpsCase):
    def deploy_broken(self, what: str, name: str, *words: str) -> str:
        """Deploys a version that fails, and checks that the earlier one is reported as running. Returns the output."""
        good, began = self.app(name)["version"], time.monotonic()
        said = self.terrace("apps", "deploy", "-timeout=4m", *words, expect=1)  # a timeout has the exit code 2
        lab.note(f"roll back a version that {what}", None, time.monotonic() - began)
        report = self.app(name)
        self.assertEqual((report["version"], report["running"]), (good, report["tasks"]), said)
        health = json.loads(self.terrace("status", "-json", expect=None))["health"]
        self.assertEqual([each["code"] for each in health["problems"]], ["app_rolled_back"], said)
        return said


class RealApplication(RollbackCase):
    def about(self) -> dict[str, Any]:
        body, _, status = self.get(f"https://{notes_app.HOST}/about").rpartition(" ")
        return json.loads(body) if status == "200" else {}

    def test_a_broken_version_is_rolled_back_and_a_good_one_follows(self) -> None:
        self.begin("-size=1", "-workers=2", "-https", "-applications")
        for name, value in notes_app.VALUES.items():
            self.set_value(name, value)
        self.terrace("up", "-auto-approve", *notes_app.STACKS)
        notes_app.push(self.swarm, "1")
        notes_app.push(self.swarm, "2", {"notes/wsgi.py": "import payments\n"})
        notes_app.push(self.swarm, "3", {"notes/migrations/0002_index.py": INDEX})
        folder = str(notes_app.FOLDER)
        self.terrace("apps", "deploy", "-set", "TAG=1", folder)
        self.assertEqual(
            until("it answers", self.about), {"version": "1", "migrations": ["0001_initial"], "postgresql": 17}
        )

        self.swarm.start_asking("client", sys.executable, str(CLIENT), notes_app.HOST, "/notes", "notes")
        said = self.deploy_broken("can't import a module", "notes", "-set", "TAG=2", folder)
        print(said, flush=True)
        self.assertIn("No module named 'payments'", said)
        self.assertIn("No module named 'payments'", self.diagnosis("app_rolled_back"))
        self.assertEqual(self.about()["version"], "1")
        notes_app.push(self.swarm, "4", {"notes/migrations/0002_index.py": INDEX.replace("(text)", "(title)")})
        self.deploy_broken("fails its migration", "notes", "-set", "TAG=4", folder)
        self.assertIn('column "title" does not exist', self.diagnosis("app_rolled_back"))
        self.terrace("apps", "deploy", "-set", "TAG=3", folder)
        self.assertEqual(self.about(), {"version": "3", "migrations": ["0001_initial", "0002_index"], "postgresql": 17})
        answered, lost = self.swarm.answers()
        print(f"{answered} requests, {len(lost)} lost", flush=True)
        self.assertEqual(lost[:10], [], self.swarm.logs())
        self.assertGreater(answered, 100)
        self.terrace("status", "-check")
        unlisted = self.write_app("unlisted", {"services": {"web": {"image": f"{REGISTRY}/lab/notes:3"}}})
        self.assertIn("-name=notes", self.terrace("apps", "deploy", unlisted, expect=1))
        self.write_app(unlisted, {"services": {"web": {"image": f"{REGISTRY}/private:1"}}})
        self.terrace("apps", "deploy", unlisted, expect=1)
        self.assertRegex(self.diagnosis("app_failed"), "(?i)credentials|login")


class ShopRollbackCase(RollbackCase):
    def write_shop(self, update: dict[str, str], version: int = 1, **settings: Any) -> str:
        compose = public_shop.compose(version)
        web = compose["services"]["web"]
        web["deploy"]["update_config"] = update
        web |= settings
        return self.write_app("shop", compose)

    def fail_once(self, **update: str) -> None:
        self.terrace("apps", "deploy", self.write_shop(update))
        settings, expected = FAILURES["exits"]
        self.assertIn(expected, self.deploy_broken(f"exits {update}", "shop", self.write_shop(update, 2, **settings)))
        self.until_version(1)

    def fail_with(self, failures: list[str], **update: str) -> None:
        """With two replicas, one of them answers in either order."""
        self.terrace("apps", "deploy", self.write_shop(update))
        self.until_version(1)

        def fail_in_turn() -> None:
            for what in failures:
                settings, expected = FAILURES[what]
                with self.subTest(what, **update):
                    said = self.deploy_broken(f"{what} {update}", "shop", self.write_shop(update, 2, **settings))
                    self.assertRegex(said, expected)
                    if update == {"order": "start-first"}:  # the default
                        self.assertRegex(self.diagnosis("app_rolled_back"), expected)
            self.terrace("apps", "deploy", "-timeout=4m", self.write_shop(update))

        self.counted(f"broken deploys with {update}", fail_in_turn)


class BrokenDeploys(ShopRollbackCase):
    def test_in_both_orders_and_with_dockers_own_failure_actions(self) -> None:
        self.begin_with_shop(2)
        self.fail_with(list(FAILURES), order="start-first")
        self.fail_with(list(FAILURES), order="stop-first")
        self.fail_with(["exits"], order="start-first", failure_action="rollback")
        # With this action Docker may stop all old tasks, so requests are lost.
        self.fail_once(order="start-first", failure_action="continue")
        self.an_image_comes_before_the_stop()

    def an_image_comes_before_the_stop(self) -> None:
        workers = list(self.swarm.nodes("worker"))

        def write(image: str, version: int) -> str:
            one = {"image": "shop:1", "command": ["sleep", f"{version}000"], "stop_signal": "SIGKILL"}
            one["deploy"] = {"update_config": {"monitor": "1s"}}
            services = {"db": one | {"image": image, "volumes": ["data:/data"]}, "web": one}
            return self.write_app("blog", {"services": services, "volumes": {"data": {}}})

        def containers(name: str, *options: str) -> list[str]:
            words = "ps", "-q", f"--filter=name={name}", *options
            return sorted(one for each in workers for one in self.swarm.docker(each, *words).split())

        self.terrace("apps", "deploy", write("shop:1", 1))
        before = containers("blog_")
        self.assertEqual(len(before), 2)
        settings, expected = FAILURES["lacks its image"]
        self.assertRegex(self.terrace("apps", "deploy", write(settings["image"], 2), expect=1), expected)
        self.assertEqual(containers("blog_"), before, "no task was stopped")

        for each in workers:  # no registry has it
            self.swarm.docker(each, "tag", "shop:1", "shop:2")
        for what, version in ("another image", 3), ("the same image", 4):
            began = time.monotonic()
            self.terrace("apps", "deploy", write("shop:2", version))
            lab.note(f"deploy {what} that stops first", None, time.monotonic() - began)
        self.assertIn("shop:2", self.swarm.docker(self.swarm.leader(), "service", "ls", "--filter=name=blog_db"))
        self.assertNotIn("terrace-pull", self.swarm.docker(self.swarm.leader(), "service", "ls"))
        until("no container of a pull is left", lambda: not containers("terrace-pull", "--all"))


class DebiansVersions(ShopRollbackCase):
    def test_a_broken_deploy_rolls_back_on_docker_20(self) -> None:
        path = [each for each in os.environ["PATH"].split(":") if pathlib.Path(each) != nodes.PROGRAMS]
        self.enterContext(unittest.mock.patch.dict(os.environ, PATH=":".join(path)))
        self.begin_with_shop(1)
        self.assertRegex(self.swarm.docker("worker-1", "version", "--format={{.Server.Version}}"), r"^20\.10\.")
        self.fail_once(order="start-first")
        limits = self.swarm.docker("worker-1", "inspect", "--format={{json .HostConfig.Ulimits}}", "terrace-proxy")
        self.assertIn("nofile", limits, "the proxy does not depend on Docker's default")


if __name__ == "__main__":
    lab.main()
