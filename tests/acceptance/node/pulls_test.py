"""A deploy brings its images to the nodes before it stops a task. The node has a real agent and a mock Docker Engine.
BrokenDeploys in tests/lab/deploy_labs.py has the real one."""

import json
import os
import unittest
from typing import Any

import apps_engine
import apps_test
from polling import until

STARTS_FIRST = {"deploy": {"replicas": 2, "update_config": {"order": "start-first"}}}


class Pulls(apps_test.AppsCase):
    def setUp(self) -> None:
        self.until_published()
        self.pulls: list[dict[str, Any]] = []  # their specs
        self.slow: list[dict[str, Any]] = []  # the tasks that pull an image "slow..."
        self.ends: list[dict[str, Any]] = []  # the status of each, once it has its image

        def start_pull(spec: dict[str, Any]) -> Any:
            has_fault = bool(self.engine.pull_faults)
            answer = apps_engine.Engine.start_pull(self.engine, spec)
            self.pulls.append(spec)
            if spec["TaskTemplate"]["ContainerSpec"]["Image"].startswith("slow") and not has_fault:
                self.ends.append(self.engine.tasks[-1]["Status"])
                self.engine.tasks[-1].update(DesiredState="running", Status={"State": "preparing"})
                self.slow.append(self.engine.tasks[-1])
            return answer

        self.engine.start_pull = start_pull

    def deploy(self, name: str, *options: str, code: int = 0, **services: dict[str, Any]) -> str:
        return self.apps("deploy", *options, self.app(name, json.dumps({"services": services})), code=code)

    def pulled(self) -> list[str]:
        return sorted(each["TaskTemplate"]["ContainerSpec"]["Image"] for each in self.pulls)

    def running(self) -> set[str]:
        return {each["ID"] for each in list(self.engine.tasks) if each["Status"]["State"] == "running"}

    def until_no_pull_is_left(self) -> None:
        services = self.engine.services
        until("no pull is left", lambda: all("_" in each["Spec"]["Name"] for each in list(services.values())), 30)

    def begin_slow_pull(self, name: str, replicas: int = 1) -> set[str]:
        """Returns the tasks from before it."""
        web = {"deploy": {"replicas": replicas}}
        self.deploy(name, web=web | {"image": "a:0"})
        self.deploy(name, web=web | {"image": "a:1"})
        before = self.running()
        self.deploy(name, "-detach", web=web | {"image": "slow:2"})
        until("the report has the wait", lambda: "pulling" in self.state(name).get("waiting", ""), 30)
        self.assertEqual(self.running(), before)
        return before

    def test_only_new_images_of_single_or_stop_first_tasks_are_pulled_and_a_missing_one_stops_nothing(self) -> None:
        def services(tag: int) -> dict[str, Any]:
            return {
                "db": {"image": f"db:{tag}", "ports": ["8080:80"], "environment": {"KEY": "1"}},
                "twin": {"image": f"db:{tag}"},
                "same": {"image": "same:1", "command": [str(tag)]},
                "web": {"image": f"web:{tag}"} | STARTS_FIRST,
                "pair": {"image": f"pair:{tag}", "deploy": {"replicas": 2}},
                "off": {"image": f"off:{tag}", "deploy": {"replicas": 0}},
                "ending": {"image": f"ending:{tag}", "deploy": {"replicas": int(tag == 1)}},
                f"new{tag}": {"image": f"new:{tag}"},
            }

        self.apps("login", "docker.io", "ada", input="password")
        self.engine.digests.update({"db:2": "good", "same:1": "good"})
        self.deploy("shop", **services(1))
        self.assertEqual(self.pulled(), ["db:1", "ending:1", "new:1", "off:1", "same:1@good"], "for their VOLUMEs")
        self.pulls.clear()
        self.deploy("shop", **services(2))
        self.assertEqual(self.pulled(), ["db:2@good", "ending:2", "new:2", "off:2", "pair:2"])
        pull = self.pulls[0]
        self.assertEqual(self.engine.logins[pull["Name"]]["password"], "password")
        self.assertEqual(set(pull["TaskTemplate"]), {"ContainerSpec", "Placement", "RestartPolicy"})
        self.assertEqual(set(pull["TaskTemplate"]["ContainerSpec"]), {"Image", "Command", "Init", "CapabilityDrop"})
        self.assertNotIn("Ports", pull["EndpointSpec"])

        before = self.running()
        said = self.deploy("shop", code=1, **services(3) | {"twin": {"image": "bad:3"}})
        self.assertIn("No such image: bad:3", said)
        self.assertEqual((self.running(), self.state("shop")["state"]), (before, "rolled back"))
        self.until_no_pull_is_left()

    def test_a_new_leader_goes_on_and_repeats_a_lost_pull(self) -> None:
        before = self.begin_slow_pull("blog")
        self.node.end()
        self.slow[0].update(DesiredState="shutdown", Status={"State": "shutdown"})
        self.node.start(path=f"{self.engine.path}:{os.environ['PATH']}")
        until("it is pulled again", lambda: len(self.slow) == 2, 90)
        self.assertEqual(self.running(), before)
        self.slow[1].update(DesiredState="shutdown", Status=self.ends[1])
        until("it runs", lambda: self.state("blog")["state"] == "running", 60)
        self.assertEqual(self.engine.stacks["blog"]["services"]["web"]["image"], "slow:2")
        self.until_no_pull_is_left()

    def test_a_pull_that_docker_never_repeats_is_shown_and_repeated(self) -> None:
        self.deploy("mail", web={"image": "a:1", "deploy": {"replicas": 2}})
        self.engine.pull_faults = [apps_engine.PULL_TIMED_OUT]
        self.deploy("mail", "-detach", web={"image": "slow:2", "deploy": {"replicas": 2}})
        until("it is pulled again", lambda: self.slow, 30)
        until("the error is shown", lambda: "i/o timeout" in self.state("mail").get("waiting", ""), 30)
        self.slow[0].update(DesiredState="shutdown", Status=self.ends[0])
        until("it runs", lambda: self.state("mail")["state"] == "running", 60)
        self.until_no_pull_is_left()

    def test_a_stuck_task_gets_its_image_and_its_service_stays(self) -> None:
        self.deploy("chat", web={"image": "a:1", "deploy": {"replicas": 2}})
        self.pulls.clear()
        with self.engine.lock:
            before, task = self.running(), self.engine.tasks_of("chat_web")[0]
            version = self.engine.services[task["ServiceID"]]["Version"]
            self.engine.pull_faults = [apps_engine.PULL_REFUSED]
            task["Status"] = apps_engine.PULL_TIMED_OUT
        until("it runs", lambda: self.running() == before, 30)
        self.until_no_pull_is_left()
        self.assertEqual(self.pulled(), ["a:1", "a:1"])
        self.assertEqual(self.engine.services[task["ServiceID"]]["Version"], version)

    def test_neither_a_rollback_nor_a_removal_waits(self) -> None:
        self.begin_slow_pull("wiki")
        self.pulls.clear()
        self.apps("rollback", "wiki", self.versions("wiki")[-1])
        self.assertEqual((self.engine.stacks["wiki"]["services"]["web"]["image"], self.pulls), ("a:0", []))
        self.until_no_pull_is_left()
        self.deploy("wiki", "-detach", web={"image": "slow:3"})
        until("it is pulled", lambda: self.pulls, 30)
        self.apps("remove", "-auto-approve", "wiki")
        self.until_no_pull_is_left()

    def versions(self, name: str) -> list[str]:
        return [each["version"] for each in json.loads(self.apps("status", "-json", name))["versions"]]

    def test_a_node_that_goes_down_is_not_awaited(self) -> None:
        self.begin_slow_pull("notes", replicas=2)  # a single one needs some node, which shows its image's VOLUMEs
        status = self.engine.nodes[-1]["Status"]
        self.addCleanup(status.update, State="ready")
        status["State"] = "down"
        until("Docker has it", lambda: self.engine.stacks["notes"]["services"]["web"]["image"] == "slow:2", 30)
        self.until_no_pull_is_left()


if __name__ == "__main__":
    unittest.main()
