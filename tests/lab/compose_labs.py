"""Projects run as they do under `docker compose up`. ./terrace-dev agree up compares more of them."""

import json
import os
import signal
import sys
from typing import Any

import lab
import world
from data_labs import PLAIN, DataCase
from polling import until

sys.path.append(str(world.ROOT / "tools" / "agree"))
from compose import readers, run_command  # noqa: E402

# Together they have each kind of step, databases, replicas, images' own volumes, work that ends or retries, checks by
# own names, a server that needs the work of a service, and a server that Docker does not restart.
SEEDS = [5, 8, 11, 16, 17]


class ComposeUp(lab.LabCase):
    def test_generated_projects_agree(self) -> None:
        compose = readers.find_compose()
        self.assertNotIsInstance(compose, str, compose)
        results = list(run_command.compare(SEEDS, compose))
        lines = "\n".join(f"{each.seed}: {line}" for each in results for line in each.lines)
        self.assertEqual([each.outcome for each in results], [run_command.AGREE] * len(SEEDS), lines)


class Endings(DataCase):
    def test_work_that_is_done_is_not_repeated(self) -> None:
        self.begin_with_image("-workers=1")
        box = PLAIN | {"image": "box:1", "volumes": ["data:/data"]}

        def deploy(web: str, seed: str, expect: int = 0) -> None:
            services = {
                "web": box | {"command": ["sh", "-c", web], "deploy": {"endpoint_mode": "dnsrr"}},
                "seed": box | {"command": ["sh", "-c", f"echo {seed} >>/data/log; mkdir /data/once"], "restart": "no"},
            }
            self.deploy("shop", services, expect, volumes={"data": {}})

        deploy("sleep 9999", "first")
        deploy("sleep 8; exit 1", "first", expect=1)
        deploy("sleep 9999", "second", expect=1)
        self.assertEqual(self.app("shop")["state"], "rolled back")
        self.assertEqual([each["state"] for each in self.app("shop")["services"]], ["done", "running"])
        self.assertEqual(self.read("shop_web", "/data/log"), "first\nsecond\n")
        self.a_restart_of_docker_repeats_none(box)

    def a_restart_of_docker_repeats_none(self, box: dict[str, Any]) -> None:
        """Docker then takes any of a replica's tasks for the last one. So it takes several services to see a fault."""

        def deploy(work: int, web: int) -> None:
            seeds = {f"seed{n}": box | {"command": ["sh", "-c", f"echo {work} >>/data/log"]} for n in range(6)}
            server = box | {"command": ["sleep", f"999{web}"], "deploy": {"endpoint_mode": "dnsrr"}}
            self.deploy("blog", seeds | {"web": server}, volumes={"data": {}})

        def web_tasks() -> list[str]:
            words = "service", "ps", "--filter=desired-state=running", "--format={{.ID}} {{.CurrentState}}", "blog_web"
            return [line.split()[0] for line in self.swarm.docker("etcd-1", *words).splitlines() if "Running" in line]

        deploy(work=1, web=1)
        deploy(work=2, web=1)
        until("the work is done", lambda: self.app("blog").get("done") == 6, 60)
        before = web_tasks()
        os.kill(self.swarm.process("worker-1"), signal.SIGTERM)
        until("web has a new task", lambda: web_tasks() not in ([], before), 240)
        deploy(work=2, web=2)
        self.assertEqual(self.read("blog_web", "/data/log").split(), ["1"] * 6 + ["2"] * 6)

    def test_a_server_that_is_done_is_named_and_starts_again(self) -> None:
        self.begin_with_image("-workers=1")
        serve = "httpd -p 5432; test -e /data/ended || { sleep 6; touch /data/ended; exit 0; }; sleep 9999"
        db = PLAIN | {"image": "box:1", "volumes": ["data:/data"], "command": ["sh", "-c", serve]}
        self.deploy("shop", {"db": db | {"restart": "on-failure"}}, volumes={"data": {}})

        def advice() -> list[str]:
            problems = json.loads(self.terrace("status", "-json", expect=None))["health"]["problems"]
            return [each["command"] for each in problems if each["code"] == "app_server_done"]

        self.assertEqual(until("status warns", advice, 60), ["terrace apps restart shop db"])
        until("db is done", lambda: self.app("shop").get("done") == 1, 30)
        self.assertRegex(self.terrace("apps"), r"shop +\w+ +done +0/0, 1 done")
        self.assertIn("db is running, 1 of 1 tasks", self.terrace("apps", "restart", "shop", "db"))
        until("the warning has ended", lambda: not advice(), 30)


if __name__ == "__main__":
    lab.main()
