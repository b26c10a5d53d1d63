"""`terrace apps cancel`, and the order of requests. The node has a real agent and a mock Docker Engine.
tests/lab/cancel_labs.py has the real one."""

import contextlib
import json
import signal
import subprocess
import unittest
from collections.abc import Iterator
from typing import Any

import apps_engine
import apps_test
from polling import until

SHOP = "services: {web: {image: 'web:%d'}}"


class RequestsCase(apps_test.AppsCase):
    def as_json(self, *words: object) -> Any:
        return json.JSONDecoder().raw_decode((said := self.apps(*words, "-json"))[said.index("{") :])[0]

    def send(self, *words: object) -> str:
        """Sends a change, and returns its ID."""
        return str(self.as_json(*words, "-detach")["request"][:8])

    def requests(self) -> dict[str, dict[str, Any]]:
        return {each["id"]: each for each in self.as_json("status", "shop").get("requests", [])}

    @contextlib.contextmanager
    def without_leader(self) -> Iterator[None]:
        self.node.process.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.node.process.send_signal(signal.SIGCONT)


class Cancel(RequestsCase):
    def setUp(self) -> None:
        self.until_published()
        self.apps("deploy", self.app("shop", SHOP % 1))

    def wanted(self) -> Any:
        return json.loads(self.account.object("etcd/apps/wanted/shop.json"))

    def start_endless_run(self) -> tuple[str, dict[str, Any]]:
        """Returns the run's ID and its task."""
        tasks: list[dict[str, Any]] = []

        def start_run(spec: dict[str, Any]) -> Any:
            answer = apps_engine.Engine.start_run(self.engine, spec)
            self.engine.tasks[-1].update(DesiredState="running", Status={"State": "running"})
            tasks.append(self.engine.tasks[-1])
            return answer

        self.engine.start_run = start_run
        self.addCleanup(delattr, self.engine, "start_run")
        run = self.as_json("run", "-detach", "shop", "web")["id"]
        return run, until("the run has a task", lambda: tasks, 60)[0]

    def test_a_run_is_cancelled_only_when_its_task_has_ended(self) -> None:
        run, task = self.start_endless_run()
        self.fails(2, "cancel", "-timeout=1s", "shop")
        until("it is stopped", lambda: self.requests()[run].get("stopping"), 60)
        self.assertEqual(self.engine.services[task["ServiceID"]]["Spec"]["Mode"]["Replicated"]["Replicas"], 0)
        task["Status"] = {"State": "shutdown"}
        who = self.as_json("cancel", "shop", run)["cancelled_by"]
        self.assertEqual([each["cancelled_by"] for each in self.state("shop")["runs"] if each["id"] == run], [who])
        self.assertEqual(self.requests(), {})
        self.assertEqual(self.account.keys("etcd/apps/runs/shop/"), [])

    def test_requests_that_have_not_begun_are_withdrawn(self) -> None:
        before = self.state("shop")
        with self.without_leader():
            run = self.as_json("run", "-detach", "shop", "web")["id"]
            terrace = self.cluster.terrace
            command = [terrace.program, "apps", "remove", "-auto-approve", "shop"]
            removal = self.enterContext(subprocess.Popen(command, cwd=terrace.directory, env=terrace.environment))
            self.addCleanup(removal.kill)
            until("it is stored", lambda: self.wanted().get("removed"), 30)
            choices = [line.split()[4] for line in self.fails(1, "cancel", "shop").splitlines() if "#" in line]
            self.assertEqual(choices[0], run)
            for each in choices:
                self.apps("cancel", "-detach", "shop", each)
        self.assertEqual(removal.wait(timeout=60), 1)
        for each in choices:
            self.assertIn("cancelled_by", self.as_json("cancel", "shop", each))
        after = self.state("shop")
        self.assertEqual([after[each] for each in ("version", "request", "from", "state")],
                         [before[each] for each in ("version", "request", "from", "state")])
        self.assertNotIn(f"shop_run_{run}", [each["Spec"]["Name"] for each in self.engine.services.values()])

    def test_a_run_gets_the_version_of_an_earlier_deploy_and_its_entrypoint(self) -> None:
        with self.without_leader():
            self.apps("deploy", "-detach", self.app("shop", SHOP % 2))
            run = self.as_json("run", "-detach", "-entrypoint=sh -c 'echo a'", "shop", "web")["id"]

        def containers() -> list[dict[str, Any]]:
            specs = [each["Spec"] for each in list(self.engine.services.values())]
            return [each["TaskTemplate"]["ContainerSpec"] for each in specs if each["Name"] == f"shop_run_{run}"]

        (container,) = until("the run starts", containers, 60)
        self.assertRegex(container["Image"], "^web:2")
        self.assertEqual((container["Command"], container.get("Args")), (["sh", "-c", "echo a"], None))

    def test_a_deploy_goes_on_with_the_requests_that_join_it(self) -> None:
        for version, is_cancelled in (3, False), (4, True):
            with self.without_leader():
                before, folder = self.wanted()["request"], self.app("shop", SHOP % version)
                deploy = self.enterContext(self.cluster.terrace.start("apps", "deploy", folder))
                self.addCleanup(deploy.kill)
                until("it is stored", lambda before=before: self.wanted()["request"] != before, 30)
                first = self.wanted()["request"][:8]
                self.assertIn(first, self.apps("scale", "-detach", "shop", f"web={version}"))
                last = self.as_json("restart", "-detach", "shop")["request"][:8]
                self.assertIn(f"terrace apps cancel shop {last}", self.fails(1, "cancel", "shop"))
                if is_cancelled:
                    self.apps("cancel", "-detach", "shop", first)
            said = deploy.communicate(timeout=60)[0]
            self.assertEqual((deploy.returncode, "cancelled" in said), (is_cancelled, is_cancelled), said)
            until("the others have ended", lambda: not self.requests(), 60)
            (web,) = self.state("shop")["services"]
            self.assertEqual((web["image"].partition("@")[0], web["running"]), ("web:3", version))
        self.apps("scale", "shop", "web=file")

    def test_a_scale_does_not_take_the_place_of_a_removal(self) -> None:
        with self.without_leader():
            removal = self.as_json("remove", "-auto-approve", "-detach", "shop")["request"]
            self.assertIn(f"the removal {removal[:8]}", self.fails(1, "scale", "-detach", "shop", "web=2"))
            self.assertEqual(self.wanted()["request"], removal)

    def test_what_has_ended_or_is_unknown_is_refused(self) -> None:
        run = self.as_json("run", "shop", "web")["id"]
        deploy = self.state("shop")["request"][:8]
        for words in [run], [deploy], ["00000000"], ["../a"], [""], []:
            self.fails(1, "cancel", "shop", *words)
        self.fails(1, "cancel", "nothing")
        self.assertEqual([each for each in self.account.keys("etcd/apps/") if each.endswith(".cancel")], [])


if __name__ == "__main__":
    unittest.main()
